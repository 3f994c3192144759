/**
 * Parks tasks, and gives back locks that reached no worker. Fetching is in `fetch.ts`, what a holder does
 * with its lock in `lock.ts`, the end of an attempt in `end-attempts.ts`, and what an operator changes in `adjust.ts`.
 *
 *            park                fetch                    complete, withdraw, discard
 *   outbox ───────► open, free ─────────► open, locked ─────────────────────────────► gone (+ receipt)
 *                     ▲  ▲                  │    │ failure, budget spent
 *                     │  └── lock expiry ───┤    └─────────────► failed (terminal, + incident)
 *                     │                     │                        │
 *                     ├── failure, unlock ──┘                        │
 *                     │   (or release)                               │
 *                     └───────────────── re-arm ─────────────────────┘
 *
 * T1 A row is in the outbox or a task, never both, never neither: parking is one statement.
 * T2 `generation` only grows; every lock has one of its own.
 * T3 Every guard is in the WHERE clause and by the database's clock; zero rows is never success.
 * T4 A task that becomes terminal and its incident are one statement.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { OutgoingRow } from '../../ports/transport.ts';
import type { Statement } from '../driver/database.ts';
import { returningChannelCounts, returningCount } from '../driver/returning.ts';
import { formOf, RowParameters, type Columns, type Form } from '../driver/row-parameters.ts';
import { storedBody, storedIdOf } from './bodies.ts';
import { isQueuedOn } from './claim.ts';
import { attemptEnd, lockDeadline } from './contract-rules.ts';

/**
 * Uses `outbox_due` to find, `outbox_pkey` to delete. A row past its deadline is parked as well: it is not
 * fetchable, and the turn that ends its wait withdraws it from where it is.
 *
 * The reserved headers are dropped in any spelling; the text is tested first, so that an object is taken
 * apart and put together again only when it has one.
 */
export const PARK_TASKS: Statement = {
  name: 'park_tasks',
  text: `
WITH taken AS (
  DELETE FROM outbox
  WHERE id = ANY(ARRAY(
    SELECT due.id
    FROM outbox AS due
    WHERE due.transport = 'pull'
      AND due.state = 'open'
      AND due.visible_at <= now()
    ORDER BY due.visible_at, due.id
    LIMIT $1::integer
    FOR UPDATE SKIP LOCKED
  ))
  RETURNING id, deployment_id, tenant, module, version, process_id, channel, instance_id, element_id,
    idempotency_key, expects_answer, retries, policy, priority, deadline, headers, content_type, body
),
parked AS (
  INSERT INTO external_task (id, deployment_id, tenant, module, version, process_id, channel, instance_id,
    element_id, idempotency_key, expects_answer, task_type, visible_at, retries, policy, priority, deadline,
    headers, content_type, body)
  SELECT t.id, t.deployment_id, t.tenant, t.module, t.version, t.process_id, t.channel, t.instance_id,
    t.element_id, t.idempotency_key, t.expects_answer, t.channel, now(), t.retries, t.policy, t.priority, t.deadline,
    CASE
      WHEN t.headers::text ILIKE '%sutra-park-%' THEN (
        SELECT coalesce(jsonb_object_agg(header.key, header.value), '{}')
        FROM jsonb_each(t.headers) AS header (key, value)
        WHERE lower(header.key) NOT IN ('sutra-park-deployment', 'sutra-park-instance')
      )
      ELSE t.headers
    END,
    t.content_type, t.body
  FROM taken AS t
  RETURNING channel
)
SELECT channel, count(*)::integer AS count
FROM parked
GROUP BY channel`,
};

/** Turns at most `limit` due deliveries into tasks, the longest due first. Returns their number for each channel. */
export const parkTasks = returningChannelCounts<[limit: number]>(PARK_TASKS);

interface NewTask {
  readonly row: OutgoingRow;
  readonly lock: NewLock | null;
}

