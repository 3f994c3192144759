"""The handlers of test/system/fault/lost-locks.test.ts. They print their ledger, and read their cues from the input."""

import asyncio
import json
import os
import sys
import threading

import sutra

cues = {"overdue": threading.Event(), "recovered": threading.Event()}


def listen():
    # Not sys.stdin, whose lock the interpreter needs when it exits.
    for line in open(0, closefd=False):  # noqa: SIM115
        cues[line.strip()].set()
    os._exit(0)


def note(task, entry):
    os.write(2, f"ledger {task.channel} {task.attempts} {entry}\n".encode())
    return {"attempt": task.attempts, "entry": entry}


STOPS = {
    "ignores": lambda _: cues["recovered"].wait() and False,
    "heeds": lambda context: context.aborted.wait(),
    "late": lambda context: cues["overdue"].wait() and context.aborted.is_set(),
    "checks": lambda context: cues["overdue"].wait() and raises(context),
    "later": lambda context: cues["recovered"].wait() and context.aborted.is_set(),
}


def raises(context):
    try:
        context.raise_if_aborted()
    except sutra.LockLostError:
        return True
    return False


def pay(task, context):
    note(task, "began")
    is_stopped = task.attempts == 1 and STOPS[task.channel.split("-")[1]](context)
    return note(task, "stopped" if is_stopped else "finished")


async def pay_async(task, _context):
    note(task, "began")
    try:
        if task.attempts == 1:
            await asyncio.Event().wait()
    except asyncio.CancelledError:
        return note(task, "stopped")
    return note(task, "finished")


url, names = sys.argv[1], json.loads(sys.argv[2])
threading.Thread(target=listen, daemon=True).start()
threads = {name: pay for name in names if name.startswith("threads-")}
sutra.Worker(threads, base_url=url, transport="poll", concurrency=2 * len(threads)).start()
coroutines = {"asyncio-heeds": pay_async, "asyncio-wrapped": lambda task, context: pay_async(task, context)}
asyncio.run(sutra.Worker(coroutines, base_url=url, transport="poll", concurrency=4).serve())
