/**
 * Writes the table `searchable_value`. The lock on an instance's row protects its rows, and `DELETE_TERMS` deletes them.
 *
 * Once the database needs an encryption key, only the paths that a package declares plain get rows.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { NO_KEY } from '../../../base/encryption-keys.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';
import { onlyRow, returningNothing } from '../driver/returning.ts';
import type { BackfillPass } from '../format/backfills.ts';
import type { BackfillRow } from '../instances/search-backfill.ts';

/** Exactly one of `text`, `number` and `boolean` is set. A text that names an instant also has a `time`. */
export interface TypedValue {
  readonly text: string | null;
  /** A literal with all digits. The type `numeric` holds every FEEL number. */
  readonly number: string | null;
  readonly time: string | null;
  readonly boolean: boolean | null;
}

export interface ScopedValue extends TypedValue {
  /** The value is not among the instance's own variables, but in a sub-process or a called process. */
  readonly isInner: boolean;
}

export interface SearchableValue extends ScopedValue {
  readonly instanceId: string;
  readonly ordinal: number;
  readonly tenant: string;
  readonly path: string;
  readonly isPlain: boolean;
}

const IS_ENCRYPTED = `EXISTS (SELECT FROM encryption WHERE needed <> '{}')`;

/** The database decides, because a replica may still write without a key while others already encrypt. */
export const INSERT_SEARCHABLE_VALUES: Statement = {
  name: 'insert_searchable_values',
  text: `
INSERT INTO searchable_value (instance_id, ordinal, path, tenant, is_plain, text_value, number_value, time_value, boolean_value, is_inner)
SELECT w.instance_id, w.ordinal, w.path, w.tenant, w.is_plain, w.text_value, w.number_value, w.time_value, w.boolean_value, w.is_inner
FROM unnest($1::uuid[], $2::integer[], $3::text[], $4::text[], $5::boolean[], $6::text[], $7::numeric[], $8::timestamptz[], $9::boolean[],
  $10::boolean[])
  AS w (instance_id, ordinal, path, tenant, is_plain, text_value, number_value, time_value, boolean_value, is_inner)
WHERE w.is_plain OR NOT ${IS_ENCRYPTED}`,
};

/** A replica that encrypts does not even send the other values, because the database may log them. */
export async function insertSearchableValues(
  runner: StatementRunner,
  values: readonly SearchableValue[],
): Promise<void> {
  const [writer = NO_KEY.label] = runner.cipher.keyLabels?.split(',') ?? [];
  const rows = writer === NO_KEY.label ? values : values.filter(({ isPlain }) => isPlain);
  if (rows.length === 0) return;
  await runner.run(INSERT_SEARCHABLE_VALUES, [
    rows.map((row) => row.instanceId),
    rows.map((row) => row.ordinal),
    rows.map((row) => row.path),
    rows.map((row) => row.tenant),
    rows.map((row) => row.isPlain),
    rows.map((row) => row.text?.toWellFormed().replaceAll('\u0000', '\uFFFD') ?? null),
    rows.map((row) => row.number),
    rows.map((row) => row.time),
    rows.map((row) => row.boolean),
    rows.map((row) => row.isInner),
  ]);
}

/** This backfill writes the rows of all stored instances anew. Until it ends, a search does not rely on the table. */
export const VALUE_BACKFILL = 'searchable-values';

export const RESTART_VALUE_BACKFILL: Statement = {
  name: 'restart_value_backfill',
  text: `
INSERT INTO backfill (name, format, due_at)
SELECT '${VALUE_BACKFILL}', 1, now() + $2::double precision * interval '1 millisecond'
WHERE EXISTS (SELECT FROM deployment WHERE searchable IS NOT NULL AND tenant = COALESCE($1::text, tenant))
ON CONFLICT (name) DO UPDATE
SET after_id = NULL, due_at = EXCLUDED.due_at, created_at = now()`,
};

/** Does nothing unless a deployment of the tenant has searchable paths. Null stands for any tenant. */
export const restartValueBackfill =
  returningNothing<[tenant: string | null, delayMs: number]>(RESTART_VALUE_BACKFILL);

