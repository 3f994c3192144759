"""Checks the list of `enqueue_many` or `send_many`, and sends it in batches."""

from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, TypeVar

from .._http.engine import PASSING_STATUSES, Engine, OlderEngineError
from .._http.http import Answer
from ..errors import BulkError, CallError
from .batch_route import MAX_BATCH_COUNT, MAX_BATCH_LENGTH, BatchRoute, Prepared

_Item = TypeVar("_Item")
_Result = TypeVar("_Result")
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
    """Sends one list to a path. If the path takes no batches, as with its own `auth`, the items go one by one."""

    def __init__(self, engine: Engine, call: Callable[[str, bytes], Awaitable[Answer]], path: str) -> None:
        self._route = BatchRoute(engine, call, path, goes_alone=lambda error: error.status in PASSING_STATUSES)

    async def send(
        self,
        items: Sequence[_Prepared],
        finish: Callable[[_Prepared, Answer | None], Awaitable[_Result]],
        may_join: Callable[[_Prepared], bool] = lambda _: True,
    ) -> list[_Result]:
        """`finish` reads an item's answer from its batch, or without one sends the item alone. Raises `BulkError`."""
        outcomes: list[_Result | CallError | None] = []
        has_ended = False
        for chunk in chunks_of(items, lambda item: len(item.text), MAX_BATCH_COUNT, MAX_BATCH_LENGTH):
            joined = [] if has_ended else [(n, item) for n, item in enumerate(chunk) if may_join(item)]
            answers = await self._route.post(joined)
            for index, item in enumerate(chunk):
                answer = answers.get(index)
                try:
                    if isinstance(answer, CallError):
                        raise answer
                    outcomes.append(None if has_ended and answer is None else await finish(item, answer))
                except CallError as error:
                    outcomes.append(error)
                    has_ended |= _ends_list(error)
        results = [outcome for outcome in outcomes if outcome is not None and not isinstance(outcome, CallError)]
        if len(results) < len(items):
            raise BulkError(outcomes)
        return results


def _ends_list(error: CallError) -> bool:
    """The later items would fail in the same way, and each might first be repeated for `retry_for`."""
    if isinstance(error, OlderEngineError):
        return True
    return error.status in (401, 403, *PASSING_STATUSES) or error.code == "SUTRA.HTTP.ROUTE_UNKNOWN"
