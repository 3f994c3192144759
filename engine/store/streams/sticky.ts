/**
 * Sticky tasks. Such a task is parked with a `visible_at` in the future, so no claim sees it, and a row of `sticky_task`
 * names the worker that may lock it before then. If that row is lost, the task is only late.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { BODY_BYTES } from '../tasks/bodies.ts';
import { lockEnd } from '../tasks/contract-rules.ts';
import { openFetched, type ClaimedRow, type FetchedTask, type LivePair } from '../tasks/fetch.ts';
import type { NewLock } from '../tasks/tasks.ts';

/** An instance forgets its preferred worker after this long without a sticky task, which also bounds the table's size. */
export const STICKY_MINUTES = 60;

/** This condition holds for a task `t` that no worker has had yet. */
const IS_UNTOUCHED = `t.generation = 0 AND t.lock_owner IS NULL AND t.state NOT IN ('failed', 'blocked') AND NOT t.held`;

/** Uses `sticky_instance_pkey`. Rows are locked in the order of their ids, so two streams cannot deadlock. */
export const NOTE_SERVED: Statement = {
  name: 'note_served',
  text: `
INSERT INTO sticky_instance (instance_id, lock_owner, expires_at)
SELECT DISTINCT served.id, $2::text, now() + interval '${STICKY_MINUTES} minutes'
FROM unnest($1::uuid[]) AS served (id)
ORDER BY served.id
ON CONFLICT (instance_id) DO UPDATE SET lock_owner = excluded.lock_owner, expires_at = excluded.expires_at`,
};

export const noteServed = returningNothing<[instanceIds: readonly string[], lockOwner: string]>(NOTE_SERVED);

/** Uses `external_task_pkey`, `sticky_instance_pkey`, `worker_stream_owner`. */
export const PREFER_WORKERS: Statement = {
  name: 'prefer_workers',
  text: `
WITH hidden AS (
  UPDATE external_task AS t
  SET visible_at = now() + parked.wait_ms * interval '1 millisecond'
  FROM unnest($1::uuid[], $2::uuid[], $3::double precision[]) AS parked (id, instance_id, wait_ms)
  JOIN sticky_instance AS s ON s.instance_id = parked.instance_id AND s.instance_id = ANY ($2::uuid[])
  WHERE t.id = ANY ($1::uuid[])
    AND t.id = parked.id
    AND ${IS_UNTOUCHED}
    AND s.expires_at > now()
    AND (t.deadline IS NULL OR t.deadline > now() + 2 * parked.wait_ms * interval '1 millisecond')
    AND EXISTS (
      SELECT FROM worker_stream AS w
      WHERE w.lock_owner = s.lock_owner AND w.expires_at > now() AND w.channels @> to_jsonb(t.channel))
  RETURNING t.id, s.lock_owner, t.visible_at
)
INSERT INTO sticky_task (task_id, lock_owner, expires_at)
SELECT id, lock_owner, visible_at
FROM hidden
RETURNING task_id AS id, lock_owner AS "lockOwner"`,
};

export interface Preference {
  readonly id: string;
  readonly lockOwner: string;
}

/** Reserves tasks for their instance's last worker, if it is connected, and returns them. Call it in the commit that parks them. */
export function preferWorkers(
  runner: StatementRunner,
  tasks: readonly { readonly id: string; readonly instanceId: string; readonly waitMs: number }[],
): Promise<readonly Preference[]> {
  return runner.run<Preference>(PREFER_WORKERS, [
    tasks.map(({ id }) => id),
    tasks.map(({ instanceId }) => instanceId),
    tasks.map(({ waitMs }) => waitMs),
  ]);
}

