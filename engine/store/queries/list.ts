/**
 * Filtered lists for operators: their statements are composed with knex.
 *
 * - A page is `limit` rows after the cursor in the list's order; the cursor names the last row seen, so
 *   rows that come or go between pages never shift the others.
 * - A composed statement has no name, so PostgreSQL does not keep it. Callers choose the filters, and each combination
 *   that stayed prepared would take about 170 kB on each connection.
 */
import type { Knex } from 'knex';
import { EngineError } from '../../../base/engine-error.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database } from '../driver/database.ts';
import type { OpenRows } from '../encryption/open-rows.ts';
import type { Sql } from './filters.ts';
import { walkRows, type Walk, type Walked } from './walks.ts';

export interface Page<Row> {
  readonly rows: readonly Row[];
  /** The cursor is null on the last page. */
  readonly nextCursor: string | null;
}

export interface PageRequest {
  /** The page size, which the route has checked to be at least 1. */
  readonly limit: number;
  readonly cursor: string | null;
  /** If this is set, the page may end early, with a cursor, after the list has looked at about so many rows. */
  readonly maxScannedRows?: number | null;
}

/** A page that may end early looks at so many rows, and so does one step of a search by value. It is a guess at 10 ms. */
export const MAX_SCANNED_ROWS = 10_000;

export interface ListQuery<Row> {
  /** The list's name is encoded in its cursors, so that another list refuses them. */
  readonly list: string;
  readonly builder: Knex.QueryBuilder;
  readonly page: PageRequest;
  /** Decrypts the payloads of the rows. */
  readonly open?: OpenRows<Row>;
}

/** Runs the composed query with one row more than the page, which tells whether another page follows. */
export async function readPage<Row>(
  database: StatementRunner,
  query: ListQuery<Row>,
  keyOf: (row: Row) => readonly string[],
): Promise<Page<Row>> {
  const found = await runComposed<Row>(database, query.builder.limit(query.page.limit + 1));
  return pageOf(database, query, found, keyOf);
}

export interface WindowedListQuery<Row> extends ListQuery<Row> {
  /** Selects the rows that the list's indexes find, from the cursor on and in order. `builder` filters them further. */
  readonly passed: Knex.QueryBuilder;
  /** Builds the condition that a row does not come after this key. */
  readonly upTo: (key: readonly string[]) => Sql;
}

/** This works like `readPage`, but ends the page early if the request allows it. It serves orders that `readLargePage` lacks. */
export async function readWindowedPage<Row>(
  database: StatementRunner,
  query: WindowedListQuery<Row>,
  keyOf: (row: Row) => readonly string[],
): Promise<Page<Row>> {
  const { list, builder, passed, page } = query;
  const maxRows = page.maxScannedRows ?? null;
  const [last] = maxRows === null ? [] : await runComposed<Row>(database, passed.offset(maxRows).limit(1));
  if (last === undefined) return readPage(database, query, keyOf);
  const [text, ...bindings] = query.upTo(keyOf(last));
  builder.whereRaw(text, bindings);
  const { rows, nextCursor } = await readPage(database, query, keyOf);
  return { rows, nextCursor: nextCursor ?? encodeCursor(list, keyOf(last)) };
}

function pageOf<Row>(
  database: StatementRunner,
  query: ListQuery<Row>,
  found: readonly Row[],
  keyOf: (row: Row) => readonly string[],
): Page<Row> {
  const rows = found.slice(0, query.page.limit);
  query.open?.(database.cipher, rows);
  const last = rows.at(-1);
  const hasMore = found.length > rows.length && last !== undefined;
  return { rows, nextCursor: hasMore ? encodeCursor(query.list, keyOf(last)) : null };
}

/** Reads a page in the order of its ids. Ids sort by their time of creation, so ascending means oldest first. */
export function readPageById<Row extends { readonly id: string }>(
  database: StatementRunner,
  query: ListQuery<Row>,
  order: 'asc' | 'desc',
): Promise<Page<Row>> {
  afterCursor(query, order).orderBy('id', order);
  return readPage(database, query, ({ id }) => [id]);
}

/** An order by this is one by id that no index provides. So the planner takes the index of a filter, and not the primary key. */
export const byIdText = (id: string): string => `${id}::text COLLATE "C"`;

