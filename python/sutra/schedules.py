"""Pauses, resumes and runs a schedule, with either client."""

from datetime import datetime
from urllib.parse import quote, urlencode

from ._client.caller import Caller
from ._client.for_both import for_both
from ._http.engine import Json


@for_both
async def pause_schedule(client: Caller, name: str, *, tenant: str | None = None, module: str | None = None) -> Json:
    """Returns `pausedAt`. The pause lasts until `resume_schedule`, also if the schedule is set again."""
    return await _command(client, "pause", name, client._place(tenant, module))


@for_both
async def resume_schedule(client: Caller, name: str, *, tenant: str | None = None, module: str | None = None) -> Json:
    """Goes on with the next time. Returns `wasPaused`, `nextAt`, and the skipped times in `missed`."""
    return await _command(client, "resume", name, client._place(tenant, module))


@for_both
async def run_schedule(
    client: Caller,
    name: str,
    *,
    at: datetime | str,
    acknowledge_duplicate_risk: bool = False,
    tenant: str | None = None,
    module: str | None = None,
) -> Json:
    """Adds the job of a past time, which needs an offset. Returns `runId`, and `duplicate` if that time has run."""
    query = {"at": at.isoformat() if isinstance(at, datetime) else at, **client._place(tenant, module)}
    if acknowledge_duplicate_risk is True:
        query["acknowledgeDuplicateRisk"] = "true"
    return await _command(client, "run", name, query)


async def _command(client: Caller, verb: str, name: str, query: Json) -> Json:
    return await client._json(f"/sutra/schedules/{quote(name, '')}/{verb}?{urlencode(query)}", None, "POST")
