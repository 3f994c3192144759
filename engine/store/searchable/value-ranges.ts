/** Finds the instances that have a row of `searchable_value` within a range. Uses the table's indexes of numbers and of times. */
import type { Knex } from 'knex';
import type { Database } from '../driver/database.ts';
import { runComposed } from '../queries/list.ts';

/** Both bounds belong to the range, and one may be missing. They are written like the values of `TypedValue`. */
export interface ValueRange {
  readonly kind: 'number' | 'time';
  readonly from: string | null;
  readonly to: string | null;
}

export interface RangeLookup extends ValueRange {
  readonly tenants: readonly string[];
  readonly path: string;
}

/** `highest` is above every value. PostgreSQL 13 has no infinite `numeric`, and FEEL's numbers are below 1e6145. */
const COLUMNS = {
  number: { column: 'number_value', type: 'numeric', highest: '1e6145' },
  time: { column: 'time_value', type: 'timestamptz', highest: 'infinity' },
} as const;

type Sql = readonly [string, ...Knex.RawBinding[]];

function isInRangeSql({ tenants, path, kind, from, to }: RangeLookup): Sql {
  const { column, type, highest } = COLUMNS[kind];
  return [
    `tenant = ANY (?::text[]) AND path = ?::text AND ${column} BETWEEN ?::${type} AND ?::${type}`,
    [...tenants],
    path,
    from ?? `-${highest}`,
    to ?? highest,
  ];
}

/** Builds the query for the instance ids of all rows in the range. */
export function idsInRangeSql(range: RangeLookup): Sql {
  const [condition, ...values] = isInRangeSql(range);
  return [`SELECT instance_id FROM searchable_value WHERE ${condition}`, ...values];
}

/** A wide range fills a batch of 250 from this many of the next rows. The number is a guess at two milliseconds. */
const NEAR_ROWS = 2_500;

/**
 * Lists the ids below `before`, the highest first. The indexes are in the order of the values, so they must be read for the whole
 * range. That is slow for a wide one, so the next rows in the order of the ids are tried first.
 */
export async function listIdsInRange(
  database: Database,
  range: RangeLookup,
  before: string,
  limit: number,
): Promise<readonly { id: string }[]> {
  const { knex } = database;
  const highestOf = (
    rows: string,
    values: readonly Knex.RawBinding[],
  ): Promise<readonly { id: string }[]> => {
    const ids = knex.from(knex.raw(`(${rows} OFFSET 0) AS hit`, values)).distinct({ id: 'instance_id' });
    return runComposed(database, ids.where('instance_id', '<', before).orderBy('id', 'desc').limit(limit));
  };
  if (limit <= NEAR_ROWS) {
    const [condition, ...values] = isInRangeSql(range);
    const next = `SELECT instance_id, tenant, path, number_value, time_value FROM searchable_value
      WHERE instance_id < ?::uuid ORDER BY instance_id DESC LIMIT ${NEAR_ROWS}`;
    const near = await highestOf(`SELECT instance_id FROM (${next}) AS near WHERE ${condition}`, [
      before,
      ...values,
    ]);
    if (near.length === limit) return near;
  }
  const [all, ...values] = idsInRangeSql(range);
  return highestOf(all, values);
}

/** Lists those of the instances that have a row in the range. Uses the primary key. */
export function listIdsInRangeAmong(
  database: Database,
  range: RangeLookup,
  ids: readonly string[],
): Promise<readonly { id: string }[]> {
  const { knex } = database;
  const [condition, ...values] = isInRangeSql(range);
  const own = `(SELECT instance_id, tenant, path, number_value, time_value FROM searchable_value
    WHERE instance_id = ANY (?::uuid[]) OFFSET 0) AS own`;
  const rows = knex.from(knex.raw(own, [[...ids]])).whereRaw(condition, values);
  return runComposed(database, rows.distinct({ id: 'instance_id' }));
}
