/**
 * Adding jobs to runs and ending them. Every statement here needs the run's lock.
 *
 * S1 A job has a task from its beginning until it has succeeded or is skipped.
 * S2 A waiting job is released when the job before it reaches the status that it waits for. It is skipped when that can
 *    no longer happen. A failed job can be replayed, so a job that waits for its success goes on waiting.
 */
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { TaskResult } from '../../ports/task-completion.ts';
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { RowParameters } from '../driver/row-parameters.ts';

/** The element of a job's task. No element of a model has such an id. */
export const JOB_ELEMENT = '(step)';

export const AFTER_STATUSES = ['SUCCEEDED', 'FAILED'] as const;

export interface JobDependency {
  readonly stepId: string;
  readonly status: (typeof AFTER_STATUSES)[number];
}

export type JobOutcome = 'SUCCEEDED' | 'EXHAUSTED' | 'CANCELLED' | 'SKIPPED';

export interface KnownJob {
  readonly id: string;
  readonly runId: string;
  readonly idempotencyKey: string;
  readonly channel: string;
  /** A key from a header holds only for this channel. It is null for a key that holds for the whole run. */
  readonly keyChannel: string | null;
  readonly inputHash: string | null;
  /** The time that the request has named. It is null for a derived key, and for a job of release 0.7.0 or earlier. */
  readonly askedTime: string | null;
  /** Release 0.2.0 added the job. */
  readonly isLegacy?: boolean;
}

/** Uses `run_step_key`. */
export const FIND_JOBS_BY_KEY: Statement = {
  name: 'find_jobs_by_key',
  text: `
SELECT s.id, k.run_id AS "runId", k.idempotency_key AS "idempotencyKey", s.channel, s.key_channel AS "keyChannel",
  s.input_hash AS "inputHash", s.asked_time AS "askedTime", s.terms -> 'policyVersion' IS NULL AS "isLegacy"
FROM unnest($1::uuid[], $2::text[]) AS k (run_id, idempotency_key)
CROSS JOIN LATERAL (
  SELECT id, channel, key_channel, input_hash, asked_time, terms
  FROM run_step
  WHERE run_step.run_id = k.run_id AND run_step.idempotency_key = k.idempotency_key
  OFFSET 0
) AS s`,
};

export function findJobsByKey(
  runner: StatementRunner,
  keys: readonly Pick<KnownJob, 'runId' | 'idempotencyKey'>[],
): Promise<readonly KnownJob[]> {
  return runner.run<KnownJob>(FIND_JOBS_BY_KEY, [
    keys.map((key) => key.runId),
    keys.map((key) => key.idempotencyKey),
  ]);
}

export interface JobStanding {
  readonly id: string;
  readonly runId: string;
  /** The outcome is null while the job has an open task. */
  readonly outcome: JobOutcome | null;
  readonly isDebounced: boolean;
}

/** Uses the primary keys. */
export const READ_JOB_OUTCOMES: Statement = {
  name: 'read_job_outcomes',
  text: `
SELECT s.id, s.run_id AS "runId", s.debounce_since IS NOT NULL AS "isDebounced",
  CASE WHEN (SELECT t.state FROM external_task AS t WHERE t.id = s.id) IS DISTINCT FROM 'open' THEN s.outcome END AS outcome
FROM run_step AS s
WHERE s.id = ANY ($1::uuid[])`,
};

export const readJobOutcomes = returningRows<JobStanding, [ids: readonly string[]]>(READ_JOB_OUTCOMES);

export interface NewJob extends KnownJob {
  readonly position: number;
  readonly after: JobDependency | null;
  /** Says when the job starts. A skipped job gets no task. */
  readonly start: 'now' | 'waiting' | 'skipped';
  /** These come from `storedTerms`. */
  readonly terms: Partial<TaskTerms>;
  readonly maxAttempts: number;
}

const NEW_JOBS = new RowParameters<NewJob>({
  id: ['uuid', (job) => job.id],
  run_id: ['uuid', (job) => job.runId],
  position: ['integer', (job) => job.position],
  idempotency_key: ['text', (job) => job.idempotencyKey],
  channel: ['text', (job) => job.channel],
  after_id: ['uuid', (job) => job.after?.stepId ?? null],
  after_status: ['text', (job) => job.after?.status ?? null],
  start: ['text', (job) => job.start],
  terms: ['jsonb', (job) => JSON.stringify(job.terms)],
  max_attempts: ['integer', (job) => job.maxAttempts],
  key_channel: ['text', (job) => job.keyChannel],
  input_hash: ['text', (job) => job.inputHash],
  asked_time: ['text', (job) => job.askedTime],
});

