"""Joins the messages or jobs that several threads or tasks send to one path into one request.

A lone sender never waits. While a request to its path is under way, a sender opens a batch, which others join.
Each gets the answer that it would get alone, and repeats its own message after a failure.

A batch is answered as a whole. So messages are joined only for a path that has answered at its commit, and has never
held a request for a reply.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from threading import Event, Lock
from time import monotonic

from .._base.threads import resolve
from .._http.engine import Engine
from .._http.http import Answer
from ..errors import CallError
from .batch_route import JOBS_PATH, MAX_BATCH_COUNT, MAX_BATCH_LENGTH, BatchRoute, Outcomes, Prepared, fits_batch

# A batch waits at most this long for the request before it, which may hang. The time is a guess.
_MAX_WAIT_SECONDS = 0.01


_Post = Callable[[str, bytes, Mapping[str, str]], Awaitable[Answer]]
_Outcome = Answer | CallError | None


class SendBatches:
    def __init__(self, engine: Engine, post: _Post) -> None:
        """`post` makes one try of a request."""
        self._engine, self._post = engine, post
        self._routes = {JOBS_PATH: self._route(JOBS_PATH)}
        self._held_paths: set[str] = set()

    async def send(self, path: str, message: Prepared) -> Answer:
        """Makes one try. Returns an answer with a status of 2xx, or raises `CallError`."""
        route = None if path in self._held_paths else self._routes.get(path)
        is_small = len(message.text) <= MAX_BATCH_LENGTH // MAX_BATCH_COUNT
        may_join = route is not None and route.is_usable() and is_small and fits_batch(message)
        outcome = await self._join(route, message) if route and may_join else None
        if isinstance(outcome, CallError):
            raise outcome
        answer = outcome or await self._send_alone(path, message)
        if path != JOBS_PATH and "?" not in path:
            self._learn(path, answer)
        return answer

    async def _join(self, route: BatchRoute, message: Prepared) -> _Outcome:
        raise NotImplementedError

    async def _send_together(self, route: BatchRoute, messages: list[Prepared]) -> Outcomes:
        if len(messages) > 1:
            return await route.post(list(enumerate(messages)))
        try:
            return {0: await self._send_alone(route.path, messages[0])}
        except CallError as error:
            return {0: error}

    async def _send_alone(self, path: str, message: Prepared) -> Answer:
        return await self._post(path, message.text.encode(), message.headers)

    def _learn(self, path: str, answer: Answer) -> None:
        if answer.status != 202 or "location" in answer.headers:
            self._held_paths.add(path)
        # Every channel answers a buffered message at once, so that answer says nothing about the next.
        elif path not in self._routes and "buffered" not in self._engine.fields_of(answer):
            self._routes[path] = self._route(path)

    def _route(self, path: str) -> BatchRoute:
        """With this header the engine hands back a message whose instance is locked, which would delay the others."""
        return BatchRoute(
            self._engine,
            lambda route, body: self._post(route, body, {"prefer": "send-alone"}),
            path,
            goes_alone=lambda error: error.code == "SUTRA.INTAKE.INSTANCE_BUSY",
        )


@dataclass
class _ThreadBatch:
    messages: list[Prepared] = field(default_factory=list)
    open_until: float = field(default_factory=lambda: monotonic() + _MAX_WAIT_SECONDS)
    ended: Event = field(default_factory=Event)
    outcomes: Outcomes | None = None


class ThreadBatches(SendBatches):
    """The thread that opens a batch sends it."""

    def __init__(self, engine: Engine, post: _Post) -> None:
        super().__init__(engine, post)
        self._lock = Lock()
        self._latest: dict[str, _ThreadBatch] = {}

    async def _join(self, route: BatchRoute, message: Prepared) -> _Outcome:
        with self._lock:
            batch = earlier = self._latest.get(route.path)
            if batch is None or monotonic() >= batch.open_until or len(batch.messages) == MAX_BATCH_COUNT:
                batch = self._latest[route.path] = _ThreadBatch()
            index = len(batch.messages)
            batch.messages.append(message)
        if index == 0:
            await self._send_batch(route, batch, earlier)
        batch.ended.wait()
        if batch.outcomes is None:
            return CallError("no complete answer: the thread that sent the batch was interrupted")
        return batch.outcomes.get(index)

    async def _send_batch(self, route: BatchRoute, batch: _ThreadBatch, earlier: _ThreadBatch | None) -> None:
        try:
            if earlier is not None:
                earlier.ended.wait(_MAX_WAIT_SECONDS)
            with self._lock:
                batch.open_until = 0
            batch.outcomes = await self._send_together(route, batch.messages)
        finally:
            batch.ended.set()


@dataclass
class _TaskBatch:
    senders: dict[asyncio.Future[_Outcome], Prepared] = field(default_factory=dict)
    is_open: bool = True
    sending: asyncio.Task[None] = field(init=False)


class TaskBatches(SendBatches):
    """A batch belongs to one event loop. It has a task of its own, so that it outlives any of its senders.

    A sender that is cancelled before its batch leaves sends nothing. The last one to be cancelled ends the request.
    """

    def __init__(self, engine: Engine, post: _Post) -> None:
        super().__init__(engine, post)
        self._latest: dict[tuple[asyncio.AbstractEventLoop, str], _TaskBatch] = {}

    async def _join(self, route: BatchRoute, message: Prepared) -> _Outcome:
        loop = asyncio.get_running_loop()
        key = loop, route.path
        batch = earlier = self._latest.get(key)
        if batch is None or not batch.is_open or len(batch.senders) == MAX_BATCH_COUNT:
            batch = self._latest[key] = _TaskBatch()
            batch.sending = loop.create_task(self._send_batch(route, batch, earlier))
            batch.sending.add_done_callback(partial(self._end, key, batch))
        outcome: asyncio.Future[_Outcome] = loop.create_future()
        batch.senders[outcome] = message
        try:
            return await outcome
        except asyncio.CancelledError:
            if all(each.cancelled() for each in batch.senders):
                batch.is_open = False
                batch.sending.cancel()
            raise

    async def _send_batch(self, route: BatchRoute, batch: _TaskBatch, earlier: _TaskBatch | None) -> None:
        if earlier is not None and len(batch.senders) < MAX_BATCH_COUNT:
            await asyncio.wait([earlier.sending], timeout=_MAX_WAIT_SECONDS)
        batch.is_open = False
        if senders := [each for each in batch.senders if not each.cancelled()]:
            outcomes = await self._send_together(route, [batch.senders[each] for each in senders])
            for index, sender in enumerate(senders):
                resolve(sender, outcomes.get(index))

    def _end(self, key: tuple[asyncio.AbstractEventLoop, str], batch: _TaskBatch, task: asyncio.Task[None]) -> None:
        if self._latest.get(key) is batch:
            del self._latest[key]
        error = CallError("no complete answer: the batch was cancelled") if task.cancelled() else task.exception()
        for sender in batch.senders:
            if error is not None and not sender.done():
                sender.set_exception(error)
