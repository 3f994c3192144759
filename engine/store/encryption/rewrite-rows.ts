/**
 * The statements that bring one table's payloads under the cipher's first key, beside running replicas.
 *
 * - Nothing here waits for a row, so it cannot deadlock. A row that is locked elsewhere is left for another try.
 * - Only payload columns change: no time, lock or counter.
 */
import { NO_KEY } from '../../../base/encryption-keys.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { HEAD_LENGTH, type Payload } from '../../ports/payload-cipher.ts';
import type { PayloadTable } from '../catalogue/selections.ts';
import type { PayloadType } from '../catalogue/table-facts.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { CLEARED_DIGEST, coversSecret } from '../instances/inbox.ts';
import { valueIdOf } from '../instances/values.ts';
import type { AesCipher } from './aes-cipher.ts';

/** A row's primary key, as text. */
export type RowKey = readonly string[];

export interface ScannedRow {
  readonly key: RowKey;
  /** The size is null if the row needs no rewriting. */
  readonly bytes: number | null;
}

type StoredRow = Readonly<Record<string, unknown>> & { key: RowKey; address: string; owner: string };

const statement = (text: string): Statement => ({ name: '', text });

/** Builds the SQL condition that a column of the row `t` holds an encrypted value that begins with these bytes. */
export function beginsWith(column: string, type: PayloadType, bytes: Buffer): string {
  const value = type === 'jsonb' ? `t.${column} #>> '{}'` : `t.${column}`;
  return type === 'bytea'
    ? `substr(${value}, 1, ${bytes.length}) = '\\x${bytes.toString('hex')}'`
    : `starts_with(substr(${value}, 1, ${HEAD_LENGTH}), '${bytes.toString('base64')}')`;
}

export class TableRewriter {
  readonly #table: PayloadTable;
  readonly #cipher: AesCipher;
  readonly #columns: readonly (readonly [string, PayloadType])[];
  readonly #keyNames: readonly string[];
  readonly #keyText: string;

  constructor(table: PayloadTable, cipher: AesCipher) {
    this.#table = table;
    this.#cipher = cipher;
    this.#columns = Object.entries(table.columns);
    this.#keyNames = Object.keys(table.key);
    this.#keyText = `ARRAY[${this.#keyNames.map((name) => `t.${name}::text`).join(', ')}]`;
  }

  /** SQL that returns the table's name, the number of rows to rewrite, and how many of those use an old key. */
  get counting(): string {
    return `
SELECT '${this.#table.name}' AS name, count(*) AS "pendingCount", count(*) FILTER (WHERE ${this.#isPending(false)}) AS "oldKeyCount"
FROM ${this.#table.name} AS t
WHERE ${this.#isPending()}`;
  }

  /** The next `limit` rows in the order of the primary key. */
  scan(connection: Connection, after: RowKey | null, limit: number): Promise<ScannedRow[]> {
    const key = this.#keyNames.map((name) => `t.${name}`).join(', ');
    const given = Object.values(this.#table.key).map((type, index) => `$${index + 1}::${type}`);
    const sizes = this.#columns.map(
      ([name, type]) => `COALESCE(octet_length(t.${name}${type === 'jsonb' ? '::text' : ''}), 0)::bigint`,
    );
    const text = `
SELECT ${this.#keyText} AS key, CASE WHEN ${this.#isPending()} THEN ${sizes.join(' + ')} END AS bytes
FROM ${this.#table.name} AS t
${after === null ? '' : `WHERE (${key}) > (${given.join(', ')})`}
ORDER BY ${key}
LIMIT ${limit}`;
    return connection.run<ScannedRow>(statement(text), after ?? []);
  }

