/**
 * Lets a job take the place of an earlier one with its debounce key.
 *
 * A transaction locks the keys, then the waiting tasks, and then the runs. A turn also takes a task before its run, so the two
 * cannot deadlock. The key needs a lock of its own, because its first job finds no row to lock.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Statement } from '../driver/database.ts';
import { reportSkipped, type DelayedJob } from './jobs.ts';

export interface Debounce {
  readonly key: string;
  readonly maxWaitMs: number;
}

/** Holds if no worker has ever had the task. It avoids `state = 'open'`, so that the planner uses the primary key. */
const HAS_NOT_BEGUN = `generation = 0 AND state NOT IN ('failed', 'blocked')`;

/** The locks are taken in one order, so that two batches cannot deadlock. */
export const LOCK_DEBOUNCE_KEYS: Statement = {
  name: 'lock_debounce_keys',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.debounceKey('hash')})
FROM (SELECT DISTINCT hashtext(key) AS hash FROM unnest($1::text[]) AS key ORDER BY hash) AS sorted`,
};

/** Uses `run_step_debounce` and `external_task_pkey`. */
export const LOCK_REPLACEABLE_JOBS: Statement = {
  name: 'lock_replaceable_jobs',
  text: `
SELECT s.run_id AS "runId", t.id AS "taskId"
FROM run_step AS s
LEFT JOIN LATERAL (SELECT id FROM external_task WHERE id = s.id AND ${HAS_NOT_BEGUN} FOR UPDATE) AS t ON true
WHERE s.debounce_key = ANY ($1::text[])`,
};

/** Locks each key and its latest job against workers and other replicas. Returns those jobs' runs, which the caller must lock. */
export async function lockDebounceKeys(runner: StatementRunner, keys: readonly string[]): Promise<string[]> {
  const [, latest] = await Promise.all([
    runner.run(LOCK_DEBOUNCE_KEYS, [keys]),
    runner.run<{ runId: string }>(LOCK_REPLACEABLE_JOBS, [keys]),
  ]);
  return latest.map(({ runId }) => runId);
}

/** Uses `run_step_debounce` and the primary keys. */
export const REPLACE_JOB: Statement = {
  name: 'replace_job',
  text: `
WITH dropped AS (
  DELETE FROM external_task
  WHERE id = (SELECT id FROM run_step WHERE debounce_key = $3::text) AND ${HAS_NOT_BEGUN}
  RETURNING id
),
replaced AS (
  UPDATE run_step
  SET debounce_key = NULL, outcome = 'SKIPPED', ended_at = now(),
    replaced_by = jsonb_build_object('id', $1::uuid, 'runId', $2::uuid)
  WHERE id = (SELECT id FROM dropped)
  RETURNING debounce_since
),
begun AS (
  UPDATE run_step
  SET debounce_key = NULL
  WHERE debounce_key = $3::text AND NOT EXISTS (SELECT FROM dropped)
),
latest AS (
  UPDATE run_step
  SET debounce_key = $3::text, debounce_since = COALESCE((SELECT debounce_since FROM replaced), now())
  WHERE id = $1::uuid
  RETURNING debounce_since
)
UPDATE external_task
SET visible_at = LEAST(visible_at, (SELECT debounce_since FROM latest) + $4::double precision * interval '1 millisecond')
WHERE id = $1::uuid
RETURNING channel, GREATEST(EXTRACT(EPOCH FROM visible_at - now()) * 1000, 0)::double precision AS "dueInMs",
  EXISTS (SELECT FROM replaced) AS "hasReplaced"`,
};

/** Makes a new job the latest of its key, and skips the one before unless that has begun. Send it after `delayJobs`. */
export async function replaceJob(
  runner: StatementRunner,
  ...values: [id: string, runId: string, key: string, maxWaitMs: number]
): Promise<readonly DelayedJob[]> {
  const jobs = await runner.run<DelayedJob & { hasReplaced: boolean }>(REPLACE_JOB, values);
  for (const { channel, hasReplaced } of jobs) if (hasReplaced) reportSkipped(runner, channel);
  return jobs;
}