const NEW_TASK_COLUMNS: Columns<NewTask> = {
  id: ['uuid', ({ row }) => row.id],
  deployment_id: ['text', ({ row }) => row.deploymentId],
  tenant: ['text', ({ row }) => row.tenant],
  module: ['text', ({ row }) => row.module],
  version: ['text', ({ row }) => row.version],
  process_id: ['text', ({ row }) => row.processId],
  channel: ['text', ({ row }) => row.channel],
  instance_id: ['uuid', ({ row }) => row.instanceId],
  element_id: ['text', ({ row }) => row.elementId],
  idempotency_key: ['text', ({ row }) => row.idempotencyKey],
  expects_answer: ['boolean', ({ row }) => row.expectsAnswer],
  retries: ['integer', ({ row }) => row.retries],
  policy: ['jsonb', ({ row }) => JSON.stringify(row.policy)],
  priority: ['integer', ({ row }) => row.priority],
  deadline_ms: ['double precision', ({ row }) => row.deadlineMs],
  headers: ['jsonb', ({ row }, cipher) => cipher.sealJson(JSON.stringify(row.headers), row.id)],
  content_type: ['text', ({ row }) => row.contentType],
  body: ['bytea', ({ row }, cipher) => cipher.seal(storedBody(row), row.id)],
  lock_owner: ['text', ({ lock }) => lock?.workerId ?? null],
  lock_token_hash: ['bytea', ({ lock }) => lock?.tokenHash ?? null],
  lock_ms: ['double precision', ({ lock }) => lock?.lockDurationMs ?? null],
};

const NEW_TASKS = new RowParameters(NEW_TASK_COLUMNS);

const NEW_TASKS_WITH_VALUES = new RowParameters<NewTask>({
  ...NEW_TASK_COLUMNS,
  value_bytes: ['integer', ({ row }) => row.bodyValues?.reduce((sum, { length }) => sum + length, 0) ?? null],
  value_keys: [
    'text',
    ({ row }, cipher) =>
      row.bodyValues?.flatMap((value) => cipher.keyedHashes(storedIdOf(value), row.instanceId)).join() ??
      null,
  ],
});

/** SQL for the columns that link a new task to its large values, which must be written first. Uses `instance_value_pkey`. */
const VALUE_COLUMNS = `, r.value_bytes,
    (SELECT array_agg(v.tag)
      FROM instance_value AS v
      WHERE v.instance_id = r.instance_id AND v.id = ANY (string_to_array(r.value_keys, ',')))`;

/**
 * Builds the condition that none of the rivals of row `r` has a task. Its six parameters follow the one numbered `last`.
 * Uses `external_task_fetch`, and reads only a rival's first task. If that is above `min_priority`, it counts even if it is
 * not due, because a search of the lower priorities would cost as much as a claim.
 */
const hasNoRival = (last: number): string => `
      AND r.id <> ALL (ARRAY(
        SELECT chained.id
        FROM unnest($${last + 1}::uuid[], $${last + 2}::integer[]) AS chained (id, list_no)
        WHERE chained.list_no = ANY (ARRAY(
          SELECT rival.list_no
          FROM unnest($${last + 3}::integer[], $${last + 4}::text[], $${last + 5}::text[], $${last + 6}::bigint[])
            AS rival (list_no, channel, deployment_id, min_priority)
          CROSS JOIN LATERAL (
            SELECT t.priority, t.visible_at
            FROM external_task AS t
            WHERE ${isQueuedOn('rival')}
              AND t.priority >= rival.min_priority
            ORDER BY t.priority DESC, t.visible_at
            LIMIT 1
          ) AS top
          WHERE top.priority > rival.min_priority OR top.visible_at <= now()
        ))
      ))`;

/**
 * Inserts tasks as `PARK_TASKS` does; the reserved headers never leave the core. A row with a lock owner is inserted locked, because its
 * worker is waiting for it. That does not hold once its deadline has passed, when there is no attempt to begin. `OFFSET 0` keeps the planner from
 * searching for rivals once for each use of `is_locked`.
 */
