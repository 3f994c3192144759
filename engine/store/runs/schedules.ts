/** Rows of schedules. Times in milliseconds are the database's, since the epoch. */
import * as lists from '../../../base/operate/list-filters.ts';
import type { Backoff } from '../../../definitions/model/task-contract.ts';
import type { Scope } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database, Statement } from '../driver/database.ts';
import {
  onlyRow,
  returningCount,
  returningFirst,
  returningNothing,
  returningOne,
  returningRows,
} from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { either, whereFiltered, type FilterOf } from '../queries/filters.ts';
import { readLargePage, type Page, type PageRequest } from '../queries/list.ts';
import { inScopeSql, rowsInScope, type Scoped } from '../queries/scope.ts';
import { notSetAside, returningDue } from '../triggers/set-aside.ts';
import { IS_DUE, selectNextDue, type NextTimer } from '../triggers/timers.ts';

export const OVERLAPS = ['allow', 'skip'] as const;

export interface ScheduleName {
  readonly tenant: string;
  readonly module: string;
  readonly name: string;
}

interface ScheduleFields extends ScheduleName {
  readonly cron: string;
  readonly timeZone: string;
  readonly overlap: (typeof OVERLAPS)[number];
  readonly channel: string;
}

export interface StoredSchedule extends ScheduleFields {
  /** The input of each scheduled job, as JSON. */
  readonly input: string;
  /** For each term that is null, the channel's own setting applies. */
  readonly terms: {
    readonly retry: Partial<Backoff> | null;
    readonly timeoutMs: number | null;
    readonly priority: number | null;
    /** This is the scope of the caller who set the schedule. Release 0.3.0 did not store it. */
    readonly reach?: Scope;
    /** The tenant and module that the caller named, or null for each that was left out. Releases before 0.9.0 did not store it. */
    readonly named?: Readonly<Record<'tenant' | 'module', string | null>>;
  };
}

/** Callers see these fields. Like a job's input, a schedule's input is never shown. */
export interface ShownSchedule extends ScheduleFields {
  readonly id: string;
  readonly nextAt: Date | null;
  readonly pausedAt: Date | null;
  readonly lastAt: Date | null;
  readonly lastOutcome: string | null;
  readonly lastRunId: string | null;
  /** So many times in a row have added no job. It is 0 once the job that blocked them has ended. */
  readonly skippedCount: number;
  readonly createdAt: Date;
  readonly updatedAt: Date;
}

const FIELDS = 'id, tenant, module, name, cron, time_zone AS "timeZone", overlap, channel';

/** Uses `external_task_instance`. A job that is out of attempts blocks nothing. */
const isLastOpen = (row: string): string =>
  `EXISTS (SELECT FROM external_task AS t WHERE t.instance_id = ${row}.last_run_id AND t.state <> 'failed' OFFSET 0)`;

const isPaused = (row: string): string => `(${row}.paused_at IS NOT NULL AND ${row}.resumed_at IS NULL)`;

/** The last time was refused, or was skipped for a job that is still open. The first condition matches `schedule_skipping`. */
const isSkipping = (row: string): string =>
  `outcome <> 'ENQUEUED' AND NOT ${isPaused(row)} AND (outcome <> 'SKIPPED' OR (overlap = 'skip' AND ${isLastOpen(row)}))`;

/** Older releases record the outcome, but do not count. */
const SKIPPED_COUNT = 'GREATEST(skipped_count, 1)';

const shown = (
  row: string,
): string => `${FIELDS}, due_at AS "nextAt", last_due_at AS "lastAt", outcome AS "lastOutcome",
  last_run_id AS "lastRunId", created_at AS "createdAt", updated_at AS "updatedAt",
  CASE WHEN ${isPaused(row)} THEN paused_at END AS "pausedAt",
  CASE WHEN ${isSkipping(row)} THEN ${SKIPPED_COUNT} ELSE 0 END AS "skippedCount"`;
