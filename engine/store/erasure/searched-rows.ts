/** Reads decrypted pages of the tables that erasure searches, and deletes rows that belong to no instance. */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { isDamage } from '../encryption/open-rows.ts';
import { openPacked } from '../instances/packed-text.ts';
import { READ_CHUNK_BYTES } from '../instances/values.ts';
import { keyHashOf } from './erased-keys.ts';
import type { SearchedTable } from './searched-tables.ts';

export interface SearchedRow {
  readonly table: SearchedTable;
  /** The values of the primary key, as text. */
  readonly key: readonly string[];
  /** If the row belongs to an instance or run, `kind` and `id` identify that instance or run. */
  readonly kind: string;
  readonly id: string;
  /** This is null if the row's instance has gone, so that its tenant is no longer known. */
  readonly tenant: string | null;
  /** This is null if the row belongs to the whole tenant, and empty for a Camunda 8 publication. */
  readonly module: string | null;
  readonly isErasable: boolean;
  /** The decrypted columns, with JSON and arrays as JSON strings. A damaged value is left out. */
  readonly values: Readonly<Record<string, string | Uint8Array>>;
  readonly isDamaged: boolean;
}

export interface PageRequest {
  readonly tenant: string;
  /** The rows of these instances are left out, because they are erased anyway. */
  readonly exceptIds: readonly string[];
  /** The key of the last row of the page before. */
  readonly after: readonly string[] | null;
  /** The page ends with this key at the latest. */
  readonly until?: readonly string[] | null;
  /** Only the row with this id is read. */
  readonly id?: string;
}

type StoredRow = Pick<SearchedRow, 'key' | 'kind' | 'id' | 'tenant' | 'module' | 'isErasable'> & {
  readonly sealedFor: string;
  readonly [column: `value_${string}`]: string | Uint8Array | null;
};

const PAGE_ROWS = 200;
/** A window has so many rows of any tenant. The number is a guess at a few milliseconds. */
const WINDOW_ROWS = 2_000;

const keyOf = ({ key }: SearchedTable): string => key.map(([name]) => `m.${name}`).join(', ');

const keyTextOf = ({ key }: SearchedTable): string =>
  `ARRAY[${key.map(([name]) => `m.${name}::text`).join(', ')}]`;

/** Returns SQL that reads a key from a text array. */
const keyIn = ({ key }: SearchedTable, array: string): string =>
  key.map(([, type], index) => `(${array})[${index + 1}]::${type}`).join(', ');

function valueOf(column: string, type: string): string {
  if (type === 'bytea') return `m.${column}`;
  return type === 'text[]' ? `to_jsonb(m.${column})::text` : `m.${column}::text`;
}

/** Returns SQL for the tenant or module of a row. A row that names none has that of its instance or run. */
function placeOf({ columns, owned }: SearchedTable, label: 'tenant' | 'module'): string {
  const own = label in columns ? `m.${label}` : 'NULL::text';
  if (owned === undefined) return own;
  const lookUp = (owner: string): string =>
    `(SELECT o.${label} FROM ${owner} AS o WHERE o.id = m.${owned.column})`;
  return `COALESCE(NULLIF(${own}, ''), ${lookUp('instance')}, ${lookUp('run')})`;
}

/** Uses the primary key. */
function pageQuery(table: SearchedTable, { after, until = null }: PageRequest): string {
  const { name, key, columns, owned, searched, sealed } = table;
  const owner = owned === undefined ? 'NULL::uuid' : `m.${owned.column}`;
  const ownId = searched?.id ?? (key.length === 1 ? keyOf(table) : `jsonb_build_array(${keyOf(table)})`);
  const id = `COALESCE(${owner}::text, ${ownId}::text)`;
  const tenant = searched?.ofTenant === undefined ? placeOf(table, 'tenant') : '$1::text';
  const values = Object.entries(columns).map(([column, type]) => [column, valueOf(column, type)] as const);
  const size = values.map(([, value]) => `COALESCE(octet_length(${value}), 0)`).join(' + ');
  return `
SELECT page.*
FROM (
  SELECT ${keyTextOf(table)} AS key, ${id} AS id,
    CASE WHEN ${owner} IS NULL THEN '${searched?.kind ?? name}'
      WHEN EXISTS (SELECT FROM run AS r WHERE r.id = ${owner} OFFSET 0) THEN 'run' ELSE 'instance' END AS kind,
    ${tenant} AS tenant, ${placeOf(table, 'module')} AS module, (${searched?.erasable ?? 'false'}) AS "isErasable",
    (${sealed?.owner ?? 'NULL'})::text AS "sealedFor", ${values.map(([column, value]) => `${value} AS value_${column}`).join(', ')},
    row_number() OVER in_order AS row_number, sum(${size}) OVER in_order - (${size}) AS bytes_before
  FROM ${name} AS m
  WHERE (${searched?.ofTenant ?? (owned === undefined ? 'm.tenant = $1::text' : `(${tenant} = $1::text) IS NOT FALSE`)})
    AND (${owner} = ANY ($2::uuid[])) IS NOT TRUE
    AND ${after === null ? '$3::text[] IS NULL' : `(${keyOf(table)}) > (${keyIn(table, '$3::text[]')})`}
    AND ${until === null ? '$5::text[] IS NULL' : `(${keyOf(table)}) <= (${keyIn(table, '$5::text[]')})`}
    AND ($4::text IS NULL OR ${id} = $4::text)
  WINDOW in_order AS (ORDER BY ${keyOf(table)})
  ORDER BY ${keyOf(table)}
  LIMIT ${PAGE_ROWS}
) AS page
WHERE bytes_before < ${READ_CHUNK_BYTES}
ORDER BY row_number`;
}

