"""Fails each task as its body says, for test/features/contracts/failure-reports.test.ts."""

import sys
from datetime import datetime

import sutra


def handle(task, _context):
    asked = task.body["asked"]
    if asked.get("isWrong"):
        raise sutra.NonRetryableError("no")
    delay = datetime.fromtimestamp(asked["atMs"] / 1000) if "atMs" in asked else asked.get("retryAfter")
    raise sutra.RetryableError(
        "no", retry_after=delay, retries=asked.get("retries"), code=asked.get("code"), outcome="failed"
    )


sutra.Worker({sys.argv[2]: handle}, base_url=sys.argv[1], transport="poll").run()
