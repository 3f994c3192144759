"""A worker for Sutra's tasks, and a client that makes them. Only the standard library is needed."""

from ._auth import AccessToken, ClientCredentials
from .client import Client, Enqueued, Sent
from .errors import (
    AbortedError,
    BpmnError,
    CallError,
    DeadlineError,
    DrainError,
    LockLostError,
    NonRetryableError,
    RetryableError,
    StepFailedError,
    WithdrawnError,
)
from .task import Context, Event, Handler, Query, QueryHandler, Task, TaskResult
from .worker import Health, Worker

__all__ = [
    "AbortedError",
    "AccessToken",
    "BpmnError",
    "CallError",
    "Client",
    "ClientCredentials",
    "Context",
    "DeadlineError",
    "DrainError",
    "Enqueued",
    "Event",
    "Handler",
    "Health",
    "LockLostError",
    "NonRetryableError",
    "Query",
    "QueryHandler",
    "RetryableError",
    "Sent",
    "StepFailedError",
    "Task",
    "TaskResult",
    "WithdrawnError",
    "Worker",
]
