/**
 * Deletes a tenant's rows from one window of a table's primary key. It reads no payload, so it also deletes damaged rows.
 *
 * W1 A window reads a bounded number of rows, whoever they belong to, and deletes a bounded number of rows and bytes.
 * W2 It waits for no row. If it leaves one of the tenant's, it is tried again, and a row's key never changes, so none is missed.
 * W3 An instance or run goes only after all that is found by its id.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { returningOne } from '../driver/returning.ts';
import { SET_SETTINGS } from '../driver/session-settings.ts';
import { DEPENDENT_TABLES, type Position, type Walk } from './plan.ts';

/** All three are guesses at what a transaction can do in a tenth of a second. */
const WINDOW_ROWS = 1_000;
const MAX_DEPENDENT_ROWS = 10_000;
const MAX_BYTES = 32 * 2 ** 20;

export const READ_TABLE_SHAPE: Statement = {
  name: 'read_table_shape',
  text: `
SELECT
  (
    SELECT jsonb_agg(jsonb_build_object('name', quote_ident(a.attname), 'type', format_type(a.atttypid, NULL)) ORDER BY k.number)
    FROM pg_index AS i
    CROSS JOIN unnest(i.indkey::smallint[]) WITH ORDINALITY AS k (attnum, number)
    JOIN pg_attribute AS a ON a.attrelid = i.indrelid AND a.attnum = k.attnum
    WHERE i.indrelid = to_regclass($1::text) AND i.indisprimary
  ) AS key,
  (
    SELECT COALESCE(string_agg(format('COALESCE(pg_column_size(m.%I), 0)::double precision', attname), ' + '), '0')
    FROM pg_attribute
    WHERE attrelid = to_regclass($1::text) AND attlen = -1 AND NOT attisdropped
  ) AS size`,
};

interface Shape {
  /** This is null if the table has no primary key. */
  readonly key: readonly { readonly name: string; readonly type: string }[] | null;
  /** The SQL for the stored bytes of the row `m`. It does not fetch a large value. */
  readonly size: string;
}

const readShape = returningOne<Shape, [table: string]>(READ_TABLE_SHAPE);
const shapes = new Map<string, Shape>();

async function shapeOf(connection: Connection, table: string): Promise<Shape> {
  const shape = shapes.get(table) ?? (await readShape(connection, table));
  shapes.set(table, shape);
  return shape;
}

interface FoundRow {
  readonly address: string;
  readonly bytes: number;
}

interface SeenRow extends FoundRow {
  readonly key: readonly string[];
  readonly isOwn: boolean;
}

export interface WindowEnd {
  /** The next window begins after this key. It is the window's own start if rows are left. */
  readonly after: Position['after'];
  readonly isTableDone: boolean;
  readonly deletedCount: number;
  /** Rows were locked elsewhere, so trying again at once would not help. */
  readonly isBlocked: boolean;
}

export async function deleteWindow(
  transaction: Connection,
  walk: Walk,
  tenant: string,
  after: Position['after'],
  rowCount = WINDOW_ROWS,
): Promise<WindowEnd> {
  // A planner that takes the tenant for a small one would read all its rows, and sort them.
  await transaction.run(SET_SETTINGS, [['enable_sort'], ['off'], true]);
  const seen = await readWindow(transaction, walk, tenant, after, rowCount);
  const own = seen.filter(({ isOwn }) => isOwn);
  const some = withinBytes(own);
  const unfinished = { after, isTableDone: false, deletedCount: 0 };
  if (walk.stage === 'owners' && some.length > 0) {
    const left = await deleteDependents(
      transaction,
      some.flatMap(({ key }) => key),
    );
    if (left !== 'none') return { ...unfinished, isBlocked: left === 'locked' };
  }
  const deletedCount = await deleteRows(transaction, walk, tenant, some);
  if (deletedCount < own.length)
    return { ...unfinished, deletedCount, isBlocked: deletedCount < some.length };
  return {
    after: seen.at(-1)?.key ?? null,
    isTableDone: seen.length < rowCount,
    deletedCount,
    isBlocked: false,
  };
}

