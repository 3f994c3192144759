"""One attempt at one task: the handler runs while the lock is kept, and then the engine is told how it ended.

1. A run has exactly one end: completed, failed or lock-lost. `completed` means that the engine said so.
2. Nothing is reported under a lock that the engine has ended, except the result of a withdrawn task.
   An undoable task reports its failure too, because compensation waits for it.
   Under a lock that only our own clock has ended, the report is sent once, and the engine decides.
   If the engine has an outage grace, that report is repeated for a limited time.
3. Unlocking says that the work has not begun. So a task with `effect: once` fails with the outcome `unknown` instead.
4. The lock is kept while a result travels. If that cannot reach an engine which otherwise answers, the task fails.
5. A handler that was told that its lock is lost may have stopped halfway, so its outcome is not reported.
6. Under an outage grace, the lock of a handler that cannot see an abort is kept until that handler looks.
7. A handler does not begin once it has a reason to stop. The engine then hears that the work has not begun.

The methods of `Context` are called in the handler's threads. The coroutines run on the core loop.
"""

import asyncio
import inspect
import threading
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from functools import partial
from time import monotonic
from typing import Any, TypeVar, cast

from .._base.core_loop import TaskThread, post, wait_for, warn
from .._base.listeners import InThread, Listeners
from .._base.log import log
from .._base.loops import ApplicationLoop, LoopEndedError, result_of
from .._base.threads import in_pool, resolve
from .._base.time import Duration, Signal, rfc3339, seconds_of
from .._http.engine import Json, OlderEngineError, dumps, is_refusal, is_too_large
from ..channel import Channel, call_handler
from ..errors import (
    AbortedError,
    CallError,
    DeadlineError,
    DrainError,
    LockLostError,
    NonRetryableError,
    RetryableError,
    WithdrawnError,
)
from ..task import Event, Task
from .blocked_result import BlockedResult, ResultBlockedError
from .lock import Lock, loss_of, ran_out
from .publish import Publisher
from .report import Classify, Report, amended_failure, failure_report, report_of, with_loop_remedy

_STOPPED_WITHOUT_RESULT = (
    "the handler was told to stop and returned no result, so it may have skipped or undone its work"
)
_RESULT_AFTER_STOP = (
    "the handler was told to stop and returned a result, so compensation undoes its work or asks an operator; "
    "a handler that has skipped or undone its work must raise"
)
_RESULT_MISSING = (
    "the handler returned nothing, but its call has an output or merges its result; "
    'return a result (TaskResult("null", "application/json") if there is none), or remove that key'
)
_RESULT_AFTER_LOSS = (
    "its result is not reported, because the handler was told that its lock is lost and may have stopped early"
)
_LOOP_ENDED = "the application's event loop has ended"
# A handler sees the lock's end in whole milliseconds, so the end may pass this much earlier for it.
_ROUNDING_SECONDS = 0.002


OnEnd = Callable[[Event, InThread], Awaitable[None]]
"""Gets a run's end, and the thread for listeners that may block."""

_Value = TypeVar("_Value")
_Handled = tuple[Report, AbortedError | None]
"""How a handler has ended, and the loss of its lock if it has seen one."""


def _wait_for(call: Coroutine[Any, Any, _Value]) -> _Value:
    ApplicationLoop.warn_if_blocking()
    return wait_for(call)


def _has_result(report: Report) -> bool:
    return "result" in report.fields or "resultBase64" in report.fields


def _ends_lock(task: Task, reason: AbortedError) -> bool:
    """An attempt's timeout ends its lock too. It may end later at the engine, which restarts it as the task arrives."""
    has_own_timeout = task.attempt_deadline not in (None, task.deadline)
    return isinstance(reason, LockLostError) or (isinstance(reason, DeadlineError) and has_own_timeout)


