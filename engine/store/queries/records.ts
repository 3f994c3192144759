/** Reads and changes the records of data stores for operators. */
import type { Secrets } from '../../core/secrets/mark-types.ts';
import type { Database } from '../driver/database.ts';
import { onlyRow } from '../driver/returning.ts';
import { headOf, withOpenSize, type WithHead } from '../encryption/open-rows.ts';
import type { RecordName } from '../instances/data-records.ts';
import { decodeCursor, readPage, type Page, type PageRequest } from './list.ts';

export interface RecordSummary extends RecordName {
  /** The size is that of the stored text. */
  readonly sizeBytes: number;
  readonly createdAt: Date;
  readonly updatedAt: Date;
}

export interface DataRecord extends RecordName {
  /** The value, encoded with its types (see `data-records.ts`). */
  readonly value: string;
  readonly createdAt: Date;
  readonly updatedAt: Date;
}

/** A key can have any character except NUL, which PostgreSQL cannot store. */
const KEY_PART = /^[^\0]+$/;

/** Lists a store's records, sorted by key. Uses the primary key. */
export async function listDataRecords(
  database: Database,
  { tenant, store }: Omit<RecordName, 'key'>,
  page: PageRequest,
): Promise<Page<RecordSummary>> {
  const { knex } = database;
  const builder = knex('data_record')
    .select('tenant', 'store', 'key')
    .select(knex.raw(`octet_length(value) AS "sizeBytes", ${headOf('value')}`))
    .select({ createdAt: 'created_at', updatedAt: 'updated_at' })
    .where({ tenant, store })
    .orderBy('key');
  if (page.cursor !== null) {
    const [key = ''] = decodeCursor('list_data_records', page.cursor, [KEY_PART]);
    builder.where('key', '>', key);
  }
  const query = { list: 'list_data_records', builder, page };
  const { rows, nextCursor } = await readPage<WithHead<RecordSummary>>(database, query, (row) => [row.key]);
  return { rows: rows.map((row) => withOpenSize(database.cipher, 'sizeBytes', row)), nextCursor };
}

type RecordColumns = Omit<DataRecord, keyof RecordName>;
type WithMarks<Record> = Record & { readonly secrets: Secrets | null };

/** Uses `data_record_pkey`. */
export const READ_DATA_RECORD = {
  name: 'read_data_record',
  text: `
SELECT value, secrets, created_at AS "createdAt", updated_at AS "updatedAt"
FROM data_record
WHERE tenant = $1::text AND store = $2::text AND key = $3::text`,
};

export async function readDataRecord(
  database: Database,
  name: RecordName,
): Promise<WithMarks<DataRecord> | null> {
  const { tenant, store, key } = name;
  const [row] = await database.run<WithMarks<RecordColumns>>(READ_DATA_RECORD, [tenant, store, key]);
  return row === undefined
    ? null
    : { tenant, store, key, ...row, value: database.cipher.open(row.value, tenant) };
}

/** Uses `data_record_pkey`. It waits for any turn that has locked the record. */
export const PUT_DATA_RECORD = {
  name: 'put_data_record',
  text: `
INSERT INTO data_record (tenant, store, key, value)
VALUES ($1::text, $2::text, $3::text, $4::text)
ON CONFLICT (tenant, store, key) DO UPDATE SET value = EXCLUDED.value, rev = data_record.rev + 1, updated_at = now()
RETURNING created_at AS "createdAt", updated_at AS "updatedAt"`,
};

/** Writes the record, whether there was one or not. `value` is encoded, and not null. */
export async function putDataRecord(
  database: Database,
  name: RecordName,
  value: string,
): Promise<DataRecord> {
  const { tenant, store, key } = name;
  const values = [tenant, store, key, database.cipher.seal(value, tenant)];
  const row = onlyRow(await database.run<Omit<RecordColumns, 'value'>>(PUT_DATA_RECORD, values));
  return { tenant, store, key, value, ...row };
}

/** Uses `data_record_pkey`. It waits for any turn that has locked the record. */
export const REMOVE_DATA_RECORD = {
  name: 'remove_data_record',
  text: `
DELETE FROM data_record
WHERE tenant = $1::text AND store = $2::text AND key = $3::text
RETURNING key`,
};

/** Says whether there was such a record. */
export async function removeDataRecord(database: Database, name: RecordName): Promise<boolean> {
  const { tenant, store, key } = name;
  const rows = await database.run(REMOVE_DATA_RECORD, [tenant, store, key]);
  return rows.length === 1;
}
