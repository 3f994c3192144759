"""For programs that make work: it sends messages, starts processes, enqueues jobs, and waits for their results."""

import base64
import json
import ssl
import uuid
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from time import monotonic, sleep
from typing import Any, Literal
from urllib.parse import quote, urlencode

from ._auth import Auth
from ._engine import Engine, Headers, Json, dumps, is_json_type, present, strange
from ._http import Answer
from ._report import log
from ._time import Backoff, Duration, iso, seconds_of
from .errors import CallError, StepFailedError

Retry = int | str | Mapping[str, int | float | Duration]
"""A number of attempts, a preset, or some of `preset`, `attempts`, `delay`, `multiplier`, `max_delay` and `jitter`."""

_EMPTY: Json = {}


@dataclass(frozen=True)
class Sent:
    instance_id: str | None
    """None: the message is buffered until an instance waits for it."""
    duplicate: bool
    status: str | None = None
    """Set if the channel waits for the instance, and that has not replied."""
    reply: Any = None
    """A JSON value, or the bytes of any other type."""


@dataclass(frozen=True)
class Enqueued:
    id: str
    run_id: str
    duplicate: bool = False


class Client:
    """Every call has an idempotency key, and is repeated for `retry_for` while the engine is unavailable.

    A method raises `CallError` if the engine refuses it or gives no answer. One client can serve many threads.
    """

    def __init__(
        self,
        base_url: str,
        *,
        auth: Auth | None = None,
        call_timeout: Duration = "PT40S",
        retry_for: Duration = "PT30S",
        headers: Headers | None = None,
        tls: ssl.SSLContext | None = None,
        parse_json: Callable[[bytes], Any] = json.loads,
        stringify: Callable[[Any], str] = dumps,
    ) -> None:
        self._engine = Engine(base_url, auth, headers, tls, parse_json, stringify)
        self._timeout = seconds_of(call_timeout, "call_timeout", 0.001)
        self._retry_for = seconds_of(retry_for, "retry_for")

    def close(self) -> None:
        """Closes its idle connections."""
        self._engine.http.close()

    def send(
        self, path: str, body: object, *, idempotency_key: str | None = None, headers: Mapping[str, str] | None = None
    ) -> Sent:
        """Sends a JSON message to the HTTP channel that is bound to `path`."""
        if not path.startswith("/"):
            raise ValueError("send takes the path of a channel, such as /channels/orders")
        given = {name.lower(): text for name, text in (headers or {}).items()}
        key = given.get("idempotency-key") if idempotency_key is None else idempotency_key
        answer = self._call(path, self._engine.encode(body), {**given, **_key_header(key)})
        if instance_id := answer.headers["sutra-instance-id"]:
            is_json = is_json_type(answer.headers["content-type"] or "")
            reply = self._engine.parse_json(answer.body) if is_json else answer.body
            return Sent(instance_id, "sutra-duplicate" in answer.headers, None, reply)
        fields = self._fields(answer)
        return Sent(fields["instanceId"], fields["duplicate"], fields.get("status"))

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
        path = f"/sutra/processes/{quote(process_id, '')}/start?{urlencode(present(tenant=tenant, module=module))}"
        body = self._engine.encode(present(variables=variables, businessKey=business_key))
        return str(self._fields(self._call(path, body, _key_header(idempotency_key)))["instanceId"])

    def get_instance(self, instance_id: str) -> Json:
        return self._json(f"/sutra/instances/{quote(instance_id, '')}")

    def wait_for_instance(self, instance_id: str, timeout: Duration = "PT5M") -> Json:
        """Returns the instance once it has ended or failed; see its `status`. Raises `TimeoutError`."""
        return _poll(lambda: self.get_instance(instance_id), ("running",), timeout)

    def create_run(
        self, name: str, *, idempotency_key: str | None = None, tenant: str | None = None, module: str | None = None
    ) -> str:
        """Returns the run's id."""
        body = present(name=name, tenant=tenant, module=module, idempotencyKey=_key_or_new(idempotency_key))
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
        retry: Retry | None = None,
        max_attempts: int | None = None,
        timeout: Duration | None = None,
        priority: int | None = None,
        tenant: str | None = None,
        module: str | None = None,
    ) -> Enqueued:
        """Adds a durable job for the workers of `channel`. Without `run_id` it gets a finished run of its own."""
        body = present(
            idempotencyKey=idempotency_key,
            after=after and {"stepId": after, "status": after_status},
            maxAttempts=max_attempts,
            delay=_duration(delay, "delay"),
            runAt=_instant(run_at),
            retry=_retry(retry),
            timeout=_duration(timeout, "timeout"),
            priority=priority,
        )
        if after is None and after_status != "SUCCEEDED":
            log.warning("after_status has no effect without after, so the job waits for nothing")
        body = {"channel": channel, "input": input, **body}
        # An input that cannot be sent must not leave an empty run behind.
        self._engine.encode(body)
        # Jobs of different channels often have the same key, such as an order's id.
        run_key = idempotency_key and f"{channel} {idempotency_key}"
        run = run_id or self.create_run(channel, idempotency_key=run_key, tenant=tenant, module=module)
        step = self._json(f"{_run_path(run)}/steps", body)
        if not run_id:
            self.finish_run(run)
        return Enqueued(step["id"], run, step["duplicate"])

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
        times = present(cron=cron, timeZone=time_zone, overlap=overlap, tenant=tenant, module=module)
        job = present(channel=channel, retry=_retry(retry), timeout=_duration(timeout, "timeout"), priority=priority)
        return self._json(f"/sutra/schedules/{quote(name, '')}", {"input": input, **times, **job}, "PUT")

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
        query = present(name=name, channel=channel, tenant=tenant, module=module, cursor=cursor)
        return self._json(f"/sutra/schedules?{urlencode(query)}")

    def delete_schedule(self, name: str, *, tenant: str | None = None, module: str | None = None) -> bool:
        """False: there is no such schedule. The jobs that it has added go on."""
        path = f"/sutra/schedules/{quote(name, '')}?{urlencode(present(tenant=tenant, module=module))}"
        return bool(self._json(path, None, "DELETE")["deleted"])

    def finish_run(self, run_id: str) -> Json:
        """Says that no further step will come."""
        return self._json(f"{_run_path(run_id)}/finish", {})

    def get_run(self, run_id: str, cursor: str | None = None) -> Json:
        return self._json(f"{_run_path(run_id)}?{urlencode(present(cursor=cursor))}")

    def get_step(self, step: Enqueued) -> Json:
        return self._json(f"{_run_path(step.run_id)}/steps/{quote(step.id, '')}")

    def wait_for_result(self, step: Enqueued, timeout: Duration = "PT5M") -> Any:
        """Returns a JSON value, or bytes for any other type. Raises `StepFailedError` or `TimeoutError`."""
        ended = _poll(lambda: self.get_step(step), ("WAITING", "QUEUED", "RUNNING", "RETRY_SCHEDULED"), timeout)
        if ended["status"] != "SUCCEEDED":
            raise StepFailedError(ended)
        return base64.b64decode(ended["resultBase64"]) if "resultBase64" in ended else ended.get("result")

    def _json(self, path: str, body: Json | None = None, method: str | None = None) -> Json:
        return self._fields(self._call(path, None if body is None else self._engine.encode(body), None, method))

    def _fields(self, answer: Answer) -> Json:
        if fields := self._engine.fields_of(answer):
            return fields
        raise strange(answer)

    def _call(
        self, path: str, body: bytes | None, headers: Mapping[str, str] | None = None, method: str | None = None
    ) -> Answer:
        method = method or ("GET" if body is None else "POST")
        backoff, until, authorizer = Backoff(5), monotonic() + self._retry_for, self._engine.authorizer
        may_renew = authorizer is not None and not authorizer.is_fixed
        while True:
            try:
                return self._engine.call(method, path, body, self._timeout, None, headers)
            except CallError as error:
                wait = backoff.next(error.retry_after)
                may_pass = error.status in (None, 408, 429, 502, 503, 504) or (error.status == 401 and may_renew)
                if not may_pass or monotonic() + wait >= until:
                    raise
            may_renew = False
            sleep(wait)


