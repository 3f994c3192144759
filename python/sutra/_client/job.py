"""The JSON of a job, which is the same over HTTP and in a database transaction."""

import threading
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

from .._base.time import Duration, Signal, iso, seconds_of
from .._http.engine import Json, present

Retry = int | str | Mapping[str, int | float | Duration]
"""A number of attempts, a preset, or some of `preset`, `attempts`, `delay`, `multiplier`, `max_delay` and `jitter`."""


@dataclass(frozen=True)
class Debounce:
    """A job with a `delay` replaces the job of its channel that has the same `key` and has not begun."""

    key: str
    max_wait: Duration | None = None
    """The longest wait counts from the first job that was replaced. The default is ten times the delay."""


@dataclass(frozen=True)
class Replace:
    """A job replaces the job of its channel that has the same `key` and has not begun."""

    key: str


def job_fields(
    channel: str,
    /,
    input: object,
    idempotency_key: str | None = None,
    delay: Duration | None = None,
    run_at: datetime | str | None = None,
    debounce: Debounce | None = None,
    retry: Retry | None = None,
    max_attempts: int | None = None,
    timeout: Duration | None = None,
    priority: int | None = None,
    replace: Replace | None = None,
) -> Json:
    if not isinstance(replace, Replace | None):
        raise TypeError('replace takes sutra.Replace("key")')
    return {
        "input": input,
        **present(channel=channel, idempotencyKey=idempotency_key, maxAttempts=max_attempts),
        **time_fields(delay, run_at, debounce),
        **present(replace=replace and {"key": replace.key}),
        **attempt_fields(retry, timeout, priority),
    }


def attempt_fields(retry: Retry | None, timeout: Duration | None, priority: int | None) -> Json:
    return present(retry=_retry(retry), timeout=_duration(timeout, "timeout"), priority=priority)


class CallOrder:
    """The job that reaches the engine last replaces the others, so calls take turns in the order of their start."""

    def __init__(self) -> None:
        self._queues: dict[Hashable, deque[Signal]] = {}
        self._state = threading.Lock()

    @asynccontextmanager
    async def turn(self, key: Hashable, wait: Callable[[Signal], Awaitable[None]]) -> AsyncIterator[None]:
        is_first = Signal()
        with self._state:
            queue = self._queues.setdefault(key, deque())
            queue.append(is_first)
            queue[0].set()
        try:
            await wait(is_first)
            yield
        finally:
            with self._state:
                queue.remove(is_first)
                if queue:
                    queue[0].set()
                else:
                    del self._queues[key]


def time_fields(delay: Duration | None, run_at: datetime | str | None, debounce: Debounce | None = None) -> Json:
    if not isinstance(debounce, Debounce | None):
        raise TypeError('debounce takes sutra.Debounce("key")')
    return present(
        delay=_duration(delay, "delay"),
        runAt=_instant(run_at),
        debounce=debounce and present(key=debounce.key, maxWait=_duration(debounce.max_wait, "max_wait")),
    )


def _duration(value: Duration | None, name: str) -> str | None:
    return None if value is None else iso(seconds_of(value, name))


def _instant(value: datetime | str | None) -> str | None:
    if not isinstance(value, datetime):
        return value
    if value.utcoffset() is None:
        raise ValueError("run_at must have a time zone, as datetime.now(timezone.utc) has")
    return value.astimezone(timezone.utc).isoformat(timespec="milliseconds")


def _retry(retry: Retry | None) -> object:
    if not isinstance(retry, Mapping):
        return retry
    return {
        "maxDelay" if key == "max_delay" else key: _duration(value, key) if isinstance(value, timedelta) else value
        for key, value in retry.items()
    }
