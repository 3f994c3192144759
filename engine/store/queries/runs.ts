/** Reads runs and their jobs for operators and producers. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningFirst, returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import type { JobDependency, JobOutcome } from '../runs/jobs.ts';
import { JOB_TERMS } from '../runs/stored-terms.ts';
import { WORKER_ID } from '../tasks/lock-owner.ts';
import { readEndedPage } from './ended-list.ts';
import { whereFiltered, type FilterOf, indexedIdSuffix, isIndexedSuffix } from './filters.ts';
import {
  decodeCursor,
  DIGITS_PART,
  encodeCursor,
  readLargePage,
  type Page,
  type PageRequest,
} from './list.ts';
import { rowsInScope, tenantsOf, type Scoped } from './scope.ts';
import { among, type Walk } from './walks.ts';

export const RUN_STATUSES = lists.runs.status.type;

export interface RunRow {
  readonly id: string;
  readonly name: string;
  readonly tenant: string;
  readonly module: string;
  readonly status: (typeof RUN_STATUSES)[number];
  readonly isFinished: boolean;
  readonly stepCount: number;
  readonly createdAt: Date;
  readonly updatedAt: Date;
  readonly endedAt: Date | null;
}

/** SQL for a run's status. It tests `state <> 'open'`, so that the planner looks tasks up by run and not among all failed tasks. */
const STATUS = `CASE
    WHEN ended_at IS NOT NULL THEN 'SUCCEEDED'
    WHEN EXISTS (SELECT FROM external_task AS t WHERE t.instance_id = run.id AND t.state <> 'open' OFFSET 0) THEN 'FAILED'
    ELSE 'RUNNING'
  END`;

const RUN_COLUMNS = `id, name, tenant, module, ${STATUS} AS status, is_finished AS "isFinished", step_count AS "stepCount",
  created_at AS "createdAt", updated_at AS "updatedAt", ended_at AS "endedAt"`;

/** Uses the primary key and `external_task_instance`. */
export const READ_RUN: Statement = {
  name: 'read_run',
  text: `
SELECT ${RUN_COLUMNS}
FROM run
WHERE id = $1::uuid`,
};

export const readRun = returningFirst<RunRow, [id: string]>(READ_RUN);

export type RunFilter = Scoped & FilterOf<typeof lists.runs>;

export const LISTED_RUN_STATUSES = [...RUN_STATUSES, 'WAITING', 'SKIPPED'] as const;

export interface ListedRun extends RunRow {
  /** This is the status, unless all open jobs wait for their time, or all jobs were skipped. */
  readonly detailedStatus: (typeof LISTED_RUN_STATUSES)[number];
}

const DETAILED_STATUS = `CASE
    WHEN ended_at IS NOT NULL AND step_count > 0 AND NOT EXISTS (
      SELECT FROM run_step AS s WHERE s.run_id = run.id AND s.outcome IS DISTINCT FROM 'SKIPPED' OFFSET 0
    ) THEN 'SKIPPED'
    WHEN ended_at IS NULL AND (
      SELECT bool_and(t.state = 'open' AND (t.held OR (t.generation = 0 AND t.visible_at > now())))
      FROM external_task AS t
      WHERE t.instance_id = run.id
    ) THEN 'WAITING'
    ELSE ${STATUS}
  END AS "detailedStatus"`;

/** Lists runs, newest first, or with `endedAfter` the latest end first. Uses the primary key, `run_short_id`, or the indexes by tenant. */
export function listRuns(database: Database, filter: RunFilter, page: PageRequest): Promise<Page<ListedRun>> {
  const columns = database.knex.raw(`${RUN_COLUMNS}, ${DETAILED_STATUS}`);
  const builder = rowsInScope(database, 'run', filter.scope).select(columns);
  whereFiltered(builder, filter, lists.runs, {
    endedAfter: null,
    idSuffix: indexedIdSuffix('run'),
    status: (status) =>
      status === 'SUCCEEDED'
        ? ['ended_at IS NOT NULL']
        : [`ended_at IS NULL AND ${STATUS} = ?::text`, status],
  });
  const isNarrow = isIndexedSuffix(filter.idSuffix);
  const query = { list: 'list_runs', table: 'run', builder, page, isNarrow, walks: runWalks(filter) };
  if (filter.endedAfter) return readEndedPage<ListedRun>(database, query, filter.endedAfter);
  return readLargePage<ListedRun>(database, query, 'desc');
}

function runWalks({ scope, tenant, status = null }: RunFilter): Walk[] | undefined {
  const keys = { tenant: among(tenant ?? tenantsOf(scope)) };
  const open = { table: 'run', index: 'run_open_by_tenant', where: 'isfinite(ended_at) IS NULL', keys };
  const ended = { table: 'run', index: 'run_ended_by_tenant', where: 'num_nonnulls(ended_at) > 0', keys };
  if (status !== null) return [status === 'SUCCEEDED' ? ended : open];
  return keys.tenant === null ? undefined : [open, ended];
}

export const JOB_STATUSES = [
  'WAITING',
  'QUEUED',
  'RUNNING',
  'RETRY_SCHEDULED',
  'SUCCEEDED',
  'EXHAUSTED',
  'CANCELLED',
  'SKIPPED',
] as const;

