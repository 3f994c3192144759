/**
 * Stores the large variables of instances. The lock on an instance's row also protects its values. A value never changes, because
 * its id is the hash of its content.
 *
 * A plain hash would confirm a guess at the content. So an encrypted row has a keyed hash of the id as its key, and is looked up
 * under each key of the cipher.
 *
 * Rows are found by their whole key and deleted by `ctid`, as in `parts.ts`.
 */
import { createHash } from 'node:crypto';
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';

export interface ValueKey {
  readonly instanceId: string;
  readonly id: string;
}

export interface ValueRow extends ValueKey {
  /** The encoded value. */
  readonly data: string;
}

export function valueIdOf(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('base64url');
}

/** Decrypts a stored value, and replaces its keyed id with the plain hash of its content. */
export function openValue(cipher: PayloadCipher, stored: ValueRow): ValueRow {
  const { instanceId } = stored;
  const data = cipher.open(stored.data, instanceId);
  return data === stored.data ? stored : { instanceId, id: valueIdOf(data), data };
}

/** Every key under which one of the values may be stored. */
function keyColumns({ cipher }: StatementRunner, keys: readonly ValueKey[]): [string[], string[]] {
  const stored = keys.flatMap(({ instanceId, id }) =>
    cipher.keyedHashes(id, instanceId).map((hash) => ({ instanceId, id: hash })),
  );
  return [stored.map((key) => key.instanceId), stored.map((key) => key.id)];
}

const dataIn = (table: string): string => `
    SELECT ${table}.data
    FROM ${table}
    WHERE ${table}.instance_id = k.instance_id AND ${table}.id = k.id`;

/** Builds a statement that reads values up to a size limit. `data` is the subquery that selects the value of the key `k`. */
const reading = (data: string): string => `
SELECT instance_id AS "instanceId", id, data
FROM (
  SELECT k.instance_id, k.id, v.data,
    sum(octet_length(v.data)) OVER (ROWS UNBOUNDED PRECEDING) - octet_length(v.data) AS bytes_before
  FROM unnest($1::uuid[], $2::text[]) AS k (instance_id, id)
  CROSS JOIN LATERAL (${data}
    LIMIT 1
  ) AS v
) AS found
WHERE bytes_before < $3::integer`;

/** Uses `instance_value_pkey`. */
export const READ_VALUES = { name: 'read_values', text: reading(dataIn('instance_value')) };

/** Uses `instance_value_pkey` and `task_value_id`. One statement, so that a value which moves is seen in one of the tables. */
export const READ_TASK_VALUES = {
  name: 'read_task_values',
  text: reading(`${dataIn('instance_value')}\n    UNION ALL${dataIn('task_value')}`),
};

/** One statement reads this many bytes plus one row, so that encoded and decoded values do not fill the heap. It is a guess. */
export const READ_CHUNK_BYTES = 2 * 1024 * 1024;

/** SQL for a text column that is null in the rows after the first `READ_CHUNK_BYTES`. The caller asks for those again. */
export function firstChunkOf(column: string): string {
  const before = `sum(octet_length(${column})) OVER (ROWS UNBOUNDED PRECEDING) - octet_length(${column})`;
  return `CASE WHEN ${before} < ${READ_CHUNK_BYTES} THEN ${column} END`;
}

/** Reads the requested values that exist, and stops once it has `READ_CHUNK_BYTES`. */
export async function readValues(
  runner: StatementRunner,
  keys: readonly ValueKey[],
  statement = READ_VALUES,
): Promise<readonly ValueRow[]> {
  const rows = await runner.run<ValueRow>(statement, [...keyColumns(runner, keys), READ_CHUNK_BYTES]);
  return rows.map((row) => openValue(runner.cipher, row));
}

/** Reads the values that exist a chunk at a time, so that each chunk can be freed before the next is read. */
export async function forEachValue(
  runner: StatementRunner,
  keys: readonly ValueKey[],
  take: (row: ValueRow) => void,
  statement = READ_VALUES,
): Promise<void> {
  for (let missing = keys; missing.length > 0;) {
    const rows = await readValues(runner, missing, statement);
    if (rows.length === 0) return;
    for (const row of rows) take(row);
    // Equal ids are equal values, whichever instance holds them.
    const read = new Set(rows.map(({ id }) => id));
    missing = missing.filter(({ id }) => !read.has(id));
  }
}

export const INSERT_VALUES = {
  name: 'insert_values',
  text: `
INSERT INTO instance_value (instance_id, id, data)
SELECT w.instance_id, w.id, w.data
FROM unnest($1::uuid[], $2::text[], $3::text[]) AS w (instance_id, id, data)`,
};

export async function insertValues(runner: StatementRunner, rows: readonly ValueRow[]): Promise<void> {
  const { cipher } = runner;
  await runner.run(INSERT_VALUES, [
    rows.map((row) => row.instanceId),
    rows.map((row) => cipher.keyedHashes(row.id, row.instanceId)[0]),
    rows.map((row) => cipher.seal(row.data, row.instanceId)),
  ]);
}

/**
 * Builds the WITH clauses that delete large values. Values that a task still needs move to `task_value`, which retention purges
 * later. Uses `external_task_instance`.
 * @param rows the USING and WHERE clauses of the DELETE
 */
export const dropValues = (rows: string): string => `
dropped_value AS (
  DELETE FROM instance_value
  ${rows}
  RETURNING instance_value.instance_id, instance_value.id, instance_value.data, instance_value.tag
), moved_value AS (
  INSERT INTO task_value (instance_id, id, data, task_ids)
  SELECT v.instance_id, v.id, v.data, referring.ids
  FROM dropped_value AS v
  CROSS JOIN LATERAL (
    SELECT array_agg(t.id) AS ids
    FROM external_task AS t
    WHERE t.instance_id = v.instance_id AND v.tag = ANY (t.value_tags)
  ) AS referring
  WHERE referring.ids IS NOT NULL
)`;

const BY_KEYS = `USING unnest($1::uuid[], $2::text[]) AS k (instance_id, id)
  CROSS JOIN LATERAL (
    SELECT kept.ctid
    FROM instance_value AS kept
    WHERE kept.instance_id = k.instance_id AND kept.id = k.id
    OFFSET 0
  ) AS found
  WHERE instance_value.ctid = found.ctid`;

/** Uses `instance_value_pkey`. */
export const DELETE_VALUES = {
  name: 'delete_values',
  text: `
WITH${dropValues(BY_KEYS)}
SELECT`,
};

export async function deleteValues(runner: StatementRunner, keys: readonly ValueKey[]): Promise<void> {
  await runner.run(DELETE_VALUES, keyColumns(runner, keys));
}

/** No task refers to a page, so this need not read the instance's tasks, of which a loop has many. Uses `instance_value_pkey`. */
export const DELETE_PAGES = {
  name: 'delete_pages',
  text: `
DELETE FROM instance_value
  ${BY_KEYS}`,
};

export async function deletePages(runner: StatementRunner, keys: readonly ValueKey[]): Promise<void> {
  await runner.run(DELETE_PAGES, keyColumns(runner, keys));
}
