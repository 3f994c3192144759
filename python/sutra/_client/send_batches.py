"""Joins the messages or jobs that several threads send to one path into one request.

A lone sender never waits. While a request to its path is under way, a sender opens a batch, which others join.
Each gets the answer that it would get alone, and repeats its own message after a failure.

A batch is answered as a whole. So messages are joined only for a path that has answered at its commit, and has never
held a request for a reply.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from threading import Event, Lock
from time import monotonic

from .._http.engine import Engine
from .._http.http import Answer
from ..errors import CallError
from .batch_route import JOBS_PATH, MAX_BATCH_COUNT, MAX_BATCH_LENGTH, BatchRoute, Outcomes, Prepared, fits_batch

# A batch waits at most this long for the request before it, which may hang. The time is a guess.
_MAX_WAIT_SECONDS = 0.01


@dataclass
class _Batch:
    messages: list[Prepared] = field(default_factory=list)
    open_until: float = field(default_factory=lambda: monotonic() + _MAX_WAIT_SECONDS)
    ended: Event = field(default_factory=Event)
    outcomes: Outcomes | None = None


class SendBatches:
    def __init__(self, engine: Engine, post: Callable[[str, bytes, Mapping[str, str]], Answer]) -> None:
        """`post` makes one try of a request."""
        self._engine, self._post = engine, post
        self._lock = Lock()
        self._routes = {JOBS_PATH: self._route(JOBS_PATH)}
        self._held_paths: set[str] = set()
        self._latest: dict[str, _Batch] = {}

    def send(self, path: str, message: Prepared) -> Answer:
        """Makes one try. Returns an answer with a status of 2xx, or raises `CallError`."""
        route = None if path in self._held_paths else self._routes.get(path)
        is_small = len(message.text) <= MAX_BATCH_LENGTH // MAX_BATCH_COUNT
        may_join = route is not None and route.is_usable() and is_small and fits_batch(message)
        outcome = self._join(route, message) if route and may_join else None
        if isinstance(outcome, CallError):
            raise outcome
        answer = outcome or self._send_alone(path, message)
        if path != JOBS_PATH and "?" not in path:
            self._learn(path, answer)
        return answer

    def _join(self, route: BatchRoute, message: Prepared) -> Answer | CallError | None:
        with self._lock:
            batch = earlier = self._latest.get(route.path)
            if batch is None or monotonic() >= batch.open_until or len(batch.messages) == MAX_BATCH_COUNT:
                batch = self._latest[route.path] = _Batch()
            index = len(batch.messages)
            batch.messages.append(message)
        if index == 0:
            self._send_batch(route, batch, earlier)
        batch.ended.wait()
        if batch.outcomes is None:
            return CallError("no complete answer: the thread that sent the batch was interrupted")
        return batch.outcomes.get(index)

    def _send_batch(self, route: BatchRoute, batch: _Batch, earlier: _Batch | None) -> None:
        try:
            if earlier is not None:
                earlier.ended.wait(_MAX_WAIT_SECONDS)
            with self._lock:
                batch.open_until = 0
            if len(batch.messages) == 1:
                batch.outcomes = {0: self._send_alone(route.path, batch.messages[0])}
            else:
                batch.outcomes = route.post(list(enumerate(batch.messages)))
        finally:
            batch.ended.set()

    def _send_alone(self, path: str, message: Prepared) -> Answer:
        return self._post(path, message.text.encode(), message.headers)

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
