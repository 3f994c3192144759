"""Moves and cancels a waiting job by its key, with either client or in a transaction."""

from datetime import datetime
from functools import partial
from typing import Any

from ._base.time import Duration
from ._client.caller import Caller
from ._client.job import time_fields
from ._client.keys import key_or_new, submission_header
from ._http.engine import Json, present
from .async_client import AsyncClient
from .client import Client
from .transaction import TransactionClient


def move_waiting_job(
    client: Client | AsyncClient | TransactionClient,
    channel: str,
    key: str,
    *,
    delay: Duration | None = None,
    run_at: datetime | str | None = None,
    idempotency_key: str | None = None,
    tenant: str | None = None,
    module: str | None = None,
) -> Any:
    """Gives the job of the channel that has this key another time, unless it has begun.

    Returns `outcome`, `job` and `duplicate`. In a transaction it returns nothing, and takes effect after the commit.
    """
    if (delay is None) == (run_at is None):
        raise TypeError("move_waiting_job takes either a delay or run_at")
    fields = {"channel": channel, "key": key, **time_fields(delay, run_at)}
    return _change(client, "move", fields, idempotency_key, tenant, module)


def cancel_waiting_job(
    client: Client | AsyncClient | TransactionClient,
    channel: str,
    key: str,
    *,
    idempotency_key: str | None = None,
    tenant: str | None = None,
    module: str | None = None,
) -> Any:
    """Skips the job of the channel that has this key, unless it has begun. It answers as `move_waiting_job` does."""
    return _change(client, "cancel", {"channel": channel, "key": key}, idempotency_key, tenant, module)


def _change(
    client: Client | AsyncClient | TransactionClient,
    action: str,
    fields: Json,
    idempotency_key: str | None,
    tenant: str | None,
    module: str | None,
) -> Any:
    if isinstance(client, TransactionClient):
        return client._change_job(action, fields | present(idempotencyKey=idempotency_key), tenant, module)
    body = fields | {"idempotencyKey": key_or_new(idempotency_key)} | client._place(tenant, module)
    return client._io_run(_post(client, action, body, bool(idempotency_key)))


async def _post(client: Caller, action: str, body: Json, may_share_key: bool) -> Json:
    call = partial(client._call, f"/sutra/jobs/{action}", client._engine.encode(body), submission_header())
    answer = await client._io_in_turn(body["channel"], body["key"], call)
    return client._first_outcome(answer, may_share_key)
