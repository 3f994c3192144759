/**
 * Deletes everything that belongs to instances. It reads no payload, so it also works for one that is damaged.
 *
 * E1 It locks the instances first. A turn that comes later finds none, and a cached row fails its confirmation.
 * E2 Tasks and deliveries are withdrawn before the rest is deleted. That waits for the commits that are ending one of them,
 *    so the statement after it sees their receipts and incidents.
 * E3 No receipt keeps the token of a lock, so a late report cannot store its result or its error.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { withdrawErased } from '../instances/withdrawals.ts';
import { keyHashOf } from './erased-keys.ts';
import { INSTANCE_TABLES, type InstanceTable } from './tables.ts';

const belonging = ({ column = 'instance_id', within = 'true' }: InstanceTable): string =>
  `${column} = ANY ($1::uuid[]) AND ${within}`;
const erasable = (table: InstanceTable): string => `${belonging(table)} AND NOT (${table.except ?? 'false'})`;

/** `ctid` keeps the planner from reading a whole index. The steps of a run have its id in the place of an instance's. */
export const COUNT_INSTANCE_ROWS: Statement = {
  name: 'count_instance_rows',
  isLong: true,
  text: `
SELECT name, count
FROM (${INSTANCE_TABLES.map(
    (table) => `
  SELECT '${table.name}' AS name, count(ctid) AS count FROM ${table.name} WHERE ${erasable(table)}`,
  ).join('\n  UNION ALL')}
) AS counted
WHERE count > 0 AND NOT EXISTS (SELECT FROM run WHERE id = ANY ($1::uuid[]))`,
};

/** By table. Empty: nothing of them is stored, or one is a run. */
export async function countInstanceRows(
  connection: Connection,
  ids: readonly string[],
): Promise<Readonly<Record<string, number>>> {
  const rows = await connection.run<{ name: string; count: number }>(COUNT_INSTANCE_ROWS, [ids]);
  return Object.fromEntries(rows.map(({ name, count }) => [name, count]));
}

/** Uses the primary key. */
export const LOCK_ERASED_INSTANCES: Statement = {
  name: 'lock_erased_instances',
  text: `
SELECT id
FROM instance
WHERE id = ANY ($1::uuid[])
ORDER BY id
FOR UPDATE`,
};

/** Reads `inbox` and `receipt` from the time of the oldest instance on. */
export const ERASE_INSTANCE_ROWS: Statement = {
  name: 'erase_instance_rows',
  isLong: true,
  text: `
WITH ${INSTANCE_TABLES.map(
    (table) => `erased_${table.name} AS (
  DELETE FROM ${table.name} WHERE ${erasable(table)}
  ${table.name === 'inbox' ? `RETURNING ${keyHashOf('inbox')} AS hash, instance_id, received_at` : ''}
)`,
  ).join(', ')}, unlocked AS (
  UPDATE receipt SET token_hash = NULL
  WHERE ${INSTANCE_TABLES.filter(({ name }) => name === 'receipt')
    .map(belonging)
    .join()}
    AND outcome = 'withdrawn' AND token_hash IS NOT NULL
), cleared AS (
  UPDATE operation_item SET refusal = NULL
  WHERE operation_id = ANY (ARRAY(SELECT id FROM operation)) AND instance_id = ANY ($1::uuid[]) AND refusal IS NOT NULL
)
INSERT INTO erased_key (hash, instance_id, received_at)
SELECT hash, instance_id, received_at
FROM erased_inbox
ON CONFLICT DO NOTHING`,
};

/** Call it in a transaction. */
export async function eraseInstanceRows(transaction: Connection, ids: readonly string[]): Promise<void> {
  await transaction.run(LOCK_ERASED_INSTANCES, [ids]);
  await withdrawErased(transaction, ids);
  await transaction.run(ERASE_INSTANCE_ROWS, [ids]);
}

/** A value by which messages find an instance. */
export interface InstanceKey {
  readonly tenant: string;
  readonly module: string;
  /** Null: the instance's id, or its business key, which is all that an ended instance keeps of its aliases. */
  readonly name: string | null;
  readonly value: string;
}

/**
 * Of instances of one tenant. Reads the aliases of their modules, to leave out the values that another instance has.
 * `is_unique` is selected so that the planner cannot answer by reading all of the primary key.
 */
export const READ_INSTANCE_KEYS: Statement = {
  name: 'read_instance_keys',
  text: `
WITH held AS MATERIALIZED (
  SELECT tenant, module, name, value, is_unique FROM alias WHERE instance_id = ANY ($1::uuid[])
), own AS MATERIALIZED (
  SELECT tenant, module, name, value FROM held
  UNION
  SELECT tenant, module, NULL, id::text FROM instance WHERE id = ANY ($1::uuid[])
  UNION
  SELECT tenant, module, NULL, CASE WHEN ended_at IS NOT NULL THEN business_key END FROM instance WHERE id = ANY ($1::uuid[])
  UNION
  SELECT tenant, module, NULL, business_key FROM called_instance WHERE instance_id = ANY ($1::uuid[])
), shared AS MATERIALIZED (
  SELECT DISTINCT module, name, value
  FROM alias
  WHERE tenant = (SELECT min(tenant) FROM own) AND module = ANY (ARRAY(SELECT DISTINCT module FROM own))
    AND value IN (SELECT value FROM own) AND instance_id <> ALL ($1::uuid[])
)
SELECT k.tenant, k.module, k.name, k.value
FROM own AS k
WHERE k.value IS NOT NULL AND NOT EXISTS (
  SELECT FROM shared AS s WHERE s.module = k.module AND s.value = k.value AND s.name = COALESCE(k.name, s.name))`,
};

export const readInstanceKeys = returningRows<InstanceKey, [ids: readonly string[]]>(READ_INSTANCE_KEYS);