/** An empty page is the end of the table. */
export async function readSearchedRows(
  runner: StatementRunner,
  table: SearchedTable,
  page: PageRequest,
): Promise<readonly SearchedRow[]> {
  const { tenant, exceptIds, after, id = null, until = null } = page;
  const statement = { name: '', text: pageQuery(table, page), isLong: true } as const;
  const rows = await runner.run<StoredRow>(statement, [tenant, exceptIds, after, id, until]);
  return rows.map((row) => opened(runner.cipher, table, row));
}

/** Returns the last key of the window that follows `after`, or null if the table ends before. Uses the primary key. */
export async function findWindowEnd(
  runner: StatementRunner,
  table: SearchedTable,
  after: readonly string[],
): Promise<readonly string[] | null> {
  const text = `
SELECT ${keyTextOf(table)} AS key
FROM ${table.name} AS m
WHERE (${keyOf(table)}) > (${keyIn(table, '$1::text[]')})
ORDER BY ${keyOf(table)}
OFFSET ${WINDOW_ROWS - 1} LIMIT 1`;
  const [row] = await runner.run<Pick<SearchedRow, 'key'>>({ name: '', text }, [after]);
  return row?.key ?? null;
}

/**
 * Returns the rows that still exist. A value moves between the rows of an instance or run, so those count for as long as their
 * owner does. Uses the primary keys and `instance_subject_instance`.
 */
export async function findRemainingRows<Row extends Pick<SearchedRow, 'key' | 'kind' | 'id'>>(
  runner: StatementRunner,
  table: SearchedTable,
  rows: readonly Row[],
): Promise<readonly Row[]> {
  const text = `
SELECT k.index
FROM jsonb_to_recordset($1::jsonb) AS k (index integer, key text[], owner uuid)
WHERE EXISTS (SELECT FROM ${table.name} AS m WHERE (${keyOf(table)}) = (${keyIn(table, 'k.key')}) OFFSET 0)
  OR EXISTS (SELECT FROM instance WHERE id = k.owner OFFSET 0) OR EXISTS (SELECT FROM run WHERE id = k.owner OFFSET 0)
  OR EXISTS (SELECT FROM history WHERE instance_id = k.owner OFFSET 0)
  OR EXISTS (SELECT FROM instance_subject WHERE instance_id = k.owner OFFSET 0)`;
  const keys = rows.map(({ key, kind, id }, index) => ({
    index,
    key,
    owner: kind === 'instance' || kind === 'run' ? id : null,
  }));
  const found = await runner.run<{ index: number }>({ name: '', text }, [JSON.stringify(keys)]);
  return found.flatMap(({ index }) => rows[index] ?? []);
}

function opened(cipher: PayloadCipher, table: SearchedTable, row: StoredRow): SearchedRow {
  const values: Record<string, string | Uint8Array> = {};
  let isDamaged = false;
  for (const column of Object.keys(table.columns)) {
    const stored = row[`value_${column}`] ?? null;
    if (stored === null) continue;
    const sealedAs = table.sealed?.columns[column];
    try {
      if (sealedAs === 'jsonb')
        values[column] = JSON.stringify(cipher.openJson(JSON.parse(String(stored)), row.sealedFor));
      else if (column === table.sealed?.packedColumn)
        values[column] = openPacked(cipher, String(stored), row.sealedFor);
      else values[column] = sealedAs === undefined ? stored : cipher.open(stored, row.sealedFor);
    } catch (error) {
      if (!isDamage(error)) throw error;
      isDamaged = true;
    }
  }
  const { key, kind, id, tenant, module, isErasable } = row;
  return { table, key, kind, id, tenant, module, isErasable, values, isDamaged };
}

/** These statements run with the deletion of a table's row, which they read as `gone`. */
const ALONGSIDE: Readonly<Record<string, string>> = {
  dead_letter: 'DELETE FROM incident WHERE id = (SELECT id FROM gone)',
  operation: 'DELETE FROM operation_item WHERE operation_id = (SELECT id FROM gone)',
  // The message was accepted, so a repetition of it must stay a duplicate.
  buffered_message: `
INSERT INTO erased_key (hash, instance_id, received_at)
SELECT ${keyHashOf('gone')}, id, created_at FROM gone WHERE dedup_key IS NOT NULL AND module <> ''
ON CONFLICT DO NOTHING`,
};

/** Uses the primary key. */
export async function deleteSearchedRow(
  runner: StatementRunner,
  { table, key }: Pick<SearchedRow, 'table' | 'key'>,
): Promise<void> {
  const text = `
WITH gone AS (DELETE FROM ${table.name} AS m WHERE (${keyOf(table)}) = (${keyIn(table, '$1::text[]')}) RETURNING m.*)
${ALONGSIDE[table.name] ?? 'SELECT 1'}`;
  await runner.run({ name: '', text }, [key]);
}
