/** A client's instance id names a root instance or a called instance in one. This turns it into both parts, and back. */
import { isUuid } from '../../../../base/new-id.ts';
import { calledInstanceId, isCalledInstanceId } from '../../../../engine/core/state/called-instance.ts';
import type { Database } from '../../../../engine/store/driver/database.ts';
import {
  readCalledInstances,
  type CalledInstanceRow,
  type InstanceRef,
} from '../../../../engine/store/queries/called-instances.ts';
import { callOfKey } from '../../../../engine/turns/implicit-key.ts';

export { calledInstanceId as clientIdOf, type InstanceRef };

/** Returns the id that clients use for the instance in which an external task or a delivery was made. */
export function clientIdOfTask(task: {
  readonly instanceId: string;
  readonly idempotencyKey: string;
}): string {
  return calledInstanceId(task.instanceId, callOfKey(task.idempotencyKey));
}

/** Reads the called instances among the given ids. It runs no query if all ids belong to root instances. */
export async function calledAmong(
  database: Database,
  ids: readonly string[],
): Promise<readonly CalledInstanceRow[]> {
  const called = ids.filter(isCalledInstanceId);
  return called.length === 0 ? [] : readCalledInstances(database, called);
}

/** Maps clients' instance ids to a root and a call. It drops malformed ids, and does not check that a root exists. */
export async function resolveInstances(
  database: Database,
  clientIds: readonly string[],
): Promise<readonly InstanceRef[]> {
  const ids = clientIds.filter((id) => isUuid(id)).map((id) => id.toLowerCase());
  const roots = ids.filter((id) => !isCalledInstanceId(id)).map((instanceId) => ({ instanceId, callId: 0 }));
  const called = await calledAmong(database, ids);
  return [...roots, ...called.map(({ instanceId, callId }) => ({ instanceId, callId }))];
}

export async function resolveInstance(database: Database, clientId: string): Promise<InstanceRef | null> {
  return (await resolveInstances(database, [clientId]))[0] ?? null;
}
