"""Exports ended instances, with either client."""

from collections.abc import AsyncIterator, Iterator
from typing import overload
from urllib.parse import urlencode

from ._client.caller import Caller
from ._http.engine import Json, present
from .async_client import AsyncClient
from .client import Client


@overload
def export_instances(
    client: Client,
    *,
    cursor: str | None = None,
    tenant: str | None = None,
    module: str | None = None,
    process_id: str | None = None,
    ended_after: str | None = None,
    accept_loss: bool = False,
    limit: int | None = None,
) -> Iterator[Json]: ...


@overload
def export_instances(
    client: AsyncClient,
    *,
    cursor: str | None = None,
    tenant: str | None = None,
    module: str | None = None,
    process_id: str | None = None,
    ended_after: str | None = None,
    accept_loss: bool = False,
    limit: int | None = None,
) -> AsyncIterator[Json]: ...


def export_instances(
    client: Caller,
    *,
    cursor: str | None = None,
    tenant: str | None = None,
    module: str | None = None,
    process_id: str | None = None,
    ended_after: str | None = None,
    accept_loss: bool = False,
    limit: int | None = None,
) -> Iterator[Json] | AsyncIterator[Json]:
    """Yields, in batches, the instances that have ended since the cursor and before this call.

    A batch has `instances`, which may be empty, `lost`, and the `cursor` to store in one transaction with them.
    """
    query = present(processId=process_id, endedAfter=ended_after, limit=limit, cursor=cursor)
    query |= present(acceptLoss="true" if accept_loss else None) | client._place(tenant, module)
    run = _Run(client, query)
    return run.awaited() if isinstance(client, AsyncClient) else run.blocking()


class _Run:
    def __init__(self, client: Caller, query: Json) -> None:
        self._client = client
        self._query: Json | None = query
        # An instance that is larger than a page follows the parts that have its lists.
        self._parts: list[Json] = []

    def blocking(self) -> Iterator[Json]:
        while (batch := self._client._io_run(self._next())) is not None:
            yield batch

    async def awaited(self) -> AsyncIterator[Json]:
        while (batch := await self._client._io_run(self._next())) is not None:
            yield batch

    async def _next(self) -> Json | None:
        while self._query is not None:
            path = f"/sutra/export?{urlencode(self._query)}"
            page = await self._client._json(path, needs=["instances", "cursor", "lost", "nextCursor"])
            self._query = page["nextCursor"] and self._query | {"cursor": page["nextCursor"]}
            for instance in page["instances"]:
                for part in (each for each in self._parts if each["id"] == instance["id"]):
                    instance["userTasks"] += part["userTasks"]
                    instance["history"] += part["history"]
            if "part" in page:
                self._parts.append(page["part"])
            else:
                self._parts.clear()
            if "part" not in page or page["lost"]:
                return {name: page[name] for name in ("instances", "cursor", "lost")}
        return None
