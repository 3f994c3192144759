"""Pauses, resumes and runs a schedule. These are functions, because a subclass of `Client` may have such methods."""

from datetime import datetime
from urllib.parse import quote, urlencode

from ._http.engine import Json
from .client import Client


def pause_schedule(client: Client, name: str, *, tenant: str | None = None, module: str | None = None) -> Json:
    """Returns `pausedAt`. The pause lasts until `resume_schedule`, also if the schedule is set again."""
    return _command(client, "pause", name, client._place(tenant, module))


def resume_schedule(client: Client, name: str, *, tenant: str | None = None, module: str | None = None) -> Json:
    """Goes on with the next time. Returns `wasPaused`, `nextAt`, and the skipped times in `missed`."""
    return _command(client, "resume", name, client._place(tenant, module))


def run_schedule(
    client: Client,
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
    return _command(client, "run", name, query)


def _command(client: Client, verb: str, name: str, query: Json) -> Json:
    return client._json(f"/sutra/schedules/{quote(name, '')}/{verb}?{urlencode(query)}", None, "POST")
