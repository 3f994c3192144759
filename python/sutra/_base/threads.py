"""Runs blocking functions for coroutines, and coroutines for blocking functions."""

import asyncio
import contextvars
import threading
from collections.abc import Callable, Coroutine
from functools import partial
from queue import Empty, SimpleQueue
from time import sleep
from typing import Any, Generic, TypeVar, cast

from .log import warn_once
from .process_local import ProcessLocal
from .time import Signal, spawn

_Value = TypeVar("_Value")
Job = Callable[[], object]

# A thread of a pool ends after this long without work. The time is a guess.
_IDLE_SECONDS = 5
_SPAWN_PAUSE_SECONDS = 0.1


class Outcome(Generic[_Value]):
    """Calls a function, and carries its result or error to another thread. A future cannot carry every error."""

    def __init__(self, call: Callable[[], _Value]) -> None:
        self.error: BaseException | None = None
        try:
            self._value = call()
        except BaseException as error:
            self.error = error

    def result(self) -> _Value:
        if self.error is not None:
            raise self.error
        return self._value


class Pool:
    """Runs each job at once, in a daemon thread. Its callers limit the number of their jobs.

    The last idle thread starts a spare before it begins its job. Starting a thread waits for the interpreter's lock,
    which an event loop must not do for each job.
    """

    def __init__(self, name: str, *, reuses_threads: bool) -> None:
        self._name, self._reuses_threads = name, reuses_threads
        self._jobs = SimpleQueue[Job]()
        self._state = threading.Lock()
        self._idle_count = 0

    def submit(self, job: Job) -> None:
        with self._state:
            if self._idle_count == 0:
                spawn(self._name, self._serve)
                self._idle_count = 1
            self._jobs.put(job)

    def _serve(self) -> None:
        while self._run_next() and self._reuses_threads:
            with self._state:
                self._idle_count += 1

    def _run_next(self) -> bool:
        """Returns False if no job has come."""
        while True:
            try:
                job = self._jobs.get(timeout=_IDLE_SECONDS)
                break
            except Empty:
                with self._state:
                    if self._jobs.empty():
                        self._idle_count -= 1
                        return False
        with self._state:
            is_last = self._idle_count == 1
            if not is_last:
                self._idle_count -= 1
        if is_last:
            self._start_spare()
        job()
        return True

    def _start_spare(self) -> None:
        while True:
            try:
                spawn(self._name, self._serve)
                return
            except RuntimeError as error:
                warn_once(f"work waits until the system allows another thread: {error}")
                sleep(_SPAWN_PAUSE_SECONDS)


_pool = ProcessLocal(partial(Pool, "pool", reuses_threads=True))


async def in_pool(call: Callable[[], _Value]) -> _Value:
    """Calls a function that may block, with the caller's context variables. A cancellation does not stop it."""
    loop, variables = asyncio.get_running_loop(), contextvars.copy_context()
    ended: asyncio.Future[Outcome[_Value]] = loop.create_future()
    _pool.get().submit(lambda: call_soon(loop, partial(resolve, ended, Outcome(lambda: variables.run(call)))))
    return (await ended).result()


async def until_set(signal: Signal, seconds: float | None = None) -> bool:
    """Waits as `signal.wait` does, without blocking the event loop."""
    loop = asyncio.get_running_loop()
    woken: asyncio.Future[None] = loop.create_future()
    wake = partial(resolve, woken, None)
    timer = None if seconds is None else loop.call_later(seconds, wake)
    try:
        with signal.calling(partial(call_soon, loop, wake)):
            await woken
    finally:
        if timer is not None:
            timer.cancel()
    return signal.is_set()


def resolve(future: asyncio.Future[_Value], value: _Value) -> None:
    """Does nothing if the future is done, as after a cancellation."""
    if not future.done():
        future.set_result(value)


def call_soon(loop: asyncio.AbstractEventLoop, job: Job) -> bool:
    """Schedules a job from any thread. Returns False if the loop is closed."""
    try:
        loop.call_soon_threadsafe(job)
    except RuntimeError:
        return False
    return True


def run_blocking(work: Coroutine[Any, Any, _Value]) -> _Value:
    """Runs a coroutine whose waits all block the thread. It never suspends, so it needs no event loop."""
    try:
        work.send(None)
    except StopIteration as end:
        return cast(_Value, end.value)
    work.close()
    raise RuntimeError("a blocking call has waited for an event loop")
