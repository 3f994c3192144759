/**
 * Deletes everything that belongs to instances or runs. It reads no payload, so it also works for one that is damaged.
 *
 * - It locks the instances first. A turn that comes later finds none, and a cached row fails its confirmation.
 * - Tasks and deliveries are withdrawn before the rest is deleted. That waits for the commits that are ending one of them,
 *   so the statement after it sees their receipts and incidents.
 * - No receipt keeps the token of a lock, so a late report cannot store its result or its error. Nor can it raise an incident.
 */
import { OWNED_TABLES, type OwnedTable } from '../catalogue/selections.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { withdrawErased } from '../instances/withdrawals.ts';
import { lockRuns } from '../runs/runs.ts';
import { keyHashOf } from './erased-keys.ts';

const belonging = ({ column, within = 'true' }: OwnedTable): string =>
  `${column} = ANY ($1::uuid[]) AND ${within}`;
const erasable = (table: OwnedTable): string => `${belonging(table)} AND NOT (${table.except ?? 'false'})`;

/** `ctid` keeps the planner from reading a whole index. The jobs of a run have its id in the place of an instance's. */
export const COUNT_INSTANCE_ROWS: Statement = {
  name: 'count_instance_rows',
  isLong: true,
  text: `
SELECT name, count
FROM (${OWNED_TABLES.map(
    (table) => `
  SELECT '${table.name}' AS name, count(ctid) AS count FROM ${table.name} WHERE ${erasable(table)}`,
  ).join('\n  UNION ALL')}
) AS counted
WHERE count > 0`,
};

/** Counts the rows of these instances in each table. Tables without any are left out. */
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
WITH ${OWNED_TABLES.map(
    (table) => `erased_${table.name} AS (
  DELETE FROM ${table.name} WHERE ${erasable(table)}
  ${table.name === 'inbox' ? `RETURNING ${keyHashOf('inbox')} AS hash, instance_id, received_at` : ''}
)`,
  ).join(', ')}, unlocked AS (
  UPDATE receipt SET token_hash = NULL, undoable_call = NULL
  WHERE ${OWNED_TABLES.filter(({ name }) => name === 'receipt')
    .map(belonging)
    .join()}
    AND outcome = 'withdrawn' AND (token_hash IS NOT NULL OR undoable_call IS NOT NULL)
), cleared AS (
  UPDATE operation_item SET refusal = NULL
  WHERE operation_id = ANY (ARRAY(SELECT id FROM operation WHERE failed > 0)) AND instance_id = ANY ($1::uuid[]) AND refusal IS NOT NULL
)
INSERT INTO erased_key (hash, instance_id, received_at)
SELECT hash, instance_id, received_at
FROM erased_inbox
ON CONFLICT DO NOTHING`,
};

/** Deletes all rows of these instances. It must run in a transaction. */
export async function eraseInstanceRows(transaction: Connection, ids: readonly string[]): Promise<void> {
  await transaction.run(LOCK_ERASED_INSTANCES, [ids]);
  await withdrawErased(transaction, ids);
  await transaction.run(ERASE_INSTANCE_ROWS, [ids]);
}

/** Call it in a transaction. A turn locks a task before its run, so the tasks are withdrawn first, and again for jobs that came meanwhile. */
export async function eraseRunRows(transaction: Connection, id: string): Promise<void> {
  await withdrawErased(transaction, [id]);
  await lockRuns(transaction, [id]);
  await eraseInstanceRows(transaction, [id]);
}
