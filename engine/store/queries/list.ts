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
import type { OpenRows } from '../encryption/open-rows.ts';

export interface Page<Row> {
  readonly rows: readonly Row[];
  /** The cursor is null on the last page. */
  readonly nextCursor: string | null;
}

export interface PageRequest {
  /** The page size, which the route has checked to be at least 1. */
  readonly limit: number;
  readonly cursor: string | null;
}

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

/** Leaves out the rows up to the id that the cursor names. */
export function afterCursor(
  { list, builder, page }: Omit<ListQuery<never>, 'open'>,
  order: 'asc' | 'desc',
): Knex.QueryBuilder {
  if (page.cursor === null) return builder;
  const [id = ''] = decodeCursor(list, page.cursor, [UUID_PART]);
  return builder.where('id', order === 'asc' ? '>' : '<', id);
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
