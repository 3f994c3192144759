"""A worker for Sutra's tasks, and a client that makes them. Only the standard library is needed."""

from . import _pickles  # noqa: F401
from ._client.job import Debounce, Replace
from ._http.auth import AccessToken, ClientCredentials
from .async_client import AsyncClient
from .channel import Channel
from .client import Client, Enqueued, Sent
from .create import create_async_client, create_client, create_worker
from .errors import (
    AbortedError,
    BpmnError,
    BulkError,
    CallError,
    DeadlineError,
    DrainError,
    LockLostError,
    NonRetryableError,
    RetryableError,
    StepFailedError,
    WithdrawnError,
)
from .instances import list_instances
from .schedules import pause_schedule, resume_schedule, run_schedule
from .storable import replace_unstorable
from .task import Context, Event, Handler, HandlerContext, Query, QueryHandler, Task, TaskResult, WorkerHandler
from .transaction import TransactionClient
from .waiting_jobs import cancel_waiting_job, move_waiting_job
from .worker import Health, Worker

__all__ = [
    "AbortedError",
    "AccessToken",
    "AsyncClient",
    "BpmnError",
    "BulkError",
    "CallError",
    "Channel",
    "Client",
    "ClientCredentials",
    "Context",
    "DeadlineError",
    "Debounce",
    "DrainError",
    "Enqueued",
    "Event",
    "Handler",
    "HandlerContext",
    "Health",
    "LockLostError",
    "NonRetryableError",
    "Query",
    "QueryHandler",
    "Replace",
    "RetryableError",
    "Sent",
    "StepFailedError",
    "Task",
    "TaskResult",
    "TransactionClient",
    "WithdrawnError",
    "Worker",
    "WorkerHandler",
    "cancel_waiting_job",
    "create_async_client",
    "create_client",
    "create_worker",
    "list_instances",
    "move_waiting_job",
    "pause_schedule",
    "replace_unstorable",
    "resume_schedule",
    "run_schedule",
]