/** The tenant's condition stands in the select list, so that it cannot make the window longer. Without a key, an index must serve it. */
async function readWindow(
  connection: Connection,
  { table, where, keyPrefix }: Walk,
  tenant: string,
  after: Position['after'],
  rowCount: number,
): Promise<readonly SeenRow[]> {
  const { key: wholeKey, size } = await shapeOf(connection, table);
  if (wholeKey === null) {
    const text = `
SELECT m.ctid::text AS address, '{}'::text[] AS key, true AS "isOwn", ${size} AS bytes
FROM ${table} AS m
WHERE ${where}
LIMIT ${rowCount}`;
    return connection.run<SeenRow>({ name: '', text }, [tenant]);
  }
  const first = wholeKey[0]?.name ?? '';
  const prefix = keyPrefix ?? (first === 'tenant' ? '$1::text' : null);
  const key = prefix !== null && wholeKey.length > 1 ? wholeKey.slice(1) : wholeKey;
  const columns = key.map(({ name }) => `m.${name}`);
  const bounds = key.map(({ type }, index) => `$${index + 2}::text::${type}`);
  const text = `
SELECT m.ctid::text AS address, ARRAY[${columns.map((column) => `${column}::text`).join(', ')}] AS key,
  (${where}) IS TRUE AS "isOwn", ${size} AS bytes
FROM ${table} AS m
WHERE ${prefix === null ? 'true' : `m.${first} = ${prefix}`}
  AND ${after === null ? 'true' : `(${columns.join(', ')}) > (${bounds.join(', ')})`}
ORDER BY ${columns.join(', ')}
LIMIT ${rowCount}`;
  return connection.run<SeenRow>({ name: '', text }, [tenant, ...(after ?? [])]);
}

/** Deletes rows that are found by these instances or runs, and says whether any are left. */
async function deleteDependents(
  transaction: Connection,
  ids: readonly string[],
): Promise<'none' | 'more' | 'locked'> {
  for (const { name, column } of DEPENDENT_TABLES) {
    const { size } = await shapeOf(transaction, name);
    const text = `
SELECT m.ctid::text AS address, ${size} AS bytes
FROM unnest($1::uuid[]) AS owner (id)
CROSS JOIN LATERAL (SELECT ctid, * FROM ${name} WHERE ${column} = owner.id OFFSET 0) AS m
LIMIT ${MAX_DEPENDENT_ROWS}`;
    const found = await transaction.run<FoundRow>({ name: '', text }, [ids]);
    const some = withinBytes(found);
    const count = await deleteRows(
      transaction,
      { table: name, where: `m.${column} IN (SELECT unnest($1::uuid[]))` },
      ids,
      some,
    );
    if (count < some.length) return 'locked';
    if (count < found.length || count === MAX_DEPENDENT_ROWS) return 'more';
  }
  return 'none';
}

/** Returns the first rows that fit into `MAX_BYTES`, and at least one. */
function withinBytes<Row extends FoundRow>(rows: readonly Row[]): readonly Row[] {
  let total = 0;
  const over = rows.findIndex(({ bytes }) => (total += bytes) > MAX_BYTES);
  return over === -1 ? rows : rows.slice(0, Math.max(over, 1));
}

/** It tests the condition on $1 again, because an address may meanwhile have gone to another tenant's row. */
async function deleteRows(
  transaction: Connection,
  { table, where, note }: Pick<Walk, 'table' | 'where' | 'note'>,
  value: unknown,
  rows: readonly FoundRow[],
): Promise<number> {
  if (rows.length === 0) return 0;
  const deletion = `
DELETE FROM ${table}
WHERE ctid = ANY (ARRAY(
  SELECT m.ctid FROM ${table} AS m
  WHERE m.ctid = ANY ($2::text[]::tid[]) AND (${where}) IS TRUE
  FOR UPDATE OF m SKIP LOCKED))`;
  const text =
    note === undefined
      ? `${deletion} RETURNING 1`
      : `WITH gone AS (${deletion} RETURNING *), noted AS (${note}) SELECT FROM gone`;
  return (await transaction.run({ name: '', text }, [value, rows.map(({ address }) => address)])).length;
}
