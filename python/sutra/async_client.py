"""The client for programs on asyncio.

Its requests are made in threads. So no connection belongs to an event loop, and functions that are given as `auth` or
`headers` may block.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from dataclasses import dataclass, field
from functools import partial
from typing import Any, TypeVar

from ._base.threads import in_pool, until_set
from ._base.time import Signal
from ._client import instances, jobs, messages, schedules
from ._client.caller import Caller
from ._client.follow import Follower
from ._client.jobs import Enqueued
from ._client.send_batches import TaskBatches
from ._http.engine import Json
from ._http.http import Answer

_Value = TypeVar("_Value")

# A request takes a thread, so further requests of an event loop wait for their turn. The number is a guess.
_MAX_REQUEST_COUNT = 256


@dataclass
class _OnLoop:
    """The calls that a client is making on one event loop."""

    room: asyncio.Semaphore = field(default_factory=partial(asyncio.Semaphore, _MAX_REQUEST_COUNT))
    calls: set[asyncio.Future[None]] = field(default_factory=set)


class AsyncClient(Caller):
    """Has the options and methods of `Client`, as coroutines. One client can serve many tasks and event loops.

    A call that is cancelled is not repeated, but the engine may have accepted it. The other calls of its batch go on.
    """

    send = messages.send
    send_many = messages.send_many
    send_signal = messages.send_signal

    start = instances.start
    decide = instances.decide
    get_instance = instances.get_instance
    wait_for_instance = instances.wait_for_instance
    find_instances = instances.find_instances
    cancel_instance = instances.cancel_instance
    list_user_tasks = instances.list_user_tasks
    get_user_task = instances.get_user_task
    complete_user_task = instances.complete_user_task

    create_run = jobs.create_run
    enqueue = jobs.enqueue
    enqueue_many = jobs.enqueue_many
    cancel_job = jobs.cancel_job
    finish_run = jobs.finish_run
    get_run = jobs.get_run
    get_step = jobs.get_step
    wait_for_result = jobs.wait_for_result

    set_schedule = schedules.set_schedule
    list_schedules = schedules.list_schedules
    delete_schedule = schedules.delete_schedule

    async def follow(self, subject: str | Enqueued, *, after: str | None = None) -> AsyncIterator[Json]:
        """Yields the events of an instance or a job, as `Client.follow` does."""
        follower = Follower(self, subject, after)
        while (event := await follower.next()) is not None:
            yield event

    async def close(self) -> None:
        """Waits for the requests that are under way on this event loop, and closes the idle connections."""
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

    async def _repeat(self, try_once: Callable[[], Awaitable[Answer]], code_of_repeat: str = "") -> Answer:
        loop = asyncio.get_running_loop()
        on_loop = _on_loops[self, loop] = _on_loops.get((self, loop)) or _OnLoop()
        on_loop.calls.add(ended := loop.create_future())
        try:
            return await super()._repeat(try_once, code_of_repeat)
        finally:
            on_loop.calls.remove(ended)
            if not on_loop.calls:
                del _on_loops[self, loop]
            ended.set_result(None)

    async def _io_request(self, call: Callable[[Signal | None], Answer]) -> Answer:
        cancel = Signal()
        async with _on_loops[self, asyncio.get_running_loop()].room:
            return await self._io_read(partial(call, cancel), cancel)

    async def _io_read(self, read: Callable[[], _Value], cancel: Signal) -> _Value:
        try:
            return await in_pool(read)
        except asyncio.CancelledError:
            cancel.set()
            raise

    async def _io_wait(self, signal: Signal, seconds: float | None = None) -> None:
        await until_set(signal, seconds)

    def _io_run(self, work: Coroutine[Any, Any, object]) -> Any:
        return work


# An entry lasts only while it has calls, so that it keeps neither a client nor a loop alive.
_on_loops: dict[tuple[AsyncClient, asyncio.AbstractEventLoop], _OnLoop] = {}
