"""Makes one call of a client, and prints its result or error as JSON. No name is resolved, as behind a proxy."""

import dataclasses
import inspect
import json
import socket
import sys

import sutra

resolve = socket.getaddrinfo
socket.getaddrinfo = lambda host, port, *_, **__: resolve(host, port, 0, socket.SOCK_STREAM, 0, socket.AI_NUMERICHOST)

options, method, arguments = json.loads(sys.argv[1])
try:
    if "auth" in options:
        options["auth"] = sutra.ClientCredentials(*options["auth"].values())
    result = getattr(sutra.Client(**options), method)(*arguments)
    print(json.dumps({"result": list(result) if inspect.isgenerator(result) else result}, default=dataclasses.asdict))
except (sutra.CallError, ValueError) as error:
    print(json.dumps({"error": {"message": str(error), **vars(error)}}))