/** Uses `run_pkey`. */
export const INSERT_JOBS: Statement = {
  name: 'insert_jobs',
  text: `
WITH added AS (
  INSERT INTO run_step (id, run_id, position, idempotency_key, channel, after_id, after_status, is_waiting, terms,
    max_attempts, key_channel, input_hash, asked_time, outcome, ended_at)
  SELECT s.id, s.run_id, s.position, s.idempotency_key, s.channel, s.after_id, s.after_status, s.start = 'waiting', s.terms,
    s.max_attempts, s.key_channel, s.input_hash, s.asked_time,
    CASE WHEN s.start = 'skipped' THEN 'SKIPPED' END, CASE WHEN s.start = 'skipped' THEN now() END
  FROM ${NEW_JOBS.text('many').rows} AS s
  RETURNING run_id, position
)
UPDATE run
SET step_count = (SELECT max(a.position) FROM added AS a WHERE a.run_id = run.id), updated_at = now()
WHERE id = ANY ($${NEW_JOBS.parameterCount + 1}::uuid[])`,
};

export function reportSkipped(runner: StatementRunner, channel: string): void {
  runner.report?.({ kind: 'jobEnded', channel, outcome: 'SKIPPED', seconds: null });
}

/** @param grownRunIds the runs whose rows must count their new jobs. The run of a single job has counted it already. */
export function insertJobs(
  runner: StatementRunner,
  jobs: readonly NewJob[],
  grownRunIds: readonly string[],
): Promise<unknown> {
  for (const { channel, start } of jobs) {
    runner.report?.({ kind: 'jobAdded', channel });
    if (start === 'skipped') reportSkipped(runner, channel);
  }
  return runner.run(INSERT_JOBS, [...NEW_JOBS.values('many', jobs), grownRunIds]);
}

/** Uses `external_task_pkey`. A held task does not keep its deployment from retiring, so the run is recorded as a caller of it. */
export const HOLD_JOBS: Statement = {
  name: 'hold_jobs',
  text: `
WITH held AS (
  UPDATE external_task
  SET held = true
  WHERE id = ANY ($1::uuid[])
  RETURNING deployment_id, instance_id
)
INSERT INTO instance_call (deployment_id, instance_id)
SELECT DISTINCT deployment_id, instance_id
FROM held
ON CONFLICT DO NOTHING`,
};

export const holdJobs = returningNothing<[ids: readonly string[]]>(HOLD_JOBS);

export interface JobTime {
  readonly delayMs: number | null;
  readonly runAtMs: number | null;
}

/** Uses `external_task_pkey`. A held task keeps its delay for `RELEASE_JOBS`, because that is when the delay begins. */
export const DELAY_JOBS: Statement = {
  name: 'delay_jobs',
  text: `
UPDATE external_task AS t
SET visible_at = GREATEST(now(), now() + d.delay_ms * interval '1 millisecond', to_timestamp(d.run_at_ms / 1000)),
  policy = CASE WHEN t.held AND d.delay_ms > 0 THEN t.policy || jsonb_build_object('delayMs', d.delay_ms) ELSE t.policy END
FROM unnest($1::uuid[], $2::double precision[], $3::double precision[]) AS d (id, delay_ms, run_at_ms)
WHERE t.id = ANY ($1::uuid[])
  AND t.id = d.id
RETURNING t.channel, (EXTRACT(EPOCH FROM t.visible_at - now()) * 1000)::double precision AS "dueInMs"`,
};

export interface DelayedJob {
  readonly channel: string;
  readonly dueInMs: number;
}

/** Sets when new tasks are due. Run it after the statements that insert and hold them. */
export const delayJobs = returningRows<
  DelayedJob,
  [tasks: readonly { readonly id: string; readonly time: JobTime | null }[]]
>(DELAY_JOBS, {
  bind: (tasks) => [
    tasks.map(({ id }) => id),
    tasks.map(({ time }) => time?.delayMs ?? null),
    tasks.map(({ time }) => time?.runAtMs ?? null),
  ],
});

export interface EndedJob {
  readonly id: string;
  readonly runId: string;
  readonly outcome: Exclude<JobOutcome, 'SKIPPED'>;
  readonly attempts: number;
  readonly result: Pick<TaskResult, 'contentType' | 'body'> | null;
}

const ENDED_JOBS = new RowParameters<EndedJob>({
  id: ['uuid', (job) => job.id],
  outcome: ['text', (job) => job.outcome],
  attempts: ['integer', (job) => job.attempts],
  content_type: ['text', (job) => job.result?.contentType ?? null],
  result: ['bytea', (job, cipher) => cipher.seal(job.result?.body ?? null, job.id)],
});

