/**
 * Withdraws outbox rows and tasks in a turn's commit, when their instance no longer waits for them or is cancelled.
 *
 * W1 A task leaves a receipt, so that its worker is told. Unless a timer ended the task, the receipt names the revoked lock.
 * W2 Withdrawing a poisoned row or a terminal task resolves its incident, even one that is raised concurrently.
 * W3 A row that the relay is concurrently turning into a task is still withdrawn.
 */
import type { Sender } from '../../core/state/stimulus.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { IS_JOB, IS_SUSPENDING, undoableCallOf } from '../tasks/contract-rules.ts';
import { storedSecrets } from '../tasks/hidden-errors.ts';
import type { TaskPlace } from '../tasks/tasks.ts';

/** A delivery or task for which its instance no longer waits. */
export interface WithdrawnDelivery {
  readonly instanceId: string;
  readonly idempotencyKey: string;
  /** A timer has ended the wait. */
  readonly isTimeout?: boolean;
}

/** Builds a withdrawal. `outbox` and `task` are the USING and WHERE clauses that select outbox rows `o` and tasks `t`. */
const withdraw = (outbox: string, task: string, isTimeout = 'false'): string => `
dropped AS (
  DELETE FROM outbox AS o
  ${outbox}
  RETURNING o.id, o.instance_id, o.idempotency_key, o.state
),
withdrawn AS (
  DELETE FROM external_task AS t
  ${task}
  RETURNING t.id, t.generation, t.lock_owner, t.channel, t.instance_id, t.idempotency_key, t.failed_at,
    t.deployment_id, t.visible_at, CASE WHEN NOT ${isTimeout} THEN t.lock_token_hash END AS token_hash,
    ${undoableCallOf('t')} AS undoable_call, ${storedSecrets('t.policy')} - 'body' AS secrets
),
receipted AS (
  INSERT INTO receipt (task_id, generation, completion_id, outcome, lock_owner, body_hash, channel, instance_id,
    token_hash, lock_expires_at, deployment_id, undoable_call, secrets)
  SELECT w.id, w.generation, NULL, 'withdrawn', w.lock_owner, NULL, w.channel, w.instance_id,
    w.token_hash, w.visible_at, w.deployment_id, w.undoable_call, w.secrets
  FROM withdrawn AS w
  ON CONFLICT (task_id, generation) DO NOTHING
)
SELECT d.id, d.instance_id AS "instanceId", d.idempotency_key AS "idempotencyKey", false AS "isTask",
  d.state = 'poisoned' AS "isIncident", NULL AS channel
FROM dropped AS d
UNION ALL
SELECT w.id, w.instance_id, w.idempotency_key, true, w.failed_at IS NOT NULL, w.channel
FROM withdrawn AS w`;

/** Indexes: outbox_instance, external_task_instance. */
export const WITHDRAW_DELIVERIES: Statement = {
  name: 'withdraw_deliveries',
  text: `
WITH gone (instance_id, idempotency_key, is_timeout) AS (
  SELECT g.instance_id, g.idempotency_key, g.is_timeout
  FROM unnest($1::uuid[], $2::text[], $3::boolean[]) AS g (instance_id, idempotency_key, is_timeout)
),${withdraw(
    `USING gone
  WHERE o.instance_id = gone.instance_id
    AND o.instance_id = ANY ($1::uuid[])
    AND o.idempotency_key = gone.idempotency_key`,
    `USING gone
  WHERE t.instance_id = gone.instance_id
    AND t.instance_id = ANY ($1::uuid[])
    AND t.idempotency_key = gone.idempotency_key`,
    'gone.is_timeout',
  )}`,
};

/** Indexes: outbox_instance, external_task_instance. The jobs of `canceling` task listeners stay. */
export const WITHDRAW_INSTANCES: Statement = {
  name: 'withdraw_instances',
  text: `
WITH${withdraw(
    `WHERE o.instance_id = ANY ($1::uuid[]) AND o.idempotency_key NOT LIKE '%canceling-%'`,
    `WHERE t.instance_id = ANY ($1::uuid[]) AND t.idempotency_key NOT LIKE '%canceling-%'`,
  )}`,
};

/** Indexes: outbox_instance, external_task_instance. */
export const READ_UNDELIVERED: Statement = {
  name: 'read_undelivered',
  text: `
SELECT instance_id AS "instanceId", process_id AS "processId", element_id AS "elementId"
FROM outbox
WHERE instance_id = ANY ($1::uuid[]) AND NOT expects_answer
UNION
SELECT instance_id, process_id, element_id
FROM external_task
WHERE instance_id = ANY ($1::uuid[]) AND NOT expects_answer`,
};

/** Lists the steps whose messages a cancellation would withdraw, apart from calls. */
export const readUndelivered = returningRows<
  Sender & { readonly instanceId: string },
  [instanceIds: readonly string[]]
>(READ_UNDELIVERED);

