/** The policies of services, and whether they are paused. A service has a row once it has had either, a channel with a concurrency key, or an HTTP channel. */
import { newId } from '../../../base/new-id.ts';
import { isGated, NO_POLICY, type ServicePolicy } from '../../../definitions/model/service-policy.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningIds, returningRows } from '../driver/returning.ts';

/** A replica hands out no task without a gate if its list of services is older than this. */
export const MAX_LIST_AGE_MS = 3_000;

/** After this long every replica applies a new gate. The margin is for a claim that was under way; a guess. */
const SPREAD_MS = MAX_LIST_AGE_MS + 500;

export interface ServiceName {
  readonly tenant: string;
  readonly module: string;
  readonly name: string;
}

/** Packages and operators choose these settings. */
export interface ServiceSettings {
  /** The version is 0 if the service has no policy yet. */
  readonly policyVersion: number;
  readonly policy: ServicePolicy;
  readonly pausedAt: Date | null;
  readonly pauseReason: string | null;
}

export interface ServiceRow extends ServiceName, ServiceSettings {
  readonly id: string;
  /** What the last deployed package says of the service. It is null in a row that no deployment has changed since migration 100. */
  readonly packagePolicy: ServicePolicy | null;
}

const COLUMNS = `id, tenant, module, name, policy_version AS "policyVersion", policy, paused_at AS "pausedAt",
  pause_reason AS "pauseReason", package_policy AS "packagePolicy"`;

/**
 * SQL for a hash of which services exist, and of their revisions. A sum of revisions could come back to an earlier value, because
 * the removal of a tenant deletes rows. A service that is created again has a new id. Without services the hash is ''.
 */
export const SERVICES_HASH = `(SELECT COALESCE(sum(hashtextextended(id::text, revision))::text, '') FROM service)`;

/** Scans the table, which has at most one row for each service. */
export const LIST_SERVICES: Statement = {
  name: 'list_services',
  text: `
SELECT ${COLUMNS}, ${SERVICES_HASH} AS "servicesHash"
FROM service`,
};

export const listServices = returningRows<ServiceRow & { readonly servicesHash: string }>(LIST_SERVICES);

/** Uses `service_name`. The update changes nothing; it locks a row that exists. */
export const LOCK_SERVICE: Statement = {
  name: 'lock_service',
  text: `
INSERT INTO service AS s (id, tenant, module, name, policy, package_policy)
VALUES ($1::uuid, $2::text, $3::text, $4::text, $5::jsonb, $5::jsonb)
ON CONFLICT (tenant, module, name) DO UPDATE SET revision = s.revision
RETURNING ${COLUMNS}, now()`,
};

/** Uses the primary key. Removing a limit or the circuit breaker also clears its counters. */
export const UPDATE_SERVICE: Statement = {
  name: 'update_service',
  text: `
UPDATE service
SET revision = revision + 1, policy_version = $2::integer, policy = $3::jsonb, paused_at = $4::timestamptz,
  pause_reason = $5::text, package_policy = COALESCE($8::jsonb, package_policy),
  known_at = CASE WHEN $6::boolean THEN clock_timestamp() + interval '${SPREAD_MS} milliseconds' ELSE known_at END,
  recount_at = CASE WHEN $3::jsonb ->> 'maxConcurrent' IS NOT NULL THEN '-infinity'::timestamptz END,
  task_ids = CASE WHEN $3::jsonb ->> 'maxConcurrent' IS NULL THEN '{}' ELSE task_ids END,
  starts = CASE WHEN $3::jsonb ->> 'perMinute' IS NULL THEN '[]' ELSE starts END,
  next_start_at = CASE WHEN $3::jsonb ->> 'perSecond' IS NOT NULL THEN next_start_at END,
  failures = CASE WHEN $7::boolean THEN 0 ELSE failures END,
  open_until = CASE WHEN NOT $7::boolean THEN open_until END,
  probe_id = CASE WHEN NOT $7::boolean THEN probe_id END
WHERE id = $1::uuid
RETURNING GREATEST(EXTRACT(EPOCH FROM known_at - clock_timestamp()) * 1000, 0)::double precision AS "spreadMs"`,
};

/**
 * Lists a module's oldest deployments that may declare a service, one for each text of `channels.yaml`. It runs once for each service
 * that has no `package_policy`. The caller compiles them, so their number is limited; the limit is a guess.
 */
export const FIND_SERVICE_DECLARATIONS: Statement = {
  name: 'find_service_declarations',
  text: `
SELECT (array_agg(d.id ORDER BY d.deployed_at, d.id))[1] AS id
FROM deployment AS d
JOIN deployment_file AS f ON f.deployment_id = d.id AND f.path = 'channels.yaml'
WHERE d.tenant = $1::text AND d.module = $2::text
  AND position('services'::bytea IN f.content) > 0 AND position(convert_to($3::text, 'UTF8') IN f.content) > 0
GROUP BY sha256(f.content)
ORDER BY min(d.deployed_at)
LIMIT 50`,
};

export const findServiceDeclarations =
  returningIds<[tenant: string, module: string, name: string]>(FIND_SERVICE_DECLARATIONS);

export interface ServiceChange extends Partial<ServiceSettings> {
  readonly packagePolicy?: ServicePolicy;
  readonly closesCircuit?: true;
}

/**
 * Changes a service under the lock of its row, so a claim at its gate is wholly before or after the change.
 * @param decide returns the change, or null to change nothing
 * @returns the milliseconds until every replica applies the service's gate
 */
export async function changeService(
  transaction: Connection,
  { tenant, module, name }: ServiceName,
  decide: (row: ServiceRow, now: Date) => ServiceChange | null,
): Promise<number> {
  const values = [newId(), tenant, module, name, JSON.stringify(NO_POLICY)];
  const [row] = await transaction.run<ServiceRow & { readonly now: Date }>(LOCK_SERVICE, values);
  if (row === undefined) throw new Error('an upsert gave no row');
  const change = decide(row, row.now);
  if (change === null) return 0;
  const next = { ...row, ...change };
  const [updated] = await transaction.run<{ readonly spreadMs: number }>(UPDATE_SERVICE, [
    row.id,
    next.policyVersion,
    JSON.stringify(next.policy),
    next.pausedAt,
    next.pauseReason,
    isGated(next) && !isGated(row),
    change.closesCircuit === true || next.policy.circuit === null,
    change.packagePolicy === undefined ? null : JSON.stringify(change.packagePolicy),
  ]);
  return isGated(next) ? (updated?.spreadMs ?? 0) : 0;
}