/** Uses the primary key. */
export const END_JOBS: Statement = {
  name: 'end_jobs',
  text: `
UPDATE run_step AS s
SET outcome = e.outcome, attempts = e.attempts, content_type = e.content_type, result = e.result, ended_at = now(),
  is_waiting = s.is_waiting AND e.outcome <> 'SUCCEEDED'
FROM ${ENDED_JOBS.text('many').rows} AS e
WHERE s.id = ANY ($1::uuid[])
  AND s.id = e.id
RETURNING s.channel, s.outcome, date_part('epoch', now() - s.created_at) AS seconds`,
};

const waitingFor = (job: string): string => `
  CROSS JOIN LATERAL (
    SELECT s.id, s.after_status
    FROM run_step AS s
    WHERE s.after_id = ${job} AND s.is_waiting
    OFFSET 0
  ) AS next`;

/** Uses `run_step_waiting` and the primary keys (S2). */
export const RELEASE_JOBS: Statement = {
  name: 'release_jobs',
  text: `
WITH RECURSIVE told AS (
  SELECT next.id, e.has_succeeded, (next.after_status = 'SUCCEEDED') = e.has_succeeded AS is_met
  FROM unnest($1::uuid[], $2::boolean[]) AS e (id, has_succeeded)${waitingFor('e.id')}
),
skipped AS (
  SELECT id
  FROM told
  WHERE has_succeeded AND NOT is_met
  UNION ALL
  SELECT next.id
  FROM skipped${waitingFor('skipped.id')}
),
dropped AS (
  DELETE FROM external_task
  WHERE id = ANY (ARRAY(SELECT id FROM skipped))
  RETURNING channel
),
noted AS (
  UPDATE run_step
  SET is_waiting = false,
    outcome = CASE WHEN id IN (SELECT id FROM skipped) THEN 'SKIPPED' ELSE outcome END,
    ended_at = CASE WHEN id IN (SELECT id FROM skipped) THEN now() ELSE ended_at END
  WHERE id = ANY (ARRAY(SELECT id FROM told WHERE is_met UNION ALL SELECT id FROM skipped))
),
released AS (
  UPDATE external_task
  SET held = false,
    visible_at = GREATEST(visible_at, now(), now() + (policy ->> 'delayMs')::double precision * interval '1 millisecond')
  WHERE id = ANY (ARRAY(SELECT id FROM told WHERE is_met))
  RETURNING channel, state
)
SELECT channel, count(*)::integer AS count, false AS "isSkipped"
FROM released
WHERE state = 'open'
GROUP BY channel
UNION ALL
SELECT channel, 1, true
FROM dropped`,
};

/**
 * Records how jobs have ended. Run it after the statements that removed their tasks or made them terminal. It issues all its
 * statements before it awaits any, and returns the number of tasks that became fetchable on each channel.
 */
export async function endJobs(
  runner: StatementRunner,
  jobs: readonly EndedJob[],
): Promise<ReadonlyMap<string, number>> {
  if (jobs.length === 0) return new Map();
  const ends = [jobs.map((job) => job.id), jobs.map((job) => job.outcome === 'SUCCEEDED')];
  const [ended, following] = await Promise.all([
    runner.run<{ channel: string; outcome: JobOutcome; seconds: number }>(
      END_JOBS,
      ENDED_JOBS.values('many', jobs, runner.cipher),
    ),
    runner.run<{ channel: string; count: number; isSkipped: boolean }>(RELEASE_JOBS, ends),
  ]);
  for (const job of ended) runner.report?.({ kind: 'jobEnded', ...job });
  for (const { channel, isSkipped } of following) if (isSkipped) reportSkipped(runner, channel);
  const released = following.filter(({ isSkipped }) => !isSkipped);
  return new Map(released.map(({ channel, count }) => [channel, count]));
}

/** Uses the primary keys. */
export const REOPEN_JOB: Statement = {
  name: 'reopen_job',
  text: `
WITH kept AS (
  INSERT INTO instance_call (deployment_id, instance_id)
  SELECT deployment_id, instance_id
  FROM external_task
  WHERE id = $1::uuid AND held
  ON CONFLICT DO NOTHING
)
UPDATE run_step AS s
SET channel = t.channel, terms = t.policy -> 'contract', max_attempts = t.failures + t.retries
FROM external_task AS t
WHERE s.id = $1::uuid AND t.id = $1::uuid`,
};

/** Copies a replayed task's channel and terms to its job. Run it after the statements that replay the task. */
export const reopenJob = returningNothing<[id: string]>(REOPEN_JOB);
