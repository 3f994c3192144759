/**
 * What the holder of a lock does with it: extends it, and says how far the work is. And how one task is locked
 * by its id, for clients that know which one they want.
 *
 * K1 Every guard is in the WHERE clause and by the database's clock: the row has this owner, the lock has not expired, and
 *    where a token is given it is this lock's. A terminal task has no owner (a CHECK), so its state needs no asking.
 * K2 One statement each, of one row; no row: nothing was changed, ask `explainTask` why.
 * K3 A lock never outlives the timeout of its attempt, nor the task's deadline unless the call can be undone.
 * K4 A statement that waits for a turn that has the row holds no other row meanwhile.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { lockEnd, provesLock, IS_INTERRUPTED } from './contract-rules.ts';
import type { TaskPlace } from './tasks.ts';

/** A claimant is a worker that asks for a task, with its proof. */
export interface TaskClaimant {
  readonly taskId: string;
  readonly workerId: string;
  /** The hash is null if the caller gave no token, and `TOKENLESS` if its API has none. */
  readonly tokenHash: Uint8Array | null;
}

/** $1 to $3 are the claimant. */
export const HELD = `t.id = $1::uuid
  AND t.lock_owner = $2::text
  AND t.visible_at > now()
  AND NOT ${IS_INTERRUPTED}
  AND ${provesLock('$3::bytea')}`;

const WANTED_LOCK_END = `now() + $4::double precision * interval '1 millisecond'`;

export interface HeldLock extends TaskPlace {
  readonly lockExpiresAt: Date;
}

/**
 * Uses `external_task_pkey`. `visible_at` is what a fetch finds tasks by, so every extension writes the index
 * `external_task_fetch`: it cannot be a heap-only update.
 */
export const EXTEND_LOCK: Statement = {
  name: 'extend_lock',
  text: `
UPDATE external_task AS t
SET visible_at = ${lockEnd(WANTED_LOCK_END)}
WHERE ${HELD}
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

/** The duration counts from now, whatever is left of the lock, so a shorter duration shortens it. */
export async function extendLock(
  connection: Connection,
  { taskId, workerId, tokenHash }: TaskClaimant,
  lockDurationMs: number,
): Promise<HeldLock | null> {
  const [row] = await connection.run<HeldLock>(EXTEND_LOCK, [taskId, workerId, tokenHash, lockDurationMs]);
  return row ?? null;
}

/** Uses `external_task_pkey`. No index has a column that changes, so it is a heap-only update where the page has room. */
export const NOTE_PROGRESS: Statement = {
  name: 'note_progress',
  text: `
UPDATE external_task AS t
SET progress = $4::text, progress_at = now()
WHERE ${HELD}
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

/** @param progress JSON text. The lock stays as long as it was. */
export async function noteProgress(
  connection: Connection,
  { taskId, workerId, tokenHash }: TaskClaimant,
  progress: string,
): Promise<HeldLock | null> {
  const sealed = connection.cipher.seal(progress, taskId);
  const [row] = await connection.run<HeldLock>(NOTE_PROGRESS, [taskId, workerId, tokenHash, sealed]);
  return row ?? null;
}

/**
 * Uses `external_task_pkey`. A retry time that is still ahead is no obstacle: who names a task wants this one. A worker
 * that holds it already gets a lock of its own anew, and the older attempt is over. Neither holds for a contract's task,
 * which can be locked only when a fetch could take it.
 */
export const LOCK_TASK: Statement = {
  name: 'lock_task',
  text: `
UPDATE external_task AS t
SET lock_owner = $2::text,
  lock_token_hash = $3::bytea,
  locked_at = now(),
  generation = t.generation + 1,
  progress = NULL,
  progress_at = NULL,
  visible_at = ${lockEnd(WANTED_LOCK_END, 'now()')}
WHERE t.id = $1::uuid
  AND t.state <> 'failed'
  AND NOT t.held
  AND (t.lock_owner IS NULL OR (t.lock_owner = $2::text AND t.visible_at > now()))
  AND (t.deadline IS NULL OR t.deadline > now())
  AND (t.visible_at <= now() OR t.policy -> 'contract' IS NULL)
  AND (t.deployment_id = $5::text OR t.policy -> 'contract' IS NULL)
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

/** Returns null if the task has another worker's lock or an expired one, or is gone, terminal, held or past its deadline. */
export async function lockTask(
  connection: Connection,
  lock: TaskClaimant & {
    readonly tokenHash: Uint8Array;
    readonly lockDurationMs: number;
    /** A contract may pin a release, so its task is locked only in the deployment for which the caller has checked that. */
    readonly checkedDeploymentId?: string | null;
  },
): Promise<HeldLock | null> {
  const { taskId, workerId, tokenHash, lockDurationMs, checkedDeploymentId = null } = lock;
  const [row] = await connection.run<HeldLock>(LOCK_TASK, [
    taskId,
    workerId,
    tokenHash,
    lockDurationMs,
    checkedDeploymentId,
  ]);
  return row ?? null;
}
