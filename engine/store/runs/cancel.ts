/** Finds the steps that a cancellation ends. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';

/** Uses `external_task_instance`, `run_step_pkey`. */
export const FIND_CANCELLABLE_STEPS: Statement = {
  name: 'find_cancellable_steps',
  text: `
SELECT t.id
FROM external_task AS t
WHERE t.instance_id = $1::uuid
  AND ($2::uuid IS NULL OR t.id = $2::uuid)
  AND (t.state <> 'failed' OR (SELECT s.outcome FROM run_step AS s WHERE s.id = t.id) IS DISTINCT FROM 'CANCELLED')`,
};

/** The ids of the run's tasks that are not cancelled yet. @param stepId null: of all steps */
export async function findCancellableSteps(
  runner: StatementRunner,
  runId: string,
  stepId: string | null,
): Promise<readonly string[]> {
  const rows = await runner.run<{ readonly id: string }>(FIND_CANCELLABLE_STEPS, [runId, stepId]);
  return rows.map(({ id }) => id);
}
