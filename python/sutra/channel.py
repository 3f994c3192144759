"""A worker's options for one of its channels."""

import inspect
from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass, replace
from typing import Any

from ._base.time import Duration, seconds_of
from .errors import NonRetryableError
from .task import Context, Task, WorkerHandler

_MAX_PATHS_SHOWN = 20


@dataclass(frozen=True)
class Channel:
    """Takes the place of a handler among a worker's channels. A wrong option raises `ValueError`."""

    handler: WorkerHandler
    _: KW_ONLY
    schema: Callable[[Any], object] | None = None
    """Returns the body that the handler gets. If it raises, the task fails without a retry."""
    max_tasks: int | None = None
    """At most this many tasks of the channel run at once."""
    lock_duration: Duration | None = None

    def __post_init__(self) -> None:
        if self.schema is not None and (not callable(self.schema) or inspect.iscoroutinefunction(self.schema)):
            raise ValueError("schema must be a function that is not async, such as Order.model_validate")
        if self.max_tasks is not None and not (isinstance(self.max_tasks, int) and self.max_tasks >= 1):
            raise ValueError("max_tasks must be a whole number of at least 1")
        lock_seconds_of(self)


def lock_seconds_of(channel: Channel) -> float | None:
    return None if channel.lock_duration is None else seconds_of(channel.lock_duration, "lock_duration", 0.001)


def call_handler(channel: Channel, task: Task, context: Context) -> object:
    if channel.schema is not None:
        try:
            task = replace(task, body=channel.schema(task.body))
        except Exception as error:
            message = f"the body does not fit the handler's schema {_describe_mismatch(error)}"
            raise NonRetryableError(message, details="", outcome="not_started") from None
    return channel.handler(task, context)


def _describe_mismatch(error: Any) -> str:
    """Names the fields if the error lists them as pydantic does. Its message is left out, as it may quote the body."""
    try:
        paths = [".".join(map(str, issue["loc"])) or "(the body itself)" for issue in error.errors()]
    except (AttributeError, LookupError, TypeError):
        return f"({type(error).__name__})"
    return f"at {', '.join(paths[:_MAX_PATHS_SHOWN])}"
