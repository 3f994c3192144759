/** Passes queries to streaming workers on any replica, and passes their results back. */
import type { Connection, Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';

export interface QueryHead {
  readonly id: string;
  readonly name: string;
  readonly tenant: string;
  readonly module: string;
  readonly instanceId: string;
}

export interface Query extends QueryHead {
  /** The argument of the worker's query handler, as JSON. */
  readonly request: string;
}

export const OFFER_QUERY: Statement = {
  name: 'offer_query',
  text: `
INSERT INTO worker_query (id, name, tenant, module, instance_id, request, expires_at)
VALUES ($1::uuid, $2::text, $3::text, $4::text, $5::uuid, $6::text, now() + $7::double precision * interval '1 millisecond')`,
};

export async function offerQuery(connection: Connection, query: Query, waitMs: number): Promise<void> {
  const { id, name, tenant, module, instanceId } = query;
  const request = connection.cipher.seal(query.request, instanceId);
  await connection.run(OFFER_QUERY, [id, name, tenant, module, instanceId, request, waitMs]);
}

/** Scans the table, which holds only the queries in progress. */
export const READ_OFFERED_QUERIES: Statement = {
  name: 'read_offered_queries',
  text: `
SELECT id, name, tenant, module, instance_id AS "instanceId"
FROM worker_query
WHERE NOT is_taken
  AND expires_at > now()
  AND name = ANY ($1::text[])
ORDER BY expires_at`,
};

export const readOfferedQueries = returningRows<QueryHead, [names: readonly string[]]>(READ_OFFERED_QUERIES);

/** Uses `worker_query_pkey`. */
export const TAKE_QUERY: Statement = {
  name: 'take_query',
  text: `
UPDATE worker_query
SET is_taken = true
WHERE id = $1::uuid
  AND NOT is_taken
  AND expires_at > now()
RETURNING request`,
};

/** Returns null if another replica was first, or the query's caller has stopped waiting. */
export async function takeQuery(connection: Connection, head: QueryHead): Promise<Query | null> {
  const [row] = await connection.run<{ readonly request: string }>(TAKE_QUERY, [head.id]);
  return row === undefined
    ? null
    : { ...head, request: connection.cipher.open(row.request, head.instanceId) };
}

/** Uses `worker_query_pkey`. */
export const ANSWER_QUERY: Statement = {
  name: 'answer_query',
  text: `
UPDATE worker_query
SET response = $2::text
WHERE id = $1::uuid`,
};

export async function answerQuery(connection: Connection, head: QueryHead, outcome: string): Promise<void> {
  await connection.run(ANSWER_QUERY, [head.id, connection.cipher.seal(outcome, head.instanceId)]);
}

/** Uses `worker_query_pkey`. */
export const READ_QUERY: Statement = {
  name: 'read_query',
  text: `
SELECT is_taken AS "isTaken", response AS outcome
FROM worker_query
WHERE id = $1::uuid`,
};

export interface QueryProgress {
  readonly isTaken: boolean;
  readonly outcome: string | null;
}

export async function readQuery(connection: Connection, head: QueryHead): Promise<QueryProgress> {
  const [row] = await connection.run<QueryProgress>(READ_QUERY, [head.id]);
  return {
    isTaken: row?.isTaken === true,
    outcome: connection.cipher.open(row?.outcome ?? null, head.instanceId),
  };
}

/** Uses `worker_query_pkey`. */
export const DELETE_QUERY: Statement = {
  name: 'delete_query',
  text: `
DELETE FROM worker_query
WHERE id = $1::uuid`,
};

export async function deleteQuery(connection: Connection, { id }: QueryHead): Promise<void> {
  await connection.run(DELETE_QUERY, [id]);
}