const NOW_MS = '(extract(epoch FROM now()) * 1000)::double precision AS "nowMs"';

const isInScope = (parameter: string): string =>
  `(${parameter}::jsonb IS NULL OR ${inScopeSql(parameter, 's', true)})`;
const nameValues = ({ tenant, module, name }: ScheduleName): string[] => [tenant, module, name];
const namedInScope = (name: ScheduleName, scope: Scope): unknown[] => [
  ...nameValues(name),
  scope && JSON.stringify(scope),
];

/** Uses the unique index. */
export const COUNT_OTHER_SCHEDULES: Statement = {
  name: 'count_other_schedules',
  text: `
SELECT count(*)::integer AS count, ${NOW_MS}
FROM schedule
WHERE tenant = $1::text AND module = $2::text AND name <> $3::text`,
};

export const countOtherSchedules = async (runner: StatementRunner, name: ScheduleName) =>
  onlyRow(await runner.run<{ count: number; nowMs: number }>(COUNT_OTHER_SCHEDULES, nameValues(name)));

/** Uses the unique index. An unchanged cron and time zone keep the next due time, so setting a schedule again skips no job. A pause stays. */
export const PUT_SCHEDULE: Statement = {
  name: 'put_schedule',
  text: `
INSERT INTO schedule AS s (tenant, module, name, id, cron, time_zone, overlap, channel, input, terms, due_at)
VALUES ($1::text, $2::text, $3::text, $4::uuid, $5::text, $6::text, $7::text, $8::text, $9::text, $10::jsonb,
  to_timestamp($11::double precision / 1000))
ON CONFLICT (tenant, module, name) DO UPDATE
SET revision = s.revision + 1, cron = excluded.cron, time_zone = excluded.time_zone, overlap = excluded.overlap,
  channel = excluded.channel, input = excluded.input, terms = excluded.terms, updated_at = now(),
  due_at = CASE WHEN ${isPaused('s')} OR (s.cron, s.time_zone) = (excluded.cron, excluded.time_zone) THEN s.due_at ELSE excluded.due_at END
WHERE ${isInScope('$12')}
RETURNING ${shown('s')}`,
};

/** A schedule that is replaced keeps its id. Returns null if the scope does not cover the existing schedule. */
export async function putSchedule(
  runner: StatementRunner,
  schedule: StoredSchedule & { readonly id: string; readonly dueAtMs: number },
  scope: Scope,
): Promise<ShownSchedule | null> {
  const { id, tenant, cron, timeZone, overlap, channel, input, terms, dueAtMs } = schedule;
  const [row] = await runner.run<ShownSchedule>(PUT_SCHEDULE, [
    ...nameValues(schedule),
    id,
    cron,
    timeZone,
    overlap,
    channel,
    runner.cipher.seal(input, tenant),
    JSON.stringify(terms),
    dueAtMs,
    scope && JSON.stringify(scope),
  ]);
  return row ?? null;
}

/** Uses the unique index. It waits if the schedule is firing, so no job is added after the deletion. */
export const DELETE_SCHEDULE: Statement = {
  name: 'delete_schedule',
  text: `
DELETE FROM schedule AS s
WHERE tenant = $1::text AND module = $2::text AND name = $3::text AND ${isInScope('$4')}
RETURNING id`,
};

export const deleteSchedule = returningCount<[ScheduleName, Scope]>(DELETE_SCHEDULE, {
  bind: namedInScope,
});

/** Uses the unique index. It waits if the schedule is firing, so no job is added after the pause has begun. */
export const PAUSE_SCHEDULE: Statement = {
  name: 'pause_schedule',
  text: `
UPDATE schedule AS s
SET revision = revision + 1, due_at = NULL, resumed_at = NULL,
  paused_at = CASE WHEN ${isPaused('s')} THEN paused_at ELSE date_trunc('milliseconds', LEAST(now(), due_at)) END
WHERE tenant = $1::text AND module = $2::text AND name = $3::text AND ${isInScope('$4')}
RETURNING paused_at AS "pausedAt"`,
};

