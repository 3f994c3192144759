/**
 * The statements for records in a package's own table, `data_store`. They have the same parameters and results as those for
 * `data_record` (`../instances/data-records.ts`). The table is the author's: its rows are plain JSON, and never encrypted.
 */
import pg from 'pg';
import { EngineError } from '../../../base/engine-error.ts';
import type { RecordKey } from '../../core/state/effect.ts';
import { codeOf } from '../driver/connection-errors.ts';
import type { Statement } from '../driver/database.ts';
import { firstChunkOf } from '../instances/values.ts';

export type StoreTable = NonNullable<RecordKey['table']>;

/** Each statement takes arrays of tenants, stores and keys. `insert` and `update` also take values and revisions. */
export type RecordStatements = Readonly<Record<'read' | 'lock' | 'insert' | 'update' | 'delete', Statement>>;

const KEYS = 'unnest($1::text[], $2::text[], $3::text[]) AS k (tenant, store, key)';
const ROWS =
  'unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::bigint[]) AS k (tenant, store, key, value, rev)';
const MATCH = 'd.store_name = k.store AND d.store_key = k.key';

/** The statements have no names, so that connections do not keep a prepared statement for each schema. */
export function tableStatements({ schema, labels }: StoreTable): RecordStatements {
  const table = `${pg.escapeIdentifier(schema)}.data_store AS d`;
  const columns = Object.keys(labels).map((name) => `, ${pg.escapeIdentifier(name)}`);
  const values = Object.values(labels).map((label) => `, ${pg.escapeLiteral(label)}`);
  const select = (ending: string): string => `
SELECT k.tenant, k.store, k.key, ${firstChunkOf('r.value')} AS value, r.rev, r."atMs"
FROM ${KEYS}
CROSS JOIN LATERAL (
  SELECT coalesce(d.store_value::text, 'null') AS value, d.rev::bigint AS rev, ${millisecondsOf('d.updated_at::timestamptz')} AS "atMs"
  FROM ${table} WHERE ${MATCH} LIMIT 1 ${ending}
) AS r`;
  const insert = `
INSERT INTO ${table} (store_name, store_key, store_value, rev, updated_at${columns.join('')})
SELECT k.store, k.key, k.value, k.rev, now()${values.join('')}
FROM ${ROWS}
ORDER BY k.store, k.key
ON CONFLICT DO NOTHING
RETURNING 1`;
  const update = `
UPDATE ${table} SET store_value = k.value, rev = k.rev, updated_at = now() FROM ${ROWS} WHERE ${MATCH} RETURNING 1`;
  return {
    read: { name: '', text: select('') },
    lock: { name: '', text: select('FOR UPDATE SKIP LOCKED') },
    insert: { name: '', text: insert },
    update: { name: '', text: update },
    delete: { name: '', text: `DELETE FROM ${table} USING ${KEYS} WHERE ${MATCH} RETURNING 1` },
  };
}

/** Builds SQL for a timestamp in milliseconds since the epoch, truncated as a turn's time is. */
export function millisecondsOf(column: string): string {
  return `(extract(epoch FROM date_trunc('milliseconds', ${column})) * 1000)::float8`;
}

/** A package's table has refused a statement. The message has no part of a row. */
export class TableRefusal extends Error {
  override readonly name = 'TableRefusal';
  readonly schema: string;
  readonly isOfWrite: boolean;

  constructor(schema: string, isOfWrite: boolean, cause: unknown) {
    const constraint: unknown = Reflect.get(Object(cause), 'constraint');
    const why = `${typeof constraint === 'string' ? `constraint ${constraint}, ` : ''}SQLSTATE ${codeOf(cause)}`;
    super(`${isOfWrite ? 'has refused a write of this turn' : 'cannot be read'} (${why})`);
    this.schema = schema;
    this.isOfWrite = isOfWrite;
  }
}

/** These SQLSTATE classes mean bad data, a constraint, a missing schema, table or right, or an exception of a trigger. */
const OF_THE_TABLE = /^(?:22|23|27|3F|42|44|P0)...$/;

/** Wraps an error that the package's table caused. Any other error, such as an outage, is returned unchanged. */
export function asTableRefusal({ schema }: StoreTable, isOfWrite: boolean, error: unknown): unknown {
  const isOfTable = !(error instanceof EngineError) && OF_THE_TABLE.test(codeOf(error));
  return isOfTable ? new TableRefusal(schema, isOfWrite, error) : error;
}
