"""Runs a handler, and turns what it returns or raises into the call that tells the engine."""

import base64
import traceback
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Literal

from .._base.log import log, warn_once
from .._base.loops import ApplicationLoop, result_of
from .._base.time import Signal, iso
from .._http.engine import Engine, Json, present
from ..errors import BpmnError, NonRetryableError, RetryableError, TaskError
from ..task import Query, QueryHandler, Task, TaskResult
from .causes import errors_in, is_of_wrong_loop

Classify = Callable[[BaseException], TaskError | BpmnError | None]

_ORDINARY = "so the attempt ends as an ordinary failure, which may be retried"
_USE_SERVE = (
    "an async handler seems to use a client or a lock of another event loop, because run() and start() give each task "
    "a new loop; use await worker.serve(), which runs all handlers on your application's loop"
)


@dataclass(frozen=True)
class Report:
    call: Literal["complete", "failure", "bpmn-error"]
    fields: Json
    error: BaseException | None = None
    unlock_for: str | None = None
    """The handler asks to wait this long without using an attempt. The failure counts only if that is refused."""


def report_of(handle: Callable[[], object], task: Task, classify: Classify | None, sends_stacks: bool) -> Report:
    try:
        result = handle()
        # An error is never a result, so its handler has only forgotten `raise`.
        if isinstance(result, BaseException):
            raise result
        return Report("complete", {"completionId": _completion_id(task), **_result_fields(result)})
    # This catches SystemExit and a cancellation too, because every attempt must have an end.
    except BaseException as error:
        failure = _classified(error, classify)
        if not isinstance(failure, BpmnError):
            return failure_report(task, failure, error, sends_stacks)
        fields = present(errorCode=failure.code, errorMessage=failure.message, variables=failure.variables)
        return Report("bpmn-error", {"completionId": _completion_id(task), **fields}, error)


def with_loop_remedy(report: Report) -> Report:
    """Names `serve` in the log, and before the traceback, if a handler has failed because its task had a new loop."""
    if report.error is None or not is_of_wrong_loop(report.error):
        return report
    warn_once(_USE_SERVE)
    details = report.fields.get("errorDetails")
    if details is None or details != _stack_of(report.error):
        return report
    return replace(report, fields={**report.fields, "errorDetails": f"{_USE_SERVE}\n\n{details}"})


def answer_query(handler: QueryHandler, engine: Engine, request: bytes, application: ApplicationLoop | None) -> bytes:
    fields = engine.parse_json(request)
    query = Query(fields["instanceId"], fields["input"], fields["variables"])
    return engine.encode(result_of(partial(handler, query), Signal(), application))


def failure_report(task: Task, failure: TaskError, error: BaseException, sends_stacks: bool = False) -> Report:
    stack = _stack_of(error) if sends_stacks else ""
    details = stack if failure.details is None else failure.details
    delay, retries = (failure.retry_after, failure.retries) if isinstance(failure, RetryableError) else (None, None)
    fields = present(
        # The engine keeps less, and marks what it cut.
        errorMessage=(str(failure) or type(error).__name__)[:10_000],
        errorDetails=details[:200_000] or None,
        completionId=_completion_id(task),
        outcome=failure.outcome,
        code=failure.code,
        # Unlike `retries=0`, this blames the task itself, so the failure does not count for the circuit of its service.
        retryable=False if isinstance(failure, NonRetryableError) else None,
        retries=retries,
        retryTimeout=None if delay is None else iso(delay),
    )
    waits = isinstance(failure, RetryableError) and not failure.uses_attempt and failure.outcome != "unknown"
    return Report("failure", fields, error, iso(5 if delay is None else delay) if waits else None)


def amended_failure(fields: Json, refusal: Mapping[str, object]) -> Json | None:
    """Changes only the field that the engine has refused, and says so in the message. None: nothing is left to change.

    A delay or a number of retries over its limit becomes that limit, and any other field is left out.
    """
    # A refusal that names no field, such as a proxy's for a large body, costs the most dispensable one.
    candidates = (str(refusal.get("field")), "errorDetails", "code", "retryTimeout")
    name, limit = next((each for each in candidates if each in fields), None), refusal.get("limit")
    if name is None or name == "errorMessage":
        return None
    others = dict(fields)
    refused = others.pop(name)
    is_over = name == "retryTimeout" or (name == "retries" and isinstance(limit, int) and refused > limit)
    note = f"(the engine refused the {name} of this failure)"
    if is_over and limit not in (None, refused):
        others[name] = limit
        note = f"({name} {refused} is over the engine's limit, so the worker asked for {limit})"
    # The engine keeps 4,000 characters of a message.
    message = fields["errorMessage"]
    return {**others, "errorMessage": f"{note} {message}" if len(message) > 3_000 else f"{message} {note}"}


def _stack_of(error: BaseException) -> str:
    """The traceback includes the error's causes and the members of a group."""
    return "".join(traceback.format_exception(error))


def _completion_id(task: Task) -> str:
    return f"{task.id}-{task.attempts}"


def _result_fields(result: object) -> Json:
    if isinstance(result, bytes | bytearray):
        result = TaskResult(bytes(result), "application/octet-stream")
    if not isinstance(result, TaskResult):
        return present(result=result)
    body = result.body.encode() if isinstance(result.body, str) else result.body
    return {"resultBase64": base64.b64encode(body).decode(), "contentType": result.content_type}


def _classified(error: BaseException, classify: Classify | None) -> TaskError | BpmnError:
    if isinstance(error, TaskError | BpmnError):
        return error
    try:
        failure = None if classify is None else classify(error)
        if isinstance(failure, TaskError | BpmnError):
            return failure
        if failure and failure is not error:
            warn_once(
                f"classify returned a value of the type {type(failure).__name__}, {_ORDINARY}; "
                "return an instance of NonRetryableError, RetryableError or BpmnError"
            )
    except Exception as fault:
        log.warning("classify failed: %s", type(fault).__name__)
    with suppress(Exception):  # An attribute of a foreign error may raise.
        _warn_of_ignored(error)
    return RetryableError("".join(traceback.format_exception_only(type(error), error)).strip())


def _warn_of_ignored(error: BaseException) -> None:
    """Warns of an error that seems to decide how the task ends, but does not. The warnings quote no data."""
    if getattr(error, "retryable", None) is False or type(error).__name__ == "NonRetryableError":
        warn_once(
            f"a handler's {type(error).__name__} calls itself not retryable, but is no sutra.NonRetryableError, "
            f"{_ORDINARY}; raise that class instead"
        )
    for inner in filter(_decides_end, errors_in(error)):
        name = type(inner).__name__
        warn_once(
            f"a {name} is inside an exception group or is the cause of another error, {_ORDINARY}; "
            f"raise the {name} itself, or return it from classify"
        )


def _decides_end(error: BaseException) -> bool:
    if isinstance(error, RetryableError):
        return (error.retry_after, error.retries, error.outcome) != (None, None, None)
    return isinstance(error, TaskError | BpmnError)