def _run_path(run_id: str) -> str:
    return f"/sutra/runs/{quote(run_id, '')}"


def _duration(value: Duration | None, name: str) -> str | None:
    return None if value is None else iso(seconds_of(value, name))


def _instant(value: datetime | str | None) -> str | None:
    if not isinstance(value, datetime):
        return value
    if value.utcoffset() is None:
        raise ValueError("run_at must have a time zone, as datetime.now(timezone.utc) has")
    return value.astimezone(timezone.utc).isoformat(timespec="milliseconds")


def _retry(retry: Retry | None) -> object:
    if not isinstance(retry, Mapping):
        return retry
    return {
        "maxDelay" if key == "max_delay" else key: _duration(value, key) if isinstance(value, timedelta) else value
        for key, value in retry.items()
    }


def _key_header(key: str | None) -> dict[str, str]:
    """A header holds bytes. A key that Latin-1 cannot write goes as UTF-8."""
    text = _key_or_new(key)
    return {"idempotency-key": text if max(text) <= "\xff" else text.encode().decode("latin-1")}


def _key_or_new(key: str | None) -> str:
    if key == "":
        log.warning("an empty idempotency_key counts as none, so repeating this call does its work again")
    return key or str(uuid.uuid4())


def _poll(read: Callable[[], Json], open_statuses: tuple[str, ...], timeout: Duration) -> Json:
    """A result that comes quickly is seen quickly, and a long wait costs the engine one read a second."""
    until, wait = monotonic() + seconds_of(timeout, "timeout"), 0.02
    while (value := read())["status"] in open_statuses:
        if monotonic() >= until:
            raise TimeoutError(f"{value['id']} has not ended in time; it goes on")
        sleep(max(min(wait, until - monotonic()), 0))
        wait = min(wait * 1.5, 1)
    return value
