"""Registers a worker, fetches its tasks, and works out how long their locks last.

No task begins before the whole answer has arrived. So after a slow answer the worker asks for one task, and then for
twice as many after each quick one.

On a stream, a fetch that waits is a standing fetch. That needs all channels to share the slots, and a quick line.
"""

import asyncio
import json
from collections.abc import Callable, Iterable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from datetime import datetime, timezone
from math import inf
from time import monotonic
from urllib.parse import quote

from .._attempt.lock import Lock, loss_of
from .._base.core_loop import begin, warn
from .._base.time import Signal, iso, seconds_of, timestamp
from .._http.call_timer import UNKNOWN_DELAY_SECONDS, CallTimer
from .._http.engine import Engine, Json, dumps, incomplete, is_refusal, present
from .._http.http import Answer
from .._http.standing import Standing
from ..errors import CallError
from ..task import Task, read_task
from .arriving import ArrivingLocks

# An answer counts as slow if it takes this long from its beginning to its end. The time is a guess.
_SLOW_ANSWER_SECONDS = 3
# A transfer may use a tenth of a timeout, but at most this much. Winning less back is not worth a call.
_MAX_TOLERATED_SECONDS = 1


@dataclass(frozen=True)
class Slots:
    """The worker's side of a fetch."""

    count: int
    allow_standing: Callable[[], bool]
    """No channel has a limit of its own, and no listener may hold a fetch back."""
    room: Callable[[], int]
    fill: Callable[[list[tuple[Task, Lock]], Signal], list[Lock]]
    """Starts tasks, and returns the locks of those that it has not started."""


