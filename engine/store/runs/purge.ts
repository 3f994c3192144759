/** Purges expired runs, with their steps and their remaining tasks and incidents. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import type { RowRange } from '../maintenance/purge.ts';

/** This condition holds for a run `r` if a worker has one of its tasks, or can get one. */
const HAS_WORK = `EXISTS (SELECT FROM external_task AS t WHERE t.instance_id = r.id AND t.state <> 'failed' AND NOT t.held OFFSET 0)`;

const ago = (parameter: string): string =>
  `now() - ${parameter}::double precision * interval '1 millisecond'`;

/** Uses `run_ended` and `external_task_instance`. */
export const LOCK_EXPIRED_RUNS: Statement = {
  name: 'lock_expired_runs',
  text: `
SELECT id
FROM (
  SELECT r.id, sum(r.step_count + 1) OVER (ROWS UNBOUNDED PRECEDING) - r.step_count - 1 AS rows_before
  FROM (
    SELECT r.id, r.step_count
    FROM run AS r
    WHERE r.ended_at <= ${ago('$1')}
      OR (r.ended_at IS NULL AND r.updated_at <= ${ago('$2')} AND NOT ${HAS_WORK})
    LIMIT $5::integer OFFSET $4::integer
    FOR UPDATE OF r SKIP LOCKED
  ) AS r
) AS expired
WHERE rows_before < $3::integer`,
};

/** Uses the indexes by run. A run is kept if one of its tasks has been retried since the run was selected. */
export const DELETE_RUNS: Statement = {
  name: 'delete_runs',
  text: `
WITH gone AS (
  DELETE FROM run AS r
  WHERE r.id = ANY ($1::uuid[]) AND NOT ${HAS_WORK}
  RETURNING r.id, r.step_count
),
steps AS (DELETE FROM run_step WHERE run_id = ANY (ARRAY(SELECT id FROM gone))),
tasks AS (DELETE FROM external_task WHERE instance_id = ANY (ARRAY(SELECT id FROM gone))),
incidents AS (DELETE FROM incident WHERE instance_id = ANY (ARRAY(SELECT id FROM gone))),
calls AS (DELETE FROM instance_call WHERE instance_id = ANY (ARRAY(SELECT id FROM gone)))
SELECT COALESCE(sum(step_count + 1), 0)::integer AS deleted
FROM gone`,
};

/** Uses `external_task_instance`. */
export const LOCK_RUN_TASKS: Statement = {
  name: 'lock_run_tasks',
  text: `
SELECT count(*) AS count
FROM (SELECT FROM external_task WHERE instance_id = ANY ($1::uuid[]) FOR UPDATE) AS locked`,
};

export interface RunRetention {
  readonly retentionMs: number;
  /** A run that has not succeeded is kept this long after its last change. */
  readonly idleRetentionMs: number;
}

/** Deletes whole runs until they have `limit` rows of runs and steps together, and returns that number. */
export async function purgeRuns(
  transaction: StatementRunner,
  retention: RunRetention,
  limit: number,
  range: RowRange = { offset: 0, count: limit },
): Promise<number> {
  const values = [retention.retentionMs, retention.idleRetentionMs, limit, range.offset, range.count];
  const ids = (await transaction.run<{ id: string }>(LOCK_EXPIRED_RUNS, values)).map(({ id }) => id);
  if (ids.length === 0) return 0;
  await transaction.run(LOCK_RUN_TASKS, [ids]);
  return (await transaction.run<{ deleted: number }>(DELETE_RUNS, [ids]))[0]?.deleted ?? 0;
}
