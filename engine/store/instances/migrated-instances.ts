/**
 * Moves the outbox rows, tasks and incidents of a migrated instance's pending calls to the target deployment.
 *
 * M1 These statements run in the commit that migrates the instance, under its lock.
 * M2 A worker keeps its task: the lock, generation, retries, deadline and hold do not change.
 * M3 The outbox is updated before the tasks, in a separate statement. That statement waits for a relay that is turning a row into
 *    a task, so the next statement sees the new task.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  returningChannelCounts,
  returningIds,
  returningIdSet,
  returningNothing,
} from '../driver/returning.ts';

/** A pending call of a migrated instance, as the target deployment's model defines it. */
export interface MigratedCall {
  readonly instanceId: string;
  readonly idempotencyKey: string;
  readonly deploymentId: string;
  readonly version: string;
  readonly processId: string;
  readonly elementId: string;
  /** This part of the policy comes from the model's boundary events, and may be empty. */
  readonly terminalPolicy: object;
  /** The target deployment claims tasks by concurrency key, so a task without a key must get a unique one. */
  readonly needsKey: boolean;
  readonly isGuarded: boolean;
}

function callColumns(calls: readonly MigratedCall[]): readonly unknown[] {
  return [
    calls.map((call) => call.instanceId),
    calls.map((call) => call.idempotencyKey),
    calls.map((call) => call.deploymentId),
    calls.map((call) => call.version),
    calls.map((call) => call.processId),
    calls.map((call) => call.elementId),
    calls.map((call) => JSON.stringify(call.terminalPolicy)),
    calls.map((call) => call.needsKey),
    calls.map((call) => call.isGuarded),
  ];
}

/** SQL that turns the parameters into a table `m` of migrated calls. */
const CALLS = `unnest($1::uuid[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::jsonb[], $8::boolean[],
    $9::boolean[])
    AS m (instance_id, idempotency_key, deployment_id, version, process_id, element_id, terminal_policy, needs_key, is_guarded)`;

/** A harmless request has recorded no doubt. Once it is guarded, it loses that mark, and every attempt so far counts as in doubt. */
const BECOMES_GUARDED = `m.is_guarded AND r.policy -> 'terms' -> 'isReadOnly' IS NOT NULL`;

/** SQL assignments that move the task or outbox row `r` to the target deployment. */
const MIGRATED_COLUMNS = `deployment_id = m.deployment_id, version = m.version, process_id = m.process_id,
    element_id = m.element_id,
    policy = CASE WHEN m.needs_key THEN jsonb_build_object('fairnessKey', r.id) ELSE '{}' END
      || (CASE WHEN ${BECOMES_GUARDED} THEN (r.policy #- '{terms,isReadOnly}') - 'isInDoubt' ELSE r.policy END
        - 'terminalWaitId' - 'terminalPartId' - 'catchesUnknown') || m.terminal_policy`;

/** Uses `outbox_instance`. Poisoned rows move too, so that the target deployment sends them if they are requeued. */
export const MIGRATE_OUTBOX_ROWS = {
  name: 'migrate_outbox_rows',
  text: `
UPDATE outbox AS r
SET ${MIGRATED_COLUMNS},
    doubt_since = CASE WHEN ${BECOMES_GUARDED} AND r.attempts > 0 THEN r.created_at ELSE r.doubt_since END
FROM ${CALLS}
WHERE r.instance_id = m.instance_id
  AND r.instance_id = ANY ($1::uuid[])
  AND r.idempotency_key = m.idempotency_key`,
};

export const migrateOutboxRows = returningNothing(MIGRATE_OUTBOX_ROWS, { bind: callColumns });

/** Uses `external_task_instance`. */
export const MIGRATE_TASKS = {
  name: 'migrate_tasks',
  text: `
WITH migrated AS (
  UPDATE external_task AS r
  SET ${MIGRATED_COLUMNS}
  FROM ${CALLS}
  WHERE r.instance_id = m.instance_id
    AND r.instance_id = ANY ($1::uuid[])
    AND r.idempotency_key = m.idempotency_key
  RETURNING r.channel, r.state = 'open' AND NOT r.held AND r.visible_at <= now() AS is_fetchable
)
SELECT channel, count(*)::integer AS count
FROM migrated
WHERE is_fetchable
GROUP BY channel`,
};