const inserting = (form: Form, tasks = NEW_TASKS, hasRivals = false): string => `
WITH parked AS (
  INSERT INTO external_task (id, deployment_id, tenant, module, version, process_id, channel, instance_id,
    element_id, idempotency_key, expects_answer, task_type, retries, policy, priority, deadline,
    headers, content_type, body, lock_owner, lock_token_hash, locked_at, generation, visible_at${tasks === NEW_TASKS ? '' : ', value_bytes, value_tags'})
  SELECT r.id, r.deployment_id, r.tenant, r.module, r.version, r.process_id, r.channel, r.instance_id,
    r.element_id, r.idempotency_key, r.expects_answer, r.channel, r.retries, r.policy, r.priority,
    to_timestamp(r.deadline_ms / 1000), r.headers, r.content_type, r.body,
    CASE WHEN born.is_locked THEN r.lock_owner END,
    CASE WHEN born.is_locked THEN r.lock_token_hash END,
    CASE WHEN born.is_locked THEN now() END,
    CASE WHEN born.is_locked THEN 1 ELSE 0 END,
    CASE
      WHEN born.is_locked THEN LEAST(${lockDeadline('to_timestamp(r.deadline_ms / 1000)', 'r.policy')},
        ${attemptEnd('now()', 'r.policy')},
        now() + interval '1 millisecond'
        * COALESCE(r.lock_ms, (r.policy ->> 'lockDurationMs')::double precision, $${tasks.parameterCount + 1}::double precision))
      ELSE now()
    END${tasks === NEW_TASKS ? '' : VALUE_COLUMNS}
  FROM ${tasks.text(form).rows} AS r
  CROSS JOIN LATERAL (
    SELECT r.lock_owner IS NOT NULL
      AND (r.deadline_ms IS NULL OR to_timestamp(r.deadline_ms / 1000) > now())${hasRivals ? hasNoRival(tasks.parameterCount + 1) : ''} AS is_locked${hasRivals ? ' OFFSET 0' : ''}
  ) AS born
  RETURNING id, lock_owner, visible_at, created_at, deadline
)
SELECT p.id, p.visible_at AS "lockExpiresAt", p.created_at AS "createdAt", p.deadline
FROM parked AS p
WHERE p.lock_owner IS NOT NULL`;

export const INSERT_TASK: Statement = { name: 'insert_task', text: inserting('one') };
export const INSERT_TASKS: Statement = { name: 'insert_tasks', text: inserting('many') };
export const INSERT_TASKS_WITH_VALUES: Statement = {
  name: 'insert_tasks_with_values',
  text: inserting('many', NEW_TASKS_WITH_VALUES),
};

export const INSERT_CHAINED_TASKS: Statement = {
  name: 'insert_chained_tasks',
  text: inserting('many', NEW_TASKS, true),
};
export const INSERT_CHAINED_TASKS_WITH_VALUES: Statement = {
  name: 'insert_chained_tasks_with_values',
  text: inserting('many', NEW_TASKS_WITH_VALUES, true),
};

/** The fetchable tasks of one channel and deployment that have at least this priority. */
export interface Rival {
  readonly channel: string;
  readonly deploymentId: string;
  readonly minPriority: number;
}

/** The lock with which a task is inserted for a waiting worker, unless its deadline has passed or a rival has a task. */
export interface NewLock {
  readonly workerId: string;
  readonly tokenHash: Uint8Array;
  /** If this is null, the task's own policy counts, or else the default. */
  readonly lockDurationMs: number | null;
  /** Locks that have the same rivals should share one list, which is then searched once. */
  readonly rivals?: readonly Rival[] | undefined;
}

export interface InsertedLock {
  readonly id: string;
  readonly lockExpiresAt: Date;
  readonly createdAt: Date;
  readonly deadline: Date | null;
}

/**
 * Parks the tasks of a turn in its own commit, without the outbox, and returns those that were inserted locked.
 * @param locks has an entry for each row, which is null for a task without a lock
 */
