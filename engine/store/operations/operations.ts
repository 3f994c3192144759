/** Stores operations on sets of instances: it creates, advances, pauses, resumes and lists them. */
import type { Knex } from 'knex';
import * as lists from '../../../base/operate/list-filters.ts';
import type { ScopeEntry, Scope } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningFirst, returningNothing, returningOne } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';
import { whereFiltered, type FilterOf } from '../queries/filters.ts';
import { readPageById, runComposed, type Page, type PageRequest } from '../queries/list.ts';
import { inScopeSql } from '../queries/scope.ts';

export const OPERATION_STATES = lists.operations.state.type;
export type OperationState = (typeof OPERATION_STATES)[number];

/** An operation uses the grants of its owner. Both fields are null while authentication is off. */
export interface OperationOwner {
  readonly authority: object | null;
  readonly actorName: string | null;
}

export interface NewOperation extends OperationOwner {
  readonly id: string;
  readonly action: string;
  /** The request that started the operation, as JSON. */
  readonly request: string;
  readonly scope: readonly ScopeEntry[];
  readonly stopWhenFailing: boolean;
}

/** Counts an operation's most recently tried items, and the failures among them. */
export interface RecentItems {
  readonly recentCount: number;
  readonly recentFailed: number;
}

export interface OperationRow extends NewOperation, RecentItems {
  readonly state: OperationState;
  /** The cursor is null when the selection is complete. */
  readonly nextCursor: string | null;
  readonly matched: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly stopCode: string | null;
  /** The operation is an erasure that has not been closed. */
  readonly isOpenErasure: boolean;
  readonly createdAt: Date;
  readonly updatedAt: Date;
}

/** A page of instances that a filter has matched, and the cursor of the next page. */
export interface Selection {
  readonly ids: readonly string[];
  readonly nextCursor: string | null;
}

const COLUMNS = `id, action, state, request, scope, authority, actor_name AS "actorName", next_cursor AS "nextCursor", matched,
  succeeded, failed, stops_failing AS "stopWhenFailing", recent_count AS "recentCount", recent_failed AS "recentFailed",
  code AS "stopCode", created_at AS "createdAt", updated_at AS "updatedAt",
  EXISTS (SELECT FROM erasure WHERE operation_id = operation.id OFFSET 0) AS "isOpenErasure"`;

const open = opening<OperationRow>((row) => row.id, ['request']);

const jsonOf = (value: object | null): string | null => value && JSON.stringify(value);

export const INSERT_OPERATION: Statement = {
  name: 'insert_operation',
  text: `
WITH items AS (
  INSERT INTO operation_item (operation_id, instance_id)
  SELECT $1::uuid, unnest($8::uuid[])
)
INSERT INTO operation (id, action, request, scope, authority, actor_name, stops_failing, matched, next_cursor, state)
VALUES ($1::uuid, $2::text, $3::text, $4::jsonb, $5::jsonb, $6::text, $7::boolean, cardinality($8::uuid[]), $9::text,
  CASE WHEN cardinality($8::uuid[]) = 0 AND $9::text IS NULL THEN 'done' ELSE 'running' END)`,
};

export async function insertOperation(
  runner: StatementRunner,
  { id, action, request, scope, authority, actorName, stopWhenFailing }: NewOperation,
  { ids, nextCursor }: Selection,
): Promise<void> {
  await runner.run(INSERT_OPERATION, [
    id,
    action,
    runner.cipher.seal(request, id),
    jsonOf(scope),
    jsonOf(authority),
    actorName,
    stopWhenFailing,
    ids,
    nextCursor,
  ]);
}

/** Adds a page of instances only if the operation's cursor is still $2, so that two replicas do not both count it. */
export const EXTEND_SELECTION: Statement = {
  name: 'extend_selection',
  text: `
WITH held AS (
  SELECT id FROM operation WHERE id = $1::uuid AND next_cursor = $2::text AND state = 'running' FOR NO KEY UPDATE
), items AS (
  INSERT INTO operation_item (operation_id, instance_id)
  SELECT held.id, unnest($3::uuid[]) FROM held
  ON CONFLICT DO NOTHING
  RETURNING 1
)
UPDATE operation
SET matched = matched + (SELECT count(*) FROM items), next_cursor = $4::text, updated_at = now()
WHERE id = (SELECT id FROM held)`,
};

export const extendSelection = returningNothing<[id: string, fromCursor: string, selection: Selection]>(
  EXTEND_SELECTION,
  { bind: (id, fromCursor, { ids, nextCursor }) => [id, fromCursor, ids, nextCursor] },
);

/**
 * A held replica takes only the operations that were begun or resumed under a hold. Nothing else changes a running operation there.
 * @param heldSince is bound to the start of this replica's hold, or to null if it is not held
 */
const mayRunSql = (heldSince: string): string =>
  `(is_under_hold OR updated_at >= COALESCE(${heldSince}::timestamptz, '-infinity'))`;

/** Uses `operation_running`. */
export const NEXT_OPERATION_DUE: Statement = {
  name: 'next_operation_due',
  text: `
SELECT (extract(epoch FROM min(due_at) - now()) * 1000)::double precision AS "dueInMs"
FROM operation
WHERE state = 'running' AND ${mayRunSql('$1')}`,
};

/** The time is null if no operation is running. */
export const nextOperationDue = returningOne<{ readonly dueInMs: number | null }, [heldSince: Date | null]>(
  NEXT_OPERATION_DUE,
);

