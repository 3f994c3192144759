/** Reads a task for the holder of its lock. */
import type { RequestSecrets } from '../../core/secrets/mark-types.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { withWholeBodies } from '../tasks/bodies.ts';
import { attemptEnd } from '../tasks/contract-rules.ts';
import { storedSecrets } from '../tasks/hidden-errors.ts';
import { HELD, type TaskClaimant } from '../tasks/lock.ts';

export interface HeldTask {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
  readonly deploymentId: string;
  readonly instanceId: string;
  readonly idempotencyKey: string;
  readonly contentType: string;
  /** The body is empty unless it was asked for. */
  readonly body: Uint8Array;
  readonly generation: number;
  readonly secrets: RequestSecrets | null;
  /** If the channel has no duration of its own, this is null and the operator's default applies. */
  readonly lockDurationMs: number | null;
  readonly lockedAt: Date;
  readonly lockExpiresAt: Date;
  /** The earlier of the task's deadline and the end of this attempt. */
  readonly deadline: Date | null;
  /** The database's time when the task was read. */
  readonly readAt: Date;
}

/** Uses `external_task_pkey`. */
export const READ_HELD_TASK: Statement = {
  name: 'read_held_task',
  text: `
SELECT t.tenant, t.module, t.channel, t.deployment_id AS "deploymentId", t.idempotency_key AS "idempotencyKey",
  t.content_type AS "contentType", CASE WHEN $4::boolean THEN t.body ELSE '' END AS body, t.generation,
  t.instance_id AS "instanceId", t.value_bytes AS "valueBytes", ${storedSecrets('t.policy')} AS secrets,
  (t.policy ->> 'lockDurationMs')::double precision AS "lockDurationMs", t.locked_at AS "lockedAt",
  t.visible_at AS "lockExpiresAt", now() AS "readAt",
  LEAST(CASE WHEN t.policy -> 'outlastsDeadline' IS NULL THEN t.deadline END, ${attemptEnd('t.locked_at')}) AS deadline
FROM external_task AS t
WHERE ${HELD}`,
};

/** Returns null if the claimant does not hold the lock. */
export async function readHeldTask(
  connection: Connection,
  { taskId, workerId, tokenHash }: TaskClaimant,
  hasBody: boolean,
): Promise<HeldTask | null> {
  const [row] = await connection.run<HeldTask>(READ_HELD_TASK, [taskId, workerId, tokenHash, hasBody]);
  if (row === undefined) return null;
  if (!hasBody) return row;
  const opened = { ...row, body: connection.cipher.open(row.body, taskId) };
  return (await withWholeBodies(connection, [opened]))[0] ?? null;
}
