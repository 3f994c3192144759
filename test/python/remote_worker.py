"""A worker whose handlers do what remote-worker.ts tells them."""

import json
import os
import queue
import sys
import threading
from contextlib import nullcontext
from datetime import datetime, timezone

import sutra

writing = threading.Lock()
orders = {}


def tell(kind, **fields):
    with writing:
        print(json.dumps({"kind": kind, **fields}), flush=True)


def listen():
    # Not sys.stdin, whose lock the interpreter needs when it exits.
    for line in open(0, closefd=False):  # noqa: SIM115
        order = json.loads(line)
        orders[order["key"]].put(order)
    os._exit(1)


def error_of(told):
    if told["name"] == "BpmnError":
        return sutra.BpmnError(told["code"], told["variables"])
    if told["name"] == "NonRetryableError":
        return sutra.NonRetryableError(told["message"])
    if told["name"] == "RetryableError":
        return sutra.RetryableError(told["message"], retry_after=told["retryAfter"], outcome=told["outcome"])
    return (TimeoutError if told["name"] == "TimeoutError" else RuntimeError)(told["message"])


def work_until_lock_ends(context):
    # No other thread runs meanwhile, so the handler is the first to notice.
    sys.setswitchinterval(60)
    while datetime.fromisoformat(context.lock_expires_at) > datetime.now(timezone.utc):
        pass


def handle(task, context):
    key = f"{task.id}#{task.attempts}"
    mine = orders[key] = queue.Queue()
    tell("begun", key=key, task={"id": task.id, "attempts": task.attempts, "channel": task.channel, "body": task.body})

    def tell_abort():
        tell("aborted", key=key, reason=type(context.reason).__name__)

    def answer(order):
        try:
            tell("answered", key=key, number=order["number"], result=getattr(context, order["action"])(order["value"]))
        except sutra.CallError as error:
            tell("answered", key=key, number=order["number"], error=str(error))

    with nullcontext() if options.get("ignoresSignal") else context.aborted.calling(tell_abort):
        while (order := mine.get())["action"] not in ("return", "raise", "return-at-lock-end"):
            threading.Thread(target=answer, args=(order,), daemon=True).start()
    if order["action"] == "raise":
        raise error_of(order["value"])
    if order["action"] == "return-at-lock-end":
        work_until_lock_ends(context)
    return order.get("value")


options = json.loads(sys.argv[1])
worker = sutra.Worker(
    dict.fromkeys(options["channels"], handle),
    base_url=options["baseUrl"],
    transport=options.get("transport", "poll"),
    concurrency=options["concurrency"],
    lock_duration=options.get("lockDuration"),
    drain_timeout=options.get("drainTimeout", "PT30S"),
    proxy=options.get("proxy"),
    auth=options.get("auth"),
    **({"max_backoff": options["maxBackoff"]} if "maxBackoff" in options else {}),
    **({"poll_margin": options["pollMargin"]} if "pollMargin" in options else {}),
    **({"call_timeout": options["callTimeout"]} if "callTimeout" in options else {}),
)
for name in ("completed", "failed", "lock-lost"):
    worker.on(name, lambda e: tell(e.name, task={"id": e.task.id, "attempts": e.task.attempts}, status=e.status))
# With this listener, no fetch on a stream would stay open.
remove_listener = worker.on("polling", lambda _: (remove_listener(), tell("started")))
threading.Thread(target=listen, daemon=True).start()
worker.run()