/** Reserves an operation for one step. The reservation only saves double work, and ends by itself if the replica dies. */
export const TAKE_OPERATION: Statement = {
  name: 'take_operation',
  text: `
UPDATE operation
SET due_at = now() + interval '3 seconds', is_under_hold = $1::timestamptz IS NOT NULL
WHERE id = (
  SELECT id FROM operation WHERE state = 'running' AND due_at <= now() AND ${mayRunSql('$1')}
  ORDER BY due_at LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED)
RETURNING ${COLUMNS}`,
};

export const takeOperation = returningFirst<OperationRow, [heldSince: Date | null]>(TAKE_OPERATION, { open });

const IS_DONE = 'next_cursor IS NULL AND succeeded + failed = matched';

/** A step that only waits leaves `updated_at` as it is. The minute is a guess at how long a person watches a bar that stands still. */
const STOP_CODE = `COALESCE($5::text, CASE WHEN updated_at < now() - interval '1 minute' THEN $6::text END)`;

export const END_OPERATION_STEP: Statement = {
  name: 'end_operation_step',
  text: `
UPDATE operation
SET state = CASE WHEN ${IS_DONE} THEN 'done' WHEN ${STOP_CODE} IS NULL THEN state ELSE 'paused' END,
  code = CASE WHEN NOT (${IS_DONE}) THEN ${STOP_CODE} END,
  due_at = now() + $2::double precision * interval '1 millisecond',
  recent_count = $3::integer, recent_failed = $4::integer,
  updated_at = CASE WHEN $6::text IS NULL THEN now() ELSE updated_at END
WHERE id = $1::uuid AND state = 'running'
RETURNING state, matched, succeeded, failed`,
};

export interface StepEnd extends RecentItems {
  /** The operation pauses itself with this code, or goes on if it is null. */
  readonly stopCode: string | null;
  /** The step has done nothing because of the limit with this code. The operation pauses itself if that lasts. */
  readonly waitCode?: string | null;
}

/** Returns null if somebody has paused or cancelled the operation meanwhile. */
export const endOperationStep = returningFirst<
  Pick<OperationRow, 'state' | 'matched' | 'succeeded' | 'failed'>,
  [id: string, restMs: number, end: StepEnd]
>(END_OPERATION_STEP, {
  bind: (id, restMs, end) => [
    id,
    restMs,
    end.recentCount,
    end.recentFailed,
    end.stopCode,
    end.waitCode ?? null,
  ],
});

/** FOR UPDATE waits for the commits that hold items (LOCK_OPERATION_ITEMS), so nothing changes once it has returned. */
export const STOP_OPERATION: Statement = {
  name: 'stop_operation',
  text: `
UPDATE operation
SET state = $2::text, code = NULL, updated_at = now()
WHERE id = (SELECT id FROM operation WHERE id = $1::uuid FOR UPDATE) AND state IN ('running', 'paused') AND state <> $2::text`,
};

export const stopOperation = returningNothing<[id: string, state: 'paused' | 'cancelled']>(STOP_OPERATION);

export const RESUME_OPERATION: Statement = {
  name: 'resume_operation',
  text: `
UPDATE operation
SET state = 'running', code = NULL, authority = $2::jsonb, actor_name = $3::text, stops_failing = $4::boolean,
  recent_count = 0, recent_failed = 0, due_at = now(), updated_at = now()
WHERE id = $1::uuid AND state = 'paused'`,
};

export const resumeOperation = returningNothing<
  [id: string, owner: OperationOwner, stopWhenFailing: boolean]
>(RESUME_OPERATION, {
  bind: (id, { authority, actorName }, stops) => [id, jsonOf(authority), actorName, stops],
});

/** A caller sees erasures and removals within `administered`, and other operations within `scope`. */
export interface OperationAccess {
  readonly scope: Scope;
  readonly administered: Scope;
}

/** Selects the operations whose tenants and modules all lie within the caller's scope. */
function operationsInScope({ knex }: Database, { scope, administered }: OperationAccess): Knex.QueryBuilder {
  const builder = knex('operation').select(knex.raw(COLUMNS));
  if (scope === null && administered === null) return builder;
  const allowed = `(CASE WHEN operation.action IN ('erase', 'remove-tenant') THEN ?::text ELSE ?::text END)`;
  return builder.whereRaw(
    `NOT EXISTS (SELECT FROM jsonb_to_recordset(operation.scope) AS reached (tenant text, module text)
      WHERE NOT ${inScopeSql(allowed, 'reached', false)})`,
    // An entry without any field allows everything.
    [administered, scope].map((each) => JSON.stringify(each ?? [{}])),
  );
}

/** Selects the running operations that a held replica leaves alone. */
export function heldOperations(
  database: Database,
  access: OperationAccess,
  heldSince: Date,
): Knex.QueryBuilder {
  return operationsInScope(database, access).whereRaw(`state = 'running' AND NOT ${mayRunSql('?')}`, [
    heldSince,
  ]);
}

/** Returns null if the operation does not exist or is out of scope. Uses the primary key. */
export async function readOperation(
  database: Database,
  access: OperationAccess,
  id: string,
): Promise<OperationRow | null> {
  const builder = operationsInScope(database, access).where('id', id);
  const [row] = open(database.cipher, await runComposed<OperationRow>(database, builder));
  return row ?? null;
}

/** Lists operations, newest first. Uses the primary key. */
export function listOperations(
  database: Database,
  access: OperationAccess,
  filter: FilterOf<typeof lists.operations>,
  page: PageRequest,
): Promise<Page<OperationRow>> {
  const builder = whereFiltered(operationsInScope(database, access), filter, lists.operations);
  return readPageById(database, { list: 'list_operations', builder, page, open }, 'desc');
}
