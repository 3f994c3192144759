"""The calls that set, list and delete schedules."""

from typing import Literal
from urllib.parse import quote, urlencode

from .._base.time import Duration
from .._http.engine import Json, present
from .caller import Caller, log_warnings
from .job import Retry, attempt_fields
from .keys import key_header

_EMPTY: Json = {}


async def set_schedule(
    self: Caller,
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
    return log_warnings(await self._json(f"/sutra/schedules/{quote(name, '')}", body, "PUT"))


async def list_schedules(
    self: Caller,
    *,
    name: str | None = None,
    channel: str | None = None,
    tenant: str | None = None,
    module: str | None = None,
    cursor: str | None = None,
) -> Json:
    """Returns a page: `schedules` and `nextCursor`."""
    query = present(name=name, channel=channel, cursor=cursor, **self._place(tenant, module))
    return await self._json(f"/sutra/schedules?{urlencode(query)}")


async def delete_schedule(self: Caller, name: str, *, tenant: str | None = None, module: str | None = None) -> bool:
    """Returns False if there is no such schedule. The jobs that it has added go on."""
    path = f"/sutra/schedules/{quote(name, '')}?{urlencode(self._place(tenant, module))}"
    return bool(self._fields(await self._call(path, None, key_header(None), "DELETE"), "deleted")["deleted"])
