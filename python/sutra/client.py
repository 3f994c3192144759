"""The client sends messages, starts processes, enqueues jobs, and waits for their results."""

import base64
import json
import ssl
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from math import inf
from time import monotonic, sleep, time_ns
from typing import Any, Literal
from urllib.parse import quote, urlencode

from ._base.log import log, warn_once
from ._base.process_local import ProcessLocal
from ._base.time import Backoff, Duration, seconds_of
from ._client.batch_route import JOBS_PATH, NOT_COMPARED, SUBMISSION_HEADER, Prepared
from ._client.job import CallOrder, Debounce, Replace, attempt_fields, job_fields
from ._client.job import Retry as Retry
from ._client.lists import ListSender, prepare_each
from ._client.send_batches import SendBatches
from ._http.auth import Auth
from ._http.call_timer import CallTimer, Default
from ._http.engine import PASSING_STATUSES, Engine, Headers, Json, dumps, is_json_type, present, strange
from ._http.http import Answer
from .errors import CallError, StepFailedError
from .transaction import TransactionClient

_EMPTY: Json = {}
_CALL_TIMEOUT, _RETRY_FOR = Default("PT40S"), Default("PT30S")
# The engine sends something on a stream of events every 15 s.
_MAX_SILENCE_SECONDS = 40
# An engine that lacks the route for jobs is asked again this much later. The time is a guess.
_FALLBACK_SECONDS = 60


@dataclass(frozen=True)
class Sent:
    instance_id: str | None
    """The id is None if the message is buffered until an instance waits for it."""
    duplicate: bool
    status: str | None = None
    """The status is set if the channel waits for the instance, and the instance has not replied."""
    reply: Any = None
    """A JSON value, or the bytes of any other type."""
    warnings: Sequence[Json] = field(default=(), compare=False, kw_only=True, repr=False)
    """An earlier message has the key, and had other content or could not be compared."""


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
class _Message(Prepared):
    has_header_key: bool
    has_generated_key: bool


@dataclass(frozen=True)
class _Job(Prepared):
    fields: Json
    place: Json
    may_share_key: bool


