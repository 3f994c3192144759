"""Posts several messages or jobs in one request, and reads the answer of each."""

import json
import re
from base64 import b64decode
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from email.message import Message
from math import inf
from time import monotonic

from .._http.engine import (
    MESSAGES_BATCH_PATH,
    PASSING_STATUSES,
    Engine,
    Json,
    OlderEngineError,
    dumps,
    error_of,
    incomplete,
    present,
)
from .._http.http import Answer
from ..errors import CallError

JOBS_PATH = "/sutra/jobs"
# All tries of one call have the same id in this header.
SUBMISSION_HEADER = "sutra-submission-id"
# The engine takes no larger batch.
MAX_BATCH_COUNT = 100
# A batch of this size is usually below 1 MB, which is nginx's default limit.
MAX_BATCH_LENGTH = 819_200
# HTTP trims or refuses some other keys, and a key must be the same in a batch as in a header.
_PLAIN_KEY = re.compile("[!-~]{1,255}")
_BATCH_HEADERS = {"idempotency-key", SUBMISSION_HEADER}
# A proxy or a channel with its own `auth` may refuse batches. That can change, so one is tried again this much later.
_PAUSE_SECONDS = 60

Outcomes = Mapping[int, Answer | CallError | None]
"""An item without an outcome must be sent alone."""


@dataclass(frozen=True)
class Prepared:
    """The request of a message or a job."""

    text: str
    headers: Mapping[str, str]


def fits_batch(item: Prepared) -> bool:
    return item.headers.keys() <= _BATCH_HEADERS and bool(_PLAIN_KEY.fullmatch(item.headers["idempotency-key"]))


class BatchRoute:
    def __init__(
        self,
        engine: Engine,
        call: Callable[[str, bytes], Awaitable[Answer]],
        path: str,
        goes_alone: Callable[[CallError], bool],
    ) -> None:
        """`goes_alone` tells whether an item that the engine refuses within a batch is then sent alone."""
        self._engine, self._call, self.path, self._goes_alone = engine, call, path, goes_alone
        self._paused_until = inf if "?" in path else -inf

    def is_usable(self) -> bool:
        return monotonic() >= self._paused_until

    async def post(self, items: Sequence[tuple[int, Prepared]]) -> Outcomes:
        messages = {
            index: present(
                idempotencyKey=item.headers["idempotency-key"],
                submissionId=item.headers.get(SUBMISSION_HEADER),
                body=item.text,
            )
            for index, item in items
            if fits_batch(item)
        }
        if len(messages) < 2 or not self.is_usable():
            return {}
        listed = list(messages.values())
        if self.path == JOBS_PATH:
            path, body = f"{JOBS_PATH}/batch", dumps({"jobs": listed})
        else:
            path, body = MESSAGES_BATCH_PATH, dumps({"path": self.path, "messages": listed})
        try:
            batch = await self._call(path, body.encode())
        except CallError as error:
            if error.status in PASSING_STATUSES or isinstance(error, OlderEngineError):
                return dict.fromkeys(messages, error)
            self._paused_until = monotonic() + _PAUSE_SECONDS
            return {}
        try:
            entries = zip(messages, json.loads(batch.body)["answers"], strict=True)
            return {index: self._read(entry, batch) for index, entry in entries}
        except (KeyError, TypeError, ValueError):
            return dict.fromkeys(messages, incomplete(batch.status))

    def _read(self, entry: Json, batch: Answer) -> Answer | CallError | None:
        headers = Message()
        for name, text in entry["headers"].items():
            headers[name] = text
        body = b64decode(entry["bodyBase64"]) if "bodyBase64" in entry else entry["body"].encode()
        answer = replace(batch, status=entry["status"], headers=headers, body=body)
        if answer.status < 300:
            return answer
        error = error_of(self.path, answer, self._engine.fields_of(answer))
        return None if self._goes_alone(error) else error
