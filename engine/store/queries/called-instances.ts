/** Reads called instances (`engine/core/state/called-instance.ts`), alone or in one list with their roots. */
import type { Knex } from 'knex';
import type { Scope } from '../../ports/scope.ts';
import type { Database } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { SHOWN_BUSINESS_KEY } from '../instances/aliases.ts';
import type { CalledInstanceWrite } from '../instances/calls.ts';
import { rowsInScope } from './scope.ts';

/** A root instance, or a called instance in it. */
export interface InstanceRef {
  readonly instanceId: string;
  /** The number of the called instance, or 0 for the root instance itself. */
  readonly callId: number;
}

export interface CalledInstanceRow extends CalledInstanceWrite {
  readonly createdAt: Date;
  readonly endedAt: Date | null;
}

/** SQL that reads the called instance's number from the idempotency key of a task or outbox row, as `callOfKey` does. */
export const CALL_OF_KEY = `COALESCE(substring(idempotency_key FROM '^[-0-9a-f]{36}:[0-9.]*in([0-9]{1,10})-')::bigint, 0)`;

/** Uses the primary key. */
export const READ_CALLED_INSTANCES = {
  name: 'read_called_instances',
  text: `
SELECT id, instance_id AS "instanceId", call_id AS "callId", parent_id AS "parentId", part_id AS "partId",
  element_id AS "elementId", tenant, module, deployment_id AS "deploymentId", process_id AS "processId",
  ${SHOWN_BUSINESS_KEY} AS "businessKey", status, created_at AS "createdAt", ended_at AS "endedAt"
FROM called_instance
WHERE id = ANY($1::uuid[])`,
};

export const readCalledInstances = returningRows<CalledInstanceRow, [ids: readonly string[]]>(
  READ_CALLED_INSTANCES,
);

const COMMON =
  'tenant, module, deployment_id, process_id, business_key, is_key_hidden, status, created_at, ended_at';

/** The two halves of `instancesAndCalls`. */
export const ROOTS = `(SELECT id, id AS root_id, NULL::uuid AS parent_id, 0 AS call_id, NULL::text AS element_id, ${COMMON} FROM instance)`;
export const CALLS = `(SELECT id, instance_id AS root_id, parent_id, call_id, element_id, ${COMMON} FROM called_instance)`;

const BOTH = `(${ROOTS} UNION ALL ${CALLS}) AS instance`;

/** Roots and called instances as one table named `instance`, ended ones included. */
export function instancesAndCalls(database: Database, scope: Scope): Knex.QueryBuilder {
  return rowsInScope(database, 'instance', scope).from(database.knex.raw(BOTH));
}

/** The condition that a row belongs to one of the instances. Its first half can use an index. @param callId SQL for the row's call */
export function inInstancesSql(
  callId: string,
  instances: readonly InstanceRef[],
): [text: string, ...bindings: string[][]] {
  return [
    `instance_id = ANY (?::uuid[]) AND instance_id || ' ' || ${callId} = ANY (?::text[])`,
    instances.map((each) => each.instanceId),
    instances.map((each) => `${each.instanceId} ${each.callId}`),
  ];
}
