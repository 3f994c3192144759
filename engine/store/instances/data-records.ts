/**
 * Reads and writes the records of data stores in a turn's commit.
 *
 * R1 A read never waits for a record that another transaction has locked (`SKIP LOCKED`). It reports the record as locked
 *    elsewhere, and the turn is retried.
 * R2 A turn writes only records that it has read for update. A missing record is inserted. If another commit inserts it first,
 *    the write returns false, and the retried turn reads that commit's value.
 * R3 A record never holds null: writing null deletes it, and a missing record reads as null.
 *
 * Values are strings here, encoded with their types by `definitions/data/values/value-codec.ts`. In a package's own table they
 * are plain JSON.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Secrets } from '../../core/secrets/mark-types.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  asTableRefusal,
  millisecondsOf,
  tableStatements,
  type RecordStatements,
  type StoreTable,
} from '../tables/table-records.ts';
import { firstChunkOf } from './values.ts';

export interface RecordName {
  readonly tenant: string;
  readonly store: string;
  readonly key: string;
  /** A record without a table of its own is in `data_record`. */
  readonly table?: StoreTable;
}

/** A revision says how often a record was written, and when last. */
export interface Revision {
  readonly rev: number;
  readonly atMs: number;
}

export interface RecordRequest extends RecordName {
  /** The record must stay locked until the commit. */
  readonly isForUpdate: boolean;
}

export interface RecordState extends RecordName {
  /** The value is null if there is no such record. */
  readonly value: string | null;
  /**
   * `read` means that the record was read without a lock. `locked` means that no other transaction can change it, or insert it
   * unnoticed, before the commit. `locked-elsewhere` means that it was requested for update, but another transaction holds it.
   */
  readonly access: 'read' | 'locked' | 'locked-elsewhere';
  /** The revision is absent if there is no such record. */
  readonly revision?: Revision;
  /** The marks of its last write. A package's own table keeps none. */
  readonly secrets?: Secrets;
}

export interface RecordWrite extends RecordName {
  /** A null value deletes the record. */
  readonly value: string | null;
  /** There was a record when it was read for update. */
  readonly exists: boolean;
  readonly rev: number;
  readonly secrets?: Secrets;
}

interface RecordColumns extends RecordName, Revision {
  /** The value is null if earlier rows used up the read's size limit. The record must then be read again. */
  readonly value: string | null;
  readonly secrets?: Secrets | null;
}

type Found = ReadonlyMap<string, RecordColumns>;

/** Returns a string that identifies a record. Tenants that share a package's table share its rows. */
export function recordText({ tenant, store, key, table }: RecordName): string {
  return JSON.stringify(table === undefined ? [tenant, store, key] : [null, store, key, table.schema]);
}

function keyColumns(names: readonly RecordName[]): [string[], string[], string[]] {
  return [names.map((name) => name.tenant), names.map((name) => name.store), names.map((name) => name.key)];
}

/** Uses `data_record_pkey`. */
const selectRecords = (ending: string): string => `
SELECT k.tenant, k.store, k.key, ${firstChunkOf('r.value')} AS value, r.rev, r."atMs", r.secrets
FROM unnest($1::text[], $2::text[], $3::text[]) AS k (tenant, store, key)
CROSS JOIN LATERAL (
  SELECT data_record.value, data_record.rev, ${millisecondsOf('data_record.updated_at')} AS "atMs", data_record.secrets
  FROM data_record
  WHERE data_record.tenant = k.tenant AND data_record.store = k.store AND data_record.key = k.key
  ${ending}
) AS r`;

export const READ_RECORDS = { name: 'read_records', text: selectRecords('OFFSET 0') };
export const LOCK_RECORDS = { name: 'lock_records', text: selectRecords('FOR UPDATE SKIP LOCKED') };

/** Reads the requested records, which must be distinct, in order. Records past the size limit are omitted and must be read again. */
export async function readRecords(
  runner: StatementRunner,
  requests: readonly RecordRequest[],
): Promise<readonly RecordState[]> {
  const forUpdate = requests.filter((request) => request.isForUpdate);
  // The plain read runs after the locking read. A record that only the plain read finds is locked elsewhere.
  const [locked, read] = await Promise.all([find(runner, 'lock', forUpdate), find(runner, 'read', requests)]);
  return requests.flatMap((request): RecordState | [] => {
    const { isForUpdate, ...name } = request;
    const text = recordText(request);
    const lockedRow = isForUpdate ? locked.get(text) : undefined;
    const row = lockedRow ?? read.get(text);
    if (row === undefined) return { ...name, value: null, access: isForUpdate ? 'locked' : 'read' };
    if (row.value === null) return [];
    const access = lockedRow !== undefined ? 'locked' : isForUpdate ? 'locked-elsewhere' : 'read';
    const { value, rev, atMs, secrets } = row;
    return { ...name, value, access, revision: { rev, atMs }, ...(secrets && { secrets }) };
  });
}