export const pauseSchedule = returningFirst<{ readonly pausedAt: Date }, [ScheduleName, Scope]>(
  PAUSE_SCHEDULE,
  {
    bind: namedInScope,
  },
);

export interface NamedSchedule extends Omit<DueSchedule, 'dueAt'> {
  readonly dueAt: Date | null;
  readonly pausedAt: Date | null;
  readonly resumedAt: Date | null;
  readonly now: Date;
}

/** Uses the unique index. */
export const LOCK_NAMED_SCHEDULE: Statement = {
  name: 'lock_named_schedule',
  text: `
SELECT ${FIELDS}, input, terms, revision::text, due_at AS "dueAt", paused_at AS "pausedAt", resumed_at AS "resumedAt",
  date_trunc('milliseconds', clock_timestamp()) AS now
FROM schedule AS s
WHERE tenant = $1::text AND module = $2::text AND name = $3::text AND ${isInScope('$4')}
FOR UPDATE`,
};

/** Waits for a firing in progress. Outside a transaction it only reads. */
export const lockNamedSchedule = returningFirst<NamedSchedule, [ScheduleName, Scope]>(LOCK_NAMED_SCHEDULE, {
  bind: namedInScope,
  open: opening<NamedSchedule>((row) => row.tenant, ['input']),
});

/** Uses the primary key. */
export const RESUME_SCHEDULE: Statement = {
  name: 'resume_schedule',
  text: `
UPDATE schedule
SET revision = revision + 1, resumed_at = to_timestamp($2::double precision / 1000), due_at = to_timestamp($3::double precision / 1000)
WHERE id = $1::uuid`,
};

export const resumeSchedule =
  returningNothing<[id: string, nowMs: number, nextAtMs: number | null]>(RESUME_SCHEDULE);

/** Uses the primary key. */
export const NOTE_SCHEDULE_RUN: Statement = {
  name: 'note_schedule_run',
  text: `
UPDATE schedule
SET last_run_id = $2::uuid
WHERE id = $1::uuid`,
};

/** Records a run for a given time, so that `overlap: skip` waits for it too. */
export const noteScheduleRun = returningNothing<[id: string, runId: string]>(NOTE_SCHEDULE_RUN);

/** Lists schedules, oldest first. */
export function listSchedules(
  database: Database,
  filter: Scoped & FilterOf<typeof lists.schedules>,
  page: PageRequest,
): Promise<Page<ShownSchedule>> {
  const builder = rowsInScope(database, 'schedule', filter.scope).select(
    database.knex.raw(shown('schedule')),
  );
  const table = 'schedule';
  const skipping = either(isSkipping(table), `(${isSkipping(table)}) IS NOT TRUE`);
  whereFiltered(builder, filter, lists.schedules, { skipping });
  const walks =
    filter.skipping === true
      ? [{ table, index: 'schedule_skipping', where: `outcome <> 'ENQUEUED'` }]
      : undefined;
  return readLargePage<ShownSchedule>(
    database,
    { list: 'list_schedules', table, builder, page, walks },
    'asc',
  );
}

/** Uses `schedule_skipping`. */
export const COUNT_SCHEDULE_SKIPS: Statement = {
  name: 'count_schedule_skips',
  text: `
SELECT tenant, module, channel, max(${SKIPPED_COUNT}) AS "skippedCount"
FROM (SELECT tenant, module, channel, skipped_count FROM schedule AS s WHERE ${isSkipping('s')} OFFSET 0) AS skipping
GROUP BY tenant, module, channel
ORDER BY 4 DESC
LIMIT $1::integer`,
};

/** Returns the highest `skippedCount` of each channel that has a skipping schedule. */
export const countScheduleSkips = returningRows<
  Pick<ShownSchedule, 'tenant' | 'module' | 'channel' | 'skippedCount'>,
  [limit: number]
