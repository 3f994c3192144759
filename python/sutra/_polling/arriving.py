"""Keeps the locks and timeouts of tasks that arrive over HTTP. On a stream, the engine keeps such locks itself.

The engine lists them in the first line of a large answer, which on a slow line may take longer than a lock lasts.
"""

import json
from collections.abc import Callable
from contextlib import suppress
from math import inf
from time import monotonic

from .._attempt.lock import Lock
from .._base.core_loop import post
from .._base.time import Signal, seconds_of
from .._http.engine import Json

_OPENING = b'{"locks":'


class ArrivingLocks:
    def __init__(self, lock_of: Callable[[Json], Lock]) -> None:
        self.by_token: dict[str, Lock] = {}
        self._lock_of, self._stopping = lock_of, Signal()
        # This is None once the line has been read, or if the answer has no such line.
        self._first_line: bytes | None = b""

    def read(self, chunk: bytes) -> None:
        """Takes the next piece of the answer, in the thread that reads it."""
        if self._first_line is None:
            return
        line, end, _ = (self._first_line + chunk).partition(b"\n")
        has_locks = _OPENING.startswith(line[: len(_OPENING)])
        self._first_line = line if has_locks and not end else None
        if has_locks and end:
            with suppress(ValueError, LookupError, TypeError):
                for entry in json.loads(line + b"}")["locks"]:
                    self._keep(entry)

    def close(self) -> None:
        self._stopping.set()

    def _keep(self, entry: Json) -> None:
        def lose(_: object) -> None:
            lock.expires_at = -inf

        lock = self._lock_of(entry)
        lock.is_arriving = True
        lock.duration = seconds_of(entry["lockDuration"], "lockDuration")
        lock.expires_at = monotonic() + lock.duration
        self.by_token[lock.token] = lock
        post(lambda: lock.keep_soon(self._stopping, lose))
