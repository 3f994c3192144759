"""`sutra_python.py` on one event loop: with the async client, and an async handler under `serve`."""

import asyncio
import json
import os
import traceback
import uuid

import sutra

load = json.loads(os.environ["LOAD"])
client = sutra.create_async_client(base_url=load["url"], batch_sends=bool(load["hasBatches"]))
untold = bytearray()


def tell(character: bytes) -> None:
    """Writes once in each turn of the loop, because the peers pay for no such messages."""
    if not untold:
        asyncio.get_running_loop().call_soon(flush)
    untold.extend(character)


def flush() -> None:
    os.write(1, untold)
    untold.clear()


async def check(task: sutra.Task, context: sutra.Context) -> object:
    tell(b"b")
    return load["outcome"]


async def completed(event: sutra.Event) -> None:
    tell(b"c")


async def send() -> None:
    try:
        await client.send(load["path"], {**load["order"], "id": str(uuid.uuid4())})
    except Exception:
        traceback.print_exc()
        os._exit(1)
    tell(b"a")


async def main() -> None:
    worker = sutra.create_worker({load["channel"]: check}, base_url=load["url"], concurrency=load["concurrency"])
    worker.on("completed", completed)
    serving, sends, reader = asyncio.create_task(worker.serve()), set(), asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), os.fdopen(0, "rb"))
    await worker.ready("PT30S")
    tell(b"a")
    while requests := await reader.read(4096):
        for _ in requests:
            sends.add(sending := asyncio.create_task(send()))
            sending.add_done_callback(sends.discard)
    await client.close()
    worker.stop()
    await serving


asyncio.run(main())
