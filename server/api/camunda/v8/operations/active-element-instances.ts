/**
 * Finds the active element instance that a key names.
 *
 * The engine has no id for an element instance. One with a job or a user task goes by the id of that task, which is what its worker
 * knows. Any other goes by its instance's id, a colon, and the number of its token in 16 hex digits.
 */
import { MAX_RUNS } from '../../../../../engine/core/semantics/loops.ts';
import type { Scope } from '../../../../../engine/ports/scope.ts';
import type { FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import { listCompatTasks } from '../../../../../engine/store/camunda/tasks.ts';
import { listUserTasks, readUserTask } from '../../../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../../../services.ts';
import type { ActiveElement } from '../../shared/active-elements.ts';
import { notFound } from '../../shared/camunda-route.ts';
import { clientIdOf, clientIdOfTask } from '../../shared/instance-ids.ts';
import { findOne, instances, isIn, Reader } from '../../shared/lists/listing.ts';
import { idOfScope } from '../../shared/lists/variables.ts';
import { innerIdOf } from '../keys.ts';
import { longKeyOf } from '../short-keys.ts';

export const EVERY_TASK = { all: null, own: null, person: null };

export function idOfToken(instanceId: string, tokenId: number): string {
  return `${instanceId}:${tokenId.toString(16).padStart(16, '0')}`;
}

/** Lists all ids that name each active element: those of its user task, its jobs, its token and its scopes. The first is shown. */
export async function activeIdsOf(
  { id, rootId, callId }: FoundInstance,
  reader: Reader,
): Promise<ReadonlyMap<ActiveElement, readonly string[]>> {
  const reading = await reader.read(id);
  if (reading === undefined) return new Map();
  const { database } = reader.services;
  const { elements, elementOf, ownerOf } = reading.active();
  const filter = { scope: null, instances: [{ instanceId: rootId, callId }] };
  const jobs = await listCompatTasks(database, filter, { orders: [], offset: 0, limit: MAX_RUNS });
  const jobIds = new Map(jobs.map((job) => [job.idempotencyKey, job.id]));
  const page = { order: 'created', limit: MAX_RUNS, cursor: null } as const;
  const userTasks = await listUserTasks(database, EVERY_TASK, { instanceId: rootId, callId }, page);
  const ids = new Map<ActiveElement | null, string[]>();
  for (const element of elements)
    ids.set(element, [
      ...[...element.keys].flatMap((key) => jobIds.get(key) ?? []),
      idOfToken(id, element.tokenId),
    ]);
  for (const task of userTasks.rows) ids.get(elementOf(task.tokenId))?.unshift(task.id);
  for (const scope of reading.scopes)
    ids.get(ownerOf(scope.id))?.push(idOfScope({ instanceId: id, callId }, scope.id));
  return new Map(elements.map((element) => [element, ids.get(element) ?? []]));
}

/** Returns the id of the instance that has the open task or the inner scope. Any other id is taken for that of an instance. */
export async function instanceIdAround({ database }: Services, id: string): Promise<string> {
  if (id.includes(':')) return id.slice(0, 36);
  const [job] = await listCompatTasks(
    database,
    { scope: null, ids: [id] },
    { orders: [], offset: 0, limit: 1 },
  );
  if (job !== undefined) return clientIdOfTask(job);
  const task = await readUserTask(database, id);
  return task === null ? id : clientIdOf(task.instanceId, task.callId);
}

export function elementWithId(
  ids: ReadonlyMap<ActiveElement, readonly string[]>,
  id: string | null,
): ActiveElement | undefined {
  return [...ids].find(([, own]) => id !== null && own.includes(id))?.[0];
}

/** The element is null if the key is that of a process instance. @throws EngineError SUTRA.COMPAT.NOT_FOUND */
export async function requireActive(
  services: Services,
  scope: Scope,
  key: string,
): Promise<{ readonly instance: FoundInstance; readonly element: ActiveElement | null }> {
  const id = innerIdOf(await longKeyOf(services.database, key));
  const instance =
    id &&
    (await findOne(instances, services, scope, isIn('instanceId', await instanceIdAround(services, id))));
  if (instance && instance.endedAt === null) {
    const element =
      instance.id === id ? null : elementWithId(await activeIdsOf(instance, new Reader(services)), id);
    if (element !== undefined) return { instance, element };
  }
  throw notFound(
    `Expected to find an active element instance with key ${key.slice(0, 70)}, but none was found.`,
  );
}
