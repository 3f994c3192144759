"""Tracks whether a worker can work."""

from dataclasses import dataclass
from math import inf
from time import monotonic

from .._base.time import rfc3339


@dataclass(frozen=True)
class Health:
    healthy: bool
    last_error: str | None
    in_flight: int
    abandoned: int
    """Handlers that still run although they were told to stop."""
    last_poll_at: str | None
    """The last successful fetch was at this time, in RFC 3339."""
    failing_since: str | None
    """Fetches have failed since this time. It is None if the last one succeeded."""


@dataclass
class FetchRecord:
    """The worker's lock guards this record."""

    last_poll_at: str | None = None
    failing_since: str | None = None
    last_error: Exception | None = None
    _first_failure_at: float = inf

    def succeeded(self) -> None:
        self.last_poll_at, self.failing_since = rfc3339(monotonic()), None
        self.last_error, self._first_failure_at = None, inf

    def failed(self, error: Exception) -> None:
        if self.last_error is None:
            self._first_failure_at, self.failing_since = monotonic(), rfc3339(monotonic())
        self.last_error = error

    def has_failed_for(self, seconds: float) -> bool:
        return monotonic() - self._first_failure_at >= seconds
