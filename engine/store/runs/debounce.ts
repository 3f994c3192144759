/**
 * Replaces or cancels the waiting job of an application's key. `debounce` and `replace` share these keys.
 *
 * A transaction locks the keys, then the waiting tasks, and then the runs. A turn also takes a task before its run, so the two
 * cannot deadlock. The key needs a lock of its own, because its first job finds no row to lock.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Statement } from '../driver/database.ts';
import { returningFirst } from '../driver/returning.ts';
import { reportSkipped, type DelayedJob } from './jobs.ts';

export interface Debounce {
  readonly key: string;
  /** This is null for a job with `replace`, which keeps its own time. */
  readonly maxWaitMs: number | null;
}

/** Returns the key if the job has `replace`, and null if it has `debounce` or neither. */
export function replaceKeyOf(debounce: Debounce | null | undefined): string | null {
  return debounce?.maxWaitMs === null ? debounce.key : null;
}

/** A job is `ENDED` if it was cancelled or has failed before any worker had it. */
export const UNCHANGED_OUTCOMES = ['BEGUN', 'ENDED', 'NOT_FOUND'] as const;

/** What a request did to the latest job of its key, or why it did nothing. */
export interface KeyOutcome {
  readonly outcome: 'REPLACED' | 'MOVED' | 'CANCELLED' | (typeof UNCHANGED_OUTCOMES)[number];
  readonly job: { readonly id: string; readonly runId: string } | null;
}

/** SQL for the `KeyOutcome` of a row of `run_step`. */
const keyOutcome = (outcome: string): string =>
  `jsonb_build_object('outcome', ${outcome}, 'job', jsonb_build_object('id', run_step.id, 'runId', run_step.run_id))`;

const UNCHANGED = keyOutcome(`CASE
    WHEN COALESCE((SELECT t.generation FROM external_task AS t WHERE t.id = run_step.id), run_step.attempts) > 0 THEN 'BEGUN'
    ELSE 'ENDED'
  END`);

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

export interface LockedJob {
  readonly runId: string;
  /** This is null unless the job still waits for its first worker. */
  readonly taskId: string | null;
}

/** Locks each key and its latest job against workers and other replicas. Returns those jobs, whose runs the caller must lock. */
export async function lockDebounceKeys(
  runner: StatementRunner,
  keys: readonly string[],
): Promise<readonly LockedJob[]> {
  const [, latest] = await Promise.all([
    runner.run(LOCK_DEBOUNCE_KEYS, [keys]),
    runner.run<LockedJob>(LOCK_REPLACEABLE_JOBS, [keys]),
  ]);
  return latest;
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
  RETURNING debounce_since, ${keyOutcome(`'REPLACED'`)} AS found
),
begun AS (
  UPDATE run_step
  SET debounce_key = NULL
  WHERE debounce_key = $3::text AND NOT EXISTS (SELECT FROM dropped)
  RETURNING ${UNCHANGED} AS found
),
latest AS (
  UPDATE run_step
  SET debounce_key = $3::text, debounce_since = COALESCE((SELECT debounce_since FROM replaced), now()),
    previous = CASE WHEN $4::double precision IS NULL THEN
      COALESCE((SELECT found FROM replaced), (SELECT found FROM begun), '{"outcome": "NOT_FOUND", "job": null}')
    END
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
  ...values: [id: string, runId: string, key: string, maxWaitMs: number | null]
): Promise<readonly DelayedJob[]> {
  const jobs = await runner.run<DelayedJob & { hasReplaced: boolean }>(REPLACE_JOB, values);
  for (const { channel, hasReplaced } of jobs) if (hasReplaced) reportSkipped(runner, channel);
  return jobs;
}

/** Uses the primary key. */
export const READ_PREVIOUS_JOB: Statement = {
  name: 'read_previous_job',
  text: `
SELECT previous
FROM run_step
WHERE id = $1::uuid`,
};

export const readPreviousJob = returningFirst<{ readonly previous: KeyOutcome | null }, [id: string]>(
  READ_PREVIOUS_JOB,
);

/** Uses `run_step_debounce` and `external_task_pkey`. */
export const READ_KEY_HOLDER: Statement = {
  name: 'read_key_holder',
  text: `
SELECT ${UNCHANGED} AS unchanged
FROM run_step
WHERE debounce_key = $1::text`,
};

/** Reads the latest job of a key. `unchanged` is the answer if that job does not wait. */
export const readKeyHolder = returningFirst<{ readonly unchanged: KeyOutcome }, [key: string]>(
  READ_KEY_HOLDER,
);

/** Uses the primary keys. The job keeps its key, so that a later request learns what became of it. */
export const DROP_JOB: Statement = {
  name: 'drop_job',
  text: `
WITH dropped AS (DELETE FROM external_task WHERE id = $1::uuid)
UPDATE run_step
SET outcome = 'SKIPPED', ended_at = now()
WHERE id = $1::uuid`,
};

/** Skips a job whose task `lockDebounceKeys` has locked, and deletes its input. */
export function dropJob(runner: StatementRunner, id: string, channel: string): Promise<unknown> {
  reportSkipped(runner, channel);
  return runner.run(DROP_JOB, [id]);
}
