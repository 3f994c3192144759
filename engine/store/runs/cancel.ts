/** Cancelling steps: a task becomes terminal without an incident, and keeps its input for a replay. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';

/** Tasks `t` of the run $1 that are not cancelled yet: the step $2, or all if that is null. */
const CANCELLABLE = `t.instance_id = $1::uuid
    AND ($2::uuid IS NULL OR t.id = $2::uuid)
    AND (t.state <> 'failed' OR (SELECT s.outcome FROM run_step AS s WHERE s.id = t.id) IS DISTINCT FROM 'CANCELLED')`;

/** Uses `external_task_instance`, `incident_instance` and the primary keys. An attempt that is under way ends as a lost one. */
export const CANCEL_STEP_TASKS: Statement = {
  name: 'cancel_step_tasks',
  text: `
WITH taken AS MATERIALIZED (
  SELECT t.id, t.generation, t.tenant, t.module, t.channel, t.lock_owner, t.lock_token_hash
  FROM external_task AS t
  WHERE ${CANCELLABLE}
  FOR UPDATE OF t SKIP LOCKED
),
cancelled AS (
  UPDATE external_task
  SET state = 'failed', failed_at = COALESCE(failed_at, now()), retries = 0, lost_locks = 0,
    lock_owner = NULL, lock_token_hash = NULL, locked_at = NULL, last_error = COALESCE(last_error, 'it was cancelled')
  WHERE id = ANY (ARRAY(SELECT id FROM taken))
),
interrupted AS (
  INSERT INTO task_attempt (task_id, generation, status, tenant, module, channel, instance_id, lock_owner, token_hash,
    error, retries, ended_at)
  SELECT id, generation, 'lost', tenant, module, channel, $1::uuid, lock_owner, lock_token_hash,
    'it was cancelled while it ran, so its effect may or may not have happened', 0, now()
  FROM taken
  WHERE lock_owner IS NOT NULL
  ON CONFLICT DO NOTHING
),
resolved AS (
  UPDATE incident
  SET resolved_at = COALESCE(resolved_at, now())
  WHERE instance_id = $1::uuid AND subject_id IN (SELECT id FROM taken)
),
wanted AS MATERIALIZED (
  SELECT t.id
  FROM external_task AS t
  WHERE ${CANCELLABLE}
)
SELECT wanted.id, taken.generation AS attempts
FROM wanted
LEFT JOIN taken ON taken.id = wanted.id`,
};

/** Returns the steps that were to be cancelled. `attempts` is null for one whose row a turn has: it is left as it was. */
export function cancelStepTasks(
  runner: StatementRunner,
  runId: string,
  stepId: string | null,
): Promise<readonly { readonly id: string; readonly attempts: number | null }[]> {
  return runner.run(CANCEL_STEP_TASKS, [runId, stepId]);
}
