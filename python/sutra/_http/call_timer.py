"""The timeout of one call.

One that the user has set covers the whole call, and a default one ends only a transfer that stalls.
"""

from collections.abc import Callable
from math import inf
from time import monotonic
from typing import TypeVar

from .._base.time import Signal

LARGE_BODY_BYTES = 65_536
"""A body above this size may take a noticeable time on a slow line."""
UNKNOWN_DELAY_SECONDS = 10
"""The default `poll_margin` grows by the line's delay. Until that is measured, it may be this long."""

# A transfer has moved once this many bytes have come, so an answer that only drips still times out.
_MOVED_BYTES = 4_096
# The last try may begin shortly before the lock's end, and still deserves a chance.
_MIN_SECONDS = 1
_ASK_INTERVAL_SECONDS = 4
# Other threads may end a call sooner, so a wait is checked this often.
_CHECK_SECONDS = 1

_Value = TypeVar("_Value")


class Default(str):
    """The default value of a duration, which can so be told from the same value that a user has given."""


class CallTimer:
    """With `stall`, the call goes on beyond its other limits until its transfer has not moved for that long.

    `until` returns the end of the lock, which may move during the call. `on_chunk` gets the pieces of an HTTP answer.
    """

    def __init__(
        self,
        seconds: float,
        stall: float | None = None,
        until: Callable[[], float] = lambda: inf,
        on_chunk: Callable[[bytes], None] = lambda _: None,
    ) -> None:
        self.seconds, self.stall = seconds, stall
        self._until, self._on_chunk = until, on_chunk
        self._received_bytes = 0
        self.has_moved = False
        self._problem: str | None = None
        self.start(0)

    def start(self, body_bytes: int) -> None:
        """Begins the time anew, for a request that is about to leave."""
        self._buffered = _buffered_seconds(body_bytes) if self.stall and body_bytes > _MOVED_BYTES else 0
        self._end = monotonic() + self.seconds + self._buffered
        self.moving_until = monotonic() + _MIN_SECONDS

    def moved(self) -> None:
        self.has_moved = True
        if self.stall is not None:
            self.moving_until = monotonic() + self.stall
            self._end = max(self._end, self.moving_until + self._buffered)

    def received(self, chunk: bytes) -> None:
        self._buffered = 0
        self._received_bytes += len(chunk)
        if self._received_bytes >= _MOVED_BYTES:
            self._received_bytes = 0
            self.moved()
        self._on_chunk(chunk)

    def left(self) -> float:
        """Returns the seconds that are left, or raises `TimeoutError`."""
        left = min(self._end, max(self._until(), self.moving_until)) - monotonic()
        if left <= 0 or self._problem:
            raise TimeoutError(self._problem or "timed out")
        return left

    def next_wait(self) -> float:
        """Returns how long to wait before the time is checked again, or raises `TimeoutError`."""
        return min(self.left(), _CHECK_SECONDS)

    def wait(self, step: Callable[[float], _Value], not_yet: type[Exception]) -> _Value:
        """Calls `step` with a timeout, and again after each `not_yet`, until the time is over."""
        while True:
            timeout = self.next_wait()
            try:
                return step(timeout)
            except not_yet as error:
                # The system's own timeout has a number, and means that the connection is dead.
                if getattr(error, "errno", None):
                    raise

    def watch_upload(self, ask: Callable[[], int | None], ended: Signal) -> None:
        """Asks the engine how many bytes have arrived, because a large buffer hides whether a request still moves."""
        known_bytes, moved_at = -inf, 0.0
        while not ended.wait(_ASK_INTERVAL_SECONDS):
            asked_at, count = monotonic(), ask()
            if count is not None and count >= known_bytes + _MOVED_BYTES:
                known_bytes, moved_at = count, monotonic()
                self.moved()
            elif count is not None and asked_at - moved_at >= (self.stall or inf):
                self._problem = f"the request has stalled after {count} bytes"


def _buffered_seconds(body_bytes: int) -> float:
    """Returns the time that a request's body may spend unseen in the buffers of the system or a proxy.

    It allows for 64 kbit/s up to half a minute, and for 1 Mbit/s beyond. The rates are guesses.
    """
    return max(min(body_bytes / 8_000, 30), body_bytes / 125_000)
