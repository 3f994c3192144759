"""The lock of one task: the calls that are made under it, and its extensions. They all run on the core loop.

The worker's own extensions have `atLeast`, so one that arrives late does not undo a handler's. A handler's may shorten
the lock, and the engine may take it after any extension that overlaps it. Extensions are not sent in turn, because a
call that hangs would then hold up the one that could save the lock.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from functools import partial
from math import inf
from time import monotonic
from typing import get_args
from urllib.parse import quote

from .._base.core_loop import begin
from .._base.log import warn_once
from .._base.threads import in_pool, until_set
from .._base.time import Backoff, Signal, iso
from .._http.call_timer import CallTimer
from .._http.engine import REVOKED, Engine, Json, OlderEngineError, dumps, incomplete, is_refusal, present
from ..errors import AbortedError, CallError, DeadlineError, LockLostError, WhyGone, WithdrawnError

# Maps a refusal's code to its error. The reason is used if the engine gives none, as when it knows nothing of the task.
_LOSSES: dict[str | None, tuple[type[AbortedError], WhyGone]] = {
    "SUTRA.EXTERNAL_TASK.LOCK_LOST": (LockLostError, "lost"),
    "SUTRA.EXTERNAL_TASK.LOCK_HELD": (LockLostError, "lost"),
    "SUTRA.EXTERNAL_TASK.TERMINAL": (LockLostError, "exhausted"),
    "SUTRA.EXTERNAL_TASK.BLOCKED": (LockLostError, "cancelled"),
    "SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT": (LockLostError, "done"),
    REVOKED: (LockLostError, "lost"),
    "SUTRA.EXTERNAL_TASK.WITHDRAWN": (WithdrawnError, "cancelled"),
    "SUTRA.TENANT.REMOVED": (WithdrawnError, "cancelled"),
    "SUTRA.EXTERNAL_TASK.NOT_FOUND": (WithdrawnError, "done"),
}
# The waits after refusals for lack of capacity. The last one repeats.
_CAPACITY_WAITS = (0.05, 0.1, 0.2, 0.25)
# How long a call is repeated under a lock that is still being extended. A guess.
MAX_REPEAT_SECONDS = 900
# Published values hold up the report, so a call with them is repeated for only this long. A guess.
_MAX_PUBLISH_SECONDS = 60
# A probe holds up the next try of a result, so it waits only briefly.
_PROBE_SECONDS = 5
# A call is tried at least this often within an outage grace, if the shortest wait allows.
_TRIES_PER_GRACE = 4
_MIN_WAIT_SECONDS = 0.1
# A handler may shorten its lock, so the next extension is planned anew this often.
_CHECK_SECONDS = 1


def loss_of(error: CallError) -> AbortedError | None:
    """Returns the reason to stop the work, or None if the error says nothing about the lock."""
    loss = _LOSSES.get("SUTRA.EXTERNAL_TASK.WITHDRAWN" if error.attributes.get("cancelRequested") else error.code)
    if loss is None or not is_refusal(error):
        return None
    kind, why = loss
    given = error.attributes.get("reason", why)
    return kind(str(error), error.code, given if given in get_args(WhyGone) else why)


def ran_out() -> LockLostError:
    return LockLostError("the lock ran out before it was extended")


@dataclass
class _Extension:
    seconds: float
    is_renewal: bool
    certain_seconds: float
    """The shortest duration of this extension and the handler's extensions that overlapped it."""
    ended: Signal = field(default_factory=Signal)


