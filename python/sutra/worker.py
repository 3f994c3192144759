"""A worker: it fetches the tasks of its channels, runs their handlers, and reports how they ended.

1. It fetches while it has room. No fault of the network, the engine, a handler or a listener ends that. `stop` does,
   and the worker stops itself when its registration is revoked or its fixed token is about to expire.
2. A watchdog replaces a poll loop that has not moved on in time.
3. `stop` returns within the drain time, the grace and two calls, whatever the handlers do.
4. Under `serve`, a result that is being reported needs no slot. All runs together are at most twice the slots.

Its coroutines run on the core loop. The watchdog and a drain have threads of their own.
"""

import asyncio
import json
import os
import signal
import ssl
import threading
import uuid
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from math import inf
from time import monotonic
from typing import Any, Literal, cast, get_args

from ._attempt.failure_log import log_failure
from ._attempt.lock import Lock
from ._attempt.report import Classify, answer_query
from ._attempt.run import Run
from ._base.core_loop import Change, begin, post, wait_for
from ._base.listeners import InThread, Listeners
from ._base.log import log, warn_once
from ._base.loops import ApplicationLoop
from ._base.threads import in_pool, until_set
from ._base.time import Backoff, Duration, Signal, seconds_of, spawn
from ._http.auth import Auth, Authorizer
from ._http.call_timer import Default
from ._http.engine import REVOKED, Engine, Headers, Json, OlderEngineError, dumps, present
from ._http.environment import UNSET, Unset, address_of, credentials_of, label_of
from ._polling.fetch import Fetcher, Slots
from ._polling.health import FetchRecord, Health
from ._stream.connection import Listener
from ._stream.stream import Stream
from .channel import Channel, lock_seconds_of
from .errors import AbortedError, CallError, DrainError, LockLostError
from .task import Event, EventName, QueryHandler, Task, WorkerHandler

_POLL_MARGIN, _CALL_TIMEOUT = Default("PT5S"), Default("PT10S")
# The end of a fixed token's life is kept for giving tasks back.
_TOKEN_RESERVE_SECONDS = 15
# A loop that is only late, as after a pause of the process, moves on within this many of the watchdog's ticks.
_OVERDUE_TICKS, _TICK_SECONDS = 4, 0.5
_READY_CHECK_SECONDS = 0.02
# A fetch that leaves out a full channel waits only briefly, for longer each time that it gets nothing. Aborting it when
# the channel has room again could lose the tasks that are just being sent.
_FIRST_BRIEF_WAIT_SECONDS, _MAX_BRIEF_WAIT_SECONDS = 0.02, 1


@dataclass(frozen=True)
class _PollLoop:
    cancel: Signal = field(default_factory=Signal)
    ended: Signal = field(default_factory=Signal)


