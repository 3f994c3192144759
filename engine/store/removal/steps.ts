/** The steps of a removal. Each window commits with the operation's cursor, so any replica can go on after a kill. */
import type { Connection, Database, Statement } from '../driver/database.ts';
import { returningFirst } from '../driver/returning.ts';
import { positionText, WALKS, type Position } from './plan.ts';
import { deleteWindow } from './windows.ts';

/** A step begins no further window after this time. The operations' loop then rests, so that other tenants work. */
const STEP_MS = 50;

/** The request itself clears the queues for at most this long. The value is a guess. */
const CLEARING_MS = 5_000;

/** Uses the primary key of `operation`, and scans the removed tenants. The lock makes replicas take turns. */
export const LOCK_REMOVAL: Statement = {
  name: 'lock_removal',
  text: `
SELECT r.tenant, o.next_cursor AS cursor
FROM operation AS o
JOIN removed_tenant AS r ON r.operation_id = o.id
WHERE o.id = $1::uuid AND o.next_cursor IS NOT NULL
FOR NO KEY UPDATE OF o`,
};

const lockRemoval = returningFirst<{ readonly tenant: string; readonly cursor: string }, [id: string]>(
  LOCK_REMOVAL,
);

export const ADVANCE_REMOVAL: Statement = {
  name: 'advance_removal',
  text: `
WITH emptied AS (
  UPDATE removed_tenant SET emptied_at = now() WHERE operation_id = $1::uuid AND $2::text IS NULL
)
UPDATE operation
SET next_cursor = $2::text, matched = matched + $3::integer, succeeded = succeeded + $3::integer, updated_at = now()
WHERE id = $1::uuid`,
};

export async function takeRemovalStep(database: Database, operationId: string): Promise<void> {
  await deleteFor(database, operationId, STEP_MS, WALKS.length);
}

/**
 * Deletes the rows that the engine's loops take from their queues. They can no longer act, but until they are gone the loops
 * meet them ahead of other tenants' rows. So this goes without rests, and leaves to the operation what it does not finish.
 */
export async function clearQueues(
  database: Pick<Database, 'transaction'>,
  operationId: string,
): Promise<void> {
  const walkCount = WALKS.findIndex(({ stage }) => stage === 'links');
  await deleteFor(database, operationId, CLEARING_MS, walkCount);
}

async function deleteFor(
  database: Pick<Database, 'transaction'>,
  operationId: string,
  ms: number,
  walkCount: number,
): Promise<void> {
  const until = performance.now() + ms;
  let mayGoOn = true;
  while (mayGoOn && performance.now() < until)
    mayGoOn = await database.transaction((transaction) => takeWindow(transaction, operationId, walkCount));
}

/** Returns false if the first `walkCount` walks are done, or if rows are locked. */
async function takeWindow(transaction: Connection, operationId: string, walkCount: number): Promise<boolean> {
  const removal = await lockRemoval(transaction, operationId);
  if (removal === null) return false;
  const position = JSON.parse(removal.cursor) as Position;
  const known = WALKS.findIndex(({ table, stage }) => table === position.table && stage === position.stage);
  const [walk, next] = WALKS.slice(Math.max(known, 0));
  if (walk === undefined || known >= walkCount) return false;
  const end = await deleteWindow(transaction, walk, removal.tenant, known === -1 ? null : position.after);
  const cursor = end.isTableDone ? next && positionText(next, null) : positionText(walk, end.after);
  const ownerCount = walk.stage === 'owners' ? end.deletedCount : 0;
  await transaction.run(ADVANCE_REMOVAL, [operationId, cursor ?? null, ownerCount]);
  return !end.isBlocked;
}
