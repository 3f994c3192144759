"""Follows the events of an instance or a job across connections."""

from collections.abc import Iterator
from math import inf
from time import monotonic
from urllib.parse import quote

from .._base.time import Backoff, Signal
from .._http.engine import Json
from ..errors import CallError
from .caller import Caller, wait_to_repeat
from .jobs import Enqueued

# The engine sends something on a stream of events every 15 s.
_MAX_SILENCE_SECONDS = 40


class Follower:
    """This is no async generator, because the end of an event loop would close that of a blocking client too."""

    def __init__(self, client: Caller, subject: str | Enqueued, after: str | None) -> None:
        self._client, self._after = client, after
        self._path = f"/sutra/events/{quote(subject if isinstance(subject, str) else subject.id, '')}"
        self._backoff, self._until, self._may_renew = Backoff(5), client._asked_retry_end(), client._may_renew()
        self._lines: Iterator[bytes] | None = None
        self._has_ended, self._cancel = False, Signal()

    async def next(self) -> Json | None:
        """Returns None after the last event."""
        while not self._has_ended:
            try:
                return await self._client._io_read(self._next_on_connection, self._cancel)
            except CallError as error:
                self._lines, self._until = None, self._until or monotonic() + self._client._retry_for
                await wait_to_repeat(self._client, error, self._backoff, self._until, self._may_renew)
                self._may_renew &= error.status != 401
        return None

    def _next_on_connection(self) -> Json | None:
        engine, headers = self._client._engine, {"last-event-id": self._after} if self._after else {}
        self._lines = self._lines or engine.lines(self._path, headers, _MAX_SILENCE_SECONDS, self._cancel)
        for line in self._lines:
            self._until, self._may_renew = inf, self._client._may_renew()
            if line.startswith(b"data: "):
                event: Json = engine.parse_json(line.removeprefix(b"data: "))
                self._after, self._has_ended = event["id"], event["type"] == "ended"
                self._backoff.reset()
                return event
        return None
