"""Registers a worker, fetches its tasks, and works out how long their locks last."""

import json
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from math import floor, inf
from time import time
from urllib.parse import quote

from ._engine import Engine, Json, is_refusal, present, strange
from ._http import Answer
from ._lock import Lock
from ._time import Signal, http_date, iso, seconds_of, timestamp
from .errors import CallError
from .task import Task, read_task


@dataclass
class Fetcher:
    engine: Engine
    worker_id: str
    channels: Sequence[str]
    lock_duration: float | None
    poll_timeout: float
    is_poll_timeout_asked: bool
    poll_margin: float
    call_timeout: float
    max_backoff: float
    registration: Json | None
    """The request that registers the worker, or None once no registration is needed."""
    max_tasks: int = 10_000
    _is_registered: bool = False

    def fetch(self, room: int, waits: bool, cancel: Signal) -> list[tuple[Task, Lock]]:
        if self.registration is not None:
            self._register(cancel)
        wait, room = self.poll_timeout if waits else 0, min(room, self.max_tasks)
        request = present(
            workerId=self.worker_id,
            channels=list(self.channels),
            maxTasks=room,
            asyncResponseTimeout=iso(wait),
            lockDuration=self.lock_duration and iso(self.lock_duration),
        )
        path, body = "/sutra/external-tasks/fetch-and-lock", self.engine.encode(request)
        try:
            answer = self.engine.call("POST", path, body, wait + self.poll_margin, cancel, frame={"type": "fetch"})
        except CallError as error:
            if not self._learn_ceiling(error):
                raise
            return self.fetch(room, waits, cancel)
        tasks = self.engine.fields_of(answer).get("tasks")
        if not isinstance(tasks, list) or len(tasks) > room:
            raise strange(answer)
        return [self._locked(wire, answer) for wire in tasks]

    def give_back(self, late_answer: bytes) -> None:
        """Unlocks the tasks that a stream brought for a fetch that had timed out."""
        with suppress(CallError, ValueError, LookupError, TypeError):
            for wire in json.loads(late_answer)["tasks"]:
                lock = self._lock_of(wire)
                lock.call("unlock", lock.encode({}))

    def unregister(self) -> None:
        if self._is_registered:
            with suppress(CallError):
                self.engine.call("DELETE", f"/sutra/workers/{quote(self.worker_id, '')}", None, self.call_timeout)

    def _register(self, cancel: Signal) -> None:
        body = self.engine.encode(self.registration)
        answer = self.engine.call("POST", "/sutra/workers", body, self.poll_margin, cancel)
        worker_id = self.engine.fields_of(answer).get("id")
        if not isinstance(worker_id, str):
            raise strange(answer)
        self.worker_id, self.registration, self._is_registered = worker_id, None, True

    def _locked(self, wire: Json, answer: Answer) -> tuple[Task, Lock]:
        task = read_task(wire)
        lock_end = timestamp(wire["lockExpiresAt"])
        if "lockedAt" in wire:
            server_now = timestamp(wire["lockedAt"])
            granted = lock_end - server_now
        else:
            # An engine before 0.6.0 has only the Date header. It is cut to seconds, so `left` is a little too long.
            server_now = http_date(answer.headers["date"]) or time()
            left = lock_end - server_now
            granted = floor(left) if left >= 2 else left / 3
        duration = self.lock_duration or max(granted, 0.1)
        deadline = min(inf if at is None else timestamp(at) for at in (task.deadline, task.attempt_deadline))
        # If the deadline has shortened the lock, only the server's time tells how much time is left.
        until_deadline = deadline - server_now if deadline <= lock_end else duration + deadline - lock_end
        lock = self._lock_of(wire)
        lock.duration, lock.has_contract = duration, task.effect is not None
        lock.is_undoable = task.undoable
        lock.expires_at, lock.deadline = answer.headers_at + duration, answer.headers_at + until_deadline
        return task, lock

    def _lock_of(self, wire: Json) -> Lock:
        return Lock(self.engine, self.worker_id, wire["id"], wire["lockToken"], self.call_timeout, self.max_backoff)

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
