"""Durations, waits that can end early, and the delays between retries. Times are seconds of the monotonic clock."""

import asyncio
import math
import random
import re
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone
from email.utils import parsedate_to_datetime
from time import monotonic, time

Duration = timedelta | str
"""A string is an ISO 8601 duration, such as `PT30S`."""

_DURATION = re.compile(r"P(?=\d|T\d)(?:(\d+)W)?(?:(\d+)D)?(?:T(?=\d)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?")
_NUMBER = r"(\d+(?:\.\d+)?)"
_ANY_DURATION = re.compile("P(?=.)(?:#Y)?(?:#M)?(?:#W)?(?:#D)?(?:T(?=.)(?:#H)?(?:#M)?(?:#S)?)?".replace("#", _NUMBER))
_MAX_PAUSE_SECONDS = 0.0005
_MAX_CLOCK_READS = 5
_UNIT_SECONDS = (366 * 86400, 31 * 86400, 7 * 86400, 86400, 3600, 60, 1)


def seconds_of(value: Duration, name: str, least: float = 0) -> float:
    seconds = -1.0
    if isinstance(value, timedelta):
        seconds = value.total_seconds()
    elif isinstance(value, str) and (match := _DURATION.fullmatch(value)):
        seconds = sum(
            float(n or 0) * unit for n, unit in zip(match.groups(), (604800, 86400, 3600, 60, 1), strict=True)
        )
    if seconds < least:
        months = re.fullmatch(r"P(\d+)M", str(value))
        hint = f"; for minutes, write PT{months[1]}M" if months else ""
        raise ValueError(
            f"{name} must be a timedelta or an ISO 8601 duration such as PT30S, of at least {least} s{hint}"
        )
    return seconds


def iso(seconds: float) -> str:
    return f"PT{seconds:.3f}".rstrip("0").rstrip(".") + "S"


def timestamp(rfc3339: str) -> float:
    return datetime.fromisoformat(rfc3339.replace("Z", "+00:00")).timestamp()


def rfc3339(monotonic_time: float) -> str:
    # The result is too early by any pause between the reads of the two clocks, so they are read again after a pause.
    for _ in range(_MAX_CLOCK_READS):
        before, wall, after = monotonic(), time(), monotonic()
        if after - before <= _MAX_PAUSE_SECONDS:
            break
    at = datetime.fromtimestamp(wall + monotonic_time - after, timezone.utc)
    return at.isoformat(timespec="milliseconds")


def http_date(text: str | None) -> float | None:
    try:
        date = parsedate_to_datetime(text or "")
    except ValueError:
        return None
    return date.replace(tzinfo=date.tzinfo or timezone.utc).timestamp()


def retry_after(value: str | None, date: str | None) -> float | None:
    """Reads a Retry-After header. A date in it is compared with the answer's own Date."""
    if value is not None and re.fullmatch(r"\d{1,9}", value.strip()):
        return float(value)
    until = http_date(value)
    return None if until is None else max(until - (http_date(date) or time()), 0)


def delay_of(value: object) -> float | None:
    """Reads the seconds that a handler asks to wait, or gives None. A time that has passed gives 0."""
    seconds = math.nan
    if isinstance(value, timedelta):
        seconds = value.total_seconds()
    elif isinstance(value, datetime):
        seconds = max(value.timestamp() - time(), 0)
    elif isinstance(value, int | float) and not isinstance(value, bool):
        seconds = value
    elif isinstance(value, str) and re.fullmatch(_NUMBER, value.strip()):
        seconds = float(value)
    elif isinstance(value, str) and (match := _ANY_DURATION.fullmatch(value.strip())):
        seconds = sum(float(n or 0) * unit for n, unit in zip(match.groups(), _UNIT_SECONDS, strict=True))
    elif isinstance(value, str):
        return retry_after(value, None)
    # A century is over every ceiling. A longer delay, such as infinity, could not be written as a duration.
    return min(seconds, 100 * _UNIT_SECONDS[0]) if seconds >= 0 else None


class Signal(threading.Event):
    """An event that also calls back, so that it can interrupt a socket or a coroutine."""

    def __init__(self) -> None:
        super().__init__()
        self._callbacks: set[Callable[[], object]] = set()
        self._lock = threading.RLock()

    def set(self) -> None:
        with self._lock:
            super().set()
            for callback in list(self._callbacks):
                callback()

    @contextmanager
    def calling(self, callback: Callable[[], object]) -> Iterator[None]:
        with self._lock:
            self._callbacks.add(callback)
            if self.is_set():
                callback()
        try:
            yield
        finally:
            with self._lock:
                self._callbacks.discard(callback)


class Backoff:
    """Waits begin at 100 ms and double, with jitter. For two minutes none exceeds a second, so recovery is quick."""

    def __init__(self, longest: float) -> None:
        self._longest = longest
        self._next = 0.1
        self._since: float | None = None

    def reset(self) -> None:
        self._next, self._since = 0.1, None

    def next(self, asked: float | None = None) -> float:
        self._since = self._since or monotonic()
        limit = min(self._next, self._longest, 1 if monotonic() - self._since < 120 else self._longest)
        self._next = 2 * limit
        return min(asked * random.uniform(1, 1.1), self._longest) if asked else limit * random.uniform(0.5, 1)


def spawn(name: str, work: Callable[[], object]) -> threading.Thread:
    """Starts a daemon thread, so that a handler that never ends cannot keep the process alive after a stop."""
    thread = threading.Thread(target=work, name=f"sutra-{name}", daemon=True)
    # Under gevent other greenlets run while this waits, and must not see the caller's event loop.
    loop = asyncio._get_running_loop()
    asyncio._set_running_loop(None)
    try:
        thread.start()
    finally:
        asyncio._set_running_loop(loop)
    return thread
