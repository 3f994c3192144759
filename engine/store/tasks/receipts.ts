/**
 * Stores the answers that workers got. `receipt` has one row for each task that has gone, and `task_attempt` one for each attempt whose worker
 * gets a receipt. A completed attempt also serves as its task's receipt, unless an earlier release stored a row in each table.
 * The completion id that the SDKs derive from the attempt is stored as an empty string.
 */
import type { RequestSecrets } from '../../core/secrets/mark-types.ts';
import type { FailureKind, ReceiptStatus } from '../../ports/task-completion.ts';
import type { UndoableCall } from '../../ports/transport.ts';
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { opening } from '../encryption/open-rows.ts';

export interface Attempt {
  readonly taskId: string;
  readonly generation: number;
  readonly status: ReceiptStatus | 'lost';
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
  readonly instanceId: string;
  readonly lockOwner: string;
  readonly tokenHash: Uint8Array;
  readonly completionId: string | null;
  /** This is the report's hash, or null if the report was rejected or there was none. */
  readonly bodyHash: Uint8Array | null;
  /** Why the engine did not accept the output. */
  readonly reasonCode: string | null;
  readonly errorCode: string | null;
  /** Readers get this in place of a hidden code. The flow gets the code. */
  readonly shownCode?: string | null;
  readonly outcome: FailureKind | null;
  readonly error: string | null;
  /** The task had this many retries left. The number is null if the task was removed. */
  readonly retries: number | null;
  readonly endedAt: Date;
}

/** A receipt says how a task ended. With `ignored`, its instance had the result from elsewhere. */
export interface Receipt extends Pick<
  Attempt,
  'taskId' | 'generation' | 'completionId' | 'bodyHash' | 'channel' | 'instanceId'
> {
  readonly outcome: 'completed' | 'ignored';
  readonly lockOwner: string | null;
}

export interface FoundReceipt
  extends Omit<Receipt, 'outcome'>, Pick<Attempt, 'reasonCode' | 'retries' | 'endedAt'> {
  /** The source of the receipt. A `step` receipt says only that the task belongs to a cancelled step. */
  readonly of: 'task' | 'step' | 'attempt';
  readonly status: Attempt['status'] | 'withdrawn' | 'cancelled';
  /** The token hash of the attempt, or of a withdrawn task's lock until that would have expired. A timeout leaves none. */
  readonly tokenHash: Uint8Array | null;
  /** The deployment, tenant and module are set only if the task was withdrawn. */
  readonly deploymentId: string | null;
  readonly tenant: string | null;
  readonly module: string | null;
  readonly isBlocked: boolean;
  /** This is set if the task was withdrawn and its call has undo steps. */
  readonly undoableCall?: UndoableCall | null;
  /** A withdrawn task leaves its marks here, without those of its body, for the late report of its worker. */
  readonly secrets?: RequestSecrets | null;
}

/** Returns the rows to store for the receipts, given the attempts that the same commit stores. */
export function shortReceipts(
  receipts: readonly Receipt[],
  ends: readonly { readonly attempt: Attempt | null }[],
): Receipt[] {
  const completedIds = new Set<string>();
  for (const { attempt } of ends) if (attempt?.status === 'completed') completedIds.add(attempt.taskId);
  return receipts
    .filter(({ taskId, outcome }) => outcome !== 'completed' || !completedIds.has(taskId))
    .map((row) =>
      row.completionId === `${row.taskId}-${row.generation}` ? { ...row, completionId: '' } : row,
    );
}

/** SQL: the attempt `a` serves as its task's receipt. Uses `receipt_pkey`. */
export const SERVES_AS_RECEIPT = `a.status = 'completed'
    AND NOT EXISTS (SELECT FROM receipt WHERE task_id = a.task_id OFFSET 0)`;

/** Uses the primary keys. */
export const FIND_RECEIPTS: Statement = {
  name: 'find_receipts',
  text: `
SELECT r.of, task_id AS "taskId", generation, status, channel, instance_id AS "instanceId", lock_owner AS "lockOwner",
  token_hash AS "tokenHash", completion_id AS "completionId", body_hash AS "bodyHash", reason_code AS "reasonCode",
  retries, ended_at AS "endedAt", deployment_id AS "deploymentId", d.tenant, d.module,
  undoable_call AS "undoableCall", secrets,
  EXISTS (SELECT FROM policy_block AS b WHERE b.instance_id = r.instance_id OFFSET 0) AS "isBlocked"
FROM (
  SELECT 'task' AS of, task_id, generation, outcome AS status, channel, instance_id, lock_owner,
    CASE WHEN lock_expires_at > now() THEN token_hash END AS token_hash,
    CASE completion_id WHEN '' THEN task_id || '-' || generation ELSE completion_id END AS completion_id,
    body_hash, NULL AS reason_code,
    NULL::integer AS retries, created_at AS ended_at, deployment_id, undoable_call, secrets
  FROM receipt
  WHERE task_id = ANY ($1::uuid[])
  UNION ALL
  SELECT 'task', task_id, generation, status, channel, instance_id, lock_owner, NULL, completion_id, body_hash,
    NULL, NULL, ended_at, NULL, NULL, NULL
  FROM task_attempt AS a
  WHERE task_id = ANY ($1::uuid[]) AND ${SERVES_AS_RECEIPT}
  UNION ALL
  SELECT 'attempt', task_id, generation, status, channel, instance_id, lock_owner, token_hash, completion_id, body_hash,
    reason_code, retries, ended_at, NULL, NULL, NULL
  FROM task_attempt
  WHERE task_id = ANY ($1::uuid[])
  UNION ALL
  SELECT 'step', id, attempts, 'cancelled', channel, run_id, NULL, NULL, NULL, NULL, NULL, NULL, ended_at, NULL, NULL, NULL
  FROM run_step
  WHERE id = ANY ($1::uuid[]) AND outcome = 'CANCELLED'
) AS r
LEFT JOIN LATERAL (SELECT tenant, module FROM deployment WHERE id = r.deployment_id OFFSET 0) AS d ON true
ORDER BY task_id, r.of DESC, generation DESC`,
};

const openReceipts = opening<FoundReceipt>((receipt) => receipt.taskId, ['bodyHash']);

/** Returns for each task how it ended or that it was cancelled, and then its attempts, the latest first. */
export const findReceipts = returningRows<FoundReceipt, [taskIds: readonly string[]]>(FIND_RECEIPTS, {
  open: openReceipts,
});

const openAttempts = opening<Attempt>((attempt) => attempt.taskId, ['bodyHash', 'error']);

/** Uses `task_attempt_instance`. The sum in the order keeps the planner off `task_attempt_ended`. */
export const LIST_INSTANCE_ATTEMPTS: Statement = {
  name: 'list_instance_attempts',
  text: `
SELECT task_id AS "taskId", generation, status, tenant, module, channel, instance_id AS "instanceId",
  lock_owner AS "lockOwner", token_hash AS "tokenHash", completion_id AS "completionId", body_hash AS "bodyHash",
  reason_code AS "reasonCode", COALESCE(shown_code, error_code) AS "errorCode", outcome, error, retries, ended_at AS "endedAt"
FROM task_attempt
WHERE instance_id = $1::uuid
ORDER BY ended_at + interval '0' DESC, task_id, generation DESC
LIMIT $2::integer`,
};

/** The latest `limit` attempts, the latest first. */
export const listInstanceAttempts = returningRows<Attempt, [instanceId: string, limit: number]>(
  LIST_INSTANCE_ATTEMPTS,
  { open: openAttempts },
);
