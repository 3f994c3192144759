/**
 * Revokes workers and ends their locks, in one transaction.
 *
 * A lock is ended by letting it expire now. The channel's rules for a lost lock then apply, so a task with `effect: once`
 * is not handed out again.
 *
 * The transaction skips a task that another one is writing at that moment: waiting for it while holding other tasks could
 * deadlock with a turn. If such a task still has its lock afterwards, the lock is ended by a statement of its own.
 */
import type { Database, Statement } from '../driver/database.ts';
import { isLockedBy } from './registration-id.ts';
import { LOCK_WORKERS } from './workers.ts';

/** Uses `worker_pkey`. */
export const REVOKE_WORKERS: Statement = {
  name: 'revoke_workers',
  text: `
UPDATE worker
SET revoked_at = now()
WHERE id = ANY ($1::uuid[])
  AND revoked_at IS NULL`,
};

/** Uses `external_task_worker`, `external_task_pkey`. */
export const END_WORKER_LOCKS: Statement = {
  name: 'end_worker_locks',
  text: `
WITH held AS MATERIALIZED (
  SELECT t.id, t.lock_owner, t.channel, t.deployment_id
  FROM external_task AS t
  WHERE ${isLockedBy('ANY ($1::text[])')}
    AND t.visible_at > now()
),
ended AS (
  UPDATE external_task
  SET visible_at = now()
  WHERE id = ANY (ARRAY(
    SELECT t.id
    FROM external_task AS t
    WHERE t.id = ANY (ARRAY(SELECT id FROM held))
      AND t.lock_owner = ANY ($1::text[])
    FOR UPDATE SKIP LOCKED))
  RETURNING id
)
SELECT h.id, h.lock_owner AS "workerId", h.channel, h.deployment_id AS "deploymentId",
  h.id NOT IN (SELECT id FROM ended) AS "isSkipped"
FROM held AS h`,
};

/** Uses `external_task_pkey`. */
export const END_LOCK: Statement = {
  name: 'end_lock',
  text: `
UPDATE external_task
SET visible_at = now()
WHERE id = $1::uuid
  AND lock_owner = $2::text
  AND visible_at > now()`,
};

export interface EndedLock {
  readonly id: string;
  readonly workerId: string;
  readonly channel: string;
  readonly deploymentId: string;
}

/** Revokes workers, and returns the locks that they held. It is safe to repeat. */
export async function revokeWorkers(
  database: Database,
  ids: readonly string[],
): Promise<readonly EndedLock[]> {
  const [, , locks] = await database.transaction((transaction) =>
    Promise.all([
      transaction.run(LOCK_WORKERS, [ids]),
      transaction.run(REVOKE_WORKERS, [ids]),
      transaction.run<EndedLock & { readonly isSkipped: boolean }>(END_WORKER_LOCKS, [ids]),
    ]),
  );
  for (const { id, workerId, isSkipped } of locks) {
    if (isSkipped) await database.run(END_LOCK, [id, workerId]);
  }
  return locks;
}
