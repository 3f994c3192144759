/** Finds the jobs that a cancellation ends. */
import type { Statement } from '../driver/database.ts';
import { returningIds } from '../driver/returning.ts';

/** Uses `external_task_instance`, `run_step_pkey`. */
export const FIND_CANCELLABLE_JOBS: Statement = {
  name: 'find_cancellable_jobs',
  text: `
SELECT t.id
FROM external_task AS t
WHERE t.instance_id = $1::uuid
  AND ($2::uuid IS NULL OR t.id = $2::uuid)
  AND (t.state <> 'failed' OR (SELECT s.outcome FROM run_step AS s WHERE s.id = t.id) IS DISTINCT FROM 'CANCELLED')`,
};

/** Returns the ids of the run's tasks that are not cancelled yet. A null `stepId` stands for all jobs. */
export const findCancellableJobs =
  returningIds<[runId: string, stepId: string | null]>(FIND_CANCELLABLE_JOBS);
