/**
 * Stores erasures as operations. An erasure is open for as long as it has a row in `erasure`.
 *
 * A position in a table may be a user's key, so it is sealed with the rest of the search. The operation's cursor is only a token
 * that changes with each write, and is null once the search has ended. A writer of both locks the operation before the erasure.
 */
import { newId } from '../../../base/new-id.ts';
import type { ScopeEntry } from '../../ports/scope.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningFirst, returningNothing, returningRows } from '../driver/returning.ts';
import { opening, withoutDamaged } from '../encryption/open-rows.ts';
import { valueIdOf } from '../instances/values.ts';
import type { OperationOwner } from '../operations/operations.ts';

/** The values are sealed for no tenant, because a repeated request knows only the id of an instance that has gone. */
const OWNER = 'erasure';

export interface ErasureRow {
  readonly operationId: string;
  /** The tenant or module whose administrators see the erasure. */
  readonly place: ScopeEntry;
  readonly search: string;
}

/** A search as JSON, with the two facts about it that statements need. */
export interface StoredSearch {
  readonly json: string;
  readonly isComplete: boolean;
  readonly keepsRows: boolean;
}

const SELECT = `
SELECT o.id AS "operationId", o.scope -> 0 AS place, e.search
FROM operation AS o
JOIN erasure AS e ON e.operation_id = o.id`;

const open = opening<ErasureRow>(() => OWNER, ['search']);

/** Uses the primary keys. */
export const READ_ERASURE: Statement = { name: 'read_erasure', text: `${SELECT}\nWHERE o.id = $1::uuid` };

export const readErasure = returningFirst<ErasureRow, [operationId: string]>(READ_ERASURE, { open });

/** Uses `erasure_request`. */
export const FIND_ERASURE: Statement = {
  name: 'find_erasure',
  text: `${SELECT}
WHERE e.id = ANY ($1::text[])
FOR NO KEY UPDATE OF o, e`,
};

/** Finds and locks the open erasure of a request. @param requestHash is the same for all repetitions of the request */
export async function findErasure(runner: StatementRunner, requestHash: string): Promise<ErasureRow | null> {
  const ids = runner.cipher.keyedHashes(valueIdOf(requestHash), OWNER);
  const [row = null] = open(runner.cipher, await runner.run<ErasureRow>(FIND_ERASURE, [ids]));
  return row;
}

export const LOCK_ERASURE_REQUEST: Statement = {
  name: 'lock_erasure_request',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.erasureRequest('$1::text')})`,
};

/** Makes equal requests commit one after the other, so that they share one operation. */
export const lockErasureRequest = returningNothing<[requestHash: string]>(LOCK_ERASURE_REQUEST, {
  // A server may log parameters, and the whole hash could confirm a guess.
  bind: (requestHash) => [requestHash.slice(0, 1)],
});

/** A repeated request also resumes the operation, with the grants of its caller. */
export const WRITE_ERASURE: Statement = {
  name: 'write_erasure',
  text: `
WITH items AS (
  INSERT INTO operation_item (operation_id, instance_id, outcome)
  SELECT $1::uuid, unnest($7::uuid[]), 'succeeded'
  ON CONFLICT DO NOTHING
  RETURNING 1
), searched AS (
  INSERT INTO erasure (operation_id, id, data, search, keeps_rows)
  VALUES ($1::uuid, $8::text, $9::text, $10::text, $11::boolean)
  ON CONFLICT (operation_id) DO UPDATE SET search = excluded.search, keeps_rows = excluded.keeps_rows
)
INSERT INTO operation AS o (id, action, request, scope, authority, actor_name, stops_failing, matched, succeeded, next_cursor, state)
SELECT $1::uuid, 'erase', $2::text, $3::jsonb, $4::jsonb, $5::text, false, count(*), count(*), $6::text,
  CASE WHEN $6::text IS NULL THEN 'done' ELSE 'running' END