class Worker:
    """Reads ENGINE_URL and ENGINE_API_KEY, uses a stream where it can, and logs each failure.

        create_worker({"greet": lambda task, context: f"Hello, {task.body['name']}"}).run()

    docs/reference/sdks.md explains the options. A wrong option or variable raises `ValueError`.
    """

    def __init__(
        self,
        channels: Mapping[str, WorkerHandler | Channel],
        *,
        base_url: str | None = None,
        auth: Auth | Unset | None = UNSET,
        transport: Literal["poll", "stream", "auto"] | None = None,
        queries: Mapping[str, QueryHandler] | None = None,
        reserved_slots: int | None = None,
        stop_on_rejection: bool = False,
        concurrency: int = 8,
        worker_id: str | None = None,
        release: str | None = None,
        tenant: str | Unset | None = UNSET,
        module: str | Unset | None = UNSET,
        classify: Classify | None = None,
        send_stacks: bool = True,
        log_failures: bool = True,
        lock_duration: Duration | None = None,
        poll_timeout: Duration | None = None,
        poll_margin: Duration = _POLL_MARGIN,
        call_timeout: Duration = _CALL_TIMEOUT,
        max_backoff: Duration = "PT30S",
        unhealthy_after: Duration = "PT10S",
        drain_timeout: Duration = "PT30S",
        abort_grace: Duration = "PT2S",
        token_margin: Duration = "PT3M30S",
        headers: Headers | None = None,
        tls: ssl.SSLContext | None = None,
        proxy: str | None = "env",
        parse_json: Callable[[bytes], Any] = json.loads,
        stringify: Callable[[Any], str] = dumps,
    ) -> None:
        if not isinstance(channels, Mapping):
            raise ValueError("channels must map names to handlers; give the engine's address as base_url")
        self._channels = {name: each if isinstance(each, Channel) else Channel(each) for name, each in channels.items()}
        handlers = [channel.handler for channel in self._channels.values()]
        if not (0 if queries else 1) <= len(channels) <= 100 or not all(map(callable, handlers)):
            raise ValueError("channels must map 1 to 100 names to handlers")
        if not isinstance(concurrency, int) or not 1 <= concurrency <= 1_000:
            raise ValueError("concurrency must be a whole number from 1 to 1000")
        place = _place_of(release, tenant, module)
        if release is not None and not channels:
            raise ValueError("release needs a channel")
        is_transport_chosen = transport is not None
        if transport is None:
            transport = "stream" if queries is not None or stop_on_rejection else "auto"
        if stop_on_rejection and transport != "stream":
            raise ValueError('stop_on_rejection has an effect only together with transport="stream"')
        self._stops_on_rejection = stop_on_rejection
        self._reserved_slots = _reserved_slots(transport, queries, reserved_slots, concurrency)
        name = worker_id or f"worker-{uuid.uuid4()}"
        auth, headers = credentials_of(auth, headers)
        self._concurrency, self._classify = concurrency - self._reserved_slots, classify
        self._fetcher = Fetcher(
            engine=Engine(address_of(base_url), auth, headers, tls, proxy, parse_json, stringify),
            worker_id=name,
            channels={name: lock_seconds_of(channel) for name, channel in self._channels.items()},
            lock_duration=None if lock_duration is None else seconds_of(lock_duration, "lock_duration", 0.001),
            poll_timeout=20 if poll_timeout is None else seconds_of(poll_timeout, "poll_timeout"),
            is_poll_timeout_asked=poll_timeout is not None,
            poll_margin=seconds_of(poll_margin, "poll_margin", 0.001),
            call_timeout=seconds_of(call_timeout, "call_timeout", 0.001),
            poll_stall=15 if poll_margin is _POLL_MARGIN else None,
            call_stall=10 if call_timeout is _CALL_TIMEOUT else None,
            max_backoff=seconds_of(max_backoff, "max_backoff", 0.1),
            registration={"channels": list(channels), "capacity": concurrency, "name": name, **place}
            if place
            else None,
            slots=Slots(self._concurrency, self._allows_standing, self._room, self._fill_slots),
        )
        self._queries = dict(queries or {})
        self._sends_stacks = send_stacks
        self._unhealthy_after = seconds_of(unhealthy_after, "unhealthy_after")
        self._drain_timeout = seconds_of(drain_timeout, "drain_timeout")
        self._abort_grace = seconds_of(abort_grace, "abort_grace")
        self._token_margin = seconds_of(token_margin, "token_margin")
        self._listeners = Listeners()
        self._room_changed = Change()
        # Guards the fields below, and is notified when they change.
        # The core loop takes it, so nothing blocks under it.
        self._changed = threading.Condition()
        self._runs: dict[Run, Lock] = {}
        self._loop: _PollLoop | None = None
        self._pid: int | None = None
        self._reporting: set[Run] = set()
        self._application: ApplicationLoop | None = None
        self._is_stopping = self._is_drain_cut = False
        self._overdue_at = inf
        self._fetches = FetchRecord()
        self._stop_reason: Exception | None = None
        self._stopped = Signal()
        self._stream = None if transport == "poll" else self._new_stream(transport == "auto")
        if log_failures:
            self.on("failed", log_failure)
            self.on("lock-lost", log_failure)
        if not is_transport_chosen:
            self._listeners.add("task", _advise_to_poll, lambda event: bool(event.task and event.task.effect == "once"))

    @property
    def worker_id(self) -> str:
        """Once a worker with a `release` has registered, this is the id of its registration."""
        return self._fetcher.worker_id

    def on(self, name: EventName, listener: Callable[[Event], object]) -> Callable[[], object]:
        """Returns a function that removes the listener.

        Listeners are called from the worker's threads, and async ones run as handlers do. Their exceptions are logged.
        """
        if name not in get_args(EventName):
            log.warning(
                "there is no event %r, so its listener is never called; there are %s", name, get_args(EventName)
            )
        return self._listeners.add(name, listener)

    async def serve(self) -> None:
        """Works until `stop` or a cancellation, and drains. Async handlers run on the caller's event loop.

        A second cancellation ends the drain time at once. Raises why the worker stopped itself.
        """
        begin_stop = partial(self._begin_stop, self._drain_timeout, None)
        application, stopped = ApplicationLoop(begin_stop), asyncio.Event()
        cancellation: asyncio.CancelledError | None = None
        with application.serving(), self._stopped.calling(lambda: application.call(stopped.set)):
            with self._changed:
                # An application that ends at once may call `stop` before this coroutine has begun.
                if self._loop is not None or not self._is_stopping:
                    self.start()
                self._application = self._listeners.application = application
            while not stopped.is_set():
                try:
                    await stopped.wait()
                except asyncio.CancelledError as error:
                    with self._changed:
                        self._is_drain_cut = application.is_cancelled
                        self._changed.notify_all()
                    application.is_cancelled, cancellation = True, error
                    begin_stop()
        if reason := cancellation or self._stop_reason:
            raise reason

    def run(self) -> None:
        """Works until SIGTERM or SIGINT, and drains. Call it from the main thread. Raises why it stopped itself."""
        before = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT)}

        def restore() -> None:
            for number, handler in before.items():
                signal.signal(number, handler)

        def on_signal(*_: object) -> None:
            # A second signal has its usual effect.
            restore()
            spawn("stop", self.stop)

        for number in before:
            signal.signal(number, on_signal)
        try:
            self.start()
            while not self._stopped.wait(_TICK_SECONDS):
                pass
        finally:
            restore()
        if self._stop_reason is not None:
            raise self._stop_reason

    def start(self) -> None:
        """Begins to fetch in the background. It does not wait for the engine, which may come later."""
        with self._changed:
            if self._loop is not None or self._is_stopping:
                raise RuntimeError("a worker starts once")
            self._pid = os.getpid()
            self._start_loop()
        spawn("watchdog", self._watch)
        # Otherwise the first fetch starts it, when the id of a registration is known.
        if self._stream is not None and not self._channels:
            post(self._stream.start)

    def wait_ready(self, timeout: Duration) -> bool:
        """True once a fetch has succeeded, or a stream is registered."""
        with self._changed:
            self._changed.wait_for(
                lambda: self._fetches.last_poll_at or self._is_stopping, seconds_of(timeout, "timeout")
            )
            return self._fetches.last_poll_at is not None

    async def ready(self, timeout: Duration | None = None) -> None:
        """Waits as `wait_ready` does. Raises a `TimeoutError` that names the last error, or why the worker stopped."""
        until = inf if timeout is None else monotonic() + seconds_of(timeout, "timeout")
        while self._fetches.last_poll_at is None:
            if self._is_stopping:
                raise self._stop_reason or RuntimeError("the worker stopped before it was ready")
            if monotonic() >= until:
                why = self._fetches.last_error or "no answer yet"
                raise TimeoutError(f"the worker is not ready after {timeout}: {why}")
            await asyncio.sleep(_READY_CHECK_SECONDS)

    def stop(self) -> None:
        """Drains, and returns when the worker has stopped. It may be called at any time, and again.

        On the event loop of `serve` it returns at once, because the handlers need that loop. Then await `serve`.
        In a process that was forked after the start it does nothing, because the worker runs in the parent.
        """
        if self._pid not in (None, os.getpid()):
            return
        self._begin_stop(self._drain_timeout, None)
        if self._application is None or not self._application.is_current():
            self._stopped.wait()

    def health(self) -> Health:
        with self._changed:
            fetches, trouble = self._fetches, self._trouble()
            error = self._stop_reason or fetches.last_error or trouble
            return Health(
                healthy=fetches.last_poll_at is not None and trouble is None and not self._stopped.is_set(),
                last_error=None if error is None else str(error),
                in_flight=len(self._runs),
                abandoned=self._abandoned_count(),
                last_poll_at=fetches.last_poll_at,
                failing_since=fetches.failing_since,
            )

    def _trouble(self) -> Exception | None:
        """Says why the worker cannot work."""
        if self._fetches.has_failed_for(self._unhealthy_after):
            return self._fetches.last_error
        if self._abandoned_count() >= self._concurrency:
            return RuntimeError("every slot is held by a handler that goes on after it was told to stop")
        blocked = 0 if self._application is None or self._is_stopping else self._application.blocked_seconds()
        if blocked >= max(self._unhealthy_after, _TICK_SECONDS):
            return RuntimeError("the event loop is blocked; move blocking code into a handler that is not async")
        return None

    def _abandoned_count(self) -> int:
        return sum(run.stop_work.is_set() for run in self._runs)

    def _room(self) -> int:
        return self._concurrency - len(self._runs) + min(len(self._reporting), self._concurrency)

    def _allows_standing(self) -> bool:
        are_slots_shared = all(channel.max_tasks is None for channel in self._channels.values())
        return are_slots_shared and not self._listeners.may_block(Event("polling"))

    def _channel_rooms(self) -> dict[str, int]:
        """Returns how many tasks each channel can start, without the channels that are full."""
        rooms = dict.fromkeys(self._channels, self._room())
        for name, channel in self._channels.items():
            if channel.max_tasks is not None:
                running = sum(run.task.channel == name and run not in self._reporting for run in self._runs)
                rooms[name] = min(rooms[name], channel.max_tasks - running)
        return {name: room for name, room in rooms.items() if room > 0}

    def _new_stream(self, falls_back: bool) -> Stream:
        fetcher, engine = self._fetcher, self._fetcher.engine
        listener = Listener(self._stream_registration, self._cancel, fetcher.give_back, self._answer)
        times = fetcher.poll_stall is not None, fetcher.poll_margin, fetcher.max_backoff
        stream = Stream(engine, listener, falls_back, *times, self._registered, self._failed, self._rejected)
        engine.stream = stream.call
        return stream

    def _answer(self, name: str, request: bytes) -> bytes:
        return answer_query(self._queries[name], self._fetcher.engine, request, self._application)

    async def _registered(self) -> None:
        self._fill_slots([], Signal())
        await self._listeners.emit_from_loop(Event("registered"))

    def _rejected(self, error: CallError) -> None:
        self._listeners.emit(Event("rejected", error=error))
        if self._stops_on_rejection:
            self._begin_stop(self._drain_timeout, error)

    def _stream_registration(self) -> Json:
        with self._changed:
            held = [{"taskId": lock.task_id, "lockToken": lock.token} for lock in self._runs.values()]
        return {
            "workerId": self.worker_id,
            "channels": list(self._channels),
            "queries": list(self._queries),
            "slots": self._concurrency + self._reserved_slots,
            "reservedSlots": self._reserved_slots,
            "held": held,
        }

    def _cancel(self, lock_token: str, refusal: CallError) -> None:
        with self._changed:
            for run, lock in self._runs.items():
                if lock.token == lock_token:
                    run.cancelled(refusal)

    def _start_loop(self) -> None:
        self._loop, self._overdue_at = (loop := _PollLoop()), inf
        post(lambda: begin(self._poll(loop.cancel)).add_done_callback(lambda _: loop.ended.set()))

    def _watch(self) -> None:
        ticks, was_healthy = 0, True
        while not self._stopped.wait(_TICK_SECONDS):
            if self._application is not None and self._application.loop.is_closed():
                self._begin_stop(0, RuntimeError("the event loop was closed before serve() had ended"))
            with self._changed:
                if self._loop is None or self._is_stopping:
                    return
                is_overdue = monotonic() > self._overdue_at and not self._fetcher.is_receiving
                ticks = ticks + 1 if is_overdue or self._loop.ended.is_set() else 0
            if ticks >= _OVERDUE_TICKS:
                ticks = 0
                self._replace_poll_loop()
            with self._changed:
                trouble = self._trouble()
            if was_healthy != (trouble is None):
                was_healthy = trouble is None
                log.warning("%s", "healthy again" if was_healthy else f"not healthy: {trouble}")
                self._listeners.emit(Event("healthy" if was_healthy else "unhealthy", error=trouble))

    def _replace_poll_loop(self) -> None:
        self._failed(CallError("the poll loop stood still; another takes its place"))
        with self._changed:
            if self._loop is not None and not self._is_stopping:
                self._loop.cancel.set()
                self._start_loop()

    async def _poll(self, cancel: Signal) -> None:
        fetcher = self._fetcher
        backoff, hasty, waits = Backoff(fetcher.max_backoff), Backoff(min(fetcher.max_backoff, 1)), False
        brief_wait = _FIRST_BRIEF_WAIT_SECONDS
        while not cancel.is_set():
            self._overdue_at = inf
            with cancel.calling(partial(post, self._room_changed.tell)):
                await self._room_changed.until(lambda: self._channel_rooms() or cancel.is_set())
            if cancel.is_set():
                return
            room, rooms, began = self._room(), self._channel_rooms(), monotonic()
            self._overdue_at = began + fetcher.poll_timeout + 2 * fetcher.poll_margin + fetcher.max_backoff
            max_wait = brief_wait if len(rooms) < len(self._channels) else inf
            try:
                if self._is_token_ending():
                    await in_pool(self._refuse_for_token)
                await self._listeners.emit_from_loop(Event("polling"))
                # The first fetch, and each after a failure, does not wait: it shows at once whether fetching works.
                task_count = await fetcher.fetch(room, rooms, max_wait if waits else 0, cancel)
            except Exception as error:
                if not cancel.is_set():
                    waits = False
                    await in_pool(partial(self._failed, error))
                    await self._listeners.emit_from_loop(Event("poll-failed", error=error))
                    await until_set(cancel, backoff.next(error.retry_after if isinstance(error, CallError) else None))
                continue
            backoff.reset()
            brief_wait = _FIRST_BRIEF_WAIT_SECONDS if task_count else min(2 * brief_wait, _MAX_BRIEF_WAIT_SECONDS)
            if task_count or not waits or monotonic() - began >= min(0.1, max_wait / 2):
                hasty.reset()
            else:
                # An engine that shuts down answers at once, and the loop must not spin.
                await until_set(cancel, hasty.next())
            waits = True

    def _is_token_ending(self) -> bool:
        """A task that is fetched now might finish after the token has expired, and could not be reported."""
        authorizer, needed = self._fetcher.engine.authorizer, self._token_margin + self._fetcher.poll_timeout
        return authorizer is not None and authorizer.ends_at - monotonic() < needed

    def _refuse_for_token(self) -> None:
        authorizer = cast(Authorizer, self._fetcher.engine.authorizer)
        error = CallError("the access token expires within token_margin and could not be renewed")
        if authorizer.is_fixed:
            self._begin_stop(authorizer.ends_at - monotonic() - _TOKEN_RESERVE_SECONDS, error)
        else:
            authorizer.header()
        raise error

    def _failed(self, error: Exception) -> None:
        with self._changed:
            earlier = self._fetches.last_error
            self._fetches.failed(error)
        # An earlier failure, as while the engine was starting, must not hide that waiting cannot help.
        if earlier is None or (isinstance(error, OlderEngineError) and not isinstance(earlier, OlderEngineError)):
            log.warning("a fetch failed and is tried again: %s", error)
        self._stop_if_revoked(error)

    def _fill_slots(self, tasks: list[tuple[Task, Lock]], cancel: Signal) -> list[Lock]:
        with self._changed:
            self._fetches.succeeded()
            self._changed.notify_all()
            if cancel.is_set():
                return [lock for _, lock in tasks]
            ids = {task.id for task, _ in tasks}
            for earlier in self._runs:
                if earlier.task.id in ids:
                    earlier.abort(LockLostError("it was handed out again", "SUTRA.EXTERNAL_TASK.LOCK_LOST"))
            for task, lock in tasks:
                self._runs[run := Run(task, lock, self._ended, self._classify, self._sends_stacks)] = lock
                begin(self._work(run))
            return []

    async def _work(self, run: Run) -> None:
        try:
            await run.work(self._channels[run.task.channel], self._listeners, partial(self._free_slot, run))
        finally:
            with self._changed:
                self._runs.pop(run, None)
                self._reporting.discard(run)
                if not self._runs:
                    self._changed.notify_all()
            self._tell_of_room()

    def _free_slot(self, run: Run) -> None:
        # Under `run` and `start`, a task counts against `concurrency` until it is reported.
        if self._application is not None:
            self._reporting.add(run)
            self._tell_of_room()

    def _tell_of_room(self) -> None:
        self._room_changed.tell()
        self._fetcher.announce_room()

    async def _ended(self, event: Event, in_thread: InThread) -> None:
        await self._listeners.emit_from_loop(event, in_thread)
        if _is_revocation(event.error):
            await in_pool(partial(self._stop_if_revoked, event.error))

    def _stop_if_revoked(self, error: BaseException | None) -> None:
        if _is_revocation(error):
            with self._changed:
                for run in self._runs:
                    run.abort(LockLostError("the worker's registration was revoked", REVOKED))
            self._begin_stop(0, cast(Exception, error))

    def _begin_stop(self, drain_seconds: float, reason: Exception | None) -> None:
        with self._changed:
            if self._is_stopping:
                return
            self._is_stopping, self._stop_reason = True, reason
            if self._loop is not None:
                self._loop.cancel.set()
            self._changed.notify_all()
        if reason is not None:
            log.warning("stopping: %s", reason)
        spawn("drain", lambda: self._drain(drain_seconds))

    def _drain(self, seconds: float) -> None:
        reason = DrainError("the worker stops")
        try:
            if self._stream is not None:
                post(self._stream.drain)
            with self._changed:
                self._changed.wait_for(lambda: not self._runs or self._is_drain_cut, max(seconds, 0))
                for run in self._runs:
                    run.abort(reason)
                self._changed.wait_for(lambda: not self._runs, self._abort_grace)
            until = monotonic() + self._fetcher.call_timeout
            wait_for(self._give_back_all(reason))
            if self._loop is not None:
                self._loop.ended.wait(max(until - monotonic(), 0))
            if self._stream is not None:
                wait_for(self._stream.close())
            self._fetcher.unregister()
            self._fetcher.engine.http.close()
            self._listeners.emit(Event("stopped", error=self._stop_reason))
        finally:
            self._stopped.set()

    async def _give_back_all(self, reason: DrainError) -> None:
        if calls := [begin(run.give_back(reason)) for run in self._runs]:
            await asyncio.wait(calls, timeout=self._fetcher.call_timeout)


