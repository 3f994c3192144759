/**
 * Lists the instances or runs that have ended after a time, the latest end first. Uses `instance_ended` or `run_ended`.
 *
 * In the order of the ids, each page would have to read the whole period, because a row of any age may have ended in it.
 */
import type { Knex } from 'knex';
import type { Database } from '../driver/database.ts';
import type { Sql } from './filters.ts';
import {
  decodeCursor,
  DIGITS_PART,
  encodeCursor,
  FIRST_ID,
  readPage,
  runComposed,
  UUID_PART,
  type LargeListQuery,
  type ListQuery,
  type Page,
} from './list.ts';
import { withoutSorting } from './walks.ts';

/** A cursor in milliseconds could skip rows. */
const POSITION = '(extract(epoch FROM ended_at) * 1000000)::bigint::text AS position';
const TIME = `timestamptz 'epoch' + ?::bigint * interval '1 microsecond'`;
const ORDER = 'ended_at DESC, id DESC';

interface Positioned {
  readonly id: string;
  readonly position: string;
}

export async function readEndedPage<Row extends { readonly id: string }>(
  database: Database,
  { list: name, table, builder, page, isNarrow, open }: LargeListQuery<Row>,
  endedAfter: Date,
): Promise<Page<Row>> {
  const { knex } = database;
  const list = `${name}_by_end`;
  const query = { list, builder: builder.select(knex.raw(POSITION)), page };
  const [period, ...bindings] = periodOf(list, endedAfter, page.cursor);
  const passed = knex(table).whereRaw(period, bindings).orderByRaw(ORDER);
  // No index serves these forms of the period and the order, so the planner takes the index of the narrow filter.
  if (isNarrow === true)
    builder
      .whereRaw(`(${period}) IS TRUE`, bindings)
      .orderByRaw('extract(epoch FROM ended_at) DESC, id DESC');
  const { rows, nextCursor } = await (isNarrow === true
    ? readPage<Row & Positioned>(database, query, keyOf)
    : walkPeriod<Row & Positioned>(database, query, table, passed));
  for (const row of rows) Reflect.deleteProperty(row, 'position');
  open?.(database.cipher, rows);
  return { rows, nextCursor };
}

/** Builds the condition that a row has ended after the time, and comes after the cursor. */
function periodOf(list: string, endedAfter: Date, cursor: string | null): Sql {
  if (cursor === null) return ['ended_at > ?', endedAfter];
  const [time = '', id = ''] = decodeCursor(list, cursor, [DIGITS_PART, UUID_PART]);
  const text = `ended_at > ? AND ended_at <= ${TIME} AND (ended_at, id) < (${TIME}, ?::uuid)`;
  return [text, endedAfter, time, time, id];
}

function keyOf({ position, id }: Positioned): readonly string[] {
  return [position, id];
}

/** Applies the list's filter to the rows of `passed`, in their order. The page ends early if the request allows it. */
function walkPeriod<Row extends Positioned>(
  database: Database,
  query: ListQuery<Row>,
  table: string,
  passed: Knex.QueryBuilder,
): Promise<Page<Row>> {
  const { knex } = database;
  const maxRows = query.page.maxScannedRows ?? null;
  return withoutSorting(database, async (runner) => {
    const positions = passed.clone().select(knex.raw(POSITION)).limit(1);
    const [last] = maxRows === null ? [] : await runComposed<Positioned>(runner, positions.offset(maxRows));
    if (last !== undefined) passed.whereRaw(`ended_at >= ${TIME}`, [last.position]);
    query.builder.from(knex.raw(`(? OFFSET 0) AS ${table}`, [passed])).orderByRaw(ORDER);
    const found = await readPage(runner, query, keyOf);
    if (found.nextCursor !== null || last === undefined) return found;
    // The cursor has only the time, because the last row may be outside the caller's scope.
    return { rows: found.rows, nextCursor: encodeCursor(query.list, [last.position, FIRST_ID]) };
  });
}