  /** Rewrites the rows that it can lock. Returns their number, and the keys of the rows that still need rewriting. */
  async rewrite(
    transaction: Connection,
    keys: readonly RowKey[],
  ): Promise<{ count: number; left: RowKey[] }> {
    const keyColumns = this.#keyNames.map((_, index) => keys.map((key) => key[index]));
    const columns = this.#columns.map(([name]) => `t.${name}`).join(', ');
    const locking = `t.ctid::text AS address, (${this.#table.owner})::text AS owner, ${columns}`;
    const rows = await transaction.run<StoredRow>(this.#finding(locking, true), keyColumns);
    if (rows.length > 0) await this.#write(transaction, rows);
    const left = await transaction.run<{ key: RowKey }>(this.#finding('true', false), keyColumns);
    return { count: rows.length, left: left.map(({ key }) => key) };
  }

  /** The rows with the given keys that need rewriting. */
  #finding(columns: string, isLocking: boolean): Statement {
    const { name, key, isLockedByInstance } = this.#table;
    const arrays = Object.values(key).map((type, index) => `$${index + 1}::${type}[]`);
    const ofInstance = `AND (EXISTS (SELECT FROM instance WHERE id = k.instance_id FOR UPDATE SKIP LOCKED)
    OR NOT EXISTS (SELECT FROM instance WHERE id = k.instance_id))`;
    return statement(`
SELECT found.*
FROM unnest(${arrays.join(', ')}) AS k (${this.#keyNames.join(', ')})
CROSS JOIN LATERAL (
  SELECT ${this.#keyText} AS key, ${columns}
  FROM ${name} AS t
  WHERE ${this.#keyNames.map((column) => `t.${column} = k.${column}`).join(' AND ')}
    AND (${this.#isPending()})
    ${isLocking && isLockedByInstance === true ? ofInstance : ''}
  OFFSET 0
  ${isLocking ? 'FOR UPDATE OF t SKIP LOCKED' : ''}
) AS found`);
  }

  async #write(transaction: Connection, rows: readonly StoredRow[]): Promise<void> {
    const cipher = this.#cipher;
    const { name: table, hashColumn } = this.#table;
    const columns = [...this.#columns];
    const values = columns.map(([name, type]) => rows.map((row) => this.#resealed(row, name, type)));
    if (hashColumn !== undefined) {
      const hashOf = ({ data, owner }: StoredRow): string => valueIdOf(cipher.open(String(data), owner));
      columns.push([hashColumn, 'text']);
      values.push(rows.map((row) => cipher.keyedHashes(hashOf(row), row.owner)[0]));
    }
    const text = `
UPDATE ${table} AS t
SET ${columns.map(([name]) => `${name} = w.${name}`).join(', ')}
FROM unnest($1::tid[], ${columns.map(([, type], index) => `$${index + 2}::${type}[]`).join(', ')})
  AS w (address, ${columns.map(([name]) => name).join(', ')})
WHERE t.ctid = ANY ($1::tid[]) AND t.ctid = w.address
RETURNING 1`;
    const written = await transaction.run(statement(text), [rows.map(({ address }) => address), ...values]);
    if (written.length !== rows.length) throw new InvariantError(`a locked row of ${table} has moved`);
  }

  #resealed(row: StoredRow, column: string, type: PayloadType): Payload {
    const cipher = this.#cipher;
    const { [column]: stored, owner } = row;
    if (stored === null) return null;
    if (type === 'jsonb') return cipher.sealJson(JSON.stringify(cipher.openJson(stored, owner)), owner);
    const plain = cipher.open(stored as Payload, owner);
    const isPlainDigest = column === this.#table.digestColumn && cipher.writer === NO_KEY;
    return isPlainDigest && coversSecret(String(plain)) ? CLEARED_DIGEST : cipher.seal(plain, owner);
  }

  /** Builds the SQL condition that the row `t` has a value under an old key or, with `isPlainPending`, an unencrypted value. */
  #isPending(isPlainPending = this.#cipher.writer !== NO_KEY): string {
    const { marker, prefix } = this.#cipher;
    const conditions = this.#columns.map(([name, type]) => {
      const begins = (bytes: Buffer): string => beginsWith(name, type, bytes);
      const hasContent = type === 'jsonb' ? `t.${name} <> '{}'` : `octet_length(t.${name}) > 0`;
      return `(${isPlainPending ? hasContent : begins(marker)} AND NOT ${begins(prefix)})`;
    });
    return conditions.join(' OR ');
  }
}