export interface JobRow {
  readonly id: string;
  readonly position: number;
  readonly channel: string;
  readonly idempotencyKey: string;
  readonly status: 'WAITING' | 'QUEUED' | 'RUNNING' | 'RETRY_SCHEDULED' | JobOutcome;
  readonly after: JobDependency | null;
  readonly replacedBy: { readonly id: string; readonly runId: string } | null;
  readonly attempts: number;
  readonly maxAttempts: number;
  /** A worker can get the job from this time on. It is null if the job runs, waits for another, or has ended. */
  readonly dueAt: Date | null;
  readonly terms: TaskTerms;
  readonly lastError: string | null;
  /** The type is null if the job has no result. */
  readonly contentType: string | null;
  /** This is null if the job has no result, or if the result is too long for a list. */
  readonly result: Uint8Array | null;
  readonly createdAt: Date;
  readonly endedAt: Date | null;
}

const selectJobs = (result: string): string => `
SELECT s.id, s.position, s.channel, s.idempotency_key AS "idempotencyKey",
  CASE
    WHEN t.state IS DISTINCT FROM 'open' THEN s.outcome
    WHEN t.held THEN 'WAITING'
    WHEN t.lock_owner IS NOT NULL THEN 'RUNNING'
    WHEN t.visible_at > now() AND t.generation = 0 THEN 'WAITING'
    WHEN t.visible_at > now() THEN 'RETRY_SCHEDULED'
    ELSE 'QUEUED'
  END AS status,
  CASE WHEN s.after_id IS NOT NULL THEN json_build_object('stepId', s.after_id, 'status', s.after_status) END AS after,
  s.replaced_by AS "replacedBy",
  COALESCE(t.generation, s.attempts) AS attempts, GREATEST(s.max_attempts, t.failures + t.retries) AS "maxAttempts",
  CASE WHEN t.state = 'open' AND NOT t.held AND t.lock_owner IS NULL THEN t.visible_at END AS "dueAt",
  ${JOB_TERMS} AS terms,
  t.last_error AS "lastError", s.content_type AS "contentType", ${result} AS result, s.created_at AS "createdAt",
  CASE WHEN t.state IS DISTINCT FROM 'open' THEN s.ended_at END AS "endedAt"
FROM run_step AS s
LEFT JOIN LATERAL (
  SELECT state, held, lock_owner, visible_at, generation, failures, retries, last_error
  FROM external_task
  WHERE id = s.id
  OFFSET 0
) AS t ON true`;

const openJobs = opening<JobRow>((job) => job.id, ['lastError', 'result']);

/** Uses the primary keys. `IS TRUE` keeps the planner off the indexes by run. */
export const READ_JOB: Statement = {
  name: 'read_job',
  text: `${selectJobs('s.result')}
WHERE s.id = $2::uuid AND (s.run_id = $1::uuid) IS TRUE`,
};

export async function readJob(database: Database, runId: string, id: string): Promise<JobRow | null> {
  return openJobs(database.cipher, await database.run<JobRow>(READ_JOB, [runId, id]))[0] ?? null;
}

/** Longer results are left out of a list. */
export const MAX_LISTED_RESULT_BYTES = 8_192;

/** Uses `run_step_position`. It reads results that are a little longer too, because encryption adds to their size. */
export const LIST_JOBS: Statement = {
  name: 'list_jobs',
  text: `${selectJobs(`CASE WHEN octet_length(s.result) <= ${MAX_LISTED_RESULT_BYTES + 100} THEN s.result END`)}
WHERE s.run_id = $1::uuid AND s.position > $2::bigint AND ($4::text[] IS NULL OR s.channel = ANY ($4::text[]))
ORDER BY s.position
LIMIT $3::integer`,
};

/** Lists jobs in the order in which they were added. If `channels` is null, it lists those of all channels. */
export async function listJobs(
  database: Database,
  runId: string,
  channels: readonly string[] | null,
  { limit, cursor }: PageRequest,
): Promise<Page<JobRow>> {
  const [after = '0'] = cursor === null ? [] : decodeCursor('list_jobs', cursor, [DIGITS_PART]);
  const found = await database.run<JobRow>(LIST_JOBS, [runId, after, limit + 1, channels]);
  const rows = openJobs(database.cipher, found.slice(0, limit)).map((job) =>
    (job.result?.length ?? 0) > MAX_LISTED_RESULT_BYTES ? { ...job, result: null } : job,
  );
  const nextCursor = found.length > limit ? encodeCursor('list_jobs', [String(rows.at(-1)?.position)]) : null;
  return { rows, nextCursor };
}

export interface Execution {
  readonly taskId: string;
  readonly attempt: number;
  readonly channel: string;
  readonly status: string;
  readonly workerId: string;
  readonly error: string | null;
  readonly endedAt: Date;
}

/** Uses `task_attempt_pkey`. */
export const LIST_EXECUTIONS: Statement = {
  name: 'list_executions',
  text: `
SELECT asked.id AS "taskId", a.generation AS attempt, a.channel, a.status, ${WORKER_ID} AS "workerId", a.error,
  a.ended_at AS "endedAt"
FROM unnest($1::uuid[]) AS asked (id)
CROSS JOIN LATERAL (
  SELECT generation, channel, status, lock_owner, error, ended_at
  FROM task_attempt
  WHERE task_id = asked.id
  ORDER BY generation DESC
  LIMIT $2::integer
) AS a
ORDER BY a.generation`,
};

/** Lists the last `limit` ended attempts of each task, oldest first. */
export const listExecutions = returningRows<Execution, [taskIds: readonly string[], limit: number]>(
  LIST_EXECUTIONS,
  { open: opening<Execution>((row) => row.taskId, ['error']) },
);
