/**
 * The timer table: one row for each timer wait of a live instance.
 *
 * R1 A timer fires in the commit that deletes its row, so it fires once.
 * R2 Whether a timer is due is decided by the database's clock alone.
 * R3 A `held` timer (its instance is failed or paused) is not due until it is released.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningCount, returningNothing, returningOne, returningRows } from '../driver/returning.ts';
import { notSetAside, returningDue } from './set-aside.ts';

export interface TimerKey {
  readonly instanceId: string;
  readonly waitId: number;
}

export interface TimerRow extends TimerKey {
  readonly elementId: string;
  /** Milliseconds since the epoch by the database's clock. */
  readonly dueAtMs: number;
  /** This part of the snapshot holds the wait, if any part does. */
  readonly partId: number | null;
}

function keyValues(keys: readonly TimerKey[]): readonly unknown[] {
  return [keys.map((key) => key.instanceId), keys.map((key) => key.waitId)];
}

export const INSERT_TIMERS = {
  name: 'insert_timers',
  text: `
INSERT INTO timer (instance_id, wait_id, element_id, due_at, part_id)
SELECT r.instance_id, r.wait_id, r.element_id, to_timestamp(r.due_at_ms / 1000), r.part_id
FROM unnest($1::uuid[], $2::integer[], $3::text[], $4::double precision[], $5::integer[])
  AS r (instance_id, wait_id, element_id, due_at_ms, part_id)`,
};

export async function insertTimers(connection: StatementRunner, rows: readonly TimerRow[]): Promise<void> {
  await connection.run(INSERT_TIMERS, [
    ...keyValues(rows),
    rows.map((row) => row.elementId),
    rows.map((row) => row.dueAtMs),
    rows.map((row) => row.partId),
  ]);
}

/** Uses `timer_pkey`. The timer belongs to no element, and is not held, so it also gives a failed instance a turn. */
export const WAKE_INSTANCE = {
  name: 'wake_instance',
  text: `
INSERT INTO timer (instance_id, wait_id, element_id, due_at)
VALUES ($1::uuid, $2::integer, '', now())
ON CONFLICT DO NOTHING`,
};

export const wakeInstance = returningNothing<[instanceId: string, waitId: number]>(WAKE_INSTANCE);

/**
 * Finds the rows by `timer_pkey`, and deletes them by `ctid`. With a plain join, a plan that was made for an empty table would
 * read all timers of each instance, and an instance may have thousands.
 */
export const DELETE_TIMERS = {
  name: 'delete_timers',
  text: `
DELETE FROM timer AS t
USING unnest($1::uuid[], $2::integer[]) AS k (instance_id, wait_id)
CROSS JOIN LATERAL (
  SELECT kept.ctid
  FROM timer AS kept
  WHERE kept.instance_id = k.instance_id AND kept.wait_id = k.wait_id
  OFFSET 0
) AS found
WHERE t.ctid = found.ctid
RETURNING t.instance_id`,
};

export const deleteTimers = returningCount(DELETE_TIMERS, { bind: keyValues });

/** Uses `timer_pkey`. */
export const RELEASE_TIMERS = {
  name: 'release_timers',
  text: `
UPDATE timer AS t
SET held = false
FROM unnest($1::uuid[], $2::integer[]) AS k (instance_id, wait_id)
CROSS JOIN LATERAL (
  SELECT kept.ctid
  FROM timer AS kept
  WHERE kept.instance_id = k.instance_id AND kept.wait_id = k.wait_id
  OFFSET 0
) AS found
WHERE t.ctid = found.ctid
RETURNING t.instance_id`,
};

/** Lets single timers of failed instances fire. Send it after the statement that holds all their timers. */
export const releaseTimers = returningCount(RELEASE_TIMERS, { bind: keyValues });

/**
 * Uses `timer_pkey`, and cannot use `timer_due`, whose predicate is `NOT held`. Reads the clock of this moment,
 * not of the transaction's start: the transaction may have begun before the timer came due.
 */
export const LOCK_TIMERS = {
  name: 'lock_timers',
  text: `
SELECT k.instance_id AS "instanceId", k.wait_id AS "waitId", due.part_id AS "partId"
FROM unnest($1::uuid[], $2::integer[]) AS k (instance_id, wait_id)
CROSS JOIN LATERAL (
  SELECT t.part_id
  FROM timer AS t
  WHERE t.instance_id = k.instance_id AND t.wait_id = k.wait_id
    AND t.held IS NOT TRUE
    AND t.due_at <= clock_timestamp()
  FOR UPDATE SKIP LOCKED
) AS due`,
};

export interface LockedTimer extends TimerKey {
  /** This part of the snapshot holds the wait, if any part does. */
  readonly partId: number | null;
}

/** Locks and returns the timers that are due, are not held, and are not locked by another transaction. */
export const lockTimers = returningRows<LockedTimer, [keys: readonly TimerKey[]]>(LOCK_TIMERS, {
  bind: keyValues,
});

