/**
 * Holds and releases the instances that cannot go on (`engine/deployments/hold`).
 *
 * An open incident with one of `HOLD_CODES` is the only record of a hold. It is raised and closed under the instance's lock, in the
 * commit that stops or restarts the instance's tasks, timers and calls.
 */
import type { StatementRunner } from '../ports/statement-runner.ts';
import { returningIds, returningNothing, returningOne, returningRows } from './driver/returning.ts';
import { openingPacked } from './instances/packed-text.ts';

export const UNREADABLE = 'SUTRA.DEPLOYMENT.UNREADABLE';
export const MISFIT = 'SUTRA.DEPLOYMENT.INSTANCE_MISFIT';
export const HOLD_CODES: ReadonlySet<string> = new Set([UNREADABLE, MISFIT]);

const IS_OPEN_HOLD = `resolved_at IS NULL AND kind = 'instance-failed' AND code IN ('${UNREADABLE}', '${MISFIT}')`;

/** A page of instances goes on after its last row. */
export interface ListedInstance {
  readonly id: string;
  readonly position: string;
}

export const FIRST_LISTED: ListedInstance = { id: '00000000-0000-0000-0000-000000000000', position: '' };

export type ListInstances = (
  runner: StatementRunner,
  deploymentId: string,
  after: ListedInstance,
  limit: number,
) => Promise<readonly ListedInstance[]>;

/** Uses `instance_live_by_process`. */
export const LIST_OWN_INSTANCES = {
  name: 'list_own_instances',
  text: `
SELECT id, process_id AS position
FROM instance
WHERE deployment_id = $1::text AND ended_at IS NULL AND (process_id, id) > ($2::text, $3::uuid)
ORDER BY process_id, id
LIMIT $4::integer`,
};

/** Uses the primary key. */
export const LIST_CALLING_INSTANCES = {
  name: 'list_calling_instances',
  text: `
SELECT instance_id AS id, '' AS position
FROM instance_call
WHERE deployment_id = $1::text AND instance_id > $2::uuid
ORDER BY instance_id
LIMIT $3::integer`,
};

/** Uses `incident_open`. The position is the incident's id. */
export const LIST_HELD_INSTANCES = {
  name: 'list_held_instances',
  text: `
SELECT instance_id AS id, incident.id::text AS position
FROM incident
WHERE ${IS_OPEN_HOLD} AND incident.id > $2::uuid AND tenant = (SELECT tenant FROM deployment WHERE id = $1::text)
ORDER BY incident.id
LIMIT $3::integer`,
};

/**
 * These list the instances that a change of the deployment's files may hold or release. The last has all held ones of the tenant,
 * because an instance may have ended or been migrated since its repair.
 */
export const instanceLists: readonly ListInstances[] = [
  (runner, id, after, limit) => runner.run(LIST_OWN_INSTANCES, [id, after.position, after.id, limit]),
  (runner, id, after, limit) => runner.run(LIST_CALLING_INSTANCES, [id, after.id, limit]),
  (runner, id, after, limit) => runner.run(LIST_HELD_INSTANCES, [id, after.position || after.id, limit]),
];

export interface InstanceToCheck {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
  readonly hasEnded: boolean;
  /** A long snapshot is null here. */
  readonly snapshot: string | null;
}

/** Uses `instance_pkey`. */
export const READ_INSTANCES_TO_CHECK = {
  name: 'read_instances_to_check',
  text: `
SELECT id, tenant, module, process_id AS "processId", ended_at IS NOT NULL AS "hasEnded",
  CASE WHEN octet_length(snapshot) <= 65536 THEN snapshot END AS snapshot
FROM instance
WHERE id = ANY ($1::uuid[])`,
};

export const readInstancesToCheck = returningRows<InstanceToCheck, [ids: readonly string[]]>(
  READ_INSTANCES_TO_CHECK,
  { open: openingPacked<InstanceToCheck>((row) => row.id, 'snapshot') },
);

export interface OpenHold {
  readonly id: string;
  readonly instanceId: string;
  readonly code: string;
  readonly elementId: string;
}

/** Uses `incident_instance`. */
export const READ_OPEN_HOLDS = {
  name: 'read_open_holds',
  text: `
SELECT id, instance_id AS "instanceId", code, element_id AS "elementId"
FROM (SELECT id, instance_id, kind, code, element_id, resolved_at FROM incident WHERE instance_id = ANY ($1::uuid[]) OFFSET 0) AS own
WHERE ${IS_OPEN_HOLD}`,
};

