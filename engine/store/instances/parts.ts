/**
 * Reads and writes the parts of snapshots in a turn's commit. The lock on an instance's row also protects its parts.
 *
 * Rows are found by their whole key and changed by `ctid`. With a plain join, a plan that was made for an empty table would read
 * all parts of an instance, which can be many.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { firstChunkOf } from './values.ts';

export interface PartKey {
  readonly instanceId: string;
  readonly partId: number;
}

/** The largest id that the column holds. */
export const MAX_PART_ID = 2_147_483_647;

export interface PartRow extends PartKey {
  /** The encoded part. */
  readonly data: string;
}

export interface PartWrite extends PartRow {
  /** The part still has work to do. A closed part is kept only for its output. */
  readonly isOpen: boolean;
  /** The part waits for answers under these stable keys. */
  readonly stableKeys?: readonly string[];
}

type ReadPart = PartKey & { readonly data: string | null };

const openParts = opening<ReadPart>((part) => part.instanceId, ['data']);

function keyColumns(keys: readonly PartKey[]): [string[], number[]] {
  return [keys.map((key) => key.instanceId), keys.map((key) => key.partId)];
}

function writeColumns({ cipher }: StatementRunner, writes: readonly PartWrite[]): unknown[] {
  const data = writes.map((write) => cipher.seal(write.data, write.instanceId));
  const stableKeys = writes.map((write) => write.stableKeys?.join(' ') || null);
  return [...keyColumns(writes), writes.map((write) => write.isOpen), data, stableKeys];
}

/** Uses `instance_part_pkey`. */
export const READ_PARTS = {
  name: 'read_parts',
  text: `
SELECT k.instance_id AS "instanceId", k.part_id AS "partId", ${firstChunkOf('p.data')} AS data
FROM unnest($1::uuid[], $2::integer[]) AS k (instance_id, part_id)
CROSS JOIN LATERAL (
  SELECT instance_part.data
  FROM instance_part
  WHERE instance_part.instance_id = k.instance_id AND instance_part.part_id = k.part_id
  OFFSET 0
) AS p`,
};

/** Returns the parts that exist. Parts past the read's size limit have no `data`, and must be read again. */
export const readParts = returningRows<ReadPart, [keys: readonly PartKey[]]>(READ_PARTS, {
  bind: keyColumns,
  open: openParts,
});

/** Uses `instance_part_pkey`. */
export const READ_ALL_PARTS = {
  name: 'read_all_parts',
  text: `
SELECT instance_id AS "instanceId", part_id AS "partId", data
FROM instance_part
WHERE instance_id = ANY($1::uuid[])
ORDER BY instance_id, part_id`,
};

/** All parts of the instances, in the order of their ids. */
export const readAllParts = returningRows<PartRow, [instanceIds: readonly string[]]>(READ_ALL_PARTS, {
  open: openParts,
});

/** Uses `instance_part_pkey`. It passes all parts of the instances, but reads the data of none. */
export const FIND_PARTS_OF_KEYS = {
  name: 'find_parts_of_keys',
  text: `
SELECT instance_id AS "instanceId", part_id AS "partId", stable_keys AS "stableKeys"
FROM instance_part
WHERE instance_id = ANY($1::uuid[]) AND stable_keys && $2::text[]`,
};

export const findPartsOfKeys = returningRows<
  PartKey & { readonly stableKeys: readonly string[] },
  [instanceIds: readonly string[], stableKeys: readonly string[]]
>(FIND_PARTS_OF_KEYS);

export const INSERT_PARTS = {
  name: 'insert_parts',
  text: `
INSERT INTO instance_part (instance_id, part_id, is_open, data, stable_keys)
SELECT w.instance_id, w.part_id, w.is_open, w.data, string_to_array(w.stable_keys, ' ')
FROM unnest($1::uuid[], $2::integer[], $3::boolean[], $4::text[], $5::text[]) AS w (instance_id, part_id, is_open, data, stable_keys)`,
};

export async function insertParts(runner: StatementRunner, writes: readonly PartWrite[]): Promise<void> {
  await runner.run(INSERT_PARTS, writeColumns(runner, writes));
}

/** Uses `instance_part_pkey`. */
export const UPDATE_PARTS = {
  name: 'update_parts',
  text: `
UPDATE instance_part
SET is_open = w.is_open, data = w.data, stable_keys = string_to_array(w.stable_keys, ' ')
FROM unnest($1::uuid[], $2::integer[], $3::boolean[], $4::text[], $5::text[]) AS w (instance_id, part_id, is_open, data, stable_keys)
CROSS JOIN LATERAL (
  SELECT kept.ctid
  FROM instance_part AS kept
  WHERE kept.instance_id = w.instance_id AND kept.part_id = w.part_id
  OFFSET 0
) AS found
WHERE instance_part.ctid = found.ctid
RETURNING instance_part.part_id`,
};

/** Returns the number of updated rows, which the caller must check. */
export async function updateParts(runner: StatementRunner, writes: readonly PartWrite[]): Promise<number> {
  const rows = await runner.run(UPDATE_PARTS, writeColumns(runner, writes));
  return rows.length;
}

/** Uses `instance_part_pkey`. */
export const DELETE_PARTS = {
  name: 'delete_parts',
  text: `
DELETE FROM instance_part
USING unnest($1::uuid[], $2::integer[]) AS k (instance_id, part_id)
CROSS JOIN LATERAL (
  SELECT kept.ctid
  FROM instance_part AS kept
  WHERE kept.instance_id = k.instance_id AND kept.part_id = k.part_id
  OFFSET 0
) AS found
WHERE instance_part.ctid = found.ctid`,
};

export const deleteParts = returningNothing(DELETE_PARTS, { bind: keyColumns });

/** Uses `instance_part_pkey`. */
export const DELETE_ALL_PARTS = {
  name: 'delete_all_parts',
  text: `
DELETE FROM instance_part
WHERE instance_id = ANY($1::uuid[])`,
};

/** Deletes all snapshot parts of instances that have ended. */
export const deleteAllParts = returningNothing<[instanceIds: readonly string[]]>(DELETE_ALL_PARTS);