class Client:
    """Every call has an idempotency key, and is repeated for `retry_for` while the engine is unavailable.

    A method raises `CallError` if the engine refuses it or gives no answer. One client can serve many threads.
    Calls that name no `tenant` or `module` of their own use the client's. Give the labels of your package.
    With `exact_duplicates`, `duplicate` is never true only because the client has repeated the call.
    With `batch_sends`, the messages or jobs that several threads send at the same moment share one request.
    """

    def __init__(
        self,
        base_url: str,
        *,
        auth: Auth | None = None,
        tenant: str | None = None,
        module: str | None = None,
        call_timeout: Duration = _CALL_TIMEOUT,
        retry_for: Duration = _RETRY_FOR,
        headers: Headers | None = None,
        tls: ssl.SSLContext | None = None,
        proxy: str | None = None,
        exact_duplicates: bool = False,
        batch_sends: bool = False,
        parse_json: Callable[[bytes], Any] = json.loads,
        stringify: Callable[[Any], str] = dumps,
    ) -> None:
        if batch_sends and callable(headers):
            raise ValueError("batch_sends cannot be combined with a function as headers: a batch shares its headers")
        self._engine = Engine(base_url, auth, headers, tls, proxy, parse_json, stringify)
        self._timeout = seconds_of(call_timeout, "call_timeout", 0.001)
        self._stall = self._timeout if call_timeout is _CALL_TIMEOUT else None
        self._retry_for = seconds_of(retry_for, "retry_for")
        self._is_retry_for_asked = retry_for is not _RETRY_FOR
        self._has_exact_duplicates = exact_duplicates
        self._own_place = present(tenant=tenant, module=module)
        # In batches and debounced calls, threads wait for each other. A forked process lacks its parent's threads.
        new_batches = partial(SendBatches, self._engine, partial(self._try, "POST"))
        self._batches = ProcessLocal(new_batches) if batch_sends else None
        self._debouncing = ProcessLocal(CallOrder)
        self._fallback_until = -inf

    def close(self) -> None:
        """Closes its idle connections."""
        self._engine.http.close()

    def send(
        self, path: str, body: object, *, idempotency_key: str | None = None, headers: Mapping[str, str] | None = None
    ) -> Sent:
        """Sends a JSON message to the HTTP channel that is bound to `path`."""
        _require_path("send", path)
        return self._send(path, self._message(body, idempotency_key, headers))

    def send_many(self, path: str, messages: Iterable[Mapping[str, Any]]) -> list[Sent]:
        """Sends a list of messages in few requests. Each is a dictionary with `body` and the options of `send`.

        Returns the results in order, or raises `BulkError` unless all are accepted.
        """
        _require_path("send_many", path)
        prepared, has_replies = prepare_each(messages, self._message), False

        def finish(message: _Message, answer: Answer | None) -> Sent:
            """A channel that waits for replies gets no batches, because those of an older engine spoil binary data."""
            nonlocal has_replies
            sent = self._send(path, message, answer)
            has_replies |= sent.status is not None or sent.reply is not None
            return sent

        sender = ListSender(self._engine, self._call, path)
        return sender.send(prepared, lambda _: not has_replies, finish, is_first_alone=True)

    def _message(
        self, body: object, idempotency_key: str | None = None, headers: Mapping[str, str] | None = None
    ) -> _Message:
        given = {name.lower(): text for name, text in (headers or {}).items()}
        key = _usable_key(given.get("idempotency-key")) if idempotency_key is None else idempotency_key
        own = _key_header(key)
        # The engine need not store an id that is also the key.
        own |= self._submission_header(None if key else own["idempotency-key"])
        return _Message(self._engine.stringify(body), given | own, idempotency_key is None and bool(key), not key)

    def _send(self, path: str, message: _Message, answer: Answer | None = None) -> Sent:
        """Sends the message unless it has its answer from a batch."""
        answer = answer or _confirming(
            lambda headers: self._submit(path, replace(message, headers=headers)),
            message.headers,
            message.has_generated_key,
        )
        if instance_id := answer.headers["sutra-instance-id"]:
            is_json = is_json_type(answer.headers["content-type"] or "")
            reply = self._engine.parse_json(answer.body) if is_json else answer.body
            sent = Sent(instance_id, "sutra-duplicate" in answer.headers, None, reply)
            if warning := answer.headers.get("sutra-warning"):
                code, _, text = warning.partition(": ")
                sent = replace(sent, warnings=[{"code": code, "message": text}])
        else:
            fields = self._fields(answer)
            warnings = fields.get("warnings", ())
            sent = Sent(fields["instanceId"], fields["duplicate"], fields.get("status"), warnings=warnings)
        # A key that the client has made up is repeated only with the same body.
        if not message.has_generated_key:
            _log_warnings({"warnings": sent.warnings})
        self._warn_if_doubtful(answer, sent.duplicate)
        # Release 0.2.0 ignored this header, so a program may pass the same one on with different messages.
        if sent.duplicate and message.has_header_key:
            warn_once(
                f"a message to {path} was dropped as a duplicate, whatever its body; "
                "the Idempotency-Key among its headers counts as its key"
            )
        return sent

    def in_transaction(self, transaction: object, *, schema: str | None = None) -> TransactionClient:
        """Returns a client whose messages and jobs exist only if this transaction of psycopg or SQLAlchemy commits."""
        return TransactionClient(transaction, schema, self._own_place, self._engine.stringify)

    def start(
        self,
        process_id: str,
        variables: Mapping[str, Any] | None = None,
        *,
        idempotency_key: str | None = None,
        business_key: str | None = None,
        tenant: str | None = None,
        module: str | None = None,
    ) -> str:
        """Starts a process at its start event without a trigger. Returns the instance's id."""
        path = f"/sutra/processes/{quote(process_id, '')}/start?{urlencode(self._place(tenant, module))}"
        body = self._engine.encode(present(variables=variables, businessKey=business_key))
        headers = _key_header(idempotency_key) | (self._submission_header() if idempotency_key else {})
        answer = _confirming(partial(self._call, path, body), headers, not idempotency_key)
        fields = self._fields(answer)
        return str((_log_warnings(fields) if idempotency_key else fields)["instanceId"])

    def decide(
        self,
        decision: str,
        variables: Mapping[str, Any] | None = None,
        *,
        tenant: str | None = None,
        module: str | None = None,
    ) -> Any:
        """Evaluates a deployed decision, and returns its result. Nothing is stored."""
        path = f"/sutra/decisions/{quote(decision, '')}/evaluate?{urlencode(self._place(tenant, module))}"
        return self._json(path, {"variables": variables or {}})["value"]

    def get_instance(self, instance_id: str) -> Json:
        return self._json(f"/sutra/instances/{quote(instance_id, '')}")

    def wait_for_instance(self, instance_id: str, timeout: Duration = "PT5M") -> Json:
        """Returns the instance once it has ended or failed; see its `status`. Raises `TimeoutError`."""
        return _poll(lambda: self.get_instance(instance_id), ("running",), timeout)

    def follow(self, subject: str | Enqueued, *, after: str | None = None) -> Iterator[Json]:
        """Yields the events of an instance or a job, from the start or behind the event `after`, up to `ended`.

        It connects again by itself, and neither misses nor repeats an event. `retry_for` limits only the first try.
        """
        path = f"/sutra/events/{quote(subject if isinstance(subject, str) else subject.id, '')}"
        backoff, until, may_renew = Backoff(5), self._asked_retry_end(), self._may_renew()
        while True:
            try:
                for line in self._engine.lines(path, {"last-event-id": after} if after else {}, _MAX_SILENCE_SECONDS):
                    until, may_renew = inf, self._may_renew()
                    if line.startswith(b"data: "):
                        event = self._engine.parse_json(line.removeprefix(b"data: "))
                        after, has_ended = event["id"], event["type"] == "ended"
                        backoff.reset()
                        yield event
                        if has_ended:
                            return
                return
            except CallError as error:
                until = until or monotonic() + self._retry_for
                _wait_to_repeat(error, backoff, until, may_renew)
                may_renew &= error.status != 401

    def find_instances(
        self,
        key: str,
        *,
        process_id: str | None = None,
        status: Literal["running", "failed", "completed", "terminated"] | None = None,
        ends: str | None = None,
        ended_after: str | None = None,
        tenant: str | None = None,
        module: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Json:
        """Finds instances by their business key, or open ones by an alias. Returns `instances` and `nextCursor`."""
        # Without a key the route would list every instance, which the caller might then cancel.
        if not key:
            raise ValueError("find_instances takes a key, such as A-1")
        query = present(key=key, processId=process_id, status=status, limit=limit, cursor=cursor)
        query |= present(ends=ends, endedAfter=ended_after)
        return self._json(f"/sutra/instances?{urlencode(query | self._place(tenant, module))}")

    def cancel_instance(self, instance_id: str, *, reason: str | None = None, compensate: bool | None = None) -> Json:
        """Ends an instance where it is, or with `compensate` after its undo steps."""
        path = f"/sutra/instances/{quote(instance_id, '')}/cancel"
        body = self._engine.encode(present(reason=reason, compensate=compensate))
        try:
            return self._fields(self._call(path, body, _key_header(None), code_of_repeat="SUTRA.CORE.INSTANCE_ENDED"))
        except CallError as error:
            # An older engine does not recognise the repeat, but it shows whether the instance is cancelled.
            if error.attributes.get("mayHaveBeenAccepted"):
                with suppress(CallError):
                    if self.get_instance(instance_id)["status"] == "terminated":
                        return {"instanceId": instance_id, "status": "terminated"}
            raise

    def send_signal(
        self, name: str, payload: object = None, *, idempotency_key: str | None = None, tenant: str | None = None
    ) -> Json:
        """Sends a signal to every instance of the tenant that waits for it now, and to its start events."""
        query = present(tenant=self._place(tenant, None).get("tenant"))
        path = f"/sutra/signals/{quote(name, '')}?{urlencode(query)}"
        headers = _key_header(idempotency_key) | (self._submission_header() if idempotency_key else {})
        answer = _confirming(partial(self._call, path, self._engine.encode(payload)), headers, not idempotency_key)
        fields = self._first_outcome(answer, bool(idempotency_key))
        return _log_warnings(fields) if idempotency_key else fields

    def list_user_tasks(
        self,
        *,
        process_id: str | None = None,
        instance_id: str | None = None,
        element_id: str | None = None,
        assignee: str | None = None,
        assigned: bool | None = None,
        candidate_user: str | None = None,
        candidate_group: str | None = None,
        mine: bool | None = None,
        due_before: str | None = None,
        due_after: str | None = None,
        order: Literal["created", "due", "priority"] | None = None,
        tenant: str | None = None,
        module: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Json:
        """Returns a page: `userTasks` and `nextCursor`."""
        query = present(
            processId=process_id,
            instanceId=instance_id,
            elementId=element_id,
            assignee=assignee,
            candidateUser=candidate_user,
            candidateGroup=candidate_group,
            dueBefore=due_before,
            dueAfter=due_after,
            order=order,
            limit=limit,
            cursor=cursor,
        )
        flags = {name: json.dumps(value) for name, value in present(assigned=assigned, mine=mine).items()}
        return self._json(f"/sutra/user-tasks?{urlencode(query | flags | self._place(tenant, module))}")

    def get_user_task(self, task_id: str) -> Json:
        return self._json(f"/sutra/user-tasks/{quote(task_id, '')}")

    def complete_user_task(
        self,
        task_id: str,
        variables: Mapping[str, Any] | None = None,
        *,
        user: str | None = None,
        rows: Mapping[str, Sequence[int | None]] | None = None,
    ) -> Json:
        """The engine checks the variables against the task's form."""
        path = f"/sutra/user-tasks/{quote(task_id, '')}/complete"
        body = self._engine.encode(present(variables=variables, user=user, rows=rows))
        return self._fields(self._call(path, body, _key_header(None), code_of_repeat="SUTRA.USER_TASK.NOT_FOUND"))

    def create_run(
        self, name: str, *, idempotency_key: str | None = None, tenant: str | None = None, module: str | None = None
    ) -> str:
        """Returns the run's id."""
        body = present(name=name, idempotencyKey=_key_or_new(idempotency_key), **self._place(tenant, module))
        return str(self._json("/sutra/runs", body)["id"])

    def enqueue(
        self,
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
        key = _key_or_new(idempotency_key) if keyed and run_id else idempotency_key
        job = job_fields(channel, input, key, delay, run_at, debounce, retry, max_attempts, timeout, priority, replace)
        job |= present(after=after and {"stepId": after, "status": after_status})
        if after is None and after_status != "SUCCEEDED":
            log.warning("after_status has no effect without after, so the job waits for nothing")
        with self._debouncing.get().turn((channel, str(keyed.key))) if keyed else nullcontext():
            if not run_id:
                return self._add_job(self._job(job, tenant, module))
            # Within a run, the engine derives a key from the job's content, unless the job replaces.
            return self._add_to_run(run_id, job, bool(idempotency_key) or not keyed)

    def enqueue_many(self, channel: str, jobs: Iterable[Mapping[str, Any]]) -> list[Enqueued]:
        """Adds a list of jobs in few requests. Each is a dictionary with `input` and the options of `enqueue`.

        Returns the jobs in order, or raises `BulkError` unless all are accepted.
        """
        first_of_key: dict[str, _Job] = {}

        def prepare(tenant: str | None = None, module: str | None = None, **job: Any) -> _Job:
            return self._job(job_fields(channel, **job), tenant, module)

        def may_join(job: _Job) -> bool:
            """A later job of a key goes alone, because it must not overtake one that has to be repeated."""
            keyed = job.fields.get("debounce") or job.fields.get("replace")
            is_first = not keyed or first_of_key.setdefault(str(keyed.get("key")), job) is job
            return is_first and monotonic() >= self._fallback_until

        prepared = prepare_each(jobs, prepare)
        return ListSender(self._engine, self._call, JOBS_PATH).send(prepared, may_join, self._add_job)

    def _job(self, fields: Json, tenant: str | None, module: str | None) -> _Job:
        place, may_share_key = self._place(tenant, module), bool(fields.get("idempotencyKey"))
        if fields.get("idempotencyKey") == "":
            fields["idempotencyKey"] = _key_or_new("")
        headers = _key_header(None) | (self._submission_header() if may_share_key else {})
        return _Job(self._engine.stringify(fields | place), headers, fields, place, may_share_key)

    def _add_job(self, job: _Job, answer: Answer | None = None) -> Enqueued:
        """Adds a job with a run of its own, unless it has its answer from a batch.

        An engine before release 0.5.0 takes three requests. They store the same keys as the one request, so the job
        exists once even if an answer is lost and the repeated request meets an older replica.
        """
        if answer is None and monotonic() >= self._fallback_until:
            try:
                answer = self._submit(JOBS_PATH, job)
            except CallError as error:
                if not _lacks_route(error):
                    raise
                self._fallback_until = monotonic() + _FALLBACK_SECONDS
        if answer is not None:
            return _enqueued(self._first_outcome(answer, job.may_share_key))
        channel, key = job.fields["channel"], job.fields.get("idempotencyKey", job.headers["idempotency-key"])
        # Jobs of different channels often have the same key, such as an order's id.
        run_id = self.create_run(channel, idempotency_key=f"{channel} {key}", **job.place)
        added = self._add_to_run(run_id, job.fields | {"idempotencyKey": key}, job.may_share_key)
        self.finish_run(run_id)
        return added

    def _add_to_run(self, run_id: str, fields: Json, may_share_key: bool) -> Enqueued:
        answer = self._call(f"{_run_path(run_id)}/steps", self._engine.encode(fields), self._submission_header())
        return _enqueued({"runId": run_id, **self._first_outcome(answer, may_share_key)})

    def cancel_job(self, job: Enqueued) -> Json:
        """Cancels a job unless it has succeeded or was replaced. A worker that has it is told to stop."""
        return self._json(f"{_run_path(job.run_id)}/steps/{quote(job.id, '')}/cancel", {})

    def set_schedule(
        self,
        name: str,
        *,
        cron: str,
        channel: str,
        input: object = _EMPTY,
        time_zone: str | None = None,
        overlap: Literal["allow", "skip"] = "allow",
        retry: Retry | None = None,
        timeout: Duration | None = None,
        priority: int | None = None,
        tenant: str | None = None,
        module: str | None = None,
    ) -> Json:
        """Creates or replaces the schedule of that name. It is safe to call at every start of a program."""
        times = present(cron=cron, timeZone=time_zone, overlap=overlap, **self._place(tenant, module))
        body = {"channel": channel, "input": input, **times, **attempt_fields(retry, timeout, priority)}
        return _log_warnings(self._json(f"/sutra/schedules/{quote(name, '')}", body, "PUT"))

    def list_schedules(
        self,
        *,
        name: str | None = None,
        channel: str | None = None,
        tenant: str | None = None,
        module: str | None = None,
        cursor: str | None = None,
    ) -> Json:
        """Returns a page: `schedules` and `nextCursor`."""
        query = present(name=name, channel=channel, cursor=cursor, **self._place(tenant, module))
        return self._json(f"/sutra/schedules?{urlencode(query)}")

    def delete_schedule(self, name: str, *, tenant: str | None = None, module: str | None = None) -> bool:
        """Returns False if there is no such schedule. The jobs that it has added go on."""
        path = f"/sutra/schedules/{quote(name, '')}?{urlencode(self._place(tenant, module))}"
        return bool(self._fields(self._call(path, None, _key_header(None), "DELETE"))["deleted"])

    def finish_run(self, run_id: str) -> Json:
        """Says that no further step will come."""
        return self._json(f"{_run_path(run_id)}/finish", {})

    def get_run(self, run_id: str, cursor: str | None = None) -> Json:
        return self._json(f"{_run_path(run_id)}?{urlencode(present(cursor=cursor))}")

    def get_step(self, step: Enqueued) -> Json:
        return self._json(f"{_run_path(step.run_id)}/steps/{quote(step.id, '')}")

    def wait_for_result(self, step: Enqueued, timeout: Duration = "PT5M") -> Any:
        """Returns a JSON value, or bytes for any other type. Raises `StepFailedError` or `TimeoutError`."""

        def read_latest() -> Json:
            """A job that was replaced gets the result of the job that took its place."""
            nonlocal step
            while later := (found := self.get_step(step)).get("replacedBy"):
                step = Enqueued(later["id"], later["runId"])
            return found

        ended = _poll(read_latest, ("WAITING", "QUEUED", "RUNNING", "RETRY_SCHEDULED"), timeout)
        if ended["status"] != "SUCCEEDED":
            raise StepFailedError(ended)
        return base64.b64decode(ended["resultBase64"]) if "resultBase64" in ended else ended.get("result")

    def _place(self, tenant: str | None, module: str | None) -> Json:
        return self._own_place | present(tenant=tenant, module=module)

    def _submission_header(self, generated_key: str | None = None) -> dict[str, str]:
        return {SUBMISSION_HEADER: generated_key or _new_key()} if self._has_exact_duplicates else {}

    def _first_outcome(self, answer: Answer, may_share_key: bool) -> Json:
        """Only the client's own repeat can have met a key that no other call may share."""
        fields = self._fields(answer)
        is_duplicate = may_share_key and fields["duplicate"]
        self._warn_if_doubtful(answer, is_duplicate)
        return {**fields, "duplicate": is_duplicate}

    def _warn_if_doubtful(self, answer: Answer, is_duplicate: bool) -> None:
        if is_duplicate and answer.follows_lost_answer and not self._has_exact_duplicates:
            warn_once(
                "a call was repeated after a lost answer, and may be a duplicate only of itself; "
                "the option exact_duplicates=True tells the two apart"
            )

    def _json(self, path: str, body: Json | None = None, method: str | None = None) -> Json:
        return self._fields(self._call(path, None if body is None else self._engine.encode(body), None, method))

    def _fields(self, answer: Answer) -> Json:
        if fields := self._engine.fields_of(answer):
            return fields
        raise strange(answer)

    def _call(
        self,
        path: str,
        body: bytes | None,
        headers: Mapping[str, str] | None = None,
        method: str | None = None,
        code_of_repeat: str = "",
    ) -> Answer:
        method = method or ("GET" if body is None else "POST")
        return self._repeat(partial(self._try, method, path, body, headers), code_of_repeat)

    def _submit(self, path: str, request: Prepared) -> Answer:
        if self._batches is None:
            return self._call(path, request.text.encode(), request.headers)
        return self._repeat(partial(self._batches.get().send, path, request))

    def _try(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str] | None) -> Answer:
        return self._engine.call(method, path, body, CallTimer(self._timeout, self._stall), None, headers)

    def _repeat(self, try_once: Callable[[], Answer], code_of_repeat: str = "") -> Answer:
        """An engine before 0.6.0 refuses a repeat with `code_of_repeat` even if it has taken the first try."""
        backoff, until, may_renew = Backoff(5), self._asked_retry_end(), self._may_renew()
        has_lost_answer = False
        while True:
            try:
                answer = try_once()
                return replace(answer, follows_lost_answer=True) if has_lost_answer else answer
            except CallError as error:
                if has_lost_answer and error.code == code_of_repeat and not error.attributes.get("isKeyUnused"):
                    raise _with_doubt(error) from None
                until = until or monotonic() + self._retry_for
                _wait_to_repeat(error, backoff, until, may_renew)
                has_lost_answer |= error.code is None
            may_renew = False

    def _asked_retry_end(self) -> float | None:
        """Returns None for the default, which counts from the first failure, because a timeout alone takes longer."""
        return monotonic() + self._retry_for if self._is_retry_for_asked else None

    def _may_renew(self) -> bool:
        authorizer = self._engine.authorizer
        return authorizer is not None and not authorizer.is_fixed


def _wait_to_repeat(error: CallError, backoff: Backoff, until: float, may_renew: bool) -> None:
    """Raises the error if another try cannot help, or would come too late."""
    wait = backoff.next(error.retry_after)
    may_pass = error.status in PASSING_STATUSES or (error.status == 401 and may_renew)
    if not may_pass or monotonic() + wait >= until:
        raise error
    sleep(wait)


def _with_doubt(error: CallError) -> CallError:
    message = f"{error} (an earlier try of this call got no answer, and may have been accepted)"
    return CallError(message, error.code, error.status, {**error.attributes, "mayHaveBeenAccepted": True})


def _require_path(method: str, path: str) -> None:
    if not path.startswith("/"):
        raise ValueError(f"{method} takes the path of a channel, such as /channels/orders")


def _lacks_route(error: CallError) -> bool:
    """An error without a code comes from a proxy, which may let only the paths of earlier releases through."""
    return error.code == "SUTRA.HTTP.ROUTE_UNKNOWN" if error.code else error.status in (401, 403, 404, 405)


def _enqueued(answer: Json) -> Enqueued:
    warnings = _log_warnings(answer).get("warnings", ())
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


def _log_warnings(answer: Json) -> Json:
    for warning in answer.get("warnings", ()):
        warn_once(f"{warning['code']}: {warning['message']}")
    return answer


def _usable_key(header: str | None) -> str | None:
    """Release 0.2.0 sent a message whatever this header held, so a key that the engine would refuse is left out."""
    if header is None or 0 < len(header.strip()) <= 255:
        return header
    warn_once("an Idempotency-Key among the headers has no effect unless it has 1 to 255 characters")
    return None


def _confirming(
    send: Callable[[Mapping[str, str]], Answer], headers: Mapping[str, str], has_generated_key: bool
) -> Answer:
    """No other call has a key that the client has made up, so it can confirm a repeat that the engine doubts."""
    try:
        return send(headers)
    except CallError as error:
        if error.code != NOT_COMPARED or not has_generated_key:
            raise
    return send({**headers, SUBMISSION_HEADER: headers["idempotency-key"]})


def _key_header(key: str | None) -> dict[str, str]:
    """A header holds bytes. A key that Latin-1 cannot write goes as UTF-8."""
    text = _key_or_new(key)
    return {"idempotency-key": text if max(text) <= "\xff" else text.encode().decode("latin-1")}


def _key_or_new(key: str | None) -> str:
    if key == "":
        log.warning("an empty idempotency_key counts as none, so repeating this call does its work again")
    return key or _new_key()


def _new_key() -> str:
    """A UUID of version 7 has the time and 74 random bits. Such keys go to the end of the engine's indexes."""
    time = f"{time_ns() // 1_000_000:012x}"
    return f"{time[:8]}-{time[8:]}-7{str(uuid.uuid4())[15:]}"


def _poll(read: Callable[[], Json], open_statuses: tuple[str, ...], timeout: Duration) -> Json:
    """A result that comes quickly is seen quickly, and a long wait costs the engine one read a second."""
    until, wait = monotonic() + seconds_of(timeout, "timeout"), 0.02
    while (value := read())["status"] in open_statuses:
        if monotonic() >= until:
            raise TimeoutError(f"{value['id']} has not ended in time; it goes on")
        sleep(max(min(wait, until - monotonic()), 0))
        wait = min(wait * 1.5, 1)
    return value