/** Uses `sticky_task_owner`, `external_task_pkey`. */
export const READ_STICKY_TASKS: Statement = {
  name: 'read_sticky_tasks',
  text: `
SELECT t.id, t.channel, t.deployment_id AS "deploymentId", ${BODY_BYTES} AS "sizeBytes"
FROM external_task AS t
WHERE t.id = ANY (ARRAY(SELECT task_id FROM sticky_task WHERE lock_owner = $1::text AND expires_at > now()))
  AND ${IS_UNTOUCHED}
ORDER BY t.priority DESC, t.created_at, t.id`,
};

export interface StickyTask extends LivePair {
  readonly id: string;
  readonly sizeBytes: number;
}

export const readStickyTasks = returningRows<StickyTask, [lockOwner: string]>(READ_STICKY_TASKS);

const WANTED_LOCK_END = `now() + interval '1 millisecond'
    * COALESCE($4::double precision, (t.policy ->> 'lockDurationMs')::double precision, $5::double precision)`;

/** Uses `external_task_pkey`, `sticky_task_pkey`. */
export const LOCK_STICKY_TASK: Statement = {
  name: 'lock_sticky_task',
  text: `
WITH taken AS (
  DELETE FROM sticky_task
  WHERE task_id = $1::uuid
  RETURNING task_id
)
UPDATE external_task AS t
SET lock_owner = $2::text, lock_token_hash = $3::bytea, locked_at = now(), generation = 1,
  visible_at = ${lockEnd(WANTED_LOCK_END, 'now()')}
WHERE t.id = (SELECT task_id FROM taken)
  AND t.deployment_id = $6::text
  AND ${IS_UNTOUCHED}
  AND (t.deadline IS NULL OR t.deadline > now())
RETURNING t.id, t.channel, t.tenant, t.module, t.version, t.deployment_id AS "deploymentId", t.process_id AS "processId",
  t.element_id AS "elementId", t.instance_id AS "instanceId", t.idempotency_key AS "idempotencyKey", t.headers,
  t.content_type AS "contentType", t.body, t.generation, t.retries, t.priority, t.visible_at AS "lockExpiresAt",
  date_part('epoch', t.visible_at - now()) * 1000 AS "lockMs", t.created_at AS "createdAt", t.deadline,
  t.policy, t.value_bytes AS "valueBytes", 0 AS "lostLocks", 0 AS "group", 0 AS position`,
};

export async function lockStickyTask(
  connection: Connection,
  { id, deploymentId }: StickyTask,
  { workerId, tokenHash, lockDurationMs }: NewLock,
  defaultLockDurationMs: number,
): Promise<FetchedTask | null> {
  const values = [id, workerId, tokenHash, lockDurationMs, defaultLockDurationMs, deploymentId];
  const rows = await connection.run<ClaimedRow>(LOCK_STICKY_TASK, values);
  return (await openFetched(connection, rows))[0] ?? null;
}

/** Uses `sticky_task_owner` and `external_task_pkey`. A task that a turn has locked is skipped, and waits out its reservation. */
export const FREE_STICKY_TASKS: Statement = {
  name: 'free_sticky_tasks',
  text: `
WITH freed AS (
  DELETE FROM sticky_task
  WHERE task_id = ANY (ARRAY(
    SELECT task_id FROM sticky_task WHERE lock_owner = ANY ($1::text[]) FOR UPDATE SKIP LOCKED))
  RETURNING task_id
)
UPDATE external_task
SET visible_at = created_at
WHERE id = ANY (ARRAY(
  SELECT t.id
  FROM external_task AS t
  WHERE t.id = ANY (ARRAY(SELECT task_id FROM freed))
    AND ${IS_UNTOUCHED}
  FOR UPDATE SKIP LOCKED))
RETURNING channel`,
};

/** Lets any worker fetch the tasks that are reserved for these workers. Returns each task's channel. */
export async function freeStickyTasks(
  connection: Connection,
  lockOwners: readonly string[],
): Promise<readonly string[]> {
  const rows = await connection.run<{ readonly channel: string }>(FREE_STICKY_TASKS, [lockOwners]);
  return rows.map(({ channel }) => channel);
}
