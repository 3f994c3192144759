/**
 * Reads and locks the tasks that a commit completes, and holds the tasks of failed instances. `instances/writes.ts` deletes
 * completed tasks and writes their receipts, and `instances/withdrawals.ts` withdraws tasks.
 *
 * S1 The locks and writes use the turn's own connection, so they commit or roll back with the turn.
 * S2 Locking never waits (`SKIP LOCKED`). A row that is locked elsewhere is left out, and `readTasks` distinguishes it from a
 * deleted row.
 * S3 Each statement handles any number of rows.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import type { RequestSecrets } from '../../core/secrets/mark-types.ts';
import type { Probe, Sent } from '../../ports/transport.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningChannelCounts, returningCount, returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { withWholeBodies } from './bodies.ts';
import { attemptEnd, IS_INTERRUPTED, lockEnd } from './contract-rules.ts';
import { TASK_TERMS } from './stored-terms.ts';

/** The fields of a task's column `policy` that the engine's code reads. */
export interface StoredPolicy {
  /** Read it with `termsOf`, which knows the default. */
  readonly contract?: TaskTerms;
  /** If this is null, the operator's default applies. */
  readonly retryTimeoutMs?: number | null;
  /** The hash of the task's fairness or concurrency key. */
  readonly fairnessKey?: string;
  /** The call has a boundary event that catches the task turning terminal. */
  readonly terminalWaitId?: number;
  /** That wait is also fired for an unknown outcome under `effect: once`. */
  readonly catchesUnknown?: true;
  /** The call is guarded. */
  readonly isUndoable?: true;
  /** No attempt begins after the task's deadline, but its worker is not told of that time. */
  readonly outlastsDeadline?: true;
  /** The call's timeout has passed during this attempt. If it ends without a result, this wait is fired. */
  readonly overdue?: { readonly waitId: number; readonly partId: number | null };
  /** The call was interrupted, and the task stays only for its worker's report. */
  readonly isInterrupted?: true;
  /** An ended attempt may have had its effect. Read it with `isTaskInDoubt`, which knows the rows of earlier releases. */
  readonly isInDoubt?: boolean;
  /** A worker has returned a result although it was told to stop. Releases before 0.9.0 stored the other two values. */
  readonly doubt?: 'result-after-stop' | 'unstated' | 'unanswered';
  /** The task's channel is harmless. */
  readonly terms?: { readonly isReadOnly?: true };
  /** Read it with `secretsOfRow`, which knows the rows of earlier releases. */
  readonly secrets?: RequestSecrets;
  /** This many transfers of the task to a worker have broken since it last used an attempt or was asked to wait. */
  readonly brokenTransfers?: number;
  readonly probe?: Probe;
  /** If the lock of this generation is lost, its transfer counts as broken. */
  readonly suspectTransfer?: { readonly generation: number };
}

/** The fields of a task that decide how its attempt ends. Times are the database's. */
export interface TaskRecord extends Omit<Sent, 'version'> {
  readonly expectsAnswer: boolean;
  readonly generation: number;
  readonly lockOwner: string | null;
  readonly lockTokenHash: Uint8Array | null;
  /** The task has a lock that has not expired. */
  readonly isLockCurrent: boolean;
  /** The lock ends, or has ended, at the attempt's timeout. Only an expired lock needs this, so the row cache leaves it out. */
  readonly endsAtTimeout?: boolean | null;
  readonly state: 'open' | 'failed' | 'blocked';
  readonly terms: TaskTerms;
  readonly policy: StoredPolicy;
  readonly retries: number;
  readonly failures: number;
  /** This many locks in a row have expired before the current one. */
  readonly lostLocks: number;
  readonly contentType: string;
  /** The body is null unless it was asked for. */
  readonly body: Uint8Array | null;
  readonly lastError: string | null;
  readonly lockedAt: Date | null;
  readonly createdAt: Date;
}

