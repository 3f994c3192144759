/** The statements of `server/user-task-catch-up.ts`. */
import type { StatementRunner } from '../../ports/statement-runner.ts';

export interface CatchUp {
  readonly deploymentId: string;
  readonly checkedAt: Date;
  /** When the schema was migrated. */
  readonly createdAt: Date;
  /** By the database's clock. */
  readonly now: Date;
}

export const READ_CATCH_UPS = {
  name: 'read_catch_ups',
  text: `
SELECT deployment_id AS "deploymentId", checked_at AS "checkedAt", created_at AS "createdAt", now()
FROM user_task_catch_up`,
};

export function readCatchUps(runner: StatementRunner): Promise<readonly CatchUp[]> {
  return runner.run<CatchUp>(READ_CATCH_UPS, []);
}

/**
 * The live instances that run a process of the deployment, their own or a called one. Uses `instance_pkey`. The test for
 * `ended_at` is written so that `instance_live` cannot serve it: that index would be read whole for every page.
 */
export const READ_CHANGED_INSTANCES = {
  name: 'read_changed_instances',
  text: `
SELECT id, tenant, module, turn
FROM instance
WHERE id > $3::uuid AND num_nulls(ended_at) = 1 AND updated_at >= $2::timestamptz
  AND (deployment_id = $1::text
    OR EXISTS (SELECT FROM instance_call AS c WHERE c.deployment_id = $1::text AND c.instance_id = instance.id))
ORDER BY id
LIMIT $4::integer`,
};

export interface ChangedInstance {
  readonly id: string;
  readonly tenant: string;
  readonly module: string;
  readonly turn: number;
}

export function readChangedInstances(
  runner: StatementRunner,
  { deploymentId, checkedAt }: CatchUp,
  afterId: string,
  limit: number,
): Promise<readonly ChangedInstance[]> {
  return runner.run<ChangedInstance>(READ_CHANGED_INSTANCES, [deploymentId, checkedAt, afterId, limit]);
}

export const ADVANCE_CATCH_UP = {
  name: 'advance_catch_up',
  text: `
UPDATE user_task_catch_up
SET checked_at = GREATEST(checked_at, $2::timestamptz)
WHERE deployment_id = $1::text`,
};

export async function advanceCatchUp(
  runner: StatementRunner,
  deploymentId: string,
  checkedAt: Date,
): Promise<void> {
  await runner.run(ADVANCE_CATCH_UP, [deploymentId, checkedAt]);
}

export const END_CATCH_UP = {
  name: 'end_catch_up',
  text: `
DELETE FROM user_task_catch_up
WHERE deployment_id = $1::text`,
};

export async function endCatchUp(runner: StatementRunner, deploymentId: string): Promise<void> {
  await runner.run(END_CATCH_UP, [deploymentId]);
}
