/** Purges expired runs, with their jobs, their remaining tasks and their resolved incidents. */
import type { Statement } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import {
  CUTOFF,
  firstRange,
  isExpired,
  RANGE,
  reaching,
  type Purge,
  type Purged,
} from '../maintenance/purge-walk.ts';

/** This condition holds for a run `r` if a worker has one of its tasks, or can get one. */
const HAS_WORK = `EXISTS (SELECT FROM external_task AS t WHERE t.instance_id = r.id AND t.state <> 'failed' AND NOT t.held OFFSET 0)`;

/** This condition holds for a run `r` that waits for a person. */
const HAS_INCIDENT = `EXISTS (SELECT FROM incident AS i WHERE i.instance_id = r.id AND num_nulls(i.resolved_at) = 1 OFFSET 0)`;

const MAY_GO = `NOT ${HAS_WORK} AND NOT ${HAS_INCIDENT}`;

/** Builds the statement that locks whole runs of a range, until they have $5 rows of runs and jobs together. */
const locking = (time: string, isOfKind: string, mayGo: string): string => `
WITH seen AS MATERIALIZED (
  SELECT id, position, sum(step_count + 1) OVER (ROWS UNBOUNDED PRECEDING) - step_count - 1 < $5::integer AS fits
  FROM (
    SELECT id, ${time} AS position, step_count
    FROM run
    WHERE ${isOfKind} AND ${isExpired(time)}
    ORDER BY ${time}
    ${RANGE}
  ) AS expired
)
SELECT ARRAY(
    SELECT r.id
    FROM run AS r
    WHERE r.id = ANY (ARRAY(SELECT id FROM seen WHERE fits)) AND (${mayGo}) IS TRUE
    FOR UPDATE OF r SKIP LOCKED)::text[] AS ids,
  count(*) FILTER (WHERE fits) AS "seenCount", count(*) = $2::integer OR bool_and(fits) IS FALSE AS "hasMore",
  ${reaching('max(position) FILTER (WHERE fits)')}
FROM seen`;

/** Uses `run_ended`. */
export const LOCK_ENDED_RUNS: Statement = {
  name: 'lock_ended_runs',
  text: locking('ended_at', 'true', `r.ended_at <= ${CUTOFF}`),
};

/** Uses `run_idle`, `external_task_instance` and `incident_instance`. It walks by creation, because an index on `updated_at` would slow every job. */
export const LOCK_IDLE_RUNS: Statement = {
  name: 'lock_idle_runs',
  text: locking(
    'created_at',
    'num_nonnulls(ended_at) = 0',
    `r.ended_at IS NULL AND r.updated_at <= ${CUTOFF} AND ${MAY_GO}`,
  ),
};

/** Uses the indexes by run. A run is kept if one of its tasks has been retried, or has failed, since the run was selected. */
export const DELETE_RUNS: Statement = {
  name: 'delete_runs',
  text: `
WITH gone AS (
  DELETE FROM run AS r
  WHERE r.id = ANY ($1::uuid[]) AND ${MAY_GO}
  RETURNING r.id, r.step_count
),
steps AS (DELETE FROM run_step WHERE run_id = ANY (ARRAY(SELECT id FROM gone))),
tasks AS (DELETE FROM external_task WHERE instance_id = ANY (ARRAY(SELECT id FROM gone))),
incidents AS (DELETE FROM incident WHERE instance_id = ANY (ARRAY(SELECT id FROM gone))),
events AS (DELETE FROM instance_event WHERE instance_id = ANY (ARRAY(SELECT id FROM gone))),
calls AS (DELETE FROM instance_call WHERE instance_id = ANY (ARRAY(SELECT id FROM gone)))
SELECT COALESCE(sum(step_count + 1), 0)::integer AS deleted, count(*) AS "runCount"
FROM gone`,
};

/** Uses `external_task_instance`. */
export const LOCK_RUN_TASKS: Statement = {
  name: 'lock_run_tasks',
  text: `
SELECT count(*) AS count
FROM (SELECT FROM external_task WHERE instance_id = ANY ($1::uuid[]) FOR UPDATE) AS locked`,
};

type LockedRuns = Omit<Purged, 'deleted' | 'kept'> & { readonly ids: string[]; readonly seenCount: number };

/** The purge needs a transaction. Its limit and its count of deleted rows are of runs and jobs together. */
function purgeOfRuns(lock: Statement): Purge {
  return async (transaction, retentionMs, limit, { from, offset, count } = firstRange(limit)) => {
    const values = [retentionMs, count, offset, from, limit];
    const { ids, seenCount, ...walked } = onlyRow(await transaction.run<LockedRuns>(lock, values));
    if (ids.length === 0) return { deleted: 0, kept: seenCount, ...walked };
    const [, gone] = await Promise.all([
      transaction.run(LOCK_RUN_TASKS, [ids]),
      transaction.run<{ deleted: number; runCount: number }>(DELETE_RUNS, [ids]),
    ]);
    const { deleted, runCount } = onlyRow(gone);
    return { deleted, kept: seenCount - runCount, ...walked };
  };
}

/** Purges the runs that have succeeded. */
export const purgeEndedRuns = purgeOfRuns(LOCK_ENDED_RUNS);

/** Purges the runs that have not succeeded, have neither work nor an open incident, and have not changed during the retention. */
export const purgeIdleRuns = purgeOfRuns(LOCK_IDLE_RUNS);
