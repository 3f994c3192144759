"""The calls about processes, decisions, instances and user tasks."""

import json
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any, Literal
from urllib.parse import quote, urlencode

from .._base.time import Duration
from .._http.engine import Json, present
from ..errors import CallError
from .caller import Caller, poll
from .keys import key_header, keyed_headers


async def start(
    self: Caller,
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
    answer = await self._call(path, body, keyed_headers(idempotency_key))
    return str(self._fields(answer, "instanceId")["instanceId"])


async def decide(
    self: Caller,
    decision: str,
    variables: Mapping[str, Any] | None = None,
    *,
    tenant: str | None = None,
    module: str | None = None,
) -> Any:
    """Evaluates a deployed decision, and returns its result. Nothing is stored."""
    path = f"/sutra/decisions/{quote(decision, '')}/evaluate?{urlencode(self._place(tenant, module))}"
    return (await self._json(path, {"variables": variables or {}}, needs=["value"]))["value"]


async def get_instance(self: Caller, instance_id: str) -> Json:
    return await self._json(f"/sutra/instances/{quote(instance_id, '')}", needs=["id", "status"])


async def get_instance_by_key(
    self: Caller, key: str, *, process_id: str | None = None, tenant: str | None = None, module: str | None = None
) -> Json | None:
    """Returns the instance with this business key that has started last, running or ended, or None."""
    if not key or not isinstance(key, str):
        raise ValueError("get_instance_by_key takes a key, such as A-1")
    query = present(key=key, processId=process_id) | self._place(tenant, module)
    try:
        return await self._json(f"/sutra/instance-by-key?{urlencode(query)}", needs=["id", "status"])
    except CallError as error:
        if error.code == "SUTRA.INSTANCE.KEY_NOT_FOUND":
            return None
        raise


async def wait_for_instance(self: Caller, instance_id: str, timeout: Duration = "PT5M") -> Json:
    """Returns the instance once it has ended or failed; see its `status`. Raises `TimeoutError`."""
    return await poll(self, partial(get_instance, self, instance_id), ("running",), timeout)


async def find_instances(
    self: Caller,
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
    return await self._json(f"/sutra/instances?{urlencode(query | self._place(tenant, module))}")


async def reveal_instance(self: Caller, instance_id: str, reason: str, *, parts_after: int | None = None) -> Json:
    """Returns the variables and errors with nothing hidden. Needs the role `revealer`, and is audited."""
    path = f"/sutra/instances/{quote(instance_id, '')}/reveal"
    return await self._json(path, present(reason=reason, partsAfter=parts_after), needs=["variables"])


async def cancel_instance(
    self: Caller,
    instance_id: str,
    *,
    reason: str | None = None,
    abandon: bool | None = None,
    compensate: bool | None = None,
) -> Json:
    """Stops an instance and runs its undo steps. With `abandon` it ends at once; `warnings` names what it leaves."""
    path = f"/sutra/instances/{quote(instance_id, '')}/cancel"
    body = self._engine.encode(present(reason=reason, abandon=abandon, compensate=compensate))
    return self._fields(await self._call(path, body, key_header(None)))


async def list_user_tasks(
    self: Caller,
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
    return await self._json(f"/sutra/user-tasks?{urlencode(query | flags | self._place(tenant, module))}")


async def get_user_task(self: Caller, task_id: str) -> Json:
    return await self._json(f"/sutra/user-tasks/{quote(task_id, '')}")


async def complete_user_task(
    self: Caller,
    task_id: str,
    variables: Mapping[str, Any] | None = None,
    *,
    user: str | None = None,
    rows: Mapping[str, Sequence[int | None]] | None = None,
) -> Json:
    """The engine checks the variables against the task's form."""
    path = f"/sutra/user-tasks/{quote(task_id, '')}/complete"
    body = self._engine.encode(present(variables=variables, user=user, rows=rows))
    return self._fields(await self._call(path, body, key_header(None)))
