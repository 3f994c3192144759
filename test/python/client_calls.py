"""Reads a call in TypeScript's spelling from each line of its input, makes it, and prints the result as JSON."""

import dataclasses
import json
import re
import sys

import sutra


def snake_case(name):
    return re.sub("[A-Z]", lambda letter: f"_{letter[0].lower()}", name)


def read(line):
    return json.loads(line, object_hook=lambda fields: {snake_case(name): value for name, value in fields.items()})


client = sutra.Client(**read(sys.argv[1]))
for method, arguments, options in map(read, sys.stdin):
    if "debounce" in options:
        options["debounce"] = sutra.Debounce(**options["debounce"])
    if method == "cancelJob":
        arguments[0] = sutra.Enqueued(**arguments[0])
    result = getattr(client, snake_case(method))(*arguments, **options)
    print(json.dumps(result, default=dataclasses.asdict), flush=True)
