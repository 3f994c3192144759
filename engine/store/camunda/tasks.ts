/**
 * Lists external tasks for the Camunda APIs, whose clients page by offset. The native lists (`tasks.ts`) use cursors.
 *
 * - A list never includes a lock token, its hash or a body.
 * - An offset refers to the current list, so rows that are added or deleted between pages shift it.
 */
import type { Knex } from 'knex';
import type { Sent } from '../../ports/transport.ts';
import type { Database, Statement } from '../driver/database.ts';
import { opening } from '../encryption/open-rows.ts';
import { CALL_OF_KEY, type InstanceRef, inInstancesSql } from '../queries/called-instances.ts';
import { bound, either, whereFiltered, type Conditions } from '../queries/filters.ts';
import { byIdText, runComposed } from '../queries/list.ts';
import { rowsInScope, type Scoped } from '../queries/scope.ts';
import { IS_LOCKED } from '../queries/tasks.ts';
import { HIDDEN_ERROR, hidingErrors } from '../tasks/hidden-errors.ts';
import { WORKER_ID } from '../tasks/lock-owner.ts';

/** A task must match every field that is neither absent nor null. An empty list matches nothing. */
export interface CompatTaskFilter extends Scoped {
  readonly ids?: readonly string[] | null;
  readonly channel?: string | null;
  /** The owner of the last lock, also when that has expired. */
  readonly lockOwner?: string | null;
  readonly isLocked?: boolean | null;
  readonly hasRetries?: boolean | null;
  readonly lockExpiresAfter?: Date | null;
  readonly lockExpiresBefore?: Date | null;
  readonly elementIds?: readonly string[] | null;
  readonly instances?: readonly InstanceRef[] | null;
  readonly processIds?: readonly string[] | null;
  readonly deploymentId?: string | null;
  readonly tenants?: readonly string[] | null;
  readonly isHeld?: boolean | null;
  readonly minPriority?: number | null;
  readonly maxPriority?: number | null;
}

const LOCK_EXPIRY = 'CASE WHEN lock_owner IS NOT NULL THEN visible_at END';

export const COMPAT_TASK_ORDERS = {
  id: 'id',
  lockExpirationTime: LOCK_EXPIRY,
  processInstanceId: 'instance_id',
  processDefinitionId: `process_id || ':' || version || ':' || deployment_id`,
  processDefinitionKey: 'process_id',
  tenantId: 'tenant',
  taskPriority: 'priority',
  createTime: 'created_at',
} as const;

export interface CompatTaskOrder {
  readonly by: keyof typeof COMPAT_TASK_ORDERS;
  readonly direction: 'asc' | 'desc';
}

export interface CompatTask extends Omit<Sent, 'module'> {
  readonly retries: number;
  /** A worker has reported a failure, or an operator has set the retries. */
  readonly hasChosenRetries: boolean;
  readonly priority: number;
  readonly createdAt: Date;
  /** The last lock's owner stays after its expiry. It is null if the lock was given back, or there was none. */
  readonly lockOwner: string | null;
  readonly lockExpiresAt: Date | null;
  readonly isHeld: boolean;
  readonly lastError: string | null;
}

const HAS_CHOSEN_RETRIES = `(last_error IS NOT NULL OR policy ->> 'hasChosenRetries' IS NOT NULL) AS "hasChosenRetries"`;

const COLUMNS = `id, deployment_id AS "deploymentId", tenant, version, process_id AS "processId", channel,
  instance_id AS "instanceId", element_id AS "elementId", retries, priority, created_at AS "createdAt",
  ${WORKER_ID} AS "lockOwner", ${LOCK_EXPIRY} AS "lockExpiresAt", held AS "isHeld", last_error AS "lastError",
  idempotency_key AS "idempotencyKey", ${HAS_CHOSEN_RETRIES}, ${HIDDEN_ERROR}`;

/**
 * Lists at most `limit` tasks after the first `offset`. Uses the primary key for ids and the order, `external_task_instance` for
 * instances, and `external_task_fetch` for a deployment with a topic. Any other filter reads all tasks.
 */
