/**
 * The items of operations: one for each selected instance. An item leaves `pending` once, and its operation's counts change
 * in the same statement.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningIds, returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import type { Sql } from '../queries/filters.ts';
import { idOfCursor, readWindowedPage, type Page, type PageRequest } from '../queries/list.ts';

export const ITEM_OUTCOMES = ['pending', 'succeeded', 'failed'] as const;

export interface ItemKey {
  readonly operationId: string;
  readonly instanceId: string;
}

export interface SettledItem extends ItemKey {
  /** This is the instance's status after its turn, or null if the action was refused. */
  readonly status: string | null;
  /** The error code, or null if the item has succeeded. */
  readonly code: string | null;
  /** The reason why the action was refused, as JSON. */
  readonly refusal: string | null;
  readonly warnings?: readonly string[] | null;
  readonly notes?: readonly object[] | null;
}

export function itemText({ operationId, instanceId }: ItemKey): string {
  return `${operationId}/${instanceId}`;
}

/** Reads the newest instances first, in the order of the instance list. Uses `operation_item_pending`. */
export const READ_PENDING_ITEMS: Statement = {
  name: 'read_pending_items',
  text: `
SELECT instance_id AS id
FROM operation_item
WHERE operation_id = $1::uuid AND outcome = 'pending'
ORDER BY instance_id DESC
LIMIT $2::integer`,
};

export const readPendingItems = returningIds<[operationId: string, limit: number]>(READ_PENDING_ITEMS);

/**
 * Uses the primary keys: `OFFSET 0` keeps the planner on the whole key, whatever it believes of the table's size. The lock on
 * the operation makes a pause wait for this commit.
 */
export const LOCK_OPERATION_ITEMS: Statement = {
  name: 'lock_operation_items',
  text: `
SELECT k.operation_id AS "operationId", k.instance_id AS "instanceId"
FROM unnest($1::uuid[], $2::uuid[]) AS k (operation_id, instance_id)
CROSS JOIN LATERAL (
  SELECT state FROM operation WHERE id = k.operation_id OFFSET 0 FOR KEY SHARE SKIP LOCKED
) AS owner
CROSS JOIN LATERAL (
  SELECT outcome FROM operation_item
  WHERE operation_id = k.operation_id AND instance_id = k.instance_id
  OFFSET 0 FOR NO KEY UPDATE SKIP LOCKED
) AS item
WHERE owner.state = 'running' AND item.outcome = 'pending'`,
};

const keysOf = (keys: readonly ItemKey[]): string[][] => [
  keys.map((key) => key.operationId),
  keys.map((key) => key.instanceId),
];

/** Locks and returns the given items that are pending, belong to a running operation, and are not locked elsewhere. */
export const lockOperationItems = returningRows<ItemKey, [keys: readonly ItemKey[]]>(LOCK_OPERATION_ITEMS, {
  bind: keysOf,
});

/** Finds the items by the primary key, and updates them by `ctid`. */
export const SETTLE_OPERATION_ITEMS: Statement = {
  name: 'settle_operation_items',
  text: `
WITH held AS MATERIALIZED (
  SELECT k.status, k.code, k.refusal, k.warnings, k.notes, (
    SELECT ctid FROM operation_item WHERE operation_id = k.operation_id AND instance_id = k.instance_id) AS place
  FROM unnest($1::uuid[], $2::uuid[], $3::text[], $4::text[], $5::text[], $6::text[], $7::text[])
    AS k (operation_id, instance_id, status, code, refusal, warnings, notes)
), settled AS (
  UPDATE operation_item AS item
  SET outcome = CASE WHEN held.code IS NULL THEN 'succeeded' ELSE 'failed' END,
    status = held.status, code = held.code, refusal = held.refusal, warnings = held.warnings::jsonb,
    notes = held.notes::jsonb
  FROM held
  WHERE item.ctid = ANY (ARRAY(SELECT place FROM held)) AND item.ctid = held.place
  RETURNING item.operation_id, item.code
)
UPDATE operation
SET succeeded = succeeded + sums.total - sums.failures, failed = failed + sums.failures, updated_at = now()
FROM (SELECT operation_id, count(*) AS total, count(code) AS failures FROM settled GROUP BY operation_id) AS sums
WHERE id = sums.operation_id`,
};

/** @param items locked by `lockOperationItems` in this transaction */
export async function settleOperationItems(
  runner: StatementRunner,
  items: readonly SettledItem[],
): Promise<void> {
  await runner.run(SETTLE_OPERATION_ITEMS, [
    ...keysOf(items),
    items.map((item) => item.status),
    items.map((item) => item.code),
    items.map((item) => runner.cipher.seal(item.refusal, item.operationId)),
    items.map(({ warnings }) => (warnings ? JSON.stringify(warnings) : null)),
    items.map(({ notes }) => (notes ? JSON.stringify(notes) : null)),
  ]);
}

/** Settles items that no turn has settled. Items that `lockOperationItems` does not return are left as they are. */
export function refuseOperationItems(database: Database, items: readonly SettledItem[]): Promise<void> {
  return database.transaction(async (transaction) => {
    const held = new Set((await lockOperationItems(transaction, items)).map(itemText));
    await settleOperationItems(
      transaction,
      items.filter((item) => held.has(itemText(item))),
    );
  });
}

/** Uses `operation_item_failed`. */
export const COUNT_ITEM_FAILURES: Statement = {
  name: 'count_item_failures',
  text: `
SELECT code, count(*) AS count
FROM operation_item
WHERE operation_id = $1::uuid AND outcome = 'failed'
GROUP BY code
ORDER BY count DESC, code
LIMIT 100`,
};

export const countItemFailures = returningRows<{ code: string; count: number }, [operationId: string]>(
  COUNT_ITEM_FAILURES,
);

export interface ItemRow extends Omit<SettledItem, 'operationId'> {
  readonly outcome: (typeof ITEM_OUTCOMES)[number];
}

/** Lists an operation's items in the order in which they are processed. Uses the primary key. */
export function listOperationItems(
  database: Database,
  operationId: string,
  outcome: ItemRow['outcome'] | null,
  page: PageRequest,
): Promise<Page<ItemRow>> {
  const list = 'list_operation_items';
  const passed = database
    .knex('operation_item')
    .select('instance_id as instanceId', 'outcome', 'status', 'code', 'refusal', 'warnings', 'notes')
    .where('operation_id', operationId)
    .orderBy('instance_id', 'desc');
  const before = idOfCursor(list, page.cursor);
  if (before !== null) passed.where('instance_id', '<', before);
  const builder = passed.clone().where(outcome === null ? {} : { outcome });
  const upTo = (key: readonly string[]): Sql => ['instance_id >= ?', ...key];
  const open = opening<ItemRow>(() => operationId, ['refusal']);
  return readWindowedPage(database, { list, builder, passed, upTo, page, open }, ({ instanceId }) => [
    instanceId,
  ]);
}
