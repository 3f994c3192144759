"""The client for programs on asyncio.

Its requests are made in threads. So no connection belongs to an event loop, and functions that are given as `auth` or
`headers` may block.
"""

import asyncio
import contextvars
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial, wraps
from typing import Any, ParamSpec, TypeVar

from ._base.threads import in_pool, until_set
from ._base.time import Signal
from ._client import await_reply, instances, jobs, messages, schedules
from ._client.caller import Caller
from ._client.follow import Follower
from ._client.jobs import Enqueued
from ._client.send_batches import TaskBatches
from ._http.auth import AccessToken, Auth
from ._http.engine import Headers, Json
from ._http.environment import Unset
from ._http.http import Answer

_Parameters = ParamSpec("_Parameters")
_Value = TypeVar("_Value")

# A request takes a thread, so further requests of an event loop wait for their turn. The number is a guess.
_MAX_REQUEST_COUNT = 256

_caller_cancelled = contextvars.ContextVar[Signal]("caller_cancelled")
"""Is set in the task that makes a call in its turn."""


@dataclass
class _OnLoop:
    """The calls that a client is making on one event loop."""

    room: asyncio.Semaphore = field(default_factory=partial(asyncio.Semaphore, _MAX_REQUEST_COUNT))
    calls: set[asyncio.Future[None]] = field(default_factory=set)


@contextmanager
def _counting(client: object) -> Iterator[None]:
    """Makes `close` wait."""
    loop = asyncio.get_running_loop()
    on_loop = _on_loops[client, loop] = _on_loops.get((client, loop)) or _OnLoop()
    on_loop.calls.add(ended := loop.create_future())
    try:
        yield
    finally:
        on_loop.calls.remove(ended)
        if not on_loop.calls:
            del _on_loops[client, loop]
        ended.set_result(None)


def _counted(
    call: Callable[_Parameters, Coroutine[Any, Any, _Value]],
) -> Callable[_Parameters, Coroutine[Any, Any, _Value]]:
    @wraps(call)
    async def method(*arguments: _Parameters.args, **options: _Parameters.kwargs) -> _Value:
        with _counting(arguments[0]):
            return await call(*arguments, **options)

    method.__module__, method.__qualname__ = __name__, f"AsyncClient.{call.__name__}"
    return method


def _without_variables(auth: Callable[[], str | AccessToken]) -> str | AccessToken:
    """All callers share the token, so it must not depend on the one that happens to ask first."""
    return contextvars.Context().run(auth)


class AsyncClient(Caller):
    """Has the options and methods of `Client`, as coroutines. One client can serve many tasks and event loops.

    A call that is cancelled is not repeated, but the engine may have accepted it. The other calls of its batch go on.
    """

    send = _counted(messages.send)
    send_and_wait = await_reply.send_and_wait
    send_many = _counted(messages.send_many)
    send_signal = _counted(messages.send_signal)

    start = _counted(instances.start)
    decide = _counted(instances.decide)
    get_instance = _counted(instances.get_instance)
    get_instance_by_key = _counted(instances.get_instance_by_key)
    wait_for_instance = instances.wait_for_instance
    find_instances = _counted(instances.find_instances)
    reveal_instance = _counted(instances.reveal_instance)
    cancel_instance = _counted(instances.cancel_instance)
    list_user_tasks = _counted(instances.list_user_tasks)
    get_user_task = _counted(instances.get_user_task)
    complete_user_task = _counted(instances.complete_user_task)

    create_run = _counted(jobs.create_run)
    enqueue = _counted(jobs.enqueue)
    enqueue_many = _counted(jobs.enqueue_many)
    cancel_job = _counted(jobs.cancel_job)
    finish_run = _counted(jobs.finish_run)
    get_run = _counted(jobs.get_run)
    get_step = _counted(jobs.get_step)
    wait_for_result = jobs.wait_for_result

    set_schedule = _counted(schedules.set_schedule)
    list_schedules = _counted(schedules.list_schedules)
    delete_schedule = _counted(schedules.delete_schedule)

    async def follow(self, subject: str | Enqueued, *, after: str | None = None) -> AsyncIterator[Json]:
        """Yields the events of an instance or a job, as `Client.follow` does."""
        follower = Follower(self, subject, after)
        while (event := await follower.next()) is not None:
            yield event

    async def close(self) -> None:
        """Waits for the calls on this event loop, except those that follow or wait, and closes the idle connections."""
        # Tasks that were just created begin their calls first.
        await asyncio.sleep(0)
        if on_loop := _on_loops.get((self, asyncio.get_running_loop())):
            await asyncio.wait(on_loop.calls)
        self._engine.http.close()

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    _kind_of_batches = TaskBatches

    def _io_auth(self, auth: Auth | Unset | None, headers: Headers | None) -> Auth | Unset | None:
        for name, given in (("auth", auth), ("headers", headers)):
            if callable(given) and any(map(inspect.iscoroutinefunction, (given, type(given).__call__))):
                raise ValueError(f"{name} must not be an async function; it runs in a thread, where it may block")
        return partial(_without_variables, auth) if callable(auth) else auth

    async def _repeat(self, try_once: Callable[[], Awaitable[Answer]]) -> Answer:
        with _counting(self):
            return await super()._repeat(try_once)

    async def _io_in_turn(self, channel: str, key: object, call: Callable[[], Awaitable[_Value]]) -> _Value:
        """A request that travels on must not replace a later job. So a cancellation ends only the call's waits."""
        cancelled, variables = Signal(), contextvars.copy_context()
        variables.run(_caller_cancelled.set, cancelled)
        work = super()._io_in_turn(channel, key, call)
        task = variables.run(lambda: asyncio.create_task(work))
        # asyncio would log an error that nobody has read.
        task.add_done_callback(lambda _: task.cancelled() or task.exception())
        try:
            with _counting(self):
                await asyncio.wait([task])
        finally:
            cancelled.set()
        return task.result()

    async def _io_request(self, call: Callable[[Signal | None], Answer]) -> Answer:
        cancel = Signal()
        async with _on_loops[self, asyncio.get_running_loop()].room:
            return await self._io_read(partial(call, cancel), cancel)

    async def _io_hold(self, call: Callable[[Signal | None], Answer]) -> Answer:
        """Takes no room, because many long waits would keep the short calls from being made."""
        cancel = Signal()
        return await self._io_read(partial(call, cancel), cancel)

    async def _io_read(self, read: Callable[[], _Value], cancel: Signal) -> _Value:
        try:
            return await in_pool(read)
        except asyncio.CancelledError:
            cancel.set()
            raise

    async def _io_wait(self, signal: Signal, seconds: float | None = None) -> None:
        cancelled = _caller_cancelled.get(None) or Signal()
        with cancelled.calling(signal.set):
            await until_set(signal, seconds)
        if cancelled.is_set():
            raise asyncio.CancelledError

    def _io_run(self, work: Coroutine[Any, Any, object]) -> Any:
        return work


# An entry lasts only while it has calls, so that it keeps neither a client nor a loop alive.
_on_loops: dict[tuple[object, asyncio.AbstractEventLoop], _OnLoop] = {}