def _place_of(release: str | None, tenant: str | Unset | None, module: str | Unset | None) -> Json:
    """Returns where the worker registers. Without a release it does not register, and reads no variable."""
    if release is not None:
        labels = present(tenant=label_of(tenant, "ENGINE_TENANT"), module=label_of(module, "ENGINE_MODULE"))
        return {"release": release, **labels}
    if any(label and label is not UNSET for label in (tenant, module)):
        raise ValueError("tenant and module have an effect only together with release")
    return {}


def _advise_to_poll(event: Event) -> None:
    """Only a task tells the worker about its channel's `effect`, so the advice cannot come before the first one."""
    if event.task is not None:
        warn_once(
            f"the tasks of {event.task.channel} have effect: once, so each one that runs while a stream breaks raises "
            'an incident; give their worker transport="poll", or name another transport to accept that'
        )


def _is_revocation(error: BaseException | None) -> bool:
    return isinstance(error, CallError | AbortedError) and error.code == REVOKED


def _reserved_slots(
    transport: str, queries: Mapping[str, QueryHandler] | None, reserved: int | None, concurrency: int
) -> int:
    """Checks the options of a stream, and returns how many slots only queries may take."""
    if transport not in ("poll", "stream", "auto"):
        raise ValueError('transport must be "poll", "stream" or "auto"')
    if queries is None:
        if reserved is not None:
            raise ValueError("reserved_slots has an effect only together with queries")
        return 0
    if transport != "stream":
        raise ValueError('queries have an effect only together with transport="stream"')
    if not 1 <= len(queries) <= 100 or not all(map(callable, queries.values())):
        raise ValueError("queries must map 1 to 100 names to handlers")
    if reserved is not None and not (isinstance(reserved, int) and 0 <= reserved < concurrency):
        raise ValueError("reserved_slots must be a whole number from 0 to one less than concurrency")
    return min(1, concurrency - 1) if reserved is None else reserved
