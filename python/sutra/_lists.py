"""Checks the list of `enqueue_many` or `send_many`, and sends it in batches."""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from email.message import Message
from typing import Any, TypeVar

from ._engine import PASSING_STATUSES, Engine, Json, dumps, error_of, present
from ._http import Answer
from .errors import BulkError, CallError

_Item = TypeVar("_Item")
_Result = TypeVar("_Result")

JOBS_PATH = "/sutra/jobs"
# All tries of one call have the same id in this header.
SUBMISSION_HEADER = "sutra-submission-id"
# The engine takes no larger batch.
_MAX_BATCH_COUNT = 100
# A batch of this size is usually below 1 MB, which is nginx's default limit.
_MAX_BATCH_LENGTH = 819_200
# HTTP trims or refuses some other keys, and a key must be the same in a batch as in a header.
_PLAIN_KEY = re.compile("[!-~]{1,255}")
_BATCH_HEADERS = {"idempotency-key", SUBMISSION_HEADER}


@dataclass(frozen=True)
class Prepared:
    """The request of a message or a job."""

    text: str
    headers: Mapping[str, str]


_Prepared = TypeVar("_Prepared", bound=Prepared)


def prepare_each(items: Iterable[Mapping[str, Any]], prepare: Callable[..., _Item]) -> list[_Item]:
    """Prepares every item before any is sent. An error names the first bad item."""
    prepared = []
    for index, item in enumerate(items):
        try:
            prepared.append(prepare(**item))
        except (TypeError, ValueError) as error:
            kind = TypeError if isinstance(error, TypeError) else ValueError
            raise kind(f"nothing was sent, because of item {index}: {error}") from error
    return prepared


def chunks_of(
    items: Iterable[_Item], length_of: Callable[[_Item], int], max_count: int, max_length: int
) -> Iterator[list[_Item]]:
    """An item that is longer than `max_length` is a chunk of its own. An empty list is one empty chunk."""
    chunk: list[_Item] = []
    length = 0
    for item in items:
        if chunk and (len(chunk) == max_count or length + length_of(item) > max_length):
            yield chunk
            chunk, length = [], 0
        chunk.append(item)
        length += length_of(item)
    yield chunk


class ListSender:
    """Sends one list to a path. After a batch is refused as such, as by an older engine, the items go one by one."""

    def __init__(self, engine: Engine, call: Callable[[str, bytes], Answer], path: str) -> None:
        self._engine, self._call, self._path = engine, call, path
        self._takes_batches = "?" not in path

    def send(
        self,
        items: Sequence[_Prepared],
        may_join: Callable[[_Prepared], bool],
        finish: Callable[[_Prepared, Answer | None], _Result],
        is_first_alone: bool = False,
    ) -> list[_Result]:
        """`finish` reads an item's answer from its batch, or without one sends the item alone. Raises `BulkError`."""
        outcomes: list[_Result | CallError | None] = []
        has_ended = False
        head = list(items[:1]) if is_first_alone else []
        rest = chunks_of(items[len(head) :], lambda item: len(item.text), _MAX_BATCH_COUNT, _MAX_BATCH_LENGTH)
        for chunk in (head, *rest):
            answers = {} if has_ended else self._post([(n, item) for n, item in enumerate(chunk) if may_join(item)])
            for index, item in enumerate(chunk):
                answer = answers.get(index)
                try:
                    if isinstance(answer, CallError):
                        raise answer
                    outcomes.append(None if has_ended and answer is None else finish(item, answer))
                except CallError as error:
                    outcomes.append(error)
                    has_ended |= _ends_list(error)
        results = [outcome for outcome in outcomes if outcome is not None and not isinstance(outcome, CallError)]
        if len(results) < len(items):
            raise BulkError(outcomes)
        return results

    def _post(self, items: Sequence[tuple[int, Prepared]]) -> Mapping[int, Answer | CallError | None]:
        """An item without an answer must be sent alone."""
        messages = {
            index: present(
                idempotencyKey=item.headers["idempotency-key"],
                submissionId=item.headers.get(SUBMISSION_HEADER),
                body=item.text,
            )
            for index, item in items
            if item.headers.keys() <= _BATCH_HEADERS and _PLAIN_KEY.fullmatch(item.headers["idempotency-key"])
        }
        if len(messages) < 2 or not self._takes_batches:
            return {}
        listed = list(messages.values())
        if self._path == JOBS_PATH:
            path, body = f"{JOBS_PATH}/batch", dumps({"jobs": listed})
        else:
            path, body = "/sutra/messages/batch", dumps({"path": self._path, "messages": listed})
        try:
            batch = self._call(path, body.encode())
            entries = zip(messages, json.loads(batch.body)["answers"], strict=True)
            return {index: self._read(entry, batch) for index, entry in entries}
        except CallError as error:
            if error.status in PASSING_STATUSES:
                return dict.fromkeys(messages, error)
        except (KeyError, TypeError, ValueError):
            pass  # The answer is not an engine's.
        self._takes_batches = False
        return {}

    def _read(self, entry: Json, batch: Answer) -> Answer | CallError | None:
        headers = Message()
        for name, text in entry["headers"].items():
            headers[name] = text
        answer = replace(batch, status=entry["status"], headers=headers, body=entry["body"].encode())
        if answer.status in PASSING_STATUSES:
            return None
        return answer if answer.status < 300 else error_of(answer, self._engine.fields_of(answer))


def _ends_list(error: CallError) -> bool:
    """The later items would fail in the same way, and each might first be repeated for `retry_for`."""
    return error.status in (401, 403, *PASSING_STATUSES) or error.code == "SUTRA.HTTP.ROUTE_UNKNOWN"
