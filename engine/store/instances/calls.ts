/**
 * Records which live instances have called processes of other deployments, which keeps those deployments from retiring
 * (`deployments.ts`) and tells a cancellation which versions have run. It also writes the rows by which called instances are listed.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

export interface InstanceCall {
  readonly instanceId: string;
  /** The deployment whose process is called. */
  readonly deploymentId: string;
}

/** Conflicts are ignored. Only the commit that has locked an instance writes its calls, so a conflict is a repeated call. */
export const INSERT_CALLS = {
  name: 'insert_calls',
  text: `
INSERT INTO instance_call (deployment_id, instance_id)
SELECT c.deployment_id, c.instance_id
FROM unnest($1::text[], $2::uuid[]) AS c (deployment_id, instance_id)
ON CONFLICT DO NOTHING`,
};

export async function insertCalls(runner: StatementRunner, calls: readonly InstanceCall[]): Promise<void> {
  await runner.run(INSERT_CALLS, [
    calls.map((call) => call.deploymentId),
    calls.map((call) => call.instanceId),
  ]);
}

/** Uses `instance_call_instance`. Without `ctid`, a plan made on a small table scans the whole primary key, which has both other columns. */
export const READ_CALLS = {
  name: 'read_calls',
  text: `
SELECT instance_id AS "instanceId", deployment_id AS "deploymentId", ctid::text
FROM instance_call
WHERE instance_id = ANY($1::uuid[])`,
};

export const readCalls = returningRows<InstanceCall, [instanceIds: readonly string[]]>(READ_CALLS);

/** Uses `instance_call_instance`. */
export const DELETE_CALLS = {
  name: 'delete_calls',
  text: `
DELETE FROM instance_call
WHERE instance_id = ANY($1::uuid[])`,
};

/** Deletes the calls of instances that have ended, or that no longer call anything. */
export const deleteCalls = returningNothing<[instanceIds: readonly string[]]>(DELETE_CALLS);

export interface CalledInstanceWrite {
  readonly id: string;
  /** The id of the root instance. */
  readonly instanceId: string;
  readonly callId: number;
  readonly parentId: string;
  readonly partId: number | null;
  /** The id of the call activity that started the called instance. */
  readonly elementId: string;
  /** The root instance's tenant and module, which decide who may see the called instance. */
  readonly tenant: string;
  readonly module: string;
  readonly deploymentId: string;
  readonly processId: string;
  readonly businessKey: string | null;
  readonly isBusinessKeyHidden?: true;
  readonly status: 'running' | 'completed' | 'terminated';
}

export const UPSERT_CALLED_INSTANCES = {
  name: 'upsert_called_instances',
  text: `
INSERT INTO called_instance (id, instance_id, call_id, parent_id, part_id, element_id, tenant, module, deployment_id,
  process_id, business_key, is_key_hidden, status, ended_at)
SELECT id, "instanceId", "callId", "parentId", "partId", "elementId", tenant, module, "deploymentId",
  "processId", "businessKey", "isBusinessKeyHidden" IS TRUE, status, CASE WHEN status <> 'running' THEN now() END
FROM jsonb_to_recordset($1::jsonb) AS c (id uuid, "instanceId" uuid, "callId" integer, "parentId" uuid, "partId" integer,
  "elementId" text, tenant text, module text, "deploymentId" text, "processId" text, "businessKey" text,
  "isBusinessKeyHidden" boolean, status text)
ON CONFLICT (id) DO UPDATE
SET part_id = excluded.part_id, element_id = excluded.element_id, deployment_id = excluded.deployment_id,
  status = excluded.status, ended_at = excluded.ended_at`,
};

export async function upsertCalledInstances(
  runner: StatementRunner,
  rows: readonly CalledInstanceWrite[],
): Promise<void> {
  await runner.run(UPSERT_CALLED_INSTANCES, [JSON.stringify(rows)]);
}
