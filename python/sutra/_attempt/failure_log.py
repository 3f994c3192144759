"""Logs failed attempts. It reads neither the task's body nor the variables of a traceback's frames."""

import traceback

from .._base.log import log
from ..errors import DrainError, WithdrawnError
from ..task import Event

# This is room for several tracebacks, but not for a whole response that a library has put into a message.
_MAX_ERROR_LENGTH = 8_000
_ENDINGS = {"PENDING": "failed, and the task will be retried", "TERMINAL": "failed, and the task will not be retried"}


def log_failure(event: Event) -> None:
    """A cancelled task and a worker that stops are no failures."""
    task, error = event.task, event.error
    if task is None or error is None:
        return
    attempt = f"task {task.id} of {task.channel}: attempt {task.attempts}"
    if event.name == "failed":
        log.warning("%s %s: %s", attempt, _ENDINGS.get(event.status or "", "failed"), _describe(error))
    elif not isinstance(error, WithdrawnError | DrainError):
        log.warning("%s lost its lock: %s", attempt, error)


def _describe(error: BaseException) -> str:
    text = "".join(traceback.format_exception(error))
    if len(text) > _MAX_ERROR_LENGTH:
        # The first cause stands at the start, and the error itself at the end.
        half = _MAX_ERROR_LENGTH // 2
        text = f"{text[:half]}…{text[-half:]}"
    # The indent keeps a line of a message from passing for an entry of the log.
    return "\n  ".join(text.splitlines())
