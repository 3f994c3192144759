"""Defines the task and context that a handler gets, and the events that a worker emits."""

import base64
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, Protocol

from ._base.time import Duration
from .errors import AbortedError


@dataclass(frozen=True)
class Task:
    id: str
    channel: str
    body: Any = field(repr=False)
    """A JSON value, a string for a text type, or bytes."""
    content_type: str
    headers: Mapping[str, str] = field(repr=False)
    idempotency_key: str
    """The key is the same for all attempts. Pass it to any service that must not act twice."""
    attempts: int
    """The count includes this attempt, so it begins at 1."""
    retries: int
    priority: int
    tenant: str
    module: str
    version: str
    deployment_id: str
    process_id: str
    element_id: str
    instance_id: str
    created_at: str
    deadline: str | None
    attempt_deadline: str | None
    effect: Literal["unknown", "idempotent", "once"]
    """With "once", the engine does not repeat an attempt whose outcome is unknown."""
    undoable: bool = False
    """Compensation can undo this call, so the engine takes its outcome even after it has asked the handler to stop."""
    needs_result: bool = False
    """The call keeps its result, so the task fails if its handler returns None."""


def read_task(wire: Mapping[str, Any]) -> Task:
    """Raises `LookupError`, `TypeError` or `ValueError` if it is not a task."""
    return Task(
        id=wire["id"],
        channel=wire["channel"],
        body=base64.b64decode(wire["bodyBase64"], validate=True) if "bodyBase64" in wire else wire["body"],
        content_type=wire["contentType"],
        headers=wire["headers"],
        idempotency_key=wire["idempotencyKey"],
        attempts=wire["attempts"],
        retries=wire["retries"],
        priority=wire["priority"],
        tenant=wire["tenant"],
        module=wire["module"],
        version=wire["version"],
        deployment_id=wire["deploymentId"],
        process_id=wire["processId"],
        element_id=wire["elementId"],
        instance_id=wire["instanceId"],
        created_at=wire["createdAt"],
        deadline=wire.get("deadline"),
        attempt_deadline=wire.get("attemptDeadline"),
        effect=wire.get("effect", "unknown"),
        undoable=wire.get("undoable", False),
        needs_result=wire.get("needsResult", False),
    )


@dataclass(frozen=True)
class TaskResult:
    """A result with a content type of its own. A string is sent as UTF-8."""

    body: bytes | str
    content_type: str


class Context(Protocol):
    """Its calls raise `CallError` if the engine refuses them."""

    @property
    def idempotency_key(self) -> str:
        """The key is the same for all attempts. Pass it to any service that must not act twice."""

    @property
    def lock_expires_at(self) -> str:
        """The lock lasts at least until this time, in RFC 3339 by this machine's clock. The worker extends it."""

    @property
    def aborted(self) -> threading.Event:
        """Set when the handler should stop. Python cannot interrupt a thread, so long work must check or wait on it."""

    @property
    def reason(self) -> AbortedError | None:
        """The reason why the handler should stop, or None."""

    def raise_if_aborted(self) -> None:
        """Raises `reason`, if there is one."""

    def extend(self, duration: Duration) -> None:
        """Makes the lock last that long from now. Call it before native code that holds the interpreter's lock."""

    def progress(self, value: object) -> bool:
        """Shows operators a JSON value of at most 4,096 bytes. Returns False if the engine gave no answer."""

    def publish(self, value: object) -> None:
        """Adds a JSON value of at most 64 KiB to the events of the instance or job.

        Values are sent in the background, in order, and all before the attempt's outcome. It raises for a value that
        cannot be sent, and once the engine has refused an earlier one.
        """

    def credential(self, slot: str) -> str:
        """Fetches the secret of a slot in the channel's `credentials`. Never log it."""


WorkerHandler = Callable[[Task, Context], object]
"""Returns the result: a JSON value, bytes, a `TaskResult`, or None for no result. It may be a coroutine function."""


@dataclass(frozen=True)
class Query:
    instance_id: str
    input: Any = field(repr=False)
    """The body of the request, or None if it had none."""
    variables: Mapping[str, Any] = field(repr=False)
    """The variables of the process itself, without the sensitive ones."""


QueryHandler = Callable[[Query], object]
"""Returns a JSON value, and should change nothing. It may be a coroutine function."""

EventName = Literal[
    "task",
    "completed",
    "failed",
    "lock-lost",
    "polling",
    "poll-failed",
    "registered",
    "rejected",
    "healthy",
    "unhealthy",
    "stopped",
]


@dataclass(frozen=True)
class Event:
    name: EventName
    task: Task | None = None
    status: str | None = None
    """COMPLETED or BPMN_ERROR for `completed`; PENDING, TERMINAL or UNKNOWN for `failed`."""
    error: BaseException | None = None
    receipt: Mapping[str, Any] | None = None
    outcome: str | None = None
    """ACCEPTED or DUPLICATE for `completed`."""
    retries: int | None = None
    """After `failed`, the task has this many attempts left, if that is known."""