async function find(
  runner: StatementRunner,
  kind: 'read' | 'lock',
  names: readonly RecordName[],
): Promise<Found> {
  const groups = byTable(names).map(async ({ table, members }) => {
    const rows = await run<RecordColumns>(runner, table, kind, keyColumns(members));
    return rows.map((row): [string, RecordColumns] =>
      table === undefined
        ? [recordText(row), { ...row, value: runner.cipher.open(row.value, row.tenant) }]
        : [recordText({ table, ...row }), row],
    );
  });
  return new Map((await Promise.all(groups)).flat());
}

function byTable<Name extends RecordName>(
  names: readonly Name[],
): { table: StoreTable | undefined; members: Name[] }[] {
  const groups = new Map<StoreTable | undefined, Name[]>();
  for (const name of names) getOrAdd(groups, name.table, () => []).push(name);
  return [...groups].map(([table, members]) => ({ table, members }));
}

/** @throws TableRefusal */
function run<Row>(
  runner: StatementRunner,
  table: StoreTable | undefined,
  kind: keyof RecordStatements,
  columns: readonly unknown[],
): Promise<Row[]> {
  if (table === undefined) return runner.run<Row>(OWN_STATEMENTS[kind], columns);
  return runner.run<Row>(tableStatements(table)[kind], columns).catch((error: unknown) => {
    throw asTableRefusal(table, kind !== 'read' && kind !== 'lock', error);
  });
}

/** All commits insert records in the same order, so racing commits wait instead of deadlocking. The later commit skips the record. */
export const INSERT_RECORDS = {
  name: 'insert_records',
  text: `
INSERT INTO data_record (tenant, store, key, value, rev, secrets)
SELECT w.tenant, w.store, w.key, w.value, w.rev, w.secrets::jsonb
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::bigint[], $6::text[]) AS w (tenant, store, key, value, rev, secrets)
ORDER BY w.tenant, w.store, w.key
ON CONFLICT DO NOTHING
RETURNING key`,
};

/** Finds the rows by `data_record_pkey`, and updates them by `ctid`. The transaction must have locked them. */
export const UPDATE_RECORDS = {
  name: 'update_records',
  text: `
UPDATE data_record
SET value = w.value, rev = w.rev, secrets = w.secrets::jsonb, updated_at = now()
FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::bigint[], $6::text[]) AS w (tenant, store, key, value, rev, secrets)
CROSS JOIN LATERAL (
  SELECT kept.ctid
  FROM data_record AS kept
  WHERE kept.tenant = w.tenant AND kept.store = w.store AND kept.key = w.key
  OFFSET 0
) AS found
WHERE data_record.ctid = found.ctid
RETURNING data_record.key`,
};

/** Finds the rows by `data_record_pkey`, and deletes them by `ctid`. The transaction must have locked them. */
export const DELETE_RECORDS = {
  name: 'delete_records',
  text: `
DELETE FROM data_record
USING unnest($1::text[], $2::text[], $3::text[]) AS w (tenant, store, key)
CROSS JOIN LATERAL (
  SELECT kept.ctid
  FROM data_record AS kept
  WHERE kept.tenant = w.tenant AND kept.store = w.store AND kept.key = w.key
  OFFSET 0
) AS found
WHERE data_record.ctid = found.ctid
RETURNING data_record.key`,
};

const OWN_STATEMENTS: RecordStatements = {
  read: READ_RECORDS,
  lock: LOCK_RECORDS,
  insert: INSERT_RECORDS,
  update: UPDATE_RECORDS,
  delete: DELETE_RECORDS,
};

/**
 * Writes records that this transaction has read for update. Returns false if another commit has created a record that was read as
 * missing, which invalidates the turn's result.
 */
export async function writeRecords(
  runner: StatementRunner,
  writes: readonly RecordWrite[],
): Promise<boolean> {
  const inserts = writes.filter((write) => !write.exists && write.value !== null);
  const updates = writes.filter((write) => write.exists && write.value !== null);
  const deletes = writes.filter((write) => write.exists && write.value === null);
  const counts = await Promise.all([
    change(runner, 'insert', inserts),
    change(runner, 'update', updates),
    change(runner, 'delete', deletes),
  ]);
  return counts.every((isWhole) => isWhole);
}

/** Says whether every one of the writes changed a row. */
async function change(
  runner: StatementRunner,
  kind: 'insert' | 'update' | 'delete',
  writes: readonly RecordWrite[],
): Promise<boolean> {
  const groups = byTable(writes).map(async ({ table, members }) => {
    const values = members.map(({ value, tenant }) =>
      table === undefined ? runner.cipher.seal(value, tenant) : value,
    );
    const marks =
      table === undefined ? [members.map(({ secrets }) => (secrets ? JSON.stringify(secrets) : null))] : [];
    const more = kind === 'delete' ? [] : [values, members.map(({ rev }) => rev), ...marks];
    const rows = await run(runner, table, kind, [...keyColumns(members), ...more]);
    return rows.length === members.length;
  });
  return (await Promise.all(groups)).every((isWhole) => isWhole);
}
