/**
 * Extends a worker's lock, stores its progress, and locks a single task by its id.
 *
 * - Every guard is in the WHERE clause and uses the database's clock: the owner matches, the lock has not expired, and any token
 *   matches. A CHECK ensures that a terminal task has no owner, so the state need not be tested.
 * - Each function is one statement on one row. If it returns no row, nothing was changed, and `explainTask` says why.
 * - A lock never outlives the timeout of its attempt, nor the task's deadline unless the call is guarded.
 * - A statement holds no other row while it waits for a turn that has locked the task.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { GOVERNS_ATTEMPTS, lockEnd, provesLock, IS_INTERRUPTED } from './contract-rules.ts';
import { textsHiddenBy } from './hidden-errors.ts';
import type { TaskPlace } from './tasks.ts';

/** Identifies a task, a worker that acts on it, and the token that proves the worker's lock. */
export interface TaskClaimant {
  readonly taskId: string;
  readonly workerId: string;
  /** The hash is null if the caller gave no token, and `TOKENLESS` if its API has none. */
  readonly tokenHash: Uint8Array | null;
}

/** The SQL condition that task $1 has an unexpired lock of worker $2 with token hash $3. */
const LOCKED = `t.id = $1::uuid
  AND t.lock_owner = $2::text
  AND t.visible_at > now()
  AND ${provesLock('$3::bytea')}`;

/** The same condition, for a task whose call is not interrupted. */
export const HELD = `${LOCKED}
  AND NOT ${IS_INTERRUPTED}`;

/**
 * Builds the condition that readers get the notes of the task `t`, unless the parameter is null. It lists the deployments with
 * secrets, whose tasks from earlier releases have no marks.
 */
export const showsNotes = (ids: string): string =>
  `(${ids}::text[] IS NULL OR (${textsHiddenBy('t.policy')} IS NULL
    AND (t.deployment_id <> ALL (${ids}::text[]) OR COALESCE(t.policy -> 'secrets', t.policy #> '{contract,isStep}') IS NOT NULL)))`;

const WANTED_LOCK_END = `now() + $4::double precision * interval '1 millisecond'`;

/** With `$5`, an extension keeps a later end. */
const EXTENDED_LOCK_END = `GREATEST(${WANTED_LOCK_END}, CASE WHEN $5::boolean THEN t.visible_at END)`;
/** Any extension restarts the count of outage graces, even one that leaves the lock's end where a grace has put it. */
const EXTENDED_POLICY = `(t.policy - 'graceEnd')`;

export interface Extension {
  /** The duration counts from now. */
  readonly lockDurationMs: number;
  /** A lock that already lasts longer is not shortened. */
  readonly isAtLeast?: boolean | undefined;
  /** No handler has seen the task yet. */
  readonly isArriving?: boolean | undefined;
}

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
SET visible_at = ${lockEnd(EXTENDED_LOCK_END)}, policy = ${EXTENDED_POLICY}
WHERE ${HELD}
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

/** Uses `external_task_pkey`. No handler has seen the task yet, so its attempt and that attempt's timeout begin anew. */
export const EXTEND_ARRIVING_LOCK: Statement = {
  name: 'extend_arriving_lock',
  text: `
UPDATE external_task AS t
SET locked_at = now(), visible_at = ${lockEnd(EXTENDED_LOCK_END, 'now()')}, policy = ${EXTENDED_POLICY}
WHERE ${HELD}
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

export async function extendLock(
  connection: Connection,
  { taskId, workerId, tokenHash }: TaskClaimant,
  { lockDurationMs, isAtLeast = false, isArriving = false }: Extension,
): Promise<HeldLock | null> {
  const statement = isArriving ? EXTEND_ARRIVING_LOCK : EXTEND_LOCK;
  const [row] = await connection.run<HeldLock>(statement, [
    taskId,
    workerId,
    tokenHash,
    lockDurationMs,
    isAtLeast,
  ]);
  return row ?? null;
}

/** The first extension after the interruption sets this limit for all of them. `$6` is the ceiling for a lock. */
const LAST_LOCK_END = `COALESCE((t.policy ->> 'lastLockEnd')::timestamptz, now() + $6::double precision * interval '1 millisecond')`;

/** Uses `external_task_pkey`. The instance reads the lock again when the time that it knew has come. */
export const EXTEND_INTERRUPTED_LOCK: Statement = {
  name: 'extend_interrupted_lock',
  text: `
UPDATE external_task AS t
SET visible_at = LEAST(${lockEnd(EXTENDED_LOCK_END)}, ${LAST_LOCK_END}),
  policy = ${EXTENDED_POLICY} || jsonb_build_object('lastLockEnd', ${LAST_LOCK_END})
WHERE ${LOCKED}
  AND ${IS_INTERRUPTED}
  AND t.visible_at < ${LAST_LOCK_END}
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

/** Lets a handler finish the request of an interrupted call. Compensation waits meanwhile, so this ends after one ceiling in all. */
export async function extendInterruptedLock(
  connection: Connection,
  { taskId, workerId, tokenHash }: TaskClaimant,
  { lockDurationMs, isAtLeast = false }: Extension,
  ceilingMs: number,
): Promise<HeldLock | null> {
  const [row] = await connection.run<HeldLock>(EXTEND_INTERRUPTED_LOCK, [
    taskId,
    workerId,
    tokenHash,
    lockDurationMs,
    isAtLeast,
    ceilingMs,
  ]);
  return row ?? null;
}

/** Uses `external_task_pkey`. No index has a column that changes, so it is a heap-only update where the page has room. */
export const NOTE_PROGRESS: Statement = {
  name: 'note_progress',
  text: `
UPDATE external_task AS t
SET progress = $4::text, progress_at = now()
WHERE ${HELD}
  AND ${showsNotes('$5')}
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

/** Stores a worker's progress, which is a JSON string, without extending its lock. */
export async function noteProgress(
  connection: Connection,
  { taskId, workerId, tokenHash }: TaskClaimant,
  progress: string,
  secretDeploymentIds: readonly string[] | null = null,
): Promise<HeldLock | null> {
  const sealed = connection.cipher.seal(progress, taskId);
  const [row] = await connection.run<HeldLock>(NOTE_PROGRESS, [
    taskId,
    workerId,
    tokenHash,
    sealed,
    secretDeploymentIds,
  ]);
  return row ?? null;
}

/**
 * Locks a task by its id, even before its retry time. A worker that already holds the task gets a new lock, which ends its
 * earlier attempt. Neither applies if the task's contract governs its attempts: it can then be locked only when a fetch could take
 * it. Uses `external_task_pkey`.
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
  AND (t.visible_at <= now() OR NOT ${GOVERNS_ATTEMPTS})
  AND t.deployment_id = $5::text
RETURNING t.channel, t.instance_id AS "instanceId", t.visible_at AS "lockExpiresAt"`,
};

/** Returns null if the task has another worker's lock or an expired one, or is gone, terminal, held or past its deadline. */
export async function lockTask(
  connection: Connection,
  lock: TaskClaimant & {
    readonly tokenHash: Uint8Array;
    readonly lockDurationMs: number;
    /** A channel may pin a release, so its task is locked only in the deployment for which the caller has checked that. */
    readonly checkedDeploymentId: string | null;
  },
): Promise<HeldLock | null> {
  const { taskId, workerId, tokenHash, lockDurationMs, checkedDeploymentId } = lock;
  const [row] = await connection.run<HeldLock>(LOCK_TASK, [
    taskId,
    workerId,
    tokenHash,
    lockDurationMs,
    checkedDeploymentId,
  ]);
  return row ?? null;
}