/** Indexes: outbox_instance, external_task_instance. As after a timeout, a worker can make no late report. */
export const WITHDRAW_ERASED: Statement = {
  name: 'withdraw_erased',
  text: `
WITH${withdraw('WHERE o.instance_id = ANY ($1::uuid[])', 'WHERE t.instance_id = ANY ($1::uuid[])', 'true')}`,
};

/** Uses `external_task_pkey`. As after a timeout, the worker can make no late report. */
export const DISCARD_TASK: Statement = {
  name: 'discard_task',
  text: `
WITH${withdraw('WHERE false', `WHERE t.id = $1::uuid AND NOT (${IS_SUSPENDING} OR ${IS_JOB} OR t.policy -> 'isUndoable' IS NOT NULL)`, 'true')}`,
};

/** This is a separate statement, because the withdrawal's snapshot lacks the incidents of any commit that it waited for. */
export const RESOLVE_WITHDRAWN_INCIDENTS: Statement = {
  name: 'resolve_withdrawn_incidents',
  text: `
UPDATE incident
SET resolved_at = now()
WHERE instance_id = ANY ($1::uuid[])
  AND subject_id = ANY ($2::uuid[])
  AND kind IN ('task-terminal', 'delivery-poisoned', 'outcome-unknown')
  AND resolved_at IS NULL`,
};

interface WithdrawnRow {
  readonly id: string;
  readonly instanceId: string;
  readonly idempotencyKey: string;
  readonly isTask: boolean;
  /** The withdrawn delivery was poisoned, or the task was terminal, so it has an incident. */
  readonly isIncident: boolean;
}

/**
 * Withdraws deliveries and tasks that are no longer awaited, and returns the ids of the withdrawn tasks.
 *
 * If the relay is turning a row into a task, the statement waits for that commit and then sees neither of them, because the task
 * is newer than its snapshot. So it runs once more for the missing ones. The second snapshot includes the relay's commit, so no
 * third run is needed.
 */
export async function withdrawDeliveries(
  connection: Connection,
  deliveries: readonly WithdrawnDelivery[],
): Promise<string[]> {
  let missing = deliveries;
  const withdrawn: WithdrawnRow[] = [];
  for (let pass = 0; pass < 2 && missing.length > 0; pass += 1) {
    const rows = await connection.run<WithdrawnRow>(WITHDRAW_DELIVERIES, [
      missing.map((delivery) => delivery.instanceId),
      missing.map((delivery) => delivery.idempotencyKey),
      missing.map((delivery) => delivery.isTimeout === true),
    ]);
    const found = new Set(rows.map(deliveryKey));
    withdrawn.push(...rows);
    missing = missing.filter((delivery) => !found.has(deliveryKey(delivery)));
  }
  return settle(connection, withdrawn);
}

/**
 * Withdraws the instances' pending deliveries and tasks, awaited or not, and returns the ids of the tasks. It runs twice, to
 * catch a row that the relay is turning into a task. The caller has locked the instances, so no other rows are added.
 */
export async function withdrawInstances(
  connection: Connection,
  instanceIds: readonly string[],
): Promise<string[]> {
  const first = await connection.run<WithdrawnRow>(WITHDRAW_INSTANCES, [instanceIds]);
  const second = await connection.run<WithdrawnRow>(WITHDRAW_INSTANCES, [instanceIds]);
  return settle(connection, [...first, ...second]);
}

/** Withdraws all deliveries and tasks of erased instances, even `canceling` listeners' jobs. The caller deletes the incidents. */
export async function withdrawErased(connection: Connection, instanceIds: readonly string[]): Promise<void> {
  await connection.run(WITHDRAW_ERASED, [instanceIds]);
  await connection.run(WITHDRAW_ERASED, [instanceIds]);
}

/** Discards a task while its instance keeps waiting. Returns null if the task is unknown, is a job or guarded, or suspends its instance. */
export async function discardTask(connection: Connection, taskId: string): Promise<TaskPlace | null> {
  const [row] = await connection.run<WithdrawnRow & TaskPlace>(DISCARD_TASK, [taskId]);
  if (row === undefined) return null;
  await settle(connection, [row]);
  return { channel: row.channel, instanceId: row.instanceId };
}

async function settle(connection: Connection, withdrawn: readonly WithdrawnRow[]): Promise<string[]> {
  const seen = withdrawn.filter(({ isIncident }) => isIncident);
  if (seen.length > 0) {
    const instanceIds = [...new Set(seen.map(({ instanceId }) => instanceId))];
    await connection.run(RESOLVE_WITHDRAWN_INCIDENTS, [instanceIds, seen.map(({ id }) => id)]);
  }
  return withdrawn.filter(({ isTask }) => isTask).map(({ id }) => id);
}

/** The joined key is unambiguous, because all instance ids have the same length. */
function deliveryKey(delivery: WithdrawnDelivery): string {
  return `${delivery.instanceId.toLowerCase()} ${delivery.idempotencyKey}`;
}