export function insertTasks(
  runner: StatementRunner,
  rows: readonly OutgoingRow[],
  locks: readonly (NewLock | null)[],
  defaultLockDurationMs: number,
): Promise<readonly InsertedLock[]> {
  const tasks = rows.map((row, index) => ({ row, lock: locks[index] ?? null }));
  const hasValues = rows.some((row) => row.bodyValues !== undefined);
  if (locks.some((lock) => (lock?.rivals?.length ?? 0) > 0)) {
    const columns = (hasValues ? NEW_TASKS_WITH_VALUES : NEW_TASKS).values('many', tasks, runner.cipher);
    const statement = hasValues ? INSERT_CHAINED_TASKS_WITH_VALUES : INSERT_CHAINED_TASKS;
    return runner.run<InsertedLock>(statement, [...columns, defaultLockDurationMs, ...rivalValues(tasks)]);
  }
  if (hasValues) {
    const columns = NEW_TASKS_WITH_VALUES.values('many', tasks, runner.cipher);
    return runner.run<InsertedLock>(INSERT_TASKS_WITH_VALUES, [...columns, defaultLockDurationMs]);
  }
  const form = formOf(rows);
  const values = [...NEW_TASKS.values(form, tasks, runner.cipher), defaultLockDurationMs];
  return runner.run<InsertedLock>(form === 'one' ? INSERT_TASK : INSERT_TASKS, values);
}

/** Returns the parameters of `hasNoRival`. */
function rivalValues(tasks: readonly NewTask[]): readonly unknown[] {
  const chained = tasks.flatMap(({ row, lock }) => (lock?.rivals ? { id: row.id, list: lock.rivals } : []));
  const lists = [...new Set(chained.map(({ list }) => list))];
  const rivals = lists.flat();
  return [
    chained.map(({ id }) => id),
    chained.map(({ list }) => lists.indexOf(list)),
    lists.flatMap((list, listNumber) => list.map(() => listNumber)),
    rivals.map(({ channel }) => channel),
    rivals.map(({ deploymentId }) => deploymentId),
    rivals.map(({ minPriority }) => minPriority),
  ];
}

/** Names one lock: a later lock of the same task has another token. */
export interface TaskLock {
  readonly taskId: string;
  readonly tokenHash: Uint8Array;
}

/**
 * Uses `external_task_pkey`. The task goes back to where it was in its queue (`created_at`), not to the end.
 */
export const RELEASE_LOCKS: Statement = {
  name: 'release_locks',
  text: `
WITH freed AS (
  UPDATE external_task AS t
  SET lock_owner = NULL, lock_token_hash = NULL, locked_at = NULL, visible_at = t.created_at
  FROM unnest($1::uuid[], $2::bytea[]) AS held (id, token_hash)
  WHERE t.id = ANY ($1::uuid[])
    AND t.id = held.id
    AND t.lock_token_hash = held.token_hash
    AND t.visible_at > now()
    AND t.state = 'open'
  RETURNING t.channel
)
SELECT channel, count(*)::integer AS count
FROM freed
GROUP BY channel`,
};

/**
 * Frees the locks of tasks that never reached their worker, and returns their number for each channel. An attempt's number is
 * never reused (T2), so the next fetch shows one more attempt.
 */
export const releaseLocks = returningChannelCounts(RELEASE_LOCKS, {
  bind: (locks: readonly TaskLock[]) => [
    locks.map((lock) => lock.taskId),
    locks.map((lock) => lock.tokenHash),
  ],
});

/** Uses `external_task_pkey`. */
export const SUSPECT_TRANSFER: Statement = {
  name: 'suspect_transfer',
  text: `
UPDATE external_task
SET policy = policy || jsonb_build_object('suspectTransfer', jsonb_build_object('generation', generation))
WHERE id = $1::uuid
  AND lock_token_hash = $2::bytea
RETURNING id`,
};

/** Records that the loss of this lock would mean a broken transfer. Any replica may see the lock end. */
export const suspectTransfer = returningCount<[taskId: string, tokenHash: Uint8Array]>(SUSPECT_TRANSFER);

export interface TaskPlace {
  readonly channel: string;
  readonly instanceId: string;
}