/**
 * Run this after `migrateOutboxRows` (M3). It returns the number of fetchable tasks for each channel, because fetches that wait
 * on the target deployment can take them after the commit.
 */
export const migrateTasks = returningChannelCounts(MIGRATE_TASKS, { bind: callColumns });

/**
 * Uses `external_task_instance`, `outbox_instance` and `incident_instance`. It tests `state <> 'open'`, because a planner that
 * sees few failed rows would otherwise read all of them instead of using the indexes by instance.
 */
export const MOVE_DELIVERY_INCIDENTS = {
  name: 'move_delivery_incidents',
  text: `
UPDATE incident AS i
SET process_id = r.process_id, element_id = r.element_id
FROM (
  SELECT id, process_id, element_id
  FROM external_task
  WHERE instance_id = ANY ($1::uuid[]) AND state <> 'open'
  UNION ALL
  SELECT id, process_id, element_id
  FROM outbox
  WHERE instance_id = ANY ($1::uuid[]) AND state NOT IN ('open', 'held')
) AS r
WHERE i.instance_id = ANY ($1::uuid[])
  AND i.subject_id = r.id
  AND i.kind IN ('task-terminal', 'delivery-poisoned')
  AND i.resolved_at IS NULL`,
};

/**
 * Updates the process and element in the incidents of migrated tasks and deliveries. Run it after `migrateOutboxRows` and
 * `migrateTasks`, so that it sees any incident that was raised while they waited for a row.
 */
export const moveDeliveryIncidents =
  returningNothing<[instanceIds: readonly string[]]>(MOVE_DELIVERY_INCIDENTS);

/** Uses `incident_instance`. */
export const MOVE_INSTANCE_INCIDENTS = {
  name: 'move_instance_incidents',
  text: `
UPDATE incident AS i
SET element_id = m.element_id
FROM unnest($1::uuid[], $2::text[]) AS m (instance_id, element_id)
WHERE i.instance_id = m.instance_id
  AND i.instance_id = ANY ($1::uuid[])
  AND i.kind = 'instance-failed'
  AND i.resolved_at IS NULL`,
};

/** Updates the incidents of failed instances with the id that the failed element has after the migration. */
export async function moveInstanceIncidents(
  runner: StatementRunner,
  failures: readonly { readonly instanceId: string; readonly elementId: string }[],
): Promise<void> {
  await runner.run(MOVE_INSTANCE_INCIDENTS, [
    failures.map((failure) => failure.instanceId),
    failures.map((failure) => failure.elementId),
  ]);
}

/** Uses `deployment_pkey`. */
export const FIND_MIGRATION_TARGETS = {
  name: 'find_migration_targets',
  text: `
SELECT id
FROM deployment
WHERE id = ANY ($1::text[])
  AND state IN ('active', 'draining')`,
};

/**
 * Returns the given deployments to which an instance may be migrated. If a target retires at the same moment, `reopenDeployments`
 * sets it back to draining.
 */
export const findMigrationTargets = returningIdSet(FIND_MIGRATION_TARGETS);

/** Scans the table, which has only one row for each deployment. */
export const LIST_FORMER_SECRETS = {
  name: 'list_former_secrets',
  text: `
SELECT id
FROM deployment
WHERE has_former_secrets`,
};

/** Returns the ids of the deployments to which a release before 0.9.0 has migrated secrets, retired ones too. */
export const listFormerSecrets = returningIds(LIST_FORMER_SECRETS);

/** Scans the table, which has only one row for each deployment. */
export const LIST_UNSEEN_DEPLOYMENTS = {
  name: 'list_unseen_deployments',
  text: `
SELECT id
FROM deployment
WHERE state IN ('active', 'draining')
  AND id NOT IN (SELECT unnest($1::text[]))`,
};

/** Returns the live deployments that the caller does not know. */
export const listUnseenDeployments = returningIds<[knownIds: readonly string[]]>(LIST_UNSEEN_DEPLOYMENTS);
