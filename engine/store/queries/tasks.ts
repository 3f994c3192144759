/** Reads external tasks for operators. It never reads a lock token or its hash, and a list has no body. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import type { RequestSecrets } from '../../core/secrets/mark-types.ts';
import type { Sent } from '../../ports/transport.ts';
import type { Database } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { withWholeBodies, type StoredTask } from '../tasks/bodies.ts';
import { HIDDEN_ERROR, hidingErrors, storedSecrets } from '../tasks/hidden-errors.ts';
import { WORKER_ID } from '../tasks/lock-owner.ts';
import { TASK_TERMS } from '../tasks/stored-terms.ts';
import { either, idSuffix, whereFiltered, type FilterOf } from './filters.ts';
import { readLargePage, type Page, type PageRequest } from './list.ts';
import { rowsInScope, type Scoped } from './scope.ts';

export const TASK_STATES = ['open', 'failed', 'blocked'] as const;

export type TaskFilter = Scoped & FilterOf<typeof lists.tasks>;

export interface TaskSummary extends Sent {
  readonly attempts: number;
  /** The holder of an unexpired lock, else null. */
  readonly lockOwner: string | null;
  readonly lockedAt: Date | null;
  readonly lockExpiresAt: Date | null;
  /** The task can next be fetched at this time. */
  readonly visibleAt: Date;
  /** A task is delayed if nobody holds it and `visibleAt` is still ahead by the database's clock. */
  readonly isDelayed: boolean;
  readonly retries: number;
  readonly isHeld: boolean;
  readonly priority: number;
  readonly deadline: Date | null;
  readonly state: (typeof TASK_STATES)[number];
  readonly lastError: string | null;
  /** This is the last progress that the worker of the latest lock reported, as JSON text. */
  readonly progress: string | null;
  readonly progressAt: Date | null;
  readonly failedAt: Date | null;
  readonly terms: TaskTerms;
  readonly createdAt: Date;
}

export interface TaskRow extends TaskSummary {
  readonly headers: Readonly<Record<string, string>>;
  readonly contentType: string;
  readonly body: Buffer;
  readonly lastErrorDetails: string | null;
  /** Give the row to `secretsOfRow`, which knows the rows of earlier releases. */
  readonly secrets: RequestSecrets | null;
}

const openSummaries = hidingErrors(opening<TaskSummary>((task) => task.id, ['lastError', 'progress']));
const openTasks = hidingErrors(
  opening<TaskRow>((task) => task.id, ['lastError', 'progress', 'body', 'lastErrorDetails'], ['headers']),
);

/** The owner of an expired lock is shown as null, although the row still has the name. */
const SUMMARY_COLUMNS = `id, deployment_id AS "deploymentId", tenant, module, version, process_id AS "processId",
  channel, instance_id AS "instanceId", element_id AS "elementId", idempotency_key AS "idempotencyKey",
  generation AS "attempts",
  CASE WHEN visible_at > now() THEN ${WORKER_ID} END AS "lockOwner",
  CASE WHEN visible_at > now() AND lock_owner IS NOT NULL THEN locked_at END AS "lockedAt",
  CASE WHEN visible_at > now() AND lock_owner IS NOT NULL THEN visible_at END AS "lockExpiresAt",
  state = 'open' AND lock_owner IS NULL AND visible_at > now() AS "isDelayed",
  visible_at AS "visibleAt", retries, held AS "isHeld", priority, deadline, state,
  ${TASK_TERMS} AS terms, ${HIDDEN_ERROR},
  last_error AS "lastError", progress, progress_at AS "progressAt", failed_at AS "failedAt", created_at AS "createdAt"`;

export const IS_LOCKED = either(
  'lock_owner IS NOT NULL AND visible_at > now()',
  '(lock_owner IS NULL OR visible_at <= now())',
);

/** The SQL condition for each value of the state filter. States are literals, so that the plan can use a partial index. */
const IN_STATE = {
  open: `state = 'open'`,
  failed: `state = 'failed'`,
  blocked: `state = 'blocked'`,
  terminal: `state = 'failed'`,
  locked: `state = 'open' AND lock_owner IS NOT NULL AND visible_at > now()`,
  held: `state = 'open' AND held AND (lock_owner IS NULL OR visible_at <= now())`,
  waiting: `state = 'open' AND NOT held AND lock_owner IS NULL AND visible_at > now()`,
};

/** Lists tasks, oldest first. Uses the primary key, `external_task_instance` or `external_task_failed`. */
export function listExternalTasks(
  database: Database,
  filter: TaskFilter,
  page: PageRequest,
): Promise<Page<TaskSummary>> {
  const { knex } = database;
  const builder = rowsInScope(database, 'external_task', filter.scope).select(knex.raw(SUMMARY_COLUMNS));
  whereFiltered(builder, filter, lists.tasks, {
    idSuffix,
    state: (state) => [IN_STATE[state]],
    locked: IS_LOCKED,
  });
  const table = 'external_task';
  const hasFailed = filter.state === 'failed' || filter.state === 'terminal';
  const walks = hasFailed ? [{ table, index: 'external_task_failed', where: IN_STATE.failed }] : undefined;
  const isNarrow = Boolean(filter.instanceId);
  const query = { list: 'list_external_tasks', table, builder, page, open: openSummaries, isNarrow, walks };
  return readLargePage(database, query, 'asc');
}

/** Uses the primary key. */
export const READ_EXTERNAL_TASK = {
  name: 'read_external_task',
  text: `
SELECT ${SUMMARY_COLUMNS}, headers, content_type AS "contentType", body, value_bytes AS "valueBytes",
  last_error_details AS "lastErrorDetails", ${storedSecrets()} AS secrets
FROM external_task
WHERE id = $1::uuid`,
};

export async function readExternalTask(database: Database, id: string): Promise<TaskRow | null> {
  const rows = openTasks(database.cipher, await database.run<TaskRow>(READ_EXTERNAL_TASK, [id]));
  const [task] = await withWholeBodies<TaskRow & StoredTask & { bodyValues?: unknown }>(database, rows);
  if (task === undefined) return null;
  // Operators must not see how the body is stored, because that names each large value by its hash, even a sensitive one.
  const { valueBytes: _bytes, bodyValues: _values, ...row } = task;
  return row;
}

/** Uses `external_task_instance`. */
export const READ_INSTANCE_TASKS = {
  name: 'read_instance_tasks',
  text: `
SELECT ${SUMMARY_COLUMNS}
FROM external_task
WHERE instance_id = $1::uuid
ORDER BY created_at, id
LIMIT 1000`,
};

export const readInstanceTasks = returningRows<TaskSummary, [instanceId: string]>(READ_INSTANCE_TASKS, {
  open: openSummaries,
});
