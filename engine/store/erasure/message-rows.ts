/** Reads and deletes the rows that belong to no instance, and may be about a person (`MESSAGE_TABLES`). */
import type { Payload } from '../../ports/payload-cipher.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { isDamage } from '../encryption/open-rows.ts';
import { READ_CHUNK_BYTES } from '../instances/values.ts';
import { keyHashOf } from './erased-keys.ts';
import { MESSAGE_TABLES, type MessageTable } from './tables.ts';

export interface StoredMessage {
  readonly kind: string;
  readonly id: string;
  /** Empty for a Camunda 8 publication. */
  readonly module: string | null;
  readonly channel: string | null;
  readonly contentType: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  readonly note: string;
  readonly keys: readonly string[];
  readonly isErasable: boolean;
}

type Row = Omit<StoredMessage, 'kind' | 'headers' | 'body' | 'note'> & {
  readonly owner: string;
  readonly headers: unknown;
  readonly body: Payload;
  readonly note: string | null;
};

const PAGE_ROWS = 200;

/** Uses the primary key. $3 is the last id of the page before. */
function reading(table: MessageTable): Statement {
  const { name, rows = 'm.tenant = $1::text', owner = 'm.tenant', isErasable = 'true' } = table;
  const size = `COALESCE(octet_length(${table.body}::bytea), 0) + COALESCE(octet_length(${table.note}::text), 0)`;
  const text = `
SELECT id, module, channel, "contentType", headers, body, note, keys, owner, "isErasable"
FROM (
  SELECT m.id, ${table.module}::text AS module, ${table.channel}::text AS channel, ${table.contentType} AS "contentType",
    ${table.headers} AS headers, ${table.body}::bytea AS body, ${table.note}::text AS note,
    array_remove((${table.keys})::text[], NULL) AS keys, ${owner}::text AS owner, ${isErasable} AS "isErasable",
    sum(${size}) OVER (ORDER BY m.id) - (${size}) AS bytes_before
  FROM ${name} AS m
  WHERE ${rows} AND m.id > $3::uuid AND $1::text <> '' AND $2::uuid[] IS NOT NULL
  ORDER BY m.id
  LIMIT ${PAGE_ROWS}
) AS page
WHERE bytes_before < ${READ_CHUNK_BYTES}
ORDER BY id`;
  return { name: '', text };
}

/** All of a tenant, a page at a time. Of a damaged row only the readable keys are given. */
export async function* readMessages(
  connection: Connection,
  tenant: string,
  instanceIds: readonly string[],
): AsyncGenerator<StoredMessage> {
  for (const table of MESSAGE_TABLES) {
    for (let after: string | undefined = '00000000-0000-0000-0000-000000000000'; after !== undefined;) {
      const rows: readonly Row[] = await connection.run(reading(table), [tenant, instanceIds, after]);
      for (const row of rows) yield { kind: table.kind, ...row, ...opened(connection, row) };
      after = rows.at(-1)?.id;
    }
  }
}

function opened({ cipher }: Connection, row: Row): Pick<StoredMessage, 'headers' | 'body' | 'note'> {
  try {
    // In either type of column, sealed headers are a string that opens to JSON.
    const headers: unknown =
      typeof row.headers === 'string' ? JSON.parse(cipher.open(row.headers, row.owner)) : row.headers;
    return {
      headers: (headers ?? {}) as StoredMessage['headers'],
      body: Buffer.from(cipher.open(row.body, row.owner) ?? ''),
      note: cipher.open(row.note, row.owner) ?? '',
    };
  } catch (error) {
    if (isDamage(error)) return { headers: {}, body: Buffer.alloc(0), note: '' };
    throw error;
  }
}

/**
 * Uses the primary keys. An id is in one table only, but for a dead letter's, which its incident has too. A buffered message
 * was accepted, so a repetition of it stays a duplicate.
 */
export const ERASE_MESSAGES: Statement = {
  name: 'erase_messages',
  text: `
WITH ${MESSAGE_TABLES.map(
    ({ name }) => `erased_${name} AS (
  DELETE FROM ${name} WHERE id = ANY ($1::uuid[])
  ${name === 'buffered_message' ? `RETURNING id, module, dedup_key, created_at, ${keyHashOf(name)} AS hash` : ''}
)`,
  ).join(', ')}, items AS (
  DELETE FROM operation_item WHERE operation_id = ANY ($1::uuid[])
)
INSERT INTO erased_key (hash, instance_id, received_at)
SELECT hash, id, created_at
FROM erased_buffered_message
WHERE dedup_key IS NOT NULL AND module <> ''
ON CONFLICT DO NOTHING`,
};
