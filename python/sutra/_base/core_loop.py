"""The event loop that owns the streams, fetches, locks and reports of all workers in a process.

It has a thread of its own, so a program that blocks its own loop loses no lock. Handlers, listeners and logging may
block, so they never run on it. It starts at its first use and is never closed, because a handler may outlive its
worker. A forked process gets a new one.
"""

import asyncio
import contextvars
import selectors
import sys
import threading
from collections import deque
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from contextlib import suppress
from functools import partial
from queue import SimpleQueue
from time import monotonic
from typing import Any, TypeVar

from .log import log
from .process_local import ProcessLocal
from .threads import Job, Outcome, Pool, in_pool, resolve
from .time import spawn

_Value = TypeVar("_Value")


class Mailbox:
    """Brings jobs from any thread to an event loop, and wakes the loop once for all that wait. A job must not raise."""

    def __init__(self, loop: asyncio.AbstractEventLoop, variables: contextvars.Context) -> None:
        self._loop, self._variables = loop, variables
        self._jobs: deque[Job] = deque()
        self._is_due = False

    def post(self, job: Job) -> bool:
        """Returns False if the loop is closed."""
        self._jobs.append(job)
        if not self._is_due:
            self._is_due = True
            with suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._run_jobs, context=self._variables.copy())
        return not self._loop.is_closed()

    def _run_jobs(self) -> None:
        self._is_due = False
        for _ in range(len(self._jobs)):
            self._jobs.popleft()()


class _Core:
    def __init__(self) -> None:
        # A loop holds its tasks only weakly.
        self.tasks: set[asyncio.Task[Any]] = set()
        self.task_threads = Pool("task", reuses_threads=False)
        self._starting = threading.Lock()
        self._mailbox: Mailbox | None = None

    def mailbox(self) -> Mailbox:
        with self._starting:
            if self._mailbox is None:
                loop = _new_loop()
                spawn("loop", partial(_run_forever, loop))
                self._mailbox = Mailbox(loop, contextvars.Context())
            return self._mailbox


_core = ProcessLocal(_Core)


def _new_loop() -> asyncio.AbstractEventLoop:
    """Under gevent all threads are greenlets, which share asyncio's running loop. This one hides while it waits.

    Otherwise Django, for one, would refuse every blocking call in the process.
    """
    if "greenlet" not in sys.modules:
        return asyncio.new_event_loop()

    class Selector(selectors.DefaultSelector):
        loop_of_others: asyncio.AbstractEventLoop | None = None

        def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
            asyncio._set_running_loop(self.loop_of_others)
            try:
                return super().select(timeout)
            finally:
                self.loop_of_others = asyncio._get_running_loop()
                asyncio._set_running_loop(loop)

    loop = asyncio.SelectorEventLoop(Selector())
    return loop


def _run_forever(loop: asyncio.AbstractEventLoop) -> None:
    while True:
        # asyncio ends a loop if one of its tasks gets these, as from a listener that calls `sys.exit`.
        with suppress(SystemExit, KeyboardInterrupt):
            loop.run_forever()


def post(job: Job) -> None:
    """Runs a job on the core loop, from any thread."""
    _core.get().mailbox().post(job)


def begin(work: Coroutine[Any, Any, _Value]) -> asyncio.Task[_Value]:
    """Runs a coroutine in the background. Call it on the core loop."""
    task, tasks = asyncio.create_task(work), _core.get().tasks
    tasks.add(task)
    task.add_done_callback(tasks.discard)
    return task


def wait_for(work: Coroutine[Any, Any, _Value]) -> _Value:
    """Runs a coroutine on the core loop with the caller's context variables, and blocks until it has ended."""
    ended: Future[asyncio.Task[_Value]] = Future()
    post(partial(contextvars.copy_context().run, lambda: begin(work).add_done_callback(ended.set_result)))
    return ended.result().result()


async def warn(*arguments: Any) -> None:
    await in_pool(partial(log.warning, *arguments))


class Change:
    """Lets coroutines on the core loop wait for a condition."""

    def __init__(self) -> None:
        self._waiting: set[asyncio.Future[None]] = set()

    def tell(self) -> None:
        for woken in self._waiting:
            resolve(woken, None)

    async def until(self, condition: Callable[[], object], seconds: float | None = None) -> None:
        """Returns when the condition holds after a `tell`, or when the time is over."""
        ends_at = None if seconds is None else monotonic() + seconds
        while not condition() and (ends_at is None or monotonic() < ends_at):
            self._waiting.add(woken := asyncio.get_running_loop().create_future())
            await asyncio.wait([woken], timeout=ends_at and ends_at - monotonic())
            self._waiting.remove(woken)


class TaskThread:
    """Runs the blocking code of one task: its listeners and its handler. Call it on the core loop.

    The thread serves no other task, because only its end clears the thread-local state of Python and of native code.
    """

    def __init__(self) -> None:
        self._jobs = SimpleQueue[Job | None]()
        self._ended: asyncio.Future[Any] | None = None
        _core.get().task_threads.submit(self._serve)

    @property
    def is_idle(self) -> bool:
        return self._ended is None or self._ended.done()

    async def call(self, call: Callable[[], _Value]) -> _Value:
        return (await self._queue(call)).result()

    async def call_last(self, call: Callable[[], _Value]) -> _Value:
        """Also closes the thread, which then need not be woken for that."""
        ended = self._queue(call)
        self.close()
        return (await ended).result()

    def close(self) -> None:
        self._jobs.put(None)

    def _queue(self, call: Callable[[], _Value]) -> asyncio.Future[Outcome[_Value]]:
        ended: asyncio.Future[Outcome[_Value]] = asyncio.get_running_loop().create_future()
        self._jobs.put(lambda: post(partial(resolve, ended, Outcome(call))))
        self._ended = ended
        return ended

    def _serve(self) -> None:
        for job in iter(self._jobs.get, None):
            job()
