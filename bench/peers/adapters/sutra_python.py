"""Sends an order for each character of its input, and runs a worker until the input ends.

It prints `a` once it is ready and for each accepted order, `b` when a task begins, and `c` when one is completed.
"""

import json
import os
import traceback
import uuid
from concurrent.futures import ThreadPoolExecutor

import sutra

load = json.loads(os.environ["LOAD"])
client = sutra.create_client(base_url=load["url"], **({} if load["hasBatches"] else {"batch_sends": False}))


def check(task: sutra.Task, context: sutra.Context) -> object:
    os.write(1, b"b")
    return load["outcome"]


def send() -> None:
    try:
        client.send(load["path"], {**load["order"], "id": str(uuid.uuid4())})
    except Exception:
        traceback.print_exc()
        os._exit(1)
    os.write(1, b"a")


worker = sutra.create_worker({load["channel"]: check}, base_url=load["url"], concurrency=load["concurrency"])
worker.on("completed", lambda event: os.write(1, b"c"))
worker.start()
worker.wait_ready("PT30S")
os.write(1, b"a")
with ThreadPoolExecutor(load["senders"]) as senders:
    while requests := os.read(0, 4096):
        for _ in requests:
            senders.submit(send)
worker.stop()