const COLUMNS = `id, deployment_id AS "deploymentId", tenant, module, channel, instance_id AS "instanceId",
  process_id AS "processId", element_id AS "elementId", idempotency_key AS "idempotencyKey",
  expects_answer AS "expectsAnswer", generation, lock_owner AS "lockOwner", lock_token_hash AS "lockTokenHash",
  (lock_owner IS NOT NULL AND visible_at > now()) AS "isLockCurrent", state, ${TASK_TERMS} AS terms, policy,
  retries, failures, lost_locks AS "lostLocks", content_type AS "contentType", locked_at AS "lockedAt",
  created_at AS "createdAt", visible_at >= ${attemptEnd('locked_at', 'policy')} AS "endsAtTimeout"`;

/** Index: external_task_pkey. */
export const READ_TASKS: Statement = {
  name: 'read_tasks',
  text: `
SELECT ${COLUMNS}, NULL AS body, NULL AS "lastError",
  (extract(epoch FROM now()) * 1000)::double precision AS "readMs",
  (extract(epoch FROM visible_at) * 1000)::double precision AS "visibleMs"
FROM external_task
WHERE id = ANY ($1::uuid[])`,
};

/** Locks nothing, and leaves out the body and the last error. `readMs` is the database's time; a lock ends at `visibleMs`. */
export const readTasks = returningRows<
  TaskRecord & { readonly readMs: number; readonly visibleMs: number },
  [ids: readonly string[]]
>(READ_TASKS);

/** Index: external_task_pkey. */
export const LOCK_TASKS_FOR_COMPLETION: Statement = {
  name: 'lock_tasks_for_completion',
  text: `
SELECT ${COLUMNS}, CASE WHEN id = ANY ($2::uuid[]) THEN body END AS body, value_bytes AS "valueBytes",
  last_error AS "lastError"
FROM external_task
WHERE id = ANY ($1::uuid[])
FOR UPDATE SKIP LOCKED`,
};

const openTasks = opening<TaskRecord>((task) => task.id, ['body', 'lastError']);

/** Locks and returns the given tasks, except those that are missing or locked by another transaction. */
export async function lockTasksForCompletion(
  connection: Connection,
  ids: readonly string[],
  idsWithBody = ids,
): Promise<readonly TaskRecord[]> {
  const rows = await connection.run<TaskRecord>(LOCK_TASKS_FOR_COMPLETION, [ids, idsWithBody]);
  const tasks = await withWholeBodies(connection, openTasks(connection.cipher, rows));
  if (tasks.length < rows.length) throw new InvariantError('a large value of a locked task is not stored');
  return tasks;
}

/** Index: external_task_pkey. */
export const GRACE_REJECTED_TASKS: Statement = {
  name: 'grace_rejected_tasks',
  text: `
UPDATE external_task AS t
SET visible_at = ${lockEnd(`GREATEST(t.visible_at, now() + $2::double precision * interval '1 millisecond')`)}
WHERE id = ANY ($1::uuid[])
  AND lock_owner IS NOT NULL
  AND NOT ${IS_INTERRUPTED}
RETURNING id`,
};

/**
 * Keeps the lock of a refused completion for at least `graceMs`, so that a corrected result can follow. The deadline still bounds
 * the lock. Its owner, token and generation do not change.
 */
export const graceRejectedTasks =
  returningCount<[ids: readonly string[], graceMs: number]>(GRACE_REJECTED_TASKS);

/** Indexes: external_task_instance, timer_pkey. */
export const HOLD_INSTANCES: Statement = {
  name: 'hold_instances',
  text: `
WITH tasks AS (
  UPDATE external_task
  SET held = $2::boolean
  WHERE instance_id = ANY ($1::uuid[])
    AND held <> $2::boolean
    AND state <> 'blocked'
  RETURNING channel
),
timers AS (
  UPDATE timer
  SET held = $2::boolean
  WHERE instance_id = ANY ($1::uuid[])
    AND held <> $2::boolean
)
SELECT t.channel, count(*)::integer AS count
FROM tasks AS t
GROUP BY t.channel`,
};

/**
 * Holds or releases the tasks and timers of failed instances. Returns the number of changed tasks for each channel, because a
 * release gives those channels work for waiting fetches.
 */
export const holdInstances =
  returningChannelCounts<[instanceIds: readonly string[], isHeld: boolean]>(HOLD_INSTANCES);
