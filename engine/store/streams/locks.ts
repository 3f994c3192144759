/** Checks and expires the task locks that streaming workers hold. */
import type { Connection, Statement } from '../driver/database.ts';
import { IS_INTERRUPTED } from '../tasks/contract-rules.ts';
import type { TaskLock } from '../tasks/tasks.ts';

/** Uses `external_task_pkey`. */
export const FIND_ENDED_LOCKS: Statement = {
  name: 'find_ended_locks',
  text: `
SELECT held.position::integer - 1 AS index
FROM unnest($1::uuid[], $2::bytea[]) WITH ORDINALITY AS held (id, token_hash, position)
LEFT JOIN external_task AS t ON t.id = held.id AND t.id = ANY ($1::uuid[])
WHERE (t.lock_token_hash = held.token_hash AND t.lock_owner IS NOT NULL AND t.visible_at > now()) IS NOT TRUE
  OR ${IS_INTERRUPTED}`,
};

export async function findEndedLocks<Lock extends TaskLock>(
  connection: Connection,
  locks: readonly Lock[],
): Promise<readonly Lock[]> {
  const rows = await connection.run<{ readonly index: number }>(FIND_ENDED_LOCKS, [
    locks.map(({ taskId }) => taskId),
    locks.map(({ tokenHash }) => tokenHash),
  ]);
  return rows.flatMap(({ index }) => locks[index] ?? []);
}

/** Uses `external_task_pkey`. It updates one row, because waiting for a row while holding others could deadlock with a turn. */
export const EXPIRE_LOCK: Statement = {
  name: 'expire_lock',
  text: `
UPDATE external_task
SET visible_at = now()
WHERE id = $1::uuid
  AND lock_token_hash = $2::bytea
  AND lock_owner IS NOT NULL
  AND visible_at > now()
RETURNING channel`,
};

/** Expires a lock but keeps its owner, so that the rules for a lost lock apply. Returns the channel, or null if the lock had ended. */
export async function expireLock(connection: Connection, lock: TaskLock): Promise<string | null> {
  const [row] = await connection.run<{ readonly channel: string }>(EXPIRE_LOCK, [
    lock.taskId,
    lock.tokenHash,
  ]);
  return row?.channel ?? null;
}
