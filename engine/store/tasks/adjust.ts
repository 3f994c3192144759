/**
 * Lets an operator change a task's retries, priority or lock duration, even while a worker holds it.
 *
 * - The task's state does not change here. If the new retries make it terminal or reopen it, the caller does that next.
 * - A request to extend the lock changes nothing at all if the task has no lock.
 * - The policy records that the retries were set explicitly. Until then, Camunda 7 clients are told that none are set.
 * - The retries cannot be changed here if the task's contract governs its attempts, and a blocked task cannot be changed at all.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { GOVERNS_ATTEMPTS, lockEnd, IS_INTERRUPTED } from './contract-rules.ts';
import type { TaskPlace } from './tasks.ts';

export interface TaskAdjustment {
  /** Each field that is null leaves the task's value as it is. */
  readonly retries: number | null;
  readonly priority: number | null;
  /** The duration counts from now, and the deadline bounds it. */
  readonly lockDurationMs: number | null;
}

/** Uses `external_task_pkey`. It waits for any turn that has locked the task's row. */
export const ADJUST_TASK: Statement = {
  name: 'adjust_task',
  text: `
UPDATE external_task AS t
SET retries = COALESCE($2::integer, t.retries),
  policy = CASE WHEN $2::integer IS NULL THEN t.policy ELSE t.policy || '{"hasChosenRetries": true}' END,
  priority = COALESCE($3::integer, t.priority),
  lost_locks = CASE WHEN $2::integer IS NULL THEN t.lost_locks ELSE 0 END,
  last_error = COALESCE(t.last_error, CASE WHEN $2::integer = 0 THEN 'an operator set its retries to 0' END),
  visible_at = CASE
    WHEN $4::double precision IS NULL THEN t.visible_at
    ELSE ${lockEnd(`now() + $4::double precision * interval '1 millisecond'`)}
  END
WHERE t.id = $1::uuid
  AND ($4::double precision IS NULL OR (t.lock_owner IS NOT NULL AND t.visible_at > now()))
  AND ($2::integer IS NULL OR NOT ${GOVERNS_ATTEMPTS})
  AND t.state <> 'blocked'
  AND NOT ${IS_INTERRUPTED}
RETURNING t.channel, t.instance_id AS "instanceId", t.state = 'failed' AS "isTerminal"`,
};

type Adjusted = TaskPlace & { readonly isTerminal: boolean };

/** Returns null if the task is missing, blocked or interrupted, has no lock to extend, or has a contract that fixes its retries. */
export async function adjustTask(
  connection: Connection,
  taskId: string,
  { retries, priority, lockDurationMs }: TaskAdjustment,
): Promise<Adjusted | null> {
  const [row] = await connection.run<Adjusted>(ADJUST_TASK, [taskId, retries, priority, lockDurationMs]);
  return row ?? null;
}
