/** Stores and lists the requests by which people have started instances. */
import { sha256 } from '../../../base/sha256.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningIds } from '../driver/returning.ts';

export interface NewStartRequest {
  readonly id: string;
  readonly owner: string;
  /** The encoded content (`intake/requests/request-content.ts`). */
  readonly data: string;
}

export interface StartRequestRow extends NewStartRequest {
  readonly instanceId: string;
  readonly createdAt: Date;
}

export function requestOwnerOf(tenant: string, personKey: string): string {
  return sha256(JSON.stringify([tenant, personKey])).toString('base64url');
}

export const INSERT_START_REQUESTS: Statement = {
  name: 'insert_start_requests',
  text: `
INSERT INTO start_request (id, instance_id, owner, data)
SELECT w.id, w.id, w.owner, w.data
FROM unnest($1::uuid[], $2::text[], $3::text[]) AS w (id, owner, data)`,
};

export function insertStartRequests(
  runner: StatementRunner,
  requests: readonly NewStartRequest[],
): Promise<unknown> {
  return runner.run(INSERT_START_REQUESTS, [
    requests.map(({ id }) => id),
    requests.map(({ owner }) => owner),
    requests.map(({ id, data }) => runner.cipher.seal(data, id)),
  ]);
}

/** Uses the primary key. */
export const READ_START_REQUEST: Statement = {
  name: 'read_start_request',
  text: `
SELECT id, instance_id AS "instanceId", owner, data, created_at AS "createdAt"
FROM start_request
WHERE id = $1::uuid`,
};

export async function readStartRequest(runner: StatementRunner, id: string): Promise<StartRequestRow | null> {
  const [row] = await runner.run<StartRequestRow>(READ_START_REQUEST, [id]);
  return row === undefined ? null : { ...row, data: runner.cipher.open(row.data, row.id) };
}

/** Uses `start_request_owner`. The rows are compared as pairs, so that the planner cannot walk the primary key instead. */
export const LIST_START_REQUESTS: Statement = {
  name: 'list_start_requests',
  text: `
SELECT r.id
FROM unnest($1::text[]) AS person (owner)
CROSS JOIN LATERAL (
  SELECT id
  FROM start_request
  WHERE owner <> '' AND owner >= person.owner AND (owner, id) < (person.owner, $2::uuid)
  ORDER BY owner DESC, id DESC
  LIMIT $3::integer
) AS r
ORDER BY r.id DESC
LIMIT $3::integer`,
};

/** Lists ids, newest first. */
export const listStartRequests =
  returningIds<[owners: readonly string[], beforeId: string, limit: number]>(LIST_START_REQUESTS);
