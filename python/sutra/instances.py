"""Lists, pauses and resumes instances, with either client."""

import json
from collections.abc import Sequence
from typing import Literal
from urllib.parse import quote, urlencode

from ._base.log import warn_once
from ._client.caller import Caller
from ._client.for_both import for_both
from ._client.keys import key_header
from ._http.engine import Json, present


@for_both
async def list_instances(
    client: Caller,
    *,
    element_id: str | None = None,
    process_id: str | None = None,
    status: Literal["running", "failed", "completed", "terminated"] | None = None,
    stuck: bool | None = None,
    paused: bool | None = None,
    failure_code: str | None = None,
    failure_element: str | None = None,
    deployment_id: str | None = None,
    created_after: str | None = None,
    created_before: str | None = None,
    ends: str | None = None,
    ended_after: str | None = None,
    key: str | None = None,
    alias_name: str | None = None,
    alias_value: str | None = None,
    ids: Sequence[str] | None = None,
    id_suffix: str | None = None,
    variable: str | None = None,
    value: str | None = None,
    value_from: str | None = None,
    value_to: str | None = None,
    tenant: str | None = None,
    module: str | None = None,
    waits: bool | None = None,
    partial: bool | None = None,
    limit: int | None = None,
    cursor: str | None = None,
) -> Json:
    """Returns a page, newest first: `instances`, `nextCursor`, and any `warnings`, which it also logs.

    A page may be short or empty, and only a `nextCursor` of None ends the list.
    """
    if ids is not None and len(ids) == 0:
        return {"instances": [], "nextCursor": None}
    query = present(
        elementId=element_id,
        processId=process_id,
        status=status,
        failureCode=failure_code,
        failureElement=failure_element,
        deploymentId=deployment_id,
        createdAfter=created_after,
        createdBefore=created_before,
        ends=ends,
        endedAfter=ended_after,
        key=key,
        aliasName=alias_name,
        aliasValue=alias_value,
        ids=ids and ",".join(ids),
        idSuffix=id_suffix,
        variable=variable,
        value=value,
        valueFrom=value_from,
        valueTo=value_to,
        limit=limit,
        cursor=cursor,
    )
    given = present(stuck=stuck, paused=paused, waits=waits, partial=partial)
    flags = {name: json.dumps(flag) for name, flag in given.items()}
    # The answer to a path always has `warnings`. An engine that takes the path for an id would select nothing.
    has_path = {"/", ">"} & set((element_id or "") + (failure_element or ""))
    path = f"/sutra/instances?{urlencode(query | flags | client._place(tenant, module))}"
    page = await client._json(path, needs=["warnings"] if has_path else [])
    for warning in page.get("warnings", ()):
        warn_once(warning)
    return page


@for_both
async def pause_instance(client: Caller, instance_id: str, *, reason: str | None = None) -> Json:
    """Nothing begins or leaves until `resume_instance`. Running work may finish, and its result is kept."""
    return await _command(client, "pause", instance_id, present(reason=reason))


@for_both
async def resume_instance(
    client: Caller, instance_id: str, *, reason: str | None = None, dry_run: bool | None = None
) -> Json:
    """The instance takes its kept results, then what has become due. A dry run lists these in `preview["due"]`."""
    return await _command(client, "resume", instance_id, present(reason=reason, dryRun=dry_run))


async def _command(client: Caller, verb: str, instance_id: str, fields: Json) -> Json:
    path = f"/admin/instances/{quote(instance_id, '')}/{verb}"
    return client._fields(await client._call(path, client._engine.encode(fields), key_header(None)))