FROM items
ON CONFLICT (id) DO UPDATE
SET matched = o.matched + excluded.matched, succeeded = o.succeeded + excluded.succeeded, next_cursor = excluded.next_cursor,
  state = excluded.state, code = NULL, authority = excluded.authority, actor_name = excluded.actor_name, updated_at = now()`,
};

export interface ErasureWrite extends OperationOwner, Omit<ErasureRow, 'search'> {
  readonly requestHash: string;
  /** Administrators are shown this as the operation's filter. It has no value of the person. */
  readonly filter: object;
  readonly instanceIds: readonly string[];
  readonly search: StoredSearch;
}

const cursorOf = ({ isComplete }: StoredSearch): string | null => (isComplete ? null : newId());

export async function writeErasure(transaction: Connection, erasure: ErasureWrite): Promise<void> {
  const { cipher } = transaction;
  const { operationId, requestHash, filter, authority, search } = erasure;
  await transaction.run(WRITE_ERASURE, [
    operationId,
    cipher.seal(JSON.stringify({ filter }), operationId),
    JSON.stringify([erasure.place]),
    authority && JSON.stringify(authority),
    erasure.actorName,
    cursorOf(search),
    erasure.instanceIds,
    cipher.keyedHashes(valueIdOf(requestHash), OWNER)[0],
    cipher.seal(requestHash, OWNER),
    cipher.seal(search.json, OWNER),
    search.keepsRows,
  ]);
}

/** Stores a step only if the operation's cursor is still $2, so that it overwrites no other step and no repeated request. */
export const ADVANCE_ERASURE: Statement = {
  name: 'advance_erasure',
  text: `
WITH held AS (
  UPDATE operation SET next_cursor = $3::text WHERE id = $1::uuid AND next_cursor = $2::text AND state = 'running' RETURNING id
)
UPDATE erasure
SET search = $4::text, keeps_rows = $5::boolean
WHERE operation_id = (SELECT id FROM held)`,
};

export async function advanceErasure(
  runner: StatementRunner,
  operationId: string,
  fromCursor: string,
  search: StoredSearch,
): Promise<void> {
  const sealed = runner.cipher.seal(search.json, OWNER);
  await runner.run(ADVANCE_ERASURE, [operationId, fromCursor, cursorOf(search), sealed, search.keepsRows]);
}

export const LOCK_KEPT_LISTS: Statement = {
  name: 'lock_kept_lists',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.keptLists})`,
};

/** Makes the writers of searches commit one after the other, so that none stores a row that another is erasing. */
export const lockKeptLists = returningNothing(LOCK_KEPT_LISTS);

/** Uses the primary keys. A page is small, because one search can list thousands of rows. */
export const LIST_KEEPING_ERASURES: Statement = {
  name: 'list_keeping_erasures',
  text: `${SELECT}
WHERE e.operation_id > COALESCE($1::uuid, '00000000-0000-0000-0000-000000000000') AND e.keeps_rows
ORDER BY e.operation_id
LIMIT 20`,
};

const listKeepingErasures = returningRows<ErasureRow, [afterId: string | null]>(LIST_KEEPING_ERASURES);

/** Reads the open erasures that list kept rows. A damaged one is left out, so that it does not stop all others. */
export async function* readKeepingErasures(runner: StatementRunner): AsyncGenerator<ErasureRow> {
  let afterId: string | null = null;
  do {
    const rows: ErasureRow[] = await listKeepingErasures(runner, afterId);
    yield* withoutDamaged(open, runner.cipher, rows);
    afterId = rows.at(-1)?.operationId ?? null;
  } while (afterId !== null);
}

/** `keeps_rows` stays, because an emptied list may still carry a warning that asks for a repetition. */
export const REPLACE_SEARCH: Statement = {
  name: 'replace_search',
  text: `
UPDATE erasure SET search = $2::text WHERE operation_id = $1::uuid`,
};

export async function replaceSearch(
  runner: StatementRunner,
  operationId: string,
  json: string,
): Promise<void> {
  await runner.run(REPLACE_SEARCH, [operationId, runner.cipher.seal(json, OWNER)]);
}

export const CLOSE_ERASURE: Statement = {
  name: 'close_erasure',
  text: `
WITH held AS (
  UPDATE operation
  SET state = CASE WHEN state = 'done' THEN state ELSE 'cancelled' END, code = NULL, next_cursor = NULL, updated_at = now()
  WHERE id = $1::uuid
  RETURNING id
)
DELETE FROM erasure
WHERE operation_id = (SELECT id FROM held)`,
};

/** Ends the search, and deletes its hashes and its list. */
export const closeErasure = returningNothing<[operationId: string]>(CLOSE_ERASURE);
