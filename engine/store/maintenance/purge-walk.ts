/**
 * A purge walks through the expired rows of its table, one range at a time. Each range begins at the position that the one before
 * it has reached. So no batch reads again what earlier ones have deleted or had to keep, and none reads more than its range.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';

/** The `count` expired rows that follow the first `offset` ones at or after the position `from`. */
export interface RowRange {
  /** The position is a time, a key or a row address, as text. Null is the start of the table. */
  readonly from: string | null;
  readonly offset: number;
  readonly count: number;
}

export interface Purged {
  readonly deleted: number;
  /** So many rows of the range stay, because they are locked or still needed. */
  readonly kept: number;
  readonly hasMore: boolean;
  /** The position of the last row that the batch has read, if it has read any. */
  readonly reached: string | null;
  /** That row has been expired for this long, if the purge walks by time. */
  readonly behindMs: number | null;
}

/** Deletes at most `limit` rows, by default from the start of the table. */
export type Purge = (
  runner: StatementRunner,
  retentionMs: number,
  limit: number,
  range?: RowRange,
) => Promise<Purged>;

export function firstRange(count: number): RowRange {
  return { from: null, offset: 0, count };
}

/**
 * Makes the function of a statement whose parameters are the retention, the range's count, offset and position, and `moreValues`.
 * @param moreValues takes the purge's limit
 */
export function purgeOf(statement: Statement, moreValues = (_limit: number): unknown[] => []): Purge {
  return async (runner, retentionMs, limit, { from, offset, count } = firstRange(limit)) =>
    onlyRow(await runner.run<Purged>(statement, [retentionMs, count, offset, from, ...moreValues(limit)]));
}

export const CUTOFF = `now() - $1::double precision * interval '1 millisecond'`;

export const RANGE = 'LIMIT $2::integer OFFSET $3::integer';

/** Builds the condition that the time lies between the range's position and the end of the retention. */
export const isExpired = (time: string): string =>
  `${time} >= COALESCE($4::timestamptz, '-infinity') AND ${time} <= ${CUTOFF}`;

/** Builds the columns `reached` and `behindMs` of a `Purged`, from the last time that a batch has read. */
export const reaching = (time: string): string => `(${time})::text AS reached,
  (extract(epoch FROM ${CUTOFF} - NULLIF(${time}, '-infinity')) * 1000)::double precision AS "behindMs"`;

export interface Walk {
  readonly table: string;
  /** The purge walks by this indexed column, which starts a row's retention. */
  readonly time?: string;
  /** Or it walks through some of the rows `r` by an indexed text column. With neither, it reads the whole table, page by page. */
  readonly key?: { readonly column: string; readonly among: string };
  /** An expired row `r` is deleted only if it meets this condition. */
  readonly mayGo?: string;
  /** The columns of the deleted rows, which further clauses of the WITH, `alongside`, may read from `gone`. */
  readonly returning?: string;
  readonly alongside?: string;
}

/** Returns the SQL of a row's position, and the SQL that selects the rows from the range's position on. */
function orderOf({ time, key }: Walk): readonly [position: string, inRange: string] {
  if (time !== undefined) return [time, `${isExpired(time)} ORDER BY ${time}`];
  if (key === undefined) return ['ctid', `ctid >= COALESCE($4::tid, '(0,0)')`];
  return [key.column, `${key.among} AND ${key.column} >= COALESCE($4::text, '') ORDER BY ${key.column}`];
}

/** Builds the statement for one range. It deletes by `ctid`, so a row that has changed meanwhile stays. */
export function walking(walk: Walk): string {
  const { table, time, mayGo = 'true', returning = '1', alongside = '' } = walk;
  const [position, inRange] = orderOf(walk);
  const reached =
    time === undefined ? 'max(position)::text AS reached, NULL AS "behindMs"' : reaching('max(position)');
  return `
WITH seen AS MATERIALIZED (
  SELECT ctid AS address, ${position} AS position
  FROM ${table} AS r
  WHERE ${inRange}
  ${RANGE}
), gone AS (
  DELETE FROM ${table}
  WHERE ctid = ANY(ARRAY(
    SELECT r.ctid
    FROM ${table} AS r
    WHERE r.ctid = ANY(ARRAY(SELECT address FROM seen)) AND (${mayGo}) IS TRUE
    FOR UPDATE OF r SKIP LOCKED))
  RETURNING ${returning})${alongside}
SELECT (SELECT count(*) FROM gone) AS deleted, count(*) - (SELECT count(*) FROM gone) AS kept,
  count(*) = $2::integer AS "hasMore", ${reached}
FROM seen`;
}