export const readOpenHolds = returningRows<OpenHold, [instanceIds: readonly string[]]>(READ_OPEN_HOLDS);

/** Uses `instance_pkey`. It waits for the turns under way, which never wait for an instance themselves. */
export const LOCK_INSTANCES_TO_HOLD = {
  name: 'lock_instances_to_hold',
  text: `
SELECT id, status, paused_at IS NOT NULL AS "isPaused"
FROM instance
WHERE id = ANY ($1::uuid[])
ORDER BY id
FOR UPDATE`,
};

export const lockInstancesToHold = returningRows<
  { readonly id: string; readonly status: string; readonly isPaused: boolean },
  [ids: readonly string[]]
>(LOCK_INSTANCES_TO_HOLD);

/** Uses the primary key. */
export const CLOSE_HOLDS = {
  name: 'close_holds',
  text: `
UPDATE incident
SET resolved_at = now()
WHERE id = ANY ($1::uuid[])`,
};

export const closeHolds = returningNothing<[incidentIds: readonly string[]]>(CLOSE_HOLDS);

/** About a thousand years. Hours are of equal length in every time zone. */
const POSTPONEMENT = "interval '8760000 hours'";

/**
 * Uses `outbox_instance`. A held instance could not take the answer of a call, so its request is not sent. Moving the due time by a
 * fixed amount keeps a backoff or a claim for the release, and needs no condition in the relay's statements.
 */
export const POSTPONE_CALLS = {
  name: 'postpone_calls',
  text: `
UPDATE outbox
SET visible_at = CASE WHEN $2::boolean THEN visible_at + ${POSTPONEMENT} ELSE visible_at - ${POSTPONEMENT} END
WHERE instance_id = ANY ($1::uuid[])
  AND expects_answer
  AND (visible_at > now() + ${POSTPONEMENT} / 2) <> $2::boolean
RETURNING transport AS id`,
};

/** Postpones the requests of the instances' calls, or takes that back. Returns the transport of each changed row. */
export const postponeCalls = returningIds<[instanceIds: readonly string[], isHeld: boolean]>(POSTPONE_CALLS);

export interface ModuleName {
  readonly tenant: string;
  readonly module: string;
}

/** Uses `incident_open`. */
export const LIST_MISFIT_MODULES = {
  name: 'list_misfit_modules',
  text: `
SELECT DISTINCT tenant, module
FROM incident
WHERE ${IS_OPEN_HOLD} AND code = '${MISFIT}'`,
};

export const listMisfitModules = returningRows<ModuleName>(LIST_MISFIT_MODULES);

/** Uses `incident_open` and the primary keys. */
export const COUNT_HELD_INSTANCES = {
  name: 'count_held_instances',
  text: `
SELECT count(*) AS count
FROM incident AS i
WHERE ${IS_OPEN_HOLD}
  AND ((SELECT deployment_id FROM instance WHERE id = i.instance_id) = $1::text
    OR EXISTS (SELECT FROM instance_call WHERE deployment_id = $1::text AND instance_id = i.instance_id OFFSET 0))`,
};

/** Counts the held instances that belong to the deployment or have called it. */
export const countHeldInstances = returningOne<{ readonly count: number }, [deploymentId: string]>(
  COUNT_HELD_INSTANCES,
);

/**
 * Uses `buffered_message_expiry`. A publication has no module, and may be for any of its tenant. Only a message that nobody has
 * received has `recheck_at`. A row that is locked is left for the next time.
 */
export const KEEP_BUFFERED_MESSAGES = {
  name: 'keep_buffered_messages',
  text: `
UPDATE buffered_message
SET expires_at = now() + interval '10 minutes'
WHERE id = ANY (ARRAY(
  SELECT id
  FROM buffered_message
  WHERE expires_at < now() + interval '5 minutes' AND recheck_at IS NOT NULL AND tenant = $1::text AND module IN ($2::text, '')
  FOR UPDATE SKIP LOCKED))`,
};

/** Keeps the buffered messages of a module for at least five more minutes, in which a released instance can reach its wait. */
export const keepBufferedMessages =
  returningNothing<[tenant: string, module: string]>(KEEP_BUFFERED_MESSAGES);