>(COUNT_SCHEDULE_SKIPS);

/** Uses `schedule_due`. The row locks end with the statement. They only skip schedules that another replica is firing. */
const selectDue = (filter: string): string => `
SELECT id
FROM schedule
WHERE ${IS_DUE}${filter}
ORDER BY due_at
LIMIT $1::integer
FOR UPDATE SKIP LOCKED`;

export const DUE_SCHEDULES: Statement = { name: 'due_schedules', text: selectDue('') };

export const DUE_SCHEDULES_EXCEPT: Statement = {
  name: 'due_schedules_except',
  text: selectDue(` AND ${notSetAside('$2', 'id')}`),
};

export const dueSchedules = returningDue<{ readonly id: string }>(DUE_SCHEDULES, DUE_SCHEDULES_EXCEPT);

export const NEXT_SCHEDULE_DUE: Statement = { name: 'next_schedule_due', text: selectNextDue('schedule') };

export const nextScheduleDue = returningOne<NextTimer>(NEXT_SCHEDULE_DUE);

export interface DueSchedule extends StoredSchedule {
  readonly id: string;
  readonly revision: string;
  readonly dueAt: Date;
}

/** Uses the primary key. */
export const READ_DUE_SCHEDULE: Statement = {
  name: 'read_due_schedule',
  text: `
SELECT ${FIELDS}, input, terms, revision::text, due_at AS "dueAt"
FROM schedule
WHERE id = $1::uuid AND (due_at <= now()) IS TRUE`,
};

export const readDueSchedule = returningFirst<DueSchedule, [id: string]>(READ_DUE_SCHEDULE, {
  open: opening<DueSchedule>((row) => row.tenant, ['input']),
});

/** Uses the unique index. */
export const READ_SCHEDULES_AFTER: Statement = {
  name: 'read_schedules_after',
  text: `
SELECT ${FIELDS}, input, terms
FROM schedule
WHERE tenant = $1::text AND module = $2::text AND name > $3::text
ORDER BY name
LIMIT $4::integer`,
};

/** The inputs are still encrypted, so that a damaged one does not hide the others. */
export const readSchedulesAfter = returningRows<
  StoredSchedule & { readonly id: string },
  [tenant: string, module: string, name: string, limit: number]
>(READ_SCHEDULES_AFTER);

/** Uses the primary key and `external_task_instance`. */
export const LOCK_SCHEDULE: Statement = {
  name: 'lock_schedule',
  text: `
SELECT ${NOW_MS}, ${isLastOpen('s')} AS "isLastOpen", last_run_id AS "lastRunId"
FROM schedule AS s
WHERE id = $1::uuid AND revision = $2::bigint
FOR UPDATE OF s SKIP LOCKED`,
};

/** Returns null if the schedule has changed since it was read, or another transaction has locked it. */
export const lockSchedule = returningFirst<
  { readonly nowMs: number; readonly isLastOpen: boolean; readonly lastRunId: string | null },
  [id: string, revision: string]
>(LOCK_SCHEDULE);

/** Uses the primary key. */
export const MOVE_SCHEDULE: Statement = {
  name: 'move_schedule',
  text: `
UPDATE schedule
SET revision = revision + 1, last_due_at = due_at, due_at = to_timestamp($2::double precision / 1000), outcome = $3::text,
  last_run_id = COALESCE($4::uuid, last_run_id),
  skipped_count = CASE WHEN $3::text = 'ENQUEUED' THEN 0 WHEN outcome = 'ENQUEUED' THEN 1 ELSE skipped_count + 1 END
WHERE id = $1::uuid`,
};

/** Records a firing's outcome and sets the next due time. The transaction must have locked the schedule. */
export const moveSchedule =
  returningNothing<[id: string, nextAtMs: number | null, outcome: string, runId: string | null]>(
    MOVE_SCHEDULE,
  );
