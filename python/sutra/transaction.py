"""Sends messages and jobs through the application's own database transaction, by the engine's SQL functions."""

import inspect
import json
import re
from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import suppress
from datetime import datetime
from functools import partial
from importlib import import_module
from typing import Any

from ._base.log import log
from ._base.time import Duration
from ._client.job import Debounce, Replace, Retry, job_fields
from ._client.lists import chunks_of, prepare_each
from ._http.engine import Json, present

_Steps = Generator[Any, Any, Any]
"""Such a generator yields what each call of the driver returns, and gets it back awaited if the driver is async."""

_TRANSACTION_ID = "CAST(pg_current_xact_id() AS text)"
_SEND = "sutra_send(:channel, CAST(:body AS jsonb), :key, CAST(:headers AS jsonb), :tenant, :module)"
_ENQUEUE = "sutra_enqueue(CAST(:job AS jsonb), :tenant, :module)"
# A statement takes this many items of a list, and this many characters of JSON. Both limits are guesses.
_MAX_CHUNK_COUNT = 5_000
_MAX_CHUNK_LENGTH = 4_000_000


class TransactionClient:
    """Its methods raise the driver's own errors. With an async connection or session, await them."""

    def __init__(self, transaction: Any, schema: str | None, place: Json, stringify: Callable[[Any], str]) -> None:
        self._target = _target_of(transaction)
        self._prefix = "" if schema is None else f"{_quoted(schema)}."
        self._place, self._stringify = place, stringify

    def send(
        self,
        channel: str,
        body: object,
        *,
        idempotency_key: str | None = None,
        headers: Mapping[str, str] | None = None,
        tenant: str | None = None,
        module: str | None = None,
    ) -> Any:
        """Sends a message to the channel of that name when the transaction commits."""
        _require_name("send", channel)
        values = self._message(channel, body, idempotency_key, headers, tenant, module)
        return _run(self._call(f"FROM {self._prefix}{_SEND}", channel, [values]))

    def send_many(self, channel: str, messages: Iterable[Mapping[str, Any]]) -> Any:
        """Sends a list of messages in its order. Each is a dictionary with `body` and the options of `send`."""
        _require_name("send_many", channel)
        return self._call_for_each(_SEND, channel, prepare_each(messages, partial(self._message, channel)))

    def enqueue(
        self,
        channel: str,
        input: object,
        *,
        idempotency_key: str | None = None,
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
    ) -> Any:
        """Adds a job, with a run of its own, when the transaction commits."""
        job = job_fields(
            channel, input, idempotency_key, delay, run_at, debounce, retry, max_attempts, timeout, priority, replace
        )
        values = {"job": self._stringify(job), **self._place_of(tenant, module)}
        return _run(self._call(f"FROM {self._prefix}{_ENQUEUE}", channel, [values]))

    def enqueue_many(self, channel: str, jobs: Iterable[Mapping[str, Any]]) -> Any:
        """Adds a list of jobs in its order. Each is a dictionary with `input` and the options of `enqueue`."""

        def prepare(tenant: str | None = None, module: str | None = None, **job: Any) -> Json:
            return {"job": self._stringify(job_fields(channel, **job)), **self._place_of(tenant, module)}

        return self._call_for_each(_ENQUEUE, channel, prepare_each(jobs, prepare))

    def _change_job(self, action: str, request: Json, tenant: str | None, module: str | None) -> Any:
        source = f"FROM {self._prefix}sutra_{action}_job(CAST(:request AS jsonb), :tenant, :module)"
        values = {"request": self._stringify(request), **self._place_of(tenant, module)}
        return _run(self._call(source, request["channel"], [values]))

    def _message(
        self,
        channel: str,
        /,
        body: object,
        idempotency_key: str | None = None,
        headers: Mapping[str, str] | None = None,
        tenant: str | None = None,
        module: str | None = None,
    ) -> Json:
        values = {"body": self._stringify(body), "key": idempotency_key, "headers": json.dumps(dict(headers or {}))}
        return {"channel": channel, **values, **self._place_of(tenant, module)}

    def _place_of(self, tenant: str | None, module: str | None) -> Json:
        return {"tenant": None, "module": None, **self._place, **present(tenant=tenant, module=module)}

    def _call_for_each(self, call: str, channel: str, rows: Iterable[Json]) -> Any:
        of_row = re.sub(r":(\w+)", r"(item ->> '\1')", call)
        chunks = chunks_of([json.dumps(row) for row in rows], len, _MAX_CHUNK_COUNT, _MAX_CHUNK_LENGTH)
        source = f"FROM jsonb_array_elements(CAST(:items AS jsonb)) AS item HAVING count({self._prefix}{of_row}) >= 0"
        return _run(self._call(source, channel, ({"items": f"[{','.join(chunk)}]"} for chunk in chunks)))

    def _call(self, source: str, channel: str, statements: Iterable[Json]) -> _Steps:
        for values in statements:
            during = yield from self._select(f"SELECT {_TRANSACTION_ID} {source}", values)
        # Outside a transaction, every statement has a transaction id of its own.
        after = yield from self._select(f"SELECT {_TRANSACTION_ID}", {})
        if during != after:
            log.warning(
                "in_transaction was given something that is not in a transaction: "
                "the work on %r is committed already, and no rollback takes it back",
                channel,
            )

    def _select(self, text: str, values: Json) -> _Steps:
        if not hasattr(self._target, "cursor"):
            # The application has loaded SQLAlchemy, so the SDK need not depend on it.
            return (yield self._target.scalar(import_module("sqlalchemy").text(text), values))
        cursor = self._target.cursor()
        yield cursor.execute(re.sub(r":(\w+)", r"%(\1)s", text), values)
        row = yield cursor.fetchone()
        yield cursor.close()
        return row


def _require_name(method: str, channel: str) -> None:
    if channel.startswith("/"):
        raise ValueError(f"in a transaction, {method} takes the name of a channel, such as orders, and not its path")


def _target_of(given: Any) -> Any:
    """Finds the connection or session behind a cursor, or behind the object that `begin` or `transaction` returns."""
    for target in (given, getattr(given, "session", None), getattr(given, "connection", None)):
        if hasattr(target, "commit") and (hasattr(target, "cursor") or hasattr(target, "scalar")):
            return target
    raise TypeError(
        "in_transaction takes a connection of psycopg, or a session or connection of SQLAlchemy; not a pool or engine"
    )


def _quoted(name: str) -> str:
    """Unicode escapes keep the drivers from reading a `%` or `:` in the name as a parameter."""
    return 'U&"' + re.sub(r'["\\%:]', lambda found: f"\\{ord(found[0]):04x}", name) + '"'


def _run(steps: _Steps) -> Any:
    """Runs the steps at once, or returns a coroutine that runs them if the driver is async."""
    value = next(steps)
    if inspect.isawaitable(value):
        return _run_async(steps, value)
    with suppress(StopIteration):
        while True:
            value = steps.send(value)
    return None


async def _run_async(steps: _Steps, pending: Any) -> None:
    with suppress(StopIteration):
        while True:
            pending = steps.send(await pending)
