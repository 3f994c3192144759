"""Runs async handlers: under `serve` on the application's event loop, and otherwise each on a new loop.

Only handlers and listeners run on the application's loop. Fetches, locks, reports and the stream are on the core loop,
so a blocked loop loses no lock, and a handler that has returned is reported even if the loop is shutting down.
"""

import asyncio
import contextvars
import inspect
import signal
import threading
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from math import inf
from time import monotonic
from typing import Any, ClassVar

from .core_loop import Mailbox
from .log import warn_once
from .time import Signal


class LoopEndedError(asyncio.CancelledError):
    """The application's shutdown has cancelled a handler, which is no failure of its work."""


class ApplicationLoop:
    """The event loop on which `serve` was called."""

    _serving: ClassVar[set["ApplicationLoop"]] = set()
    _is_terminating: ClassVar[bool] = False

    def __init__(self, begin_stop: Callable[[], object]) -> None:
        self.loop = asyncio.get_running_loop()
        self.variables = contextvars.copy_context()
        self.is_cancelled = False
        self._begin_stop = begin_stop
        self._probed_at = inf
        self._mailbox = Mailbox(self.loop, self.variables)
        # A loop holds its tasks only weakly.
        self._tasks: set[asyncio.Task[None]] = set()

    def call(self, callback: Callable[[], object]) -> bool:
        """Schedules a callback from any thread. Returns False if the loop is closed."""
        return self._mailbox.post(callback)

    def begin(
        self, work: Callable[[], Coroutine[Any, Any, None]], on_end: Callable[[asyncio.Task[None]], None] | None = None
    ) -> bool:
        """Starts a task from any thread. Returns False if the loop is closed."""

        def create_task() -> None:
            self._tasks.add(task := self.loop.create_task(work()))
            task.add_done_callback(end)

        def end(task: asyncio.Task[None]) -> None:
            self._tasks.discard(task)
            if on_end is not None:
                on_end(task)

        return self.call(create_task)

    def blocked_seconds(self) -> float:
        """Returns how long the last probe has waited for the loop, and sends another if that one has run."""

        def answer() -> None:
            self._probed_at = inf

        if self._probed_at == inf:
            self._probed_at = monotonic()
            self.call(answer)
        return max(monotonic() - self._probed_at, 0)

    def outcome_of(self, work: Awaitable[object], aborted: Signal) -> Future[object]:
        """The future is done when `work` has ended on the loop, including its clean-up after a cancellation."""
        outcome: Future[object] = Future()

        async def run() -> None:
            # The task may have gone to another worker while the loop was blocked.
            if aborted.is_set():
                raise asyncio.CancelledError
            try:
                outcome.set_result(await _until_aborted(work, aborted))
            except SystemExit as error:
                # asyncio would end the whole application for it.
                outcome.set_exception(error)

        def finish(task: asyncio.Task[None]) -> None:
            if inspect.iscoroutine(work):
                work.close()
            try:
                task.result()
            except BaseException as error:
                is_shutdown = isinstance(error, KeyboardInterrupt) or (task.cancelled() and self.is_cancelled)
                if not outcome.done():
                    outcome.set_exception(LoopEndedError() if is_shutdown else error)

        if not self.begin(run, finish) and not outcome.done():
            outcome.set_exception(LoopEndedError())
        return outcome

    @contextmanager
    def serving(self) -> Iterator[None]:
        """Unless the application handles SIGTERM, that signal drains all workers before it has its usual effect."""
        is_main = threading.current_thread() is threading.main_thread()
        self._serving.add(self)
        if is_main and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
            signal.signal(signal.SIGTERM, self._on_sigterm)
        try:
            yield
        finally:
            self._serving.discard(self)
            if not self._serving and self._is_terminating:
                signal.raise_signal(signal.SIGTERM)
            if not self._serving and is_main and signal.getsignal(signal.SIGTERM) == self._on_sigterm:
                signal.signal(signal.SIGTERM, signal.SIG_DFL)

    @classmethod
    def _on_sigterm(cls, *_: object) -> None:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        cls._is_terminating = True
        draining = [each for each in list(cls._serving) if each.call(each._begin_stop)]
        if not draining:
            signal.raise_signal(signal.SIGTERM)

    @classmethod
    def warn_if_blocking(cls) -> None:
        if any(each.is_current() for each in list(cls._serving)):
            warn_once(
                "a call of a context or a client blocks the event loop of serve() until the engine answers; "
                "make it in a thread, as in await asyncio.to_thread(context.progress, value)"
            )

    def is_current(self) -> bool:
        with suppress(RuntimeError):
            return asyncio.get_running_loop() is self.loop
        return False


def result_of(call: Callable[[], object], aborted: Signal, application: ApplicationLoop | None) -> object:
    """Calls a user's function in this thread, and waits for its result if that is awaitable."""
    result = call() if application is None else application.variables.copy().run(call)
    if not inspect.isawaitable(result):
        return result
    if application is None:
        return asyncio.run(_until_aborted(result, aborted))
    return application.outcome_of(result, aborted).result()


async def _until_aborted(work: Awaitable[object], aborted: Signal) -> object:
    loop, task = asyncio.get_running_loop(), asyncio.current_task()

    def cancel() -> None:
        # The loop may have closed.
        with suppress(RuntimeError):
            if task is not None:
                loop.call_soon_threadsafe(task.cancel)

    with aborted.calling(cancel):
        return await work
