"""The calls that send messages and signals."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any
from urllib.parse import quote, urlencode

from .._http.engine import Json, is_json_type, present
from .._http.http import Answer
from .batch_route import Prepared
from .caller import Caller
from .keys import keyed_headers
from .lists import ListSender, prepare_each


@dataclass(frozen=True)
class Sent:
    instance_id: str | None
    """The id is None if the message is buffered until an instance waits for it."""
    duplicate: bool
    status: str | None = None
    """The status is set if the channel waits for the instance, and the instance has not replied."""
    reply: Any = None
    """A JSON value, or the bytes of any other type."""


async def send(
    self: Caller,
    path: str,
    body: object,
    *,
    idempotency_key: str | None = None,
    headers: Mapping[str, str] | None = None,
) -> Sent:
    """Sends a JSON message to the HTTP channel that is bound to `path`."""
    require_path("send", path)
    return await _send(self, path, prepare_message(self, body, idempotency_key, headers))


async def send_many(self: Caller, path: str, messages: Iterable[Mapping[str, Any]]) -> list[Sent]:
    """Sends a list of messages in few requests. Each is a dictionary with `body` and the options of `send`.

    Returns the results in order, or raises `BulkError` unless all are accepted.
    """
    require_path("send_many", path)
    prepared = prepare_each(messages, partial(prepare_message, self))
    return await ListSender(self._engine, self._call, path).send(prepared, partial(_send, self, path))


def prepare_message(
    self: Caller, body: object, idempotency_key: str | None = None, headers: Mapping[str, str] | None = None
) -> Prepared:
    given = {name.lower(): text for name, text in (headers or {}).items()}
    key = given.get("idempotency-key") if idempotency_key is None else idempotency_key
    return Prepared(self._engine.stringify(body), given | keyed_headers(key))


async def _send(self: Caller, path: str, message: Prepared, answer: Answer | None = None) -> Sent:
    """Sends the message unless it has its answer from a batch."""
    return sent_of(self, answer or await self._submit(path, message))


def sent_of(self: Caller, answer: Answer) -> Sent:
    if instance_id := answer.headers["sutra-instance-id"]:
        is_json = is_json_type(answer.headers["content-type"] or "")
        reply = self._engine.parse_json(answer.body) if is_json else answer.body
        return Sent(instance_id, "sutra-duplicate" in answer.headers, None, reply)
    fields = self._fields(answer, "instanceId", "duplicate")
    return Sent(fields["instanceId"], fields["duplicate"], fields.get("status"))


async def send_signal(
    self: Caller, name: str, payload: object = None, *, idempotency_key: str | None = None, tenant: str | None = None
) -> Json:
    """Sends a signal to every instance of the tenant that waits for it now, and to its start events."""
    query = present(tenant=self._place(tenant, None).get("tenant"))
    path = f"/sutra/signals/{quote(name, '')}?{urlencode(query)}"
    answer = await self._call(path, self._engine.encode(payload), keyed_headers(idempotency_key))
    return self._first_outcome(answer, bool(idempotency_key))


def require_path(method: str, path: str) -> None:
    if not path.startswith("/"):
        raise ValueError(f"{method} takes the path of a channel, such as /channels/orders")
