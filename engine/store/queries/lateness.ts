/** Reads how long the oldest due row of each of the engine's loops has waited, whatever keeps it. */
import { returningRows } from '../driver/returning.ts';

const first = (column: string, rows: string, order = column): string =>
  `SELECT ${column} FROM ${rows} ORDER BY ${order} LIMIT 1`;

const IS_OFFERED = `state = 'open' AND (deadline IS NULL OR deadline > now())`;

const FIRST_DELIVERY = `
    WITH RECURSIVE used (name) AS (
      (${first('transport', `outbox WHERE state = 'open'`)})
      UNION ALL
      SELECT (${first('transport', `outbox WHERE state = 'open' AND transport > used.name`)}) FROM used WHERE name IS NOT NULL)
    SELECT min(next.visible_at)
    FROM used
    CROSS JOIN LATERAL (${first('visible_at', `outbox WHERE ${IS_OFFERED} AND transport = used.name`)}) AS next`;

/** Each query selects the time at which the first row was due. All large tables but `send_queue` are read by their loop's index. */
const DUE_SINCE = {
  timers: first('due_at', 'timer WHERE NOT held'),
  'timer-starts': first('due_at', 'start_timer'),
  schedules: first('due_at', 'schedule'),
  signals: first('created_at', 'signal_delivery WHERE NOT held', 'id'),
  deliveries: FIRST_DELIVERY,
  'expired-locks': first('t.visible_at', 'external_task AS t WHERE t.lock_owner IS NOT NULL'),
  buffer: first('created_at', 'buffer_check', 'id'),
  'sql-sends': 'SELECT min(created_at) FROM send_queue',
  // An operation that has paused itself has a code. One that a person has paused has none.
  operations: `SELECT min(updated_at) FROM operation WHERE state = 'running' OR (state = 'paused' AND code IS NOT NULL)`,
  // A backfill is meant to repeat until the database has its format.
  upgrade: 'SELECT min(created_at) FROM backfill WHERE format <= (SELECT number FROM database_format)',
};

export const READ_LATENESS = {
  name: 'read_lateness',
  text: `
SELECT work, GREATEST(date_part('epoch', now() - since), 0) AS seconds
FROM (VALUES
  ${Object.entries(DUE_SINCE)
    .map(([work, query]) => `('${work}', (${query}))`)
    .join(',\n  ')}
) AS due (work, since)`,
};

export interface Lateness {
  readonly work: keyof typeof DUE_SINCE;
  /** This is 0 if no row is due. */
  readonly seconds: number;
}

export const readLateness = returningRows<Lateness>(READ_LATENESS);