export async function listCompatTasks(
  database: Database,
  filter: CompatTaskFilter,
  page: { readonly orders: readonly CompatTaskOrder[]; readonly offset: number; readonly limit: number },
): Promise<readonly CompatTask[]> {
  const { knex } = database;
  const builder = tasks(database, filter).select(knex.raw(COLUMNS)).limit(page.limit).offset(page.offset);
  for (const { by, direction } of page.orders) {
    builder.orderByRaw(`${COMPAT_TASK_ORDERS[by]} ${direction === 'asc' ? 'ASC' : 'DESC'}`);
  }
  // Paging needs a total order, so the id breaks ties. Ids sort by their time of creation.
  if (!page.orders.some(({ by }) => by === 'id'))
    builder.orderByRaw(filter.instances ? byIdText('id') : 'id');
  const rows = await runComposed<CompatTask>(database, builder);
  return hidingErrors(opening<CompatTask>((task) => task.id, ['lastError']))(database.cipher, rows);
}

/** Counts the matching tasks. Uses the same indexes as `listCompatTasks`. */
export async function countCompatTasks(database: Database, filter: CompatTaskFilter): Promise<number> {
  const builder = tasks(database, filter).count({ count: '*' });
  const [row] = await runComposed<{ count: number }>(database, builder);
  return row?.count ?? 0;
}

/** Lists the channels that have matching tasks, sorted by name. It reads every task, so workers should not poll it. */
export async function listCompatTopics(
  database: Database,
  filter: CompatTaskFilter,
): Promise<readonly string[]> {
  const builder = tasks(database, filter).distinct('channel').orderBy('channel');
  const rows = await runComposed<{ channel: string }>(database, builder);
  return rows.map(({ channel }) => channel);
}

const CONDITIONS: Conditions<CompatTaskFilter> = {
  ids: bound('id = ANY (?::uuid[])'),
  instances: (instances) => inInstancesSql(CALL_OF_KEY, instances),
  elementIds: bound('element_id = ANY (?::text[])'),
  processIds: bound('process_id = ANY (?::text[])'),
  tenants: bound('tenant = ANY (?::text[])'),
  channel: bound('channel = ?::text COLLATE "C"'),
  lockOwner: bound(`${WORKER_ID} = ?::text`),
  deploymentId: bound('deployment_id = ?::text COLLATE "C"'),
  minPriority: bound('priority >= ?::integer'),
  maxPriority: bound('priority <= ?::integer'),
  lockExpiresAfter: bound('lock_owner IS NOT NULL AND visible_at > ?::timestamptz'),
  lockExpiresBefore: bound('lock_owner IS NOT NULL AND visible_at < ?::timestamptz'),
  isLocked: IS_LOCKED,
  hasRetries: either('retries > 0', 'retries = 0'),
  isHeld: either('held', 'NOT held'),
};

function tasks(database: Database, filter: CompatTaskFilter): Knex.QueryBuilder {
  return whereFiltered(rowsInScope(database, 'external_task', filter.scope), filter, {}, CONDITIONS);
}

export interface TaskErrors extends Pick<CompatTask, 'hasChosenRetries'> {
  readonly lastError: string | null;
  readonly lastErrorDetails: string | null;
  /** The cause for which only a worker may see the two. */
  readonly hiddenBy: string | null;
  /** The task is in a process that its instance has called. */
  readonly isCalled: boolean;
}

/** Uses the primary keys. */
export const READ_TASK_ERRORS: Statement = {
  name: 'read_task_errors',
  text: `
SELECT id, last_error AS "lastError", last_error_details AS "lastErrorDetails",
  ${HAS_CHOSEN_RETRIES}, ${HIDDEN_ERROR},
  COALESCE((SELECT i.process_id FROM instance AS i WHERE i.id = t.instance_id) <> t.process_id, false) AS "isCalled"
FROM external_task AS t
WHERE id = ANY($1::uuid[])`,
};

/** Reads the last reported error of each task that exists. */
export async function readTaskErrors(
  database: Database,
  ids: readonly string[],
): Promise<ReadonlyMap<string, TaskErrors>> {
  const rows = await database.run<TaskErrors & { readonly id: string }>(READ_TASK_ERRORS, [ids]);
  opening<(typeof rows)[number]>((task) => task.id, ['lastError', 'lastErrorDetails'])(database.cipher, rows);
  return new Map(rows.map(({ id, ...errors }) => [id, errors]));
}