class Run:
    """A run is also its handler's `Context`."""

    def __init__(self, task: Task, lock: Lock, on_end: OnEnd, classify: Classify | None, sends_stacks: bool) -> None:
        self.task = task
        self.stop_work = Signal()
        self._reason: AbortedError | None = None
        self._lock, self._classify, self._sends_stacks = lock, classify, sends_stacks
        self._stop_keeping, self._stop_reporting = Signal(), Signal()
        self._state, self._giving_back = threading.Lock(), asyncio.Lock()
        self._on_end = on_end
        self._thread: TaskThread | None = None
        self._has_begun = self._has_ended = self._is_reporting = False
        self._can_see_abort = False
        # The handler was stopped because of its lock. A later reason, such as a cancellation, does not change that.
        self._is_stopped_by_lock = False
        # The handler has read the end of a lock that was running out, and may stop when that time has come.
        self._watches_lock_end = False
        self._publisher = Publisher(self._send_values)

    @property
    def aborted(self) -> Signal:
        self._look()
        return self.stop_work

    @property
    def reason(self) -> AbortedError | None:
        self._look()
        return self._reason

    @property
    def idempotency_key(self) -> str:
        return self.task.idempotency_key

    @property
    def lock_expires_at(self) -> str:
        # An end that passes tells a handler of the loss as well as `aborted` does.
        expires_at = self._lock.expires_at
        self._watches_lock_end |= expires_at - monotonic() < self._lock.duration / 3
        self._check_watched_end(expires_at)
        if self._is_stopped_by_lock or self._watches_lock_end:
            self._look()
        return rfc3339(expires_at)

    def cancelled(self, refusal: CallError) -> None:
        """For a run that reports, the reply decides: its own outcome may be what ended the lock."""
        if not self._is_reporting:
            self._abort_if_lost(refusal)

    def raise_if_aborted(self) -> None:
        self._look_if_stopped()
        if self._reason is not None:
            self._look()
            raise self._reason

    def extend(self, duration: Duration) -> None:
        seconds = seconds_of(duration, "duration", 0.001)
        reason = self._reason
        if reason is not None and reason.code is not None and self._is_interrupted() and not self._can_see_abort:
            # The lock is kept, but this error may be the only way in which the handler hears of the stop.
            self._look()
            raise CallError(str(reason), reason.code, 409, {"cancelRequested": True, "reason": reason.why})
        if reason is not None and reason.code is None and self._has_seen_loss():
            # Nothing will be reported, so an extension would only hold up the next attempt.
            raise CallError(str(reason))
        try:
            _wait_for(self._lock.extend(seconds, self._stop_reporting))
        except CallError as error:
            self._refused(error)
            raise

    def progress(self, value: object) -> bool:
        body = self._lock.encode({"progress": value}, self._lock.engine.stringify)
        try:
            _wait_for(self._lock.call("progress", body, self._stop_reporting))
        except CallError as error:
            if not is_refusal(error):
                return False
            self._refused(error)
            raise
        return True

    def publish(self, value: object) -> None:
        try:
            self._publisher.publish(self._lock.engine.encode(value))
        except AbortedError:
            self._look()
            raise
        except CallError:
            self._look_if_stopped()
            raise

    def _send_values(self, values: bytes, sequence: int) -> None:
        body = self._lock.encode({"sequence": sequence}).rstrip()[:-1] + b',"values":' + values + b"}"
        try:
            _wait_for(self._lock.repeat("publish", body, self._stop_reporting))
        except CallError as error:
            self._abort_if_lost(error)
            if self._reason is not None:
                raise self._reason from error
            log.warning("task %s: a value was not published: %s", self.task.id, error)
            raise

    def credential(self, slot: str) -> str:
        body = self._lock.encode({"slot": slot})
        try:
            return str(_wait_for(self._lock.repeat("credentials", body, self.stop_work))["value"])
        except CallError as error:
            self._refused(error)
            raise

    def abort(self, reason: AbortedError) -> None:
        """The first reason stands, but the engine's word counts more than our own clock."""
        with self._state:
            if self._reason is None and _ends_lock(self.task, reason):
                self._is_stopped_by_lock = True
            if self._reason is None or (self._reason.code is None and reason.code is not None):
                self._reason = reason
            self._lock.has_seen_stop = self._is_interrupted()
        self.stop_work.set()

    async def work(self, channel: Channel, listeners: Listeners, on_result: Callable[[], None]) -> None:
        """`on_result` is called before a result is reported, but not for a failure, whose task may return at once."""
        keeping = self._lock.keep_soon(self._stop_keeping, self.abort)
        try:
            await self._attempt(channel, listeners, on_result)
        finally:
            keeping.cancel()
            self._stop_keeping.set()
            if not self._has_ended:
                await self._lose(LockLostError("the run ended in a fault"))
            if self._thread is not None:
                self._thread.close()

    async def _attempt(self, channel: Channel, listeners: Listeners, on_result: Callable[[], None]) -> None:
        application = listeners.application
        if application is not None and channel.schema is None and inspect.iscoroutinefunction(channel.handler):
            handled = await self._handle_on_loop(channel, listeners, application)
        else:
            handled = await self._in_thread(partial(self._handle_in_thread, channel, listeners))
        if handled is None:
            await self._end_before_work()
            return
        report, seen_loss = handled
        if application is not None and isinstance(report.error, LoopEndedError):
            self.abort(DrainError(_LOOP_ENDED))
        await self._publisher.close()
        if seen_loss is not None:
            if await self._lose(seen_loss) and report.call == "complete" and seen_loss.code is None:
                await warn("task %s: %s", self.task.id, _RESULT_AFTER_LOSS)
            return
        report = self._with_needed_result(report)
        if report.call == "complete":
            on_result()
        if not self._has_ended:
            await self._finish(report)

    async def _handle_on_loop(
        self, channel: Channel, listeners: Listeners, application: ApplicationLoop
    ) -> _Handled | None:
        """An async handler that succeeds needs no thread. Returns None if it has not begun."""

        async def handle() -> object:
            return await cast(Awaitable[object], channel.handler(self.task, self)) if self._begin() else None

        await listeners.emit_from_loop(Event("task", self.task), self._in_thread)
        self._look()
        ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        outcome = application.outcome_of(handle(), self.stop_work)
        outcome.add_done_callback(lambda _: post(partial(resolve, ended, None)))
        await ended
        if not self._has_begun:
            return None
        conclude = partial(self._conclude, outcome.result)
        return conclude() if outcome.exception() is None else await self._in_thread(conclude)

    def _handle_in_thread(self, channel: Channel, listeners: Listeners) -> _Handled | None:
        listeners.emit(Event("task", self.task))
        if not self._begin():
            return None
        application = listeners.application
        handle = partial(result_of, partial(self._call_handler, channel), self.stop_work, application)
        report, seen_loss = self._conclude(handle)
        return with_loop_remedy(report) if application is None else report, seen_loss

    async def _in_thread(self, call: Callable[[], _Value]) -> _Value:
        """All blocking code of a run shares one thread, which begins when it is first needed."""
        if self._has_ended:
            return await TaskThread().call_last(call)
        self._thread = self._thread or TaskThread()
        return await self._thread.call(call)

    def _begin(self) -> bool:
        """The run may have waited for a thread, a listener or the application's loop, and lost its task meanwhile."""
        if self._lock.expires_at <= monotonic():
            self.abort(ran_out())
        with self._state:
            self._has_begun = self._reason is None
        return self._has_begun

    async def _end_before_work(self) -> None:
        if self._is_interrupted() and not self._has_ended:
            failure = RetryableError("the task was stopped before its handler began", outcome="not_started")
            await self._report(failure_report(self.task, failure, failure), True)
        else:
            await self.give_back(self._reason or DrainError(_LOOP_ENDED))

    def _conclude(self, handle: Callable[[], object]) -> _Handled:
        report = report_of(handle, self.task, self._classify, self._sends_stacks)
        self._check_watched_end(self._lock.expires_at)
        # A loss after this moment, while published values are still sent, cannot have cut the work short.
        return report, self._reason if self._has_seen_loss() else None

    def _call_handler(self, channel: Channel) -> object:
        result = call_handler(channel, self.task, self)
        # An awaitable is cancelled, and may catch that.
        if inspect.isawaitable(result):
            self._look()
        return result

    def _look(self) -> None:
        """From now on the handler can see an abort. If its lock is overdue, that abort comes at once."""
        if self._can_see_abort:
            return
        self._can_see_abort = self._lock.ends_by_clock = True
        if self._lock.is_overdue:
            self._stop_keeping.set()
            self.abort(ran_out())
            if not self._is_interrupted():
                self._is_stopped_by_lock = True

    def _check_watched_end(self, expires_at: float) -> None:
        """The handler may see the lock's end pass before the core loop does."""
        if self._watches_lock_end and expires_at - monotonic() <= _ROUNDING_SECONDS:
            self._stop_keeping.set()
            self.abort(ran_out())

    def _look_if_stopped(self) -> None:
        if self._reason is not None or self._lock.is_overdue:
            self._look()

    def _has_seen_loss(self) -> bool:
        return self._has_begun and self._is_stopped_by_lock and self._can_see_abort

    async def give_back(self, reason: AbortedError) -> None:
        """Ends the run whatever its handler does, with one call. A second caller waits for that call too."""
        async with self._giving_back:
            await self._give_back(reason)

    async def _give_back(self, reason: AbortedError) -> None:
        self.abort(reason)
        self._stop_keeping.set()
        self._stop_reporting.set()
        loss = self._reason or reason
        if not await self._lose(loss) or loss.code is not None or self._is_interrupted() or self._has_seen_loss():
            return
        with suppress(CallError):
            if self.task.effect != "once" or not self._has_begun:
                await self._lock.call("unlock", self._lock.encode({}))
            elif not self._is_reporting:
                failure = RetryableError("the worker stopped during the work", outcome="unknown", details="")
                await self._lock.call("failure", self._lock.encode(failure_report(self.task, failure, failure).fields))

    def _is_interrupted(self) -> bool:
        return self.task.undoable and isinstance(self._reason, (WithdrawnError, DeadlineError))

    async def _finish(self, report: Report) -> None:
        loss, has_seen_stop = self._reason, self._is_interrupted() and self._can_see_abort
        if isinstance(loss, DeadlineError) and self._can_see_abort and report.call == "complete":
            report = Report(report.call, {**report.fields, "timedOut": True})
        if loss is None and report.unlock_for is not None:
            await self._retry_later(report, report.unlock_for)
        elif loss is None or (isinstance(loss, DrainError) and report.call != "failure"):
            await self._report(report, True)
        elif isinstance(loss, DrainError):
            await self.give_back(loss)
        elif has_seen_stop and report.call == "complete":
            await self._report(await self._after_seen_interruption(report), True)
        elif self._is_interrupted():
            await self._report(report, True)
        elif report.call == "failure":
            # The handler has stopped because it was told to, which is no failure of the work.
            await self._lose(loss)
        elif loss.code is None or isinstance(loss, WithdrawnError):
            await self._report(report, loss.code is not None)
        else:
            await self._lose(loss)

    async def _retry_later(self, report: Report, delay: str) -> None:
        """Unlocks the task with a delay. If the engine refuses that, the failure counts."""
        self._is_reporting, status = True, "PENDING"
        try:
            await self._lock.repeat("unlock", self._lock.encode({"delay": delay}), self._stop_reporting)
        except CallError as error:
            if isinstance(error, OlderEngineError) and is_refusal(error):
                await self._lose(LockLostError(f"the task could not be unlocked: {error}", error.code))
                return None
            if not self._lock.had_lost_answer:
                await warn("task %s: it could not wait for %s: %s", self.task.id, delay, error)
                limit = error.attributes.get("limit")
                is_lowered = isinstance(limit, str) and limit != delay
                return await (self._retry_later(report, str(limit)) if is_lowered else self._report(report, True))
            status = "UNKNOWN"
        retries = self.task.retries if status == "PENDING" else None
        await self._end(Event("failed", self.task, status, report.error, retries=retries))
        return None

    def _with_needed_result(self, report: Report) -> Report:
        """Fails a task whose own body would pass for its result. A retry would only do the work again."""
        if not self.task.needs_result or report.call != "complete" or _has_result(report):
            return report
        # A handler that has seen its call interrupted has a reason of its own to return nothing.
        if self._is_interrupted() and self._can_see_abort:
            return report
        failure = NonRetryableError(_RESULT_MISSING, details="", outcome="unknown")
        return failure_report(self.task, failure, failure)

    async def _after_seen_interruption(self, report: Report) -> Report:
        """A handler that was told to stop may undo its work and return, so only a result counts as done."""
        has_result = _has_result(report)
        await warn("task %s: %s", self.task.id, _RESULT_AFTER_STOP if has_result else _STOPPED_WITHOUT_RESULT)
        failure = RetryableError(_STOPPED_WITHOUT_RESULT, outcome="unknown")
        return report if has_result else failure_report(self.task, failure, failure)

    async def _report(self, report: Report, is_held: bool) -> None:
        self._is_reporting = True
        try:
            body = await self._encode(report)
        except Exception as error:
            message = f"the {report.call} cannot be written as JSON: {error}"
            failure = NonRetryableError(message)
            return await self._report(failure_report(self.task, failure, error, self._sends_stacks), is_held)
        try:
            watch = None if report.call == "failure" else self._watch_result()
            answer = await self._lock.repeat(report.call, body, self._stop_reporting, is_held, watch)
            await self._end(self._event_of(report, answer))
        except ResultBlockedError as error:
            await warn("task %s: %s", self.task.id, error)
            # Another attempt would repeat the work only to meet the same obstacle.
            failure = NonRetryableError(str(error), details="", outcome="unknown")
            await self._report(failure_report(self.task, failure, failure), is_held)
        except CallError as error:
            loss = loss_of(error)
            if not is_refusal(error):
                await self._lose(self._reason or LockLostError(f"nothing answered the {report.call} in time: {error}"))
            elif isinstance(error, OlderEngineError):
                await self._lose(LockLostError(f"the {report.call} could not be reported: {error}", error.code))
            elif loss is None:
                await self._report_refusal(report, error, is_held)
            else:
                await self._lose(loss)
        return None

    async def _encode(self, report: Report) -> bytes:
        """A user's own `stringify` may take long over a result, or need the handler's thread."""
        stringify = self._lock.engine.stringify
        encode = partial(self._lock.encode, report.fields, stringify)
        return encode() if stringify is dumps else await self._in_thread(encode)

    def _watch_result(self) -> Callable[[CallError], Awaitable[None]]:
        return BlockedResult(partial(self._lock.probe, self._stop_keeping)).check

    async def _report_refusal(self, report: Report, refusal: CallError, is_held: bool) -> None:
        """The engine has refused a report while the lock still holds. This reports a failure, or amends that one."""
        await warn("task %s: its %s was refused: %s", self.task.id, report.call, refusal.code)
        if report.call != "failure":
            kind = NonRetryableError if refusal.status == 400 or is_too_large(refusal) else RetryableError
            message = f"the engine refused the {report.call}: {refusal}"
            failure = kind(message, details="")
            return await self._report(failure_report(self.task, failure, refusal), is_held)
        if amended := amended_failure(report.fields, refusal.attributes):
            return await self._report(Report("failure", amended, report.error), is_held)
        await self._lose(LockLostError(f"the failure could not be reported: {refusal}", refusal.code))
        return None

    def _event_of(self, report: Report, answer: Json) -> Event:
        receipt = answer.get("receipt")
        status = "completed" if receipt is None else receipt["status"]
        if status == "ignored":
            reason = WithdrawnError("the task was not wanted any more", "SUTRA.EXTERNAL_TASK.WITHDRAWN")
            return Event("lock-lost", self.task, None, reason, receipt)
        if report.call == "failure":
            return Event(
                "failed", self.task, answer.get("status"), report.error, receipt, retries=answer.get("retries")
            )
        if status != "completed":
            error = NonRetryableError(f"the engine did not accept the result: {status}")
            return Event("failed", self.task, "TERMINAL", error, receipt, retries=0)
        return Event("completed", self.task, answer.get("status"), None, receipt, outcome=answer.get("outcome"))

    def _refused(self, error: CallError) -> None:
        """The handler gets this error, so it may learn of a stop by it."""
        self._abort_if_lost(error)
        self._look_if_stopped()

    def _abort_if_lost(self, error: CallError) -> None:
        if loss := loss_of(error):
            self.abort(loss)

    async def _lose(self, reason: AbortedError) -> bool:
        return await self._end(Event("lock-lost", self.task, None, reason))

    async def _end(self, event: Event) -> bool:
        """Ends the run. Returns False if it had already ended."""
        if self._has_ended:
            return False
        self._has_ended, in_thread = True, cast(InThread, self._in_thread)
        if self._thread is not None:
            # Listeners get the run's thread, unless a stop has ended the run while that is busy.
            in_thread = self._thread.call_last if self._thread.is_idle else in_pool
        await self._on_end(event, in_thread)
        return True