@dataclass
class Fetcher:
    engine: Engine
    worker_id: str
    channels: Mapping[str, float | None]
    """Maps each channel to its own lock duration, if it has one."""
    lock_duration: float | None
    poll_timeout: float
    is_poll_timeout_asked: bool
    poll_margin: float
    call_timeout: float
    poll_stall: float | None
    call_stall: float | None
    """A transfer may stand still for this long. It is None if the user has set a timeout for the whole call."""
    max_backoff: float
    registration: Json | None
    """The request that registers the worker, or None once no registration is needed."""
    slots: Slots
    max_tasks: int = 10_000
    _is_registered: bool = False
    _max_tasks_on_line: int = 10_000
    _delay: float = UNKNOWN_DELAY_SECONDS
    """The last fetch that did not wait for tasks took this long until its answer began."""
    _timer: CallTimer | None = None
    _standing: Standing | None = None
    _last_warning: str | None = None

    @property
    def is_receiving(self) -> bool:
        return self._timer is not None and monotonic() < self._timer.moving_until

    def announce_room(self) -> None:
        if self._standing is not None:
            self._standing.announce_room()

    async def fetch(self, room: int, rooms: Mapping[str, int], max_wait: float, cancel: Signal) -> int:
        """Starts the tasks that it gets, and returns their number.

        `room` is the number of tasks that the worker can start, and `rooms` that for each channel with any.
        """
        if self.registration is not None:
            await self._register(cancel)
        wait, room = min(self.poll_timeout, max_wait), min(room, self.max_tasks, self._max_tasks_on_line)
        request = present(
            workerId=self.worker_id,
            channels=[self._entry(name, own if own < room else None) for name, own in rooms.items()],
            maxTasks=room,
            asyncResponseTimeout=iso(wait),
            lockDuration=self.lock_duration and iso(self.lock_duration),
        )
        path, body = "/sutra/external-tasks/fetch-and-lock", dumps(request).encode()
        arriving = ArrivingLocks(self._lock_of)
        began, margin = monotonic(), self.poll_margin + (self._delay if self.poll_stall else 0)
        self._timer = timer = CallTimer(wait + margin, self.poll_stall, on_chunk=arriving.read)
        taken_count = 0

        async def take(answer: Answer) -> bool:
            nonlocal taken_count
            if (warning := answer.headers["sutra-warning"]) not in (None, self._last_warning):
                self._last_warning = warning
                begin(warn("%s", warning))
            tasks = await self._tasks_of(answer, self.slots.room() if standing else room)
            unwanted = self.slots.fill(await self._take(tasks, answer, arriving), cancel)
            # The tasks leave the room and join this count without a wait in between, so the total is never too high.
            taken_count += len(tasks)
            await _unlock_all(unwanted)
            # An engine under load may answer late, so a busy fetch is ended long before its timeout.
            return self._may_stand() and monotonic() < began + wait / 2

        standing = Standing(lambda: taken_count + self.slots.room(), take) if wait and self._may_stand() else None
        self._standing = standing
        try:
            with closing(arriving):
                headers = {"prefer": "locks-first"}
                frame = {"type": "fetch"}
                answer = await self.engine.request("POST", path, body, timer, cancel, headers, frame, standing)
        except CallError as error:
            if arriving.by_token or timer.has_moved:
                self._max_tasks_on_line = 1
                await _unlock_all(arriving.by_token.values(), is_transfer_broken=not cancel.is_set())
            if not self._learn_ceiling(error):
                raise
            return await self.fetch(room, rooms, max_wait, cancel)
        await take(answer)
        if wait == 0:
            self._delay = min(round((answer.first_part_at or answer.headers_at) - began, 1), UNKNOWN_DELAY_SECONDS)
        return taken_count

    def _may_stand(self) -> bool:
        is_quick = self._max_tasks_on_line >= min(self.slots.count, self.max_tasks)
        return self.engine.stream is not None and self.slots.allow_standing() and is_quick

    async def _tasks_of(self, answer: Answer, room: int) -> list[Json]:
        tasks = (await self.engine.fields_on_loop(answer)).get("tasks")
        if not isinstance(tasks, list) or len(tasks) > room:
            raise incomplete(answer.status)
        return tasks

    def _entry(self, name: str, max_tasks: int | None) -> str | Json:
        seconds = self.channels[name]
        own = present(maxTasks=max_tasks, lockDuration=seconds and iso(seconds))
        return {"name": name, **own} if own else name

    async def _take(self, tasks: list[Json], answer: Answer, arriving: ArrivingLocks) -> list[tuple[Task, Lock]]:
        transfer = monotonic() - (answer.first_part_at or answer.headers_at)
        if is_slow := transfer > _SLOW_ANSWER_SECONDS:
            self._max_tasks_on_line = 1
        elif tasks and transfer < _SLOW_ANSWER_SECONDS / 2:
            self._max_tasks_on_line = min(2 * self._max_tasks_on_line, self.max_tasks)
        try:
            arrived = [self._locked(wire, answer) for wire in tasks]
        except (LookupError, TypeError, ValueError) as error:
            raise incomplete(answer.status) from error
        for _, lock in arrived:
            if kept := arriving.by_token.get(lock.token):
                lock.expires_at = kept.expires_at

        async def renew(index: int) -> None:
            arrived[index] = await _with_new_timeout(*arrived[index], transfer)

        delayed = [index for index, wire in enumerate(tasks) if _needs_new_timeout(wire, transfer)]
        await asyncio.gather(*map(renew, delayed))
        taken, has_travelled = [], is_slow or delayed or arriving.by_token or answer.first_part_at
        for task, lock in arrived:
            if has_travelled and min(lock.expires_at, lock.deadline) <= monotonic():
                # Another worker may have the task by now.
                why = "its lock or its timeout ended while it arrived over a slow line"
                begin(warn("task %s: it was not started, because %s, which took %d ms", task.id, why, transfer * 1000))
                begin(_unlock(lock))
            else:
                taken.append((task, lock))
        return taken

    async def give_back(self, late_answer: bytes) -> None:
        """Unlocks the tasks that a stream brought for a fetch that had timed out."""
        with suppress(ValueError, LookupError, TypeError):
            await _unlock_all(list(map(self._lock_of, json.loads(late_answer)["tasks"])))

    def unregister(self) -> None:
        if self._is_registered:
            with suppress(CallError):
                self.engine.call("DELETE", f"/sutra/workers/{quote(self.worker_id, '')}", None, self.call_timeout)

    async def _register(self, cancel: Signal) -> None:
        body = dumps(self.registration).encode()
        answer = await self.engine.request("POST", "/sutra/workers", body, self.poll_margin, cancel)
        worker_id = (await self.engine.fields_on_loop(answer)).get("id")
        if not isinstance(worker_id, str):
            raise incomplete(answer.status)
        self.worker_id, self.registration, self._is_registered = worker_id, None, True

    def _locked(self, wire: Json, answer: Answer) -> tuple[Task, Lock]:
        task = read_task(wire)
        server_now, lock_end = timestamp(wire["lockedAt"]), timestamp(wire["lockExpiresAt"])
        duration = self.channels.get(task.channel) or self.lock_duration or max(lock_end - server_now, 0.1)
        deadline = min(inf if at is None else timestamp(at) for at in (task.deadline, task.attempt_deadline))
        # If the deadline has shortened the lock, only the server's time tells how much time is left.
        until_deadline = deadline - server_now if deadline <= lock_end else duration + deadline - lock_end
        lock = self._lock_of(wire)
        lock.duration = duration
        lock.is_undoable = task.undoable
        if grace := answer.headers["sutra-outage-grace"]:
            lock.outage_grace = seconds_of(grace, "sutra-outage-grace")
        lock.expires_at = answer.headers_at + duration
        lock.deadline = (answer.first_part_at or answer.headers_at) + until_deadline
        return task, lock

    def _lock_of(self, wire: Json) -> Lock:
        return Lock(
            self.engine,
            self.worker_id,
            wire["id"],
            wire["lockToken"],
            self.call_timeout,
            self.call_stall,
            self.max_backoff,
        )

    def _learn_ceiling(self, error: CallError) -> bool:
        """Lowers the size of a fetch, and the default wait, to the engine's ceilings."""
        field, limit = error.attributes.get("field"), error.attributes.get("limit")
        if not is_refusal(error):
            return False
        if field == "maxTasks" and isinstance(limit, int) and 1 <= limit < self.max_tasks:
            self.max_tasks = limit
            return True
        if field != "asyncResponseTimeout" or self.is_poll_timeout_asked or not isinstance(limit, str):
            return False
        before, self.poll_timeout = self.poll_timeout, min(self.poll_timeout, seconds_of(limit, "limit"))
        return self.poll_timeout < before


