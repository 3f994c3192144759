"""A worker for Sutra's tasks, and a client that makes them. Only the standard library is needed."""

from ._client.job import Debounce, Replace
from ._client.jobs import Enqueued
from ._client.messages import Sent
from ._http.auth import AccessToken, ClientCredentials
from ._polling.health import Health
from .async_client import AsyncClient
from .channel import Channel
from .client import Client
from .errors import (
    AbortedError,
    BpmnError,
    BulkError,
    CallError,
    DeadlineError,
    DrainError,
    LockLostError,
    NonRetryableError,
    ReplyTimeoutError,
    RetryableError,
    StepFailedError,
    WithdrawnError,
)
from .export import export_instances
from .instances import list_instances, pause_instance, resume_instance
from .schedules import pause_schedule, resume_schedule, run_schedule
from .storable import replace_unstorable
from .task import Context, Event, Query, QueryHandler, Task, TaskResult, WorkerHandler
from .transaction import TransactionClient
from .waiting_jobs import cancel_waiting_job, move_waiting_job
from .worker import Worker

create_worker = Worker
create_client = Client
create_async_client = AsyncClient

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
    "Health",
    "LockLostError",
    "NonRetryableError",
    "Query",
    "QueryHandler",
    "Replace",
    "ReplyTimeoutError",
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
    "export_instances",
    "list_instances",
    "move_waiting_job",
    "pause_instance",
    "pause_schedule",
    "replace_unstorable",
    "resume_instance",
    "resume_schedule",
    "run_schedule",
]
