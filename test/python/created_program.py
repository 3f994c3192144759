"""A first worker, or a first client, for test/worker/create.test.ts."""

import json
import re
import sys

from sutra import NonRetryableError, create_client, create_worker

role, channel, given = sys.argv[1:]
options = {re.sub("([A-Z])", r"_\1", name).lower(): value for name, value in json.loads(given).items()}
if headers := options.pop("headers_function", None):
    options["headers"] = lambda: headers


def handle(task, _context):
    if "card" in task.body:
        cause = RuntimeError("the bank said no\nsutra worker: forged")
        cause.request = task.body
        raise NonRetryableError("declined") from cause
    if "waits" in task.body:
        print("working", flush=True)
        input()
    return "done"


if role == "worker":
    create_worker({channel: handle}, **options).run()
    print("stopped")
else:
    client = create_client(**options)
    run = client.get_run(client.enqueue(channel, {}).run_id)
    print(f"{run['tenant']}/{run['module']}")