def _needs_new_timeout(wire: Json, transfer: float) -> bool:
    """The deadline of a call cannot be moved."""
    end = wire.get("attemptDeadline")
    if end is None or end == wire.get("deadline"):
        return False
    return transfer > min((timestamp(end) - timestamp(wire["lockedAt"])) / 10, _MAX_TOLERATED_SECONDS)


async def _with_new_timeout(task: Task, lock: Lock, transfer: float) -> tuple[Task, Lock]:
    """Begins the attempt's timeout anew. The old times stay unless the engine agrees."""
    sent_at = monotonic()
    try:
        await lock.send_extension(lock.duration, None, inf, arriving=True, atLeast=True)
    except CallError as error:
        return task, replace(lock, expires_at=-inf) if loss_of(error) else lock
    old_end = timestamp(task.attempt_deadline or "")
    end = min(old_end + transfer, inf if task.deadline is None else timestamp(task.deadline))
    lock.expires_at, lock.deadline = sent_at + lock.duration, lock.deadline + end - old_end
    text = datetime.fromtimestamp(end, timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")
    return replace(task, attempt_deadline=text), lock


async def _unlock(lock: Lock, is_transfer_broken: bool = False) -> None:
    with suppress(CallError):
        await lock.call("unlock", lock.encode({"transferBroken": True} if is_transfer_broken else {}))


async def _unlock_all(locks: Iterable[Lock], is_transfer_broken: bool = False) -> None:
    await asyncio.gather(*(_unlock(lock, is_transfer_broken) for lock in locks))
