"""test/system/fault/worker-program.ts in Python. It speaks to its parent over Node's IPC channel."""

import ctypes
import itertools
import json
import os
import random
import socket
import sys
import threading
import time

import sutra

options = json.loads(sys.argv[1])
parent = socket.socket(fileno=int(os.environ["NODE_CHANNEL_FD"]))
parent.setblocking(True)
writing = threading.Lock()
counter = itertools.count()
begun = set()


def tell(kind, **fields):
    with writing:
        parent.sendall(json.dumps({"kind": kind, **fields}).encode() + b"\n")


def handle(task, _context):
    mark = f"{options['workerId']}/{os.getpid()}/{random.random()}"
    begun.add((task.id, task.attempts))
    tell("begun", task={"id": task.id, "attempts": task.attempts}, order=task.body, mark=mark)
    if options["blockEvery"] > 0 and next(counter) % options["blockEvery"] == 0:
        # A call through PyDLL keeps the interpreter's lock, so no other thread runs meanwhile.
        ctypes.PyDLL(None).poll(None, 0, options["blockMs"])
    elif options["workMs"] is None:
        threading.Event().wait()
    else:
        time.sleep(options["workMs"] / 1000)
    return {"n": task.body["n"], "mark": mark}


def ended(event):
    # A lock can run out while its task waits for a thread. If the handler began all the same, its run would never end.
    if event.name == "lock-lost" and (event.task.id, event.task.attempts) not in begun:
        return
    is_known_failure = event.name == "failed" and event.status != "UNKNOWN"
    outcome = "accepted" if event.name == "completed" else "failed" if is_known_failure else "lost"
    tell("ended", task={"id": event.task.id, "attempts": event.task.attempts}, outcome=outcome)


def exit_with_parent():
    while parent.recv(100):
        pass
    os._exit(1)


worker = sutra.Worker(
    {options["channel"]: handle},
    base_url=options["baseUrl"],
    transport="poll",
    worker_id=options["workerId"],
    concurrency=options["concurrency"],
    lock_duration=options["lockDuration"],
    drain_timeout=options["drainTimeout"],
)
worker.on("polling", lambda _: tell("polling"))
for name in ("completed", "failed", "lock-lost"):
    worker.on(name, ended)
if options["isHeld"]:
    tell("up")
    parent.recv(100)
threading.Thread(target=exit_with_parent, daemon=True).start()
worker.run()
