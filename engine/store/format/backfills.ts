/** Stores the progress of each backfill (`engine/scheduler/backfill-loop.ts`). A migration inserts its row, and its last pass deletes it. */
import type { Connection, Statement } from '../driver/database.ts';
import { returningFirst, returningRows } from '../driver/returning.ts';

/** One pass of a backfill over a table, in the order of the ids. */
export interface BackfillPass {
  readonly name: string;
  readonly afterId: string;
  /** Rows that have not changed since this time are already filled. */
  readonly since: Date;
  readonly nextSince: Date;
  /** The pass is the last one, because no older replica can write unfilled rows any more. */
  readonly isLast: boolean;
}

/**
 * Reserves a due backfill for one batch, and begins a pass if none is under way. The reservation only saves double work, and
 * ends by itself if the replica dies. A row has the time at which its transaction began, so passes overlap by a minute.
 */
export const TAKE_BACKFILL: Statement = {
  name: 'take_backfill',
  text: `
UPDATE backfill
SET due_at = now() + interval '10 seconds',
  after_id = COALESCE(after_id, '00000000-0000-0000-0000-000000000000'),
  next_since = CASE WHEN after_id IS NULL THEN date_trunc('second', now()) - interval '1 minute' ELSE next_since END,
  is_last = CASE WHEN after_id IS NULL THEN format <= (SELECT number FROM database_format) ELSE is_last END
WHERE name = (
  SELECT name FROM backfill WHERE name = ANY ($1::text[]) AND due_at <= now() ORDER BY due_at LIMIT 1 FOR UPDATE SKIP LOCKED)
RETURNING name, after_id AS "afterId", since, next_since AS "nextSince", is_last AS "isLast"`,
};

export const takeBackfill = returningFirst<BackfillPass, [names: string[]]>(TAKE_BACKFILL);

/**
 * Records a batch's progress. $4 is its last id, or null at the end of the pass. $5 is false if it missed a row, which the next
 * pass must then cover. The pause between passes grows: it is a tenth of the time since the migration.
 */
export const ADVANCE_BACKFILL: Statement = {
  name: 'advance_backfill',
  text: `
WITH done AS (
  DELETE FROM backfill
  WHERE (name, after_id, next_since) = ($1::text, $2::uuid, $3::timestamptz) AND $4::uuid IS NULL AND $5::boolean AND is_last
  RETURNING name
)
UPDATE backfill
SET after_id = $4::uuid,
  is_last = is_last AND $5::boolean,
  next_since = CASE WHEN $5::boolean THEN next_since ELSE since END,
  since = CASE WHEN $4::uuid IS NULL AND $5::boolean THEN next_since ELSE since END,
  due_at = now() + CASE WHEN $4::uuid IS NULL THEN GREATEST(interval '2 seconds', (now() - created_at) / 10) ELSE interval '0' END
WHERE (name, after_id, next_since) = ($1::text, $2::uuid, $3::timestamptz) AND NOT EXISTS (SELECT FROM done)`,
};

export interface FilledBatch {
  /** The id is null if the table has no more rows. */
  readonly lastId: string | null;
  /** This is false if a row could not be filled now. */
  readonly isWhole: boolean;
}

export async function advanceBackfill(
  connection: Connection,
  { name, afterId, nextSince }: BackfillPass,
  { lastId, isWhole }: FilledBatch,
): Promise<void> {
  await connection.run(ADVANCE_BACKFILL, [name, afterId, nextSince, lastId, isWhole]);
}

export interface PendingBackfill {
  readonly name: string;
  /** The backfill's first pass is done, so only rows that older replicas write may still lack values. */
  readonly hasPassed: boolean;
  readonly dueInMs: number;
}

export const LIST_BACKFILLS: Statement = {
  name: 'list_backfills',
  text: `
SELECT name, since > 'epoch' AS "hasPassed", (extract(epoch FROM due_at - now()) * 1000)::double precision AS "dueInMs"
FROM backfill
ORDER BY name`,
};

export const listBackfills = returningRows<PendingBackfill>(LIST_BACKFILLS);
