"""The calls about jobs and their runs."""

import base64
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Any, Literal
from urllib.parse import quote, urlencode

from .._base.log import log
from .._base.time import Duration
from .._http.engine import Json, present
from .._http.http import Answer
from ..errors import StepFailedError
from .batch_route import JOBS_PATH, Prepared
from .caller import Caller, log_warnings, poll
from .job import Debounce, Replace, Retry, job_fields
from .keys import key_header, key_or_new, submission_header
from .lists import ListSender, prepare_each


@dataclass(frozen=True)
class Enqueued:
    id: str
    run_id: str
    duplicate: bool = False
    warnings: Sequence[Json] = field(default=(), compare=False, kw_only=True)
    """Each has a `code` and a `message`. The client also logs them."""
    idempotency_key: str | None = field(default=None, compare=False, kw_only=True)
    previous: Json | None = field(default=None, compare=False, kw_only=True, repr=False)
    """With `replace`: the `outcome` for the `job` that had the key."""


@dataclass(frozen=True)
class _Job(Prepared):
    fields: Json
    may_share_key: bool


async def create_run(
    self: Caller, name: str, *, idempotency_key: str | None = None, tenant: str | None = None, module: str | None = None
) -> str:
    """Returns the run's id."""
    body = present(name=name, idempotencyKey=key_or_new(idempotency_key), **self._place(tenant, module))
    return str((await self._json("/sutra/runs", body, needs=["id"]))["id"])


async def enqueue(
    self: Caller,
    channel: str,
    input: object,
    *,
    run_id: str | None = None,
    idempotency_key: str | None = None,
    after: str | None = None,
    after_status: Literal["SUCCEEDED", "FAILED"] = "SUCCEEDED",
    delay: Duration | None = None,
    run_at: datetime | str | None = None,
    debounce: Debounce | None = None,
    replace: Replace | None = None,
    retry: Retry | None = None,
    max_attempts: int | None = None,
    timeout: Duration | None = None,
    priority: int | None = None,
    tenant: str | None = None,
    module: str | None = None,
) -> Enqueued:
    """Adds a durable job for the workers of `channel`. Without `run_id` it gets a finished run of its own."""
    keyed = debounce or replace
    # The engine derives no key for a job that replaces, and a repeated request must not replace a later job.
    key = key_or_new(idempotency_key) if keyed and run_id else idempotency_key
    job = job_fields(channel, input, key, delay, run_at, debounce, retry, max_attempts, timeout, priority, replace)
    job |= present(after=after and {"stepId": after, "status": after_status})
    if after is None and after_status != "SUCCEEDED":
        log.warning("after_status has no effect without after, so the job waits for nothing")

    async def add() -> Enqueued:
        if not run_id:
            return await _add_job(self, _job(self, job, tenant, module))
        # Within a run, the engine derives a key from the job's content, unless the job replaces.
        return await _add_to_run(self, run_id, job, bool(idempotency_key) or not keyed)

    return await (self._io_in_turn(channel, keyed.key, add) if keyed else add())


async def enqueue_many(self: Caller, channel: str, jobs: Iterable[Mapping[str, Any]]) -> list[Enqueued]:
    """Adds a list of jobs in few requests. Each is a dictionary with `input` and the options of `enqueue`.

    Returns the jobs in order, or raises `BulkError` unless all are accepted.
    """
    first_of_key: dict[str, _Job] = {}

    def prepare(tenant: str | None = None, module: str | None = None, **job: Any) -> _Job:
        return _job(self, job_fields(channel, **job), tenant, module)

    def may_join(job: _Job) -> bool:
        """A later job of a key goes alone, because it must not overtake one that has to be repeated."""
        keyed = job.fields.get("debounce") or job.fields.get("replace")
        return not keyed or first_of_key.setdefault(str(keyed.get("key")), job) is job

    prepared = prepare_each(jobs, prepare)
    return await ListSender(self._engine, self._call, JOBS_PATH).send(prepared, partial(_add_job, self), may_join)


def _job(self: Caller, fields: Json, tenant: str | None, module: str | None) -> _Job:
    place, may_share_key = self._place(tenant, module), bool(fields.get("idempotencyKey"))
    if fields.get("idempotencyKey") == "":
        fields["idempotencyKey"] = key_or_new("")
    headers = key_header(None) | (submission_header() if may_share_key else {})
    return _Job(self._engine.stringify(fields | place), headers, fields, may_share_key)


async def _add_job(self: Caller, job: _Job, answer: Answer | None = None) -> Enqueued:
    """Adds a job with a run of its own, unless it has its answer from a batch."""
    answer = answer or await self._submit(JOBS_PATH, job)
    return _enqueued(self._first_outcome(answer, job.may_share_key, "id", "runId"))


async def _add_to_run(self: Caller, run_id: str, fields: Json, may_share_key: bool) -> Enqueued:
    answer = await self._call(f"{_run_path(run_id)}/steps", self._engine.encode(fields), submission_header())
    return _enqueued({"runId": run_id, **self._first_outcome(answer, may_share_key, "id")})


async def cancel_job(self: Caller, job: Enqueued) -> Json:
    """Cancels a job unless it has succeeded or was replaced. A worker that has it is told to stop."""
    return await self._json(f"{_run_path(job.run_id)}/steps/{quote(job.id, '')}/cancel", {})


async def finish_run(self: Caller, run_id: str) -> Json:
    """Says that no further step will come."""
    return await self._json(f"{_run_path(run_id)}/finish", {})


async def get_run(self: Caller, run_id: str, cursor: str | None = None) -> Json:
    return await self._json(f"{_run_path(run_id)}?{urlencode(present(cursor=cursor))}")


async def get_step(self: Caller, step: Enqueued) -> Json:
    return await self._json(f"{_run_path(step.run_id)}/steps/{quote(step.id, '')}", needs=["id", "status"])


async def wait_for_result(self: Caller, step: Enqueued, timeout: Duration = "PT5M") -> Any:
    """Returns a JSON value, or bytes for any other type. Raises `StepFailedError` or `TimeoutError`."""

    async def read_latest() -> Json:
        """A job that was replaced gets the result of the job that took its place."""
        nonlocal step
        while later := (found := await get_step(self, step)).get("replacedBy"):
            step = Enqueued(later["id"], later["runId"])
        return found

    ended = await poll(self, read_latest, ("WAITING", "QUEUED", "RUNNING", "RETRY_SCHEDULED"), timeout)
    if ended["status"] != "SUCCEEDED":
        raise StepFailedError(ended)
    return base64.b64decode(ended["resultBase64"]) if "resultBase64" in ended else ended.get("result")


def _enqueued(answer: Json) -> Enqueued:
    warnings = log_warnings(answer).get("warnings", ())
    return Enqueued(
        answer["id"],
        answer["runId"],
        answer["duplicate"],
        warnings=warnings,
        idempotency_key=answer.get("idempotencyKey"),
        previous=answer.get("previous"),
    )


def _run_path(run_id: str) -> str:
    return f"/sutra/runs/{quote(run_id, '')}"