@dataclass
class Lock:
    """A lock's times are computed on the worker's monotonic clock, from the moment at which a call was made."""

    engine: Engine
    worker_id: str
    task_id: str
    token: str
    call_timeout: float
    call_stall: float | None
    max_backoff: float
    duration: float = 0
    expires_at: float = 0
    deadline: float = inf
    is_undoable: bool = False
    outage_grace: float = 0
    """The engine keeps the lock for this long after an outage."""
    ends_by_clock: bool = False
    """The lock is lost when it runs out, even under an outage grace."""
    is_overdue: bool = False
    """The lock has run out by the worker's clock, and only the engine knows whether it still holds."""
    has_seen_stop: bool = False
    """The call of this undoable task was interrupted, and the lock is kept for the handler to finish."""
    is_arriving: bool = False
    """The task is still on its way, so each extension also begins its timeout anew."""
    had_lost_answer: bool = False
    """A repeated call got no answer at some point, so the engine may have taken it."""
    _newest: tuple[float, float] = (-inf, 0)
    """When the newest extension that the engine has taken was sent, and its certain seconds."""
    _under_way: tuple[_Extension, ...] = ()

    @property
    def _grace_interval(self) -> float:
        return max(self.outage_grace / _TRIES_PER_GRACE, _MIN_WAIT_SECONDS)

    @property
    def _extension_due_at(self) -> float:
        return self.expires_at - self.duration * 2 / 3

    def encode(self, fields: Json, stringify: Callable[[Json], str] = dumps) -> bytes:
        """Only a user's values need the user's `stringify`, which must not run on the core loop."""
        return stringify({"workerId": self.worker_id, "lockToken": self.token, **fields}).encode()

    async def call(self, name: str, body: bytes, cancel: Signal | None = None, timer: CallTimer | None = None) -> Json:
        path = f"/sutra/external-tasks/{quote(self.task_id, '')}/{name}"
        frame = None if name in ("credentials", "publish") else {"type": "call", "call": name, "taskId": self.task_id}
        try:
            answer = await self.engine.request("POST", path, body, timer or self.call_timeout, cancel, frame=frame)
        except OlderEngineError as error:
            # Nobody else would see the refusal of an extension or an unlock.
            await in_pool(partial(warn_once, str(error)))
            raise
        fields = await self.engine.fields_on_loop(answer)
        if ("value" not in fields) if name == "credentials" else (fields.get("taskId") != self.task_id):
            raise incomplete(answer.status)
        return fields

    async def repeat(
        self,
        name: str,
        body: bytes,
        cancel: Signal,
        is_held: bool = True,
        before_repeat: Callable[[CallError], Awaitable[None]] | None = None,
    ) -> Json:
        """Sends the same bytes until the engine answers or the lock ends. Without the lock it tries once.

        With an outage grace only the engine knows when the lock ends, so a report is repeated for a fixed time.
        """
        wanted_until = inf if self.is_undoable else self.deadline
        latest = min(monotonic() + MAX_REPEAT_SECONDS, wanted_until)
        if name == "publish":
            latest = monotonic() + _MAX_PUBLISH_SECONDS
        kept_until, max_wait = -inf, self.max_backoff
        if self.outage_grace and name not in ("credentials", "publish"):
            kept_until = latest
            max_wait = min(max_wait, self._grace_interval)
        backoff, refusals = Backoff(max_wait), 0
        self.had_lost_answer = False
        while True:
            try:
                timer = CallTimer(self.call_timeout, self.call_stall, lambda: max(self.expires_at, kept_until))
                return await self.call(name, body, cancel, timer)
            except CallError as error:
                is_final = not error.attributes.get("retryable") if is_refusal(error) else False
                wait = self._capacity_wait(error, refusals) or backoff.next(error.retry_after)
                held_until = min(self.expires_at, latest) if is_held else -inf
                is_late = monotonic() + wait >= max(held_until, kept_until)
                if is_final or error.code == "SUTRA.CREDENTIAL.UNAVAILABLE" or is_late or cancel.is_set():
                    raise
                if before_repeat is not None:
                    await before_repeat(error)
                if await until_set(cancel, wait):
                    raise
                refusals += 1
                self.had_lost_answer |= not is_refusal(error)

    async def extend(self, seconds: float, cancel: Signal) -> None:
        """Extends the lock by the duration that a handler asks for."""
        if await self._request_extension(seconds, cancel, is_renewal=False) < seconds:
            # A shorter extension may have undone this one, and the handler may be about to block the interpreter.
            for other in self._under_way:
                await until_set(other.ended)
            await self._request_extension(seconds, cancel, is_renewal=False)

    async def _request_extension(
        self, seconds: float, cancel: Signal, timeout: float = inf, *, is_renewal: bool
    ) -> float:
        """Moves `expires_at`, and returns how many of the seconds are certain."""
        sent_at, extension = monotonic(), _Extension(seconds, is_renewal, seconds)
        for other in self._under_way:
            if not is_renewal:
                other.certain_seconds = min(other.certain_seconds, seconds)
            if not other.is_renewal:
                extension.certain_seconds = min(extension.certain_seconds, other.seconds)
        self._under_way += (extension,)
        try:
            await self.send_extension(seconds, cancel, timeout, atLeast=is_renewal or None)
            self._newest = newest_at, newest_seconds = max(self._newest, (sent_at, extension.certain_seconds))
            # A handler's extension that was slow has replaced the newest one, or the newest has come on top of it.
            kept_until = self.expires_at if is_renewal else newest_at + min(newest_seconds, extension.certain_seconds)
            self.expires_at = max(kept_until, sent_at + extension.certain_seconds)
            self.is_overdue &= self.expires_at <= monotonic()
        finally:
            self._under_way = tuple(other for other in self._under_way if other is not extension)
            extension.ended.set()
        return extension.certain_seconds

    async def send_extension(self, seconds: float, cancel: Signal | None, timeout: float, **flags: bool | None) -> None:
        flags = {"stopSeen": self.has_seen_stop or None, "arriving": self.is_arriving or None, **flags}
        body = self.encode(present(lockDuration=iso(seconds), **flags))
        await self.call("extend-lock", body, cancel, CallTimer(min(timeout, self.call_timeout)))

    async def probe(self, stop: Signal) -> bool:
        """Extends the lock ahead of its time, without shortening it. Returns whether the engine has done so."""
        left = self.expires_at - monotonic()
        if stop.is_set() or left <= 0:
            return False
        try:
            await self._request_extension(self.duration, stop, min(_PROBE_SECONDS, left), is_renewal=True)
        except CallError:
            return False
        return True

    def keep_soon(self, stop: Signal, on_lost: Callable[[AbortedError], None]) -> asyncio.TimerHandle:
        """Begins `keep` once it may have something to do, so that a short task costs only a timer."""
        seconds = min(self._extension_due_at, self.deadline) - monotonic()
        return asyncio.get_running_loop().call_later(
            min(seconds, _CHECK_SECONDS), lambda: begin(self.keep(stop, on_lost))
        )

    async def keep(self, stop: Signal, on_lost: Callable[[AbortedError], None]) -> None:
        """Extends the lock after each third of its duration, until `stop` is set or the lock is lost.

        `on_lost` may set `has_seen_stop`, and the lock is then kept until the engine refuses that too.
        Under an outage grace, an overdue lock is extended until the engine takes or refuses that.
        """
        backoff, refusals, not_before, tried_at = Backoff(self.max_backoff), 0, 0.0, -inf
        while not stop.is_set():
            had_seen_stop = self.has_seen_stop
            deadline = inf if had_seen_stop else self.deadline
            now, expires_at = monotonic(), self.expires_at
            # This is set before `ends_by_clock` is read, so a handler that looks right now misses neither.
            self.is_overdue = is_overdue = self.outage_grace > 0 and expires_at <= now < deadline
            if now >= deadline:
                on_lost(DeadlineError("the deadline has passed: the task has reached its timeout"))
                if self.has_seen_stop:
                    continue
                return None
            if now >= expires_at and (self.ends_by_clock or not is_overdue):
                return on_lost(ran_out())
            latest = tried_at + self._grace_interval if is_overdue else expires_at
            due = min(max(self._extension_due_at, not_before), latest, deadline)
            if now < due:
                await until_set(stop, min(due - now, _CHECK_SECONDS))
                continue
            try:
                tried_at = now
                timeout = min(self._grace_interval if is_overdue else expires_at - now, deadline - now)
                certain_seconds = await self._request_extension(self.duration, stop, timeout, is_renewal=True)
                # While a shorter extension hangs, the next one would always be due at once.
                not_before = now + certain_seconds / 3 if certain_seconds < self.duration else 0
                backoff.reset()
                refusals = 0
            except CallError as error:
                if (loss := loss_of(error)) and not stop.is_set():
                    on_lost(loss)
                    if self.has_seen_stop and not had_seen_stop:
                        continue
                    return None
                if error.code == "SUTRA.EXTERNAL_TASK.REQUEST_INVALID" and not isinstance(error, OlderEngineError):
                    # The lock's duration may be over the ceiling of the replica that gets the extension.
                    self.duration = max(self.duration / 2, 1)
                not_before = monotonic() + (self._capacity_wait(error, refusals) or backoff.next(error.retry_after))
                refusals += 1
        return None

    def _capacity_wait(self, error: CallError, count: int) -> float | None:
        is_capacity = (error.code or "").endswith(".CAPACITY")
        return _CAPACITY_WAITS[min(count, len(_CAPACITY_WAITS) - 1)] if is_capacity else None
