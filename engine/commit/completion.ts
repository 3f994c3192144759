/**
 * Decides the outcome of a worker's completion, under the task's row lock. See docs/reference/external-tasks.md.
 *
 * C1 A worker with a stale lock never gets a response that looks like success.
 * C2 Only the result or BPMN error that the instance received is `ACCEPTED`. Repeating it with the same completion id gets
 *    the same response. A task ends once, so any different outcome that is reported later is a conflict.
 */
import { EngineError } from '../../base/engine-error.ts';
import { sha256 } from '../../base/sha256.ts';
import { TOKENLESS } from '../store/tasks/contract-rules.ts';
import type { Receipt, TaskForCompletion } from '../store/tasks/settle.ts';
import { judgeAbsence, judgeLock, taskRefusal, type TaskVerdict } from '../store/tasks/verdict.ts';
import type { Target, TaskFacts, TaskSettlement } from '../turns/turn.ts';

export type CompletionVerdict =
  | { readonly kind: 'holds'; readonly task: TaskForCompletion }
  | { readonly kind: 'busy' }
  | { readonly kind: 'replayed'; readonly task: TaskFacts }
  | { readonly kind: 'duplicate'; readonly task: TaskFacts }
  | { readonly kind: 'refused'; readonly error: EngineError };

export function judgeCompletion(
  settlement: TaskSettlement,
  task: TaskForCompletion | undefined,
  isLockedElsewhere: boolean,
  receipts: readonly Receipt[],
): CompletionVerdict {
  if (task === undefined) {
    return isLockedElsewhere ? { kind: 'busy' } : judgeByReceipts(settlement, receipts);
  }
  const verdict = judgeReporter(task, settlement);
  if (verdict === 'HOLDS_LOCK') return { kind: 'holds', task };
  return { kind: 'refused', error: taskRefusal(verdict, task.id) };
}

export function judgeReporter(
  task: TaskForCompletion,
  { workerId, lockToken, isTokenless }: TaskSettlement,
): TaskVerdict {
  return judgeLock(
    task,
    workerId,
    lockToken === null ? (isTokenless === true ? TOKENLESS : null) : sha256(lockToken),
  );
}

/** The task is gone: was it this worker that completed it, and with this very result? */
function judgeByReceipts(settlement: TaskSettlement, receipts: readonly Receipt[]): CompletionVerdict {
  const { taskId, workerId, completionId } = settlement;
  const completed = receipts.find(
    (receipt) => receipt.outcome === 'completed' && receipt.lockOwner === workerId,
  );
  if (completed === undefined) {
    const latest = receipts.reduce<Receipt | null>(
      (last, receipt) => (last === null || receipt.generation > last.generation ? receipt : last),
      null,
    );
    return { kind: 'refused', error: taskRefusal(judgeAbsence(latest?.outcome ?? null), taskId) };
  }
  const isSameResult = completed.bodyHash !== null && completionHash(settlement).equals(completed.bodyHash);
  if (!isSameResult) return { kind: 'refused', error: completionConflict(taskId) };
  const task = { taskId, channel: completed.channel, instanceId: completed.instanceId };
  const isRepetition = completionId !== null && completed.completionId === completionId;
  return { kind: isRepetition ? 'replayed' : 'duplicate', task };
}

export function completionConflict(taskId: string): EngineError {
  return new EngineError(
    'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT',
    `You ended external task ${taskId} before with another result or BPMN error. The earlier outcome stands.`,
    { attributes: { taskId } },
  );
}

/** SHA-256 over content type and body; a completion without a result, and what is none, have hashes of their own. */
export function completionHash(settlement: TaskSettlement): Buffer {
  const { failure, bpmnError, result, report } = settlement;
  if (report !== undefined) {
    const { code, message, details, outcome, retries, retryTimeoutMs, retryAfterMs } = report;
    return sha256(
      `report\n${JSON.stringify([code, message, details, outcome, retries, retryTimeoutMs, retryAfterMs])}`,
    );
  }
  if (failure !== undefined) return hashOf(`failure\n${failure.code}`, null);
  if (bpmnError !== undefined) {
    const { code, message, variables } = bpmnError;
    return hashOf(`bpmn-error\n${JSON.stringify([code, message])}\n`, variables ?? Buffer.from('none'));
  }
  return result === null ? hashOf('original', null) : hashOf(`result\n${result.contentType}\n`, result.body);
}

function hashOf(head: string, body: Uint8Array | null): Buffer {
  if (body === null) return sha256(head);
  const whole = Buffer.allocUnsafe(Buffer.byteLength(head) + body.length);
  whole.set(body, whole.write(head));
  return sha256(whole);
}

/** A refusal of the inbound path, as the worker sees it. The task stays. */
export function rejectedCompletion({ taskId, bpmnError }: TaskSettlement, cause: EngineError): EngineError {
  const what = bpmnError === undefined ? 'result' : 'BPMN error';
  const attributes = { taskId, causeCode: cause.code, retryable: cause.attributes['retryable'] === true };
  return new EngineError(
    'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED',
    `The engine refused the ${what}: ${cause.message}`,
    { attributes, cause },
  );
}

export interface CompletionPlan {
  readonly targets: readonly Target[];
  readonly isBroadcast: boolean;
  /** Nobody listens on the channel: the completion settles the task, and that is all. */
  readonly settlesOnly: boolean;
}

/** @throws EngineError when the inbound path refuses the result. */
export type PlanCompletion = (
  task: TaskForCompletion,
  settlement: TaskSettlement,
  nowMs: number,
) => CompletionPlan;