/** Uses `timer_pkey`. Tells a timer that is locked elsewhere (present) from one that has fired or was cleared. */
export const TIMERS_EXIST = {
  name: 'timers_exist',
  text: `
SELECT k.instance_id AS "instanceId", k.wait_id AS "waitId"
FROM unnest($1::uuid[], $2::integer[]) AS k (instance_id, wait_id)
CROSS JOIN LATERAL (
  SELECT
  FROM timer AS t
  WHERE t.instance_id = k.instance_id AND t.wait_id = k.wait_id
  OFFSET 0
) AS present`,
};

export const timersExist = returningRows<TimerKey, [keys: readonly TimerKey[]]>(TIMERS_EXIST, {
  bind: keyValues,
});

/** The subquery hides the time from the planner. If statistics told it that hardly a row is due, it might sort all that are. */
export const IS_DUE = 'due_at <= (SELECT now())';

/**
 * Uses `timer_due`. Outside a transaction the row locks end with the statement. They only serve to skip the timers that a turn is
 * firing.
 */
const selectDue = (filter: string): string => `
SELECT instance_id AS "instanceId", wait_id AS "waitId",
  (extract(epoch FROM now() - due_at) * 1000)::double precision AS "lateMs"
FROM timer
WHERE ${IS_DUE} AND NOT held${filter}
ORDER BY due_at
LIMIT $1::integer
FOR UPDATE SKIP LOCKED`;

export const DUE_TIMERS = { name: 'due_timers', text: selectDue('') };

const IS_NOT_SET_ASIDE = notSetAside('$2', 'instance_id', "instance_id || ' ' || wait_id");

export const DUE_TIMERS_EXCEPT = {
  name: 'due_timers_except',
  text: selectDue(` AND ${IS_NOT_SET_ASIDE}`),
};

export interface DueTimer extends TimerKey {
  /** The timer has been due for this long. */
  readonly lateMs: number;
}

/** Reads at most `limit` due timers that no turn holds, the longest due first. */
export const dueTimers = returningDue<DueTimer>(DUE_TIMERS, DUE_TIMERS_EXCEPT);

const isRecent = (parameter: string): string =>
  `due_at >= now() - ${parameter}::double precision * interval '1 millisecond'`;

export const DUE_TIMERS_FROM_POSITION = {
  name: 'due_timers_from_position',
  text: selectDue(` AND ${IS_NOT_SET_ASIDE} AND ${isRecent('$3')}`),
};

/** Returns the key by which a caller excludes a timer from `dueTimers`. An instance's id excludes all its timers. */
export function timerKeyText({ instanceId, waitId }: TimerKey): string {
  return `${instanceId} ${waitId}`;
}

/** Selects a `NextTimer`. Uses the table's index of due times, twice. */
export const selectNextDue = (table: string, andAlso = ''): string => `
SELECT (extract(epoch FROM now()) * 1000)::double precision AS "nowMs",
  EXISTS (SELECT FROM ${table} WHERE due_at <= now() ${andAlso}) AS "isOneDue",
  (
    SELECT (extract(epoch FROM due_at) * 1000)::double precision
    FROM ${table}
    WHERE due_at > now() ${andAlso}
    ORDER BY due_at
    LIMIT 1
  ) AS "nextDueAtMs"`;

export const NEXT_TIMER_DUE = { name: 'next_timer_due', text: selectNextDue('timer', 'AND NOT held') };

export interface NextTimer {
  /** The database's clock as the statement began. */
  readonly nowMs: number;
  /** A timer is already due. Another transaction may hold it, or it became due after the last poll. */
  readonly isOneDue: boolean;
  /** The next timer that is not yet due falls due at this time, if there is one. */
  readonly nextDueAtMs: number | null;
}

/** Call this outside a transaction, because `now()` does not advance inside one. */
export const nextTimerDue = returningOne<NextTimer>(NEXT_TIMER_DUE);

export const NEXT_TIMER_FROM_POSITION = {
  name: 'next_timer_from_position',
  text: selectNextDue(
    'timer',
    `AND NOT held AND ${isRecent('$1')} AND due_at <= now() + $2::double precision * interval '1 millisecond'`,
  ),
};

/** The reads of one kind of due rows. Those from a position leave out the rows that have been due for longer than `maxLateMs`. */
export interface DueReads<Row> {
  due(runner: StatementRunner, limit: number, setAside: readonly string[]): Promise<readonly Row[]>;
  dueFromPosition(
    runner: StatementRunner,
    limit: number,
    setAside: readonly string[],
    maxLateMs: number,
  ): Promise<readonly Row[]>;
  next(runner: StatementRunner): Promise<NextTimer>;
  /** It looks only so far ahead, because cancelled timers and ended locks leave dead rows there too. */
  nextFromPosition(runner: StatementRunner, maxLateMs: number, maxAheadMs: number): Promise<NextTimer>;
}

export const timerReads: DueReads<DueTimer> = {
  due: dueTimers,
  dueFromPosition: returningRows(DUE_TIMERS_FROM_POSITION),
  next: nextTimerDue,
  nextFromPosition: returningOne(NEXT_TIMER_FROM_POSITION),
};
