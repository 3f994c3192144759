/** Tells which times of schedules and timer starts have run. The migration `paused-times` explains how far back that is known. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { onlyRow, returningNothing, returningRows } from '../driver/returning.ts';
import type { InboxKey } from '../instances/inbox.ts';

/** A schedule, or a process with timer starts. It is the same in every version, and after it was deleted and set again. */
export interface TimeOwner {
  readonly tenant: string;
  readonly module: string;
  readonly kind: 'schedule' | 'process';
  readonly name: string;
}

/** Returns the key that the commit of a run records. `timer` tells the timers of one process apart. */
export function timeKey({ tenant, module, kind, name }: TimeOwner, atMs: number, timer = ''): InboxKey {
  return { tenant, module, channel: `/times/${wholeMs(atMs)}/${kind}/${name}`, dedupKey: timer };
}

/** Drops the microseconds of a due time. The database's time may read back a fraction of one early. */
export function wholeMs(atMs: number): number {
  return Math.floor(Math.round(atMs * 1000) / 1000);
}

/** Uses `inbox_pkey`, the primary key of `forgotten_time`, and the unique index of `schedule`. */
export const READ_PAST_TIME = {
  name: 'read_past_time',
  text: `
SELECT asked.at > now() AS "isFuture",
  (asked.at <= f.format_8_at) IS TRUE AS "isBeforeRecords",
  (asked.at <= f.held_at) IS TRUE AS "isBeforeHold",
  EXISTS (
    SELECT FROM forgotten_time AS t
    WHERE t.tenant = $1::text AND t.module = $2::text AND t.name IN ($3::text || '/' || $4::text, $3::text || '/')
      AND t.until_ms >= $5::bigint
      AND (t.name <> 'schedule/' OR asked.at <= (
        SELECT s.created_at FROM schedule AS s WHERE s.tenant = $1::text AND s.module = $2::text AND s.name = $4::text))
  ) AS "isForgotten",
  ARRAY(SELECT dedup_key FROM inbox WHERE tenant = $1::text AND module = $2::text AND channel = $6::text) AS timers
FROM database_format AS f, to_timestamp($5::bigint::double precision / 1000) AS asked (at)`,
};

export interface PastTime {
  readonly isFuture: boolean;
  /** A release that records no times may have run this one. */
  readonly isBeforeRecords: boolean;
  /** The database may have been restored since this time. */
  readonly isBeforeHold: boolean;
  /** The key of this time, or of a later one, has been deleted. */
  readonly isForgotten: boolean;
  /** These timers of the owner have run at this time. */
  readonly timers: readonly string[];
}

export async function readPastTime(
  runner: StatementRunner,
  owner: TimeOwner,
  atMs: number,
): Promise<PastTime> {
  const { tenant, module, kind, name } = owner;
  const values = [tenant, module, kind, name, wholeMs(atMs), timeKey(owner, atMs).channel];
  return onlyRow(await runner.run<PastTime>(READ_PAST_TIME, values));
}

/** The table has one row. */
export const NOTE_HOLD = {
  name: 'note_hold',
  text: `
UPDATE database_format
SET held_at = now()`,
};

export const noteHold = returningNothing(NOTE_HOLD);

/** Uses the primary key. */
export const FORGET_START_TIMES = {
  name: 'forget_start_times',
  text: `
INSERT INTO forgotten_time AS t (tenant, module, name, until_ms)
VALUES ($1::text, $2::text, 'process/' || $3::text, $4::bigint)
ON CONFLICT (tenant, module, name) DO UPDATE SET until_ms = GREATEST(t.until_ms, excluded.until_ms)`,
};

/** Notes that the times of a process up to `untilMs` may have run without leaving a key. */
export const forgetStartTimes =
  returningNothing<[tenant: string, module: string, processId: string, untilMs: number]>(FORGET_START_TIMES);

/** Scans the dead letters, whose number is limited. Only an operator's command runs it. */
export const FIND_TIMER_LETTERS = {
  name: 'find_timer_letters',
  text: `
SELECT id
FROM dead_letter
WHERE kind = 'timer' AND tenant = $1::text AND module = $2::text AND process_id = $3::text
  AND created_at >= to_timestamp($4::double precision / 1000) - interval '1 minute'
ORDER BY created_at
LIMIT 1`,
};

/** Finds the first refused timer start of a process since a time. The minute covers a commit that began before that time. */
export const findTimerLetters = returningRows<
  { readonly id: string },
  [tenant: string, module: string, processId: string, atMs: number]
>(FIND_TIMER_LETTERS);
