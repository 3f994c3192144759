"""Makes one call of the blocking or the async client, and prints its result or error in TypeScript's spelling.

A line on its input cancels the call.
"""

import asyncio
import concurrent.futures
import dataclasses
import json
import os
import re
import sys
import threading

import sutra


def snake_case(name):
    return re.sub("[A-Z]", lambda letter: f"_{letter[0].lower()}", name)


def in_snake_case(fields):
    return {snake_case(name): value for name, value in fields.items()}


def in_camel_case(fields):
    return {re.sub("_(.)", lambda part: part[1].upper(), name): value for name, value in fields.items()}


def on_input(cancel):
    threading.Thread(target=lambda: os.read(0, 1) and cancel(), daemon=True).start()


def call_blocking():
    if method == "sendAndWait":
        options["cancel"] = threading.Event()
        on_input(options["cancel"].set)
    return getattr(sutra.Client(**settings), snake_case(method))(*arguments, **options)


async def call_async():
    loop = asyncio.get_running_loop()
    async with sutra.AsyncClient(**settings) as client:
        task = asyncio.create_task(getattr(client, snake_case(method))(*arguments, **options))
        on_input(lambda: loop.call_soon_threadsafe(task.cancel))
        return await task


kind, settings, method, arguments, options = json.loads(sys.argv[1])
settings, options = in_snake_case(settings), in_snake_case(options)
try:
    result = call_blocking() if kind == "blocking" else asyncio.run(call_async())
    if isinstance(result, sutra.Sent):
        fields = in_camel_case(dataclasses.asdict(result))
        result = {name: value for name, value in fields.items() if value is not None}
    print(json.dumps({"result": result}))
except (asyncio.CancelledError, concurrent.futures.CancelledError):
    print(json.dumps({"error": {"name": "AbortError"}}))
except (sutra.CallError, sutra.ReplyTimeoutError, ValueError) as error:
    print(json.dumps({"error": {"name": type(error).__name__, "message": str(error), **in_camel_case(vars(error))}}))