export interface LargeListQuery<Row> extends ListQuery<Row> {
  readonly table: string;
  /** An index of the filter finds all its rows, and they are few. */
  readonly isNarrow?: boolean;
  /** These walks pass all rows that can match. Default: the primary key. */
  readonly walks?: readonly Walk[] | undefined;
}

/** This works like `readPageById`, for a table that is too large to be read for one page. */
export async function readLargePage<Row extends { readonly id: string }>(
  database: Database,
  query: LargeListQuery<Row>,
  order: 'asc' | 'desc',
): Promise<Page<Row>> {
  const { list, table, builder, page, walks = [{ table }] } = query;
  const keyOf = ({ id }: Row): readonly string[] => [id];
  if (query.isNarrow === true) {
    afterCursor(query, order).orderByRaw(`${byIdText('id')} ${order}`);
    return readPage(database, query, keyOf);
  }
  const walked = await walkRows<Row>(database, {
    builder,
    alias: table,
    walks,
    order,
    afterId: idOfCursor(list, page.cursor),
    count: page.limit + 1,
    maxScannedRows: page.maxScannedRows ?? null,
  });
  return pageOfWalks(database, query, walked, keyOf);
}

/** Makes a page of walks that were asked for one row more than it has. */
export function pageOfWalks<Row>(
  database: StatementRunner,
  query: ListQuery<Row>,
  { rows, stoppedAt }: Walked<Row>,
  keyOf: (row: Row) => readonly string[],
): Page<Row> {
  const found = pageOf(database, query, rows, keyOf);
  const hasEndedEarly = found.nextCursor === null && stoppedAt !== null;
  return hasEndedEarly ? { rows: found.rows, nextCursor: encodeCursor(query.list, [stoppedAt]) } : found;
}

/** Leaves out the rows up to the id that the cursor names. */
function afterCursor(
  { list, builder, page }: Omit<ListQuery<never>, 'open'>,
  order: 'asc' | 'desc',
): Knex.QueryBuilder {
  const id = idOfCursor(list, page.cursor);
  return id === null ? builder : builder.where('id', order === 'asc' ? '>' : '<', id);
}

export function idOfCursor(list: string, cursor: string | null): string | null {
  return cursor === null ? null : (decodeCursor(list, cursor, [UUID_PART])[0] ?? null);
}

export async function runComposed<Row>(
  database: StatementRunner,
  builder: Knex.QueryBuilder,
): Promise<readonly Row[]> {
  const { sql, bindings } = builder.toSQL().toNative();
  return database.run<Row>({ name: '', text: sql }, bindings);
}

export function encodeCursor(list: string, key: readonly string[]): string {
  return Buffer.from(JSON.stringify([list, ...key])).toString('base64url');
}

/**
 * The key of the last row seen. `shape` says what each part must look like, so that a forged cursor is
 * refused here and not by PostgreSQL.
 * @throws EngineError SUTRA.OPERATE.CURSOR_INVALID
 */
export function decodeCursor(list: string, cursor: string, shape: readonly RegExp[]): readonly string[] {
  const parts = parseCursor(cursor);
  if (parts !== null && parts.length === shape.length + 1 && parts[0] === list) {
    const key = parts.slice(1);
    if (key.every((part, index) => shape[index]?.test(part) === true)) return key;
  }
  throw new EngineError('SUTRA.OPERATE.CURSOR_INVALID', 'the cursor was not given out by this list');
}

export function isCursorOf(list: string, cursor: string): boolean {
  return parseCursor(cursor)?.[0] === list;
}

/** The longest cursor holds a record's key of 512 characters, each escaped in JSON, and then encoded as base64. */
export const MAX_CURSOR_CHARACTERS = 4_200;

function parseCursor(cursor: string): readonly string[] | null {
  if (cursor.length > MAX_CURSOR_CHARACTERS || !/^[A-Za-z0-9_-]+$/.test(cursor)) return null;
  try {
    const parsed: unknown = JSON.parse(Buffer.from(cursor, 'base64url').toString('utf8'));
    return Array.isArray(parsed) && parsed.every((part) => typeof part === 'string') ? parsed : null;
  } catch {
    return null;
  }
}

export const UUID_PART = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
export const DIGITS_PART = /^\d{1,17}$/;

export const FIRST_ID = '00000000-0000-0000-0000-000000000000';
export const LAST_ID = 'ffffffff-ffff-ffff-ffff-ffffffffffff';