/** Uses the primary keys. Rows that need nothing count towards the limit, so that no statement reads much. */
export const LIST_SEARCHABLE_INSTANCES: Statement = {
  name: 'list_searchable_instances',
  text: `
SELECT i.id, i.ended_at IS NOT NULL AS "hasEnded",
  (SELECT d.searchable IS NOT NULL FROM deployment AS d WHERE d.id = i.deployment_id)
    OR EXISTS (SELECT FROM searchable_value AS v WHERE v.instance_id = i.id OFFSET 0) AS "isWanted"
FROM instance AS i
WHERE i.id > $1::uuid
ORDER BY i.id
LIMIT $2::integer`,
};

export function listSearchableInstances(
  connection: Connection,
  { afterId }: BackfillPass,
  limit: number,
): Promise<BackfillRow[]> {
  return connection.run<BackfillRow>(LIST_SEARCHABLE_INSTANCES, [afterId, limit]);
}

/** Uses `instance_pkey`. A mere lock would let a purge that has already begun delete the instance without its new rows. */
export const TOUCH_INSTANCE_AT_TURN: Statement = {
  name: 'touch_instance_at_turn',
  text: `
UPDATE instance
SET active_elements = active_elements
WHERE id = $1::uuid AND turn = $2::integer
RETURNING id`,
};

/** Uses the primary key. */
export const DELETE_SEARCHABLE_VALUES: Statement = {
  name: 'delete_searchable_values',
  text: `
DELETE FROM searchable_value
WHERE instance_id = $1::uuid`,
};

/** Returns false, and writes nothing, if the instance is no longer at that turn. */
export function replaceSearchableValues(
  database: Database,
  { id, turn }: { readonly id: string; readonly turn: number },
  values: readonly SearchableValue[],
): Promise<boolean> {
  return database.transaction(async (transaction) => {
    if ((await transaction.run(TOUCH_INSTANCE_AT_TURN, [id, turn])).length === 0) return false;
    await transaction.run(DELETE_SEARCHABLE_VALUES, [id]);
    await insertSearchableValues(transaction, values);
    return true;
  });
}

/** Uses the primary key, and reads the $3 rows after the key ($1, $2). It passes over locked rows, so it cannot deadlock with a turn. */
export const DELETE_READABLE_VALUES: Statement = {
  name: 'delete_readable_values',
  text: `
WITH seen AS MATERIALIZED (
  SELECT ctid AS address, instance_id, ordinal, is_plain
  FROM searchable_value
  WHERE (instance_id, ordinal) > ($1::uuid, $2::integer)
  ORDER BY instance_id, ordinal
  LIMIT $3::integer
), gone AS (
  DELETE FROM searchable_value
  WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM searchable_value WHERE ctid = ANY (ARRAY(SELECT address FROM seen WHERE NOT is_plain)) FOR UPDATE SKIP LOCKED))
  RETURNING 1
)
SELECT instance_id AS "instanceId", ordinal,
  (SELECT count(*) FROM gone) = (SELECT count(*) FROM seen WHERE NOT is_plain) AS "isWhole"
FROM seen
ORDER BY instance_id DESC, ordinal DESC
LIMIT 1`,
};

/** One statement deletes at most this many rows, a guess at some milliseconds. */
const BATCH_ROWS = 1_000;

/** Deletes the rows of the paths that are not plain. Call it once no transaction can add one. */
export async function deleteReadableValues(database: Database): Promise<void> {
  let after = { instanceId: '00000000-0000-0000-0000-000000000000', ordinal: -1 };
  for (;;) {
    const values = [after.instanceId, after.ordinal, BATCH_ROWS];
    const [last] = await database.run<typeof after & { isWhole: boolean }>(DELETE_READABLE_VALUES, values);
    if (last === undefined) return;
    if (last.isWhole) after = last;
    else await sleep(20);
  }
}

export const READ_VALUE_COVERAGE: Statement = {
  name: 'read_value_coverage',
  text: `
SELECT ${IS_ENCRYPTED} AS "isEncrypted", EXISTS (SELECT FROM backfill WHERE name = '${VALUE_BACKFILL}') AS "isFilling"`,
};

export interface ValueCoverage {
  /** Only plain paths have rows. */
  readonly isEncrypted: boolean;
  /** Any instance may still lack its rows. */
  readonly isFilling: boolean;
}

export async function readValueCoverage(connection: Connection): Promise<ValueCoverage> {
  return onlyRow(await connection.run<ValueCoverage>(READ_VALUE_COVERAGE, []));
}
