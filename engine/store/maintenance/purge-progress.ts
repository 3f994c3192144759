/** Records how far each purge has come, so that every replica and `sutra db status` can tell how far it is behind. */
import type { Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

/** A purge that has never finished a batch counts as behind from its first attempt. Replicas lock the rows in the same order. */
export const RECORD_PURGE_PROGRESS: Statement = {
  name: 'record_purge_progress',
  text: `
INSERT INTO purge_progress AS p (table_name, done_until)
SELECT n.table_name, now() - COALESCE(n.lag_ms, 0) * interval '1 millisecond'
FROM unnest($1::text[], $2::double precision[]) AS n (table_name, lag_ms)
ORDER BY n.table_name
ON CONFLICT (table_name) DO UPDATE SET done_until = excluded.done_until
WHERE $2[array_position($1, p.table_name)] IS NOT NULL`,
};

/** Takes for each table the time for which its oldest expired row may have been expired, or null to keep the last record. */
export const recordPurgeProgress = returningNothing<[lagsMs: ReadonlyMap<string, number | null>]>(
  RECORD_PURGE_PROGRESS,
  { bind: (lagsMs) => [[...lagsMs.keys()], [...lagsMs.values()]] },
);

export interface PurgeLag {
  readonly table: string;
  readonly lagSeconds: number;
}

export const READ_PURGE_LAGS: Statement = {
  name: 'read_purge_lags',
  text: `
SELECT table_name AS "table", round(extract(epoch FROM now() - done_until))::double precision AS "lagSeconds"
FROM purge_progress
ORDER BY done_until, table_name`,
};

/** Lists the purges, the one that is furthest behind first. */
export const readPurgeLags = returningRows<PurgeLag>(READ_PURGE_LAGS);
