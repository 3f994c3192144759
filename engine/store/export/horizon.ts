/**
 * The horizon is a time before which no further instance can end, so an export may pass it for good.
 *
 * An instance gets the time at which its transaction began, and appears only when that commits. So an export raises the horizon,
 * and then waits for the writers that may have read the old one.
 *
 * H1 A writer never gives an instance an end before the horizon that its statement sees (`END_TIME`).
 * H2 That statement holds its table's lock from before it reads the horizon until its commit is visible. Every role can see the
 *    lock, also behind a pooler. A session that only reads, such as `pg_dump`, is not waited for.
 * H3 The horizon rises with each export, even if the clock stands still or goes back.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { EngineError } from '../../../base/engine-error.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningFirst, returningOne, returningRows } from '../driver/returning.ts';

/** SQL for the time at which an instance ends in this statement. */
export const END_TIME = 'GREATEST(now(), (SELECT at FROM export_horizon WHERE is_only_row))';

/** SQL for a time in microseconds since 1970. A position in milliseconds could skip rows. */
export const microsecondsOf = (time: string): string =>
  `((extract(epoch FROM date_trunc('second', ${time}))::bigint * 1000000) + extract(microseconds FROM ${time})::bigint % 1000000)`;

/** SQL for the time that a parameter gives in microseconds since 1970. */
export const timeOf = (parameter: string): string =>
  `(timestamptz 'epoch' + ${parameter}::bigint * interval '1 microsecond')`;

/** A commit takes milliseconds, and the server ends a stalled one after ten seconds by default. */
const MAX_WAIT_MS = 15_000;
const MAX_PAUSE_MS = 250;

export interface Horizon {
  readonly databaseId: string;
  readonly atUs: number;
}

/** Uses the primary key. */
export const RAISE_HORIZON: Statement = {
  name: 'raise_horizon',
  text: `
INSERT INTO export_horizon (at)
VALUES (now() + interval '1 microsecond')
ON CONFLICT (is_only_row) DO UPDATE SET at = GREATEST(export_horizon.at + interval '1 microsecond', excluded.at)
RETURNING database_id AS "databaseId", ${microsecondsOf('at')} AS "atUs"`,
};

/** Uses the primary key. */
export const READ_HORIZON: Statement = {
  name: 'read_horizon',
  text: `
SELECT database_id AS "databaseId", ${microsecondsOf('at')} AS "atUs"
FROM export_horizon
WHERE is_only_row`,
};

/** Returns null before the database's first export. */
export const readHorizon = returningFirst<Horizon>(READ_HORIZON);

/** An instance that is deleted at its end may be written to `deleted_end` alone. */
export const LIST_END_WRITERS: Statement = {
  name: 'list_end_writers',
  text: `
SELECT virtualtransaction AS id, pid
FROM pg_locks
WHERE locktype = 'relation' AND mode = 'RowExclusiveLock' AND granted
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND relation IN (to_regclass('instance'), to_regclass('deleted_end'))`,
};

const listEndWriters = returningRows<{ readonly id: string; readonly pid: number | null }>(LIST_END_WRITERS);

/**
 * Raises the horizon to the present, and returns it once every end before it is visible. No writer waits for this.
 * @throws EngineError SUTRA.EXPORT.COMMIT_PENDING
 */
export async function settleHorizon(database: Database): Promise<Horizon> {
  const horizon = await returningOne<Horizon>(RAISE_HORIZON)(database);
  const deadline = performance.now() + MAX_WAIT_MS;
  let writers = await listEndWriters(database);
  for (let pauseMs = 2; writers[0] !== undefined; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
    if (performance.now() > deadline) {
      const message = `a transaction that writes instances has been open for more than ${MAX_WAIT_MS / 1000} s (pid ${String(writers[0].pid)})`;
      throw new EngineError('SUTRA.EXPORT.COMMIT_PENDING', message);
    }
    await pause(pauseMs);
    const open = new Set((await listEndWriters(database)).map(({ id }) => id));
    writers = writers.filter(({ id }) => open.has(id));
  }
  return horizon;
}
