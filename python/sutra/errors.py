"""The errors that a handler raises, the reasons for stopping a handler, and the errors of calls to the engine."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Literal

from ._base.time import Duration, delay_of

Outcome = Literal["not_started", "failed", "unknown"]
"""Says whether failed work had its effect. After `unknown`, a task with `effect: once` is not retried."""

WhyGone = Literal["cancelled", "lost", "exhausted", "done"]
"""Why a task is gone: it is not wanted, its lock ended, it has no attempt left, or another attempt did it."""


class TaskError(Exception):
    """Operators see the message and `details`, or the traceback without those. `code` names the failure for them."""

    def __init__(
        self, message: str, *, details: str | None = None, outcome: Outcome | None = None, code: str | None = None
    ) -> None:
        super().__init__(message)
        self.details, self.outcome, self.code = details, outcome, code


class NonRetryableError(TaskError):
    """Trying again cannot help. The task turns terminal at once, with an incident."""


class RetryableError(TaskError):
    """The work failed and may succeed later. It uses one retry, unless `retries` sets how many are left.

    `retry_after` is a duration, a number of seconds, a time, or the text of a Retry-After header.

    With `uses_attempt=False` the task only waits for `retry_after`, or 5 s without it, and keeps all its attempts.
    This says that the work has not begun, as after a provider's 429, so it does not count with the outcome `unknown`.
    """

    def __init__(
        self,
        message: str,
        *,
        retry_after: Duration | float | datetime | None = None,
        retries: int | None = None,
        uses_attempt: bool = True,
        details: str | None = None,
        outcome: Outcome | None = None,
        code: str | None = None,
    ) -> None:
        self.retry_after = delay_of(retry_after)
        # Raising here would replace this failure, and lose its outcome.
        if self.retry_after is None and retry_after is not None:
            message = f"{message} (the retry_after of this failure is no delay)"
        outcome = outcome or (None if uses_attempt else "not_started")
        super().__init__(message, details=details, outcome=outcome, code=code)
        self.retries, self.uses_attempt = retries, uses_attempt


class BpmnError(Exception):
    """An outcome that the process models. It goes to the boundary event or event sub-process for `code`."""

    def __init__(self, code: str, variables: Mapping[str, Any] | None = None, message: str | None = None) -> None:
        super().__init__(message or f"BPMN error {code}")
        self.code, self.variables, self.message = code, variables, message


class AbortedError(Exception):
    """The reason why a handler should stop. `code` is the engine's, or None if the worker decided."""

    why: WhyGone | None = None
    """This is None for a deadline and for a worker that stops."""

    def __init__(self, message: str, code: str | None = None, why: WhyGone | None = None) -> None:
        super().__init__(message)
        self.code, self.why = code, why or self.why


class LockLostError(AbortedError):
    """The lock has expired, or another worker has the task."""

    why: WhyGone | None = "lost"


class WithdrawnError(AbortedError):
    """The process no longer wants the result. Undo what you can, and then raise."""

    why: WhyGone | None = "cancelled"


class DeadlineError(AbortedError):
    """The deadline of the call or of this attempt has passed."""


class DrainError(AbortedError):
    """The worker is stopping, and its drain time is over."""


class CallError(Exception):
    """The engine refused a call, or gave no answer. Without a `code`, the call may have taken effect."""

    def __init__(
        self,
        message: str,
        code: str | None = None,
        status: int | None = None,
        attributes: Mapping[str, Any] | None = None,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(message)
        self.code, self.status, self.attributes, self.retry_after = code, status, attributes or {}, retry_after


class ReplyTimeoutError(TimeoutError):
    """No reply has come in time. The instance goes on, and the same message under the same key waits again.

    `is_accepted` is false if the engine never answered, and may or may not have the message. `instance_id` is None
    until an instance is known to have it.
    """

    def __init__(self, is_accepted: bool, instance_id: str | None, idempotency_key: str) -> None:
        state = "the message is accepted" if is_accepted else "the engine has not confirmed the message"
        super().__init__(f"no reply has come in time; {state}")
        self.is_accepted, self.instance_id, self.idempotency_key = is_accepted, instance_id, idempotency_key

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.is_accepted, self.instance_id, self.idempotency_key)


class BulkError(Exception):
    """The engine has not accepted every item of a list. The others stay accepted.

    `outcomes` has, for each item in order, its result, its `CallError`, or None if it was not sent.
    """

    def __init__(self, outcomes: Sequence[Any]) -> None:
        failed = [index for index, outcome in enumerate(outcomes) if isinstance(outcome, CallError)]
        count = len(outcomes) - len(failed) - outcomes.count(None)
        first = f"; item {failed[0]} failed: {outcomes[failed[0]]}" if failed else ""
        super().__init__(f"{count} of {len(outcomes)} items were accepted{first}")
        self.outcomes = outcomes


class StepFailedError(Exception):
    """A step that a client waited for is exhausted, cancelled or skipped."""

    def __init__(self, step: Mapping[str, Any]) -> None:
        super().__init__(f"step {step['id']} is {step['status']}: {step.get('lastError')}")
        self.step = step
