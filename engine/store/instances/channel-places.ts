/**
 * Keeps the starts of all replicas within a channel's `max-concurrent-instances`. Each live instance of such a channel holds an
 * alias that says so, and triggers keep the number of these aliases in `channel_count`.
 *
 * - Near the limit, a commit holds the channel's lock alone.
 * - While a reserve of places is free, commits share the lock. Each also locks enough blocks of the reserve for its starts, so
 *   together they cannot take more than the reserve.
 * - A full channel refuses without a lock, and the end of an instance takes none.
 * - A copy of the rows may not fit the aliases, as after a restore that has run the triggers. So the aliases are counted once,
 *   and again if the row with that count has been written by another transaction than the one that it names.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Statement } from '../driver/database.ts';
import type { AliasKey } from './aliases.ts';

/** The reserve holds four full batches, or sixteen small ones. All releases must agree on these numbers. */
const BLOCK_COUNT = 16;
const PLACES_IN_BLOCK = 64;
const RESERVE = BLOCK_COUNT * PLACES_IN_BLOCK;

/** The starts of one batch on one channel. */
export interface PlaceRequest {
  readonly key: AliasKey;
  /** The limit of each start. They differ while a deployment changes the limit. */
  readonly maxCounts: readonly number[];
}

const IS_OF_CHANNEL = 'tenant = $1::text AND module = $2::text AND channel = $3::text';
const LOCK_NAME = `$1::text || '/' || $2::text || '/' || $3::text`;

/** Uses the primary key. The count is null until the aliases have been counted. */
export const READ_CHANNEL_PLACES: Statement = {
  name: 'read_channel_places',
  text: `
SELECT CASE WHEN bool_or(counted_by = xmin::text) THEN sum(count)::integer END AS count
FROM channel_count
WHERE ${IS_OF_CHANNEL}`,
};

/** The parameters after the channel are the lowest and the highest limit, and the number of blocks. Locks last until the commit. */
export const LOCK_CHANNEL_PLACES: Statement = {
  name: 'lock_channel_places',
  text: `
SELECT places.count, CASE
  WHEN places.count >= $5::integer THEN 'none'
  WHEN $6::integer = CASE WHEN places.count + ${RESERVE} <= $4::integer THEN (
    SELECT count(*)
    FROM (
      SELECT FROM generate_series(1, ${BLOCK_COUNT}) AS block
      WHERE pg_try_advisory_xact_lock(${advisoryLocks.placeBlock(LOCK_NAME, 'block')})
      LIMIT $6::integer
    ) AS locked
  ) END THEN 'shared' || pg_advisory_xact_lock_shared(${advisoryLocks.channelPlaces(LOCK_NAME)})::text
  ELSE 'alone' || pg_advisory_xact_lock(${advisoryLocks.channelPlaces(LOCK_NAME)})::text
END AS lock
FROM (${READ_CHANNEL_PLACES.text}
) AS places`,
};

/** Uses `alias_pkey`. Writers change the aliases and the other rows together, so the difference stays true. */
export const COUNT_CHANNEL_PLACES: Statement = {
  name: 'count_channel_places',
  text: `
WITH aliases AS (
  SELECT count(*)::integer AS count
  FROM alias
  WHERE tenant = $1::text AND module = $2::text AND name = $4::text AND value = $3::text
), kept AS (
  INSERT INTO channel_count (tenant, module, channel, id, count, counted_by)
  SELECT $1::text, $2::text, $3::text, '00000000-0000-0000-0000-000000000000',
    aliases.count - (SELECT COALESCE(sum(count), 0) FROM channel_count WHERE ${IS_OF_CHANNEL} AND counted_by IS NULL),
    pg_current_xact_id()::xid::text
  FROM aliases
  WHERE NOT EXISTS (SELECT FROM removed_tenant WHERE tenant = $1::text)
  ON CONFLICT (tenant, module, channel, id) DO UPDATE SET count = excluded.count, counted_by = excluded.counted_by
)
SELECT count FROM aliases`,
};

/** Scans the table. The next start on each channel counts its aliases. */
export const FORGET_CHANNEL_COUNTS: Statement = {
  name: 'forget_channel_counts',
  text: `
DELETE FROM channel_count
WHERE counted_by IS NOT NULL`,
};

interface Places {
  readonly count: number | null;
}

/**
 * Takes the locks that the starts need, and returns the number of taken places. Returns null if others have begun to use up the
 * reserve meanwhile. The transaction must then run again, because two that wait to hold a shared lock alone would deadlock.
 */
export async function lockAndCountPlaces(
  runner: StatementRunner,
  { key: { tenant, module, name, value }, maxCounts }: PlaceRequest,
): Promise<number | null> {
  const channel = [tenant, module, value];
  const lowest = Math.min(...maxCounts);
  const blockCount = Math.ceil(maxCounts.length / PLACES_IN_BLOCK);
  const [[before], [after]] = await Promise.all([
    runner.run<Places & { readonly lock: 'none' | 'shared' | 'alone' }>(LOCK_CHANNEL_PLACES, [
      ...channel,
      lowest,
      Math.max(...maxCounts),
      blockCount,
    ]),
    // Only a statement of its own sees what the last holders of the locks have committed.
    runner.run<Places>(READ_CHANNEL_PLACES, channel),
  ]);
  if (before?.lock === 'none') return before.count;
  const count = after?.count ?? null;
  if (before?.lock === 'shared') return count !== null && count + RESERVE <= lowest ? count : null;
  if (count !== null) return count;
  const [counted] = await runner.run<Places>(COUNT_CHANNEL_PLACES, [...channel, name]);
  return counted?.count ?? null;
}
