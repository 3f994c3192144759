/**
 * Answers a report that repeats an earlier one.
 *
 * A receipt belongs to one attempt, and only the worker that held its lock gets it again. The same report gets the same answer,
 * and a different one is a conflict. A report is not even hashed if the earlier one was rejected or its instance is blocked.
 */
import { sha256 } from '../../base/sha256.ts';
import type { Report, TaskCall, TaskFacts, TaskReceipt } from '../ports/task-completion.ts';
import type { Attempt, FoundReceipt } from '../store/tasks/receipts.ts';
import type { TurnAnswer } from '../turns/turn.ts';
import { boundedText, MAX_DETAILS_LENGTH } from './failure-text.ts';
import { isSameHash, type KnownTask } from './refusals.ts';

/** Builds the facts and the receipt that a worker gets for its attempt. */
export function factsOf(attempt: Attempt | FoundReceipt): TaskFacts {
  const { taskId, channel, instanceId, generation, completionId, status, bodyHash, reasonCode, retries } =
    attempt;
  const standing = { retries: retries ?? 0, isTerminal: retries === 0, delayMs: 0 };
  if (status === 'lost' || status === 'withdrawn' || status === 'cancelled')
    return { taskId, channel, instanceId, standing };
  const receipt: TaskReceipt = {
    taskId,
    generation,
    completionId,
    acceptedAt: attempt.endedAt,
    status,
    outputHash: bodyHash === null ? null : Buffer.from(bodyHash).toString('hex'),
    ...(reasonCode === null ? {} : { reasonCode }),
  };
  return { taskId, channel, instanceId, receipt, standing };
}

/** Returns null if the report repeats no earlier one. @param holdsLock the worker holds the task's current lock */
export function repetitionOf(
  known: KnownTask,
  call: TaskCall,
  report: Report,
  holdsLock: boolean,
): TurnAnswer | 'CONFLICT' | 'BLOCKED' | null {
  const earlier = earlierReport(known, call, report, holdsLock);
  if (earlier === undefined) return null;
  const isOfAttempt = earlier.of === 'attempt';
  const isSameId = earlier.completionId === call.completionId;
  if (earlier.status === 'rejected') return isSameId ? { kind: 'replayed', task: factsOf(earlier) } : null;
  if (earlier.isBlocked) return isSameId ? unavailable(factsOf(earlier)) : 'BLOCKED';
  if (!isSameHash(reportHash(report), earlier.bodyHash)) return 'CONFLICT';
  const { taskId, channel, instanceId } = earlier;
  const task = isOfAttempt ? factsOf(earlier) : { taskId, channel, instanceId };
  // A task's own receipt is `ignored` if the instance had the result from elsewhere.
  return isSameId && (isOfAttempt || (call.completionId !== null && earlier.status === 'completed'))
    ? { kind: 'replayed', task }
    : { kind: 'duplicate', instanceId, key: null, task };
}

/** Finds the worker's earlier report of this attempt by its token, or else by its completion id, or else takes the last one. */
function earlierReport(
  { receipts }: KnownTask,
  call: TaskCall,
  report: Report,
  holdsLock: boolean,
): FoundReceipt | undefined {
  if (receipts.length === 0) return undefined;
  const { workerId, lockToken, completionId } = call;
  const isFailure = report.kind === 'failed';
  const own = receipts.filter(
    ({ status, lockOwner }) => lockOwner === workerId && status !== 'lost' && status !== 'withdrawn',
  );
  const attempts = own.filter(({ of }) => of === 'attempt');
  const last = own.find(({ of }) => of === 'task');
  // A completion from before release 0.9.0 may have left only the task's receipt, which has no token.
  const plain = last?.generation === attempts[0]?.generation ? undefined : last;
  if (lockToken !== null) {
    const attempt = attempts.find(({ tokenHash }) => isSameHash(sha256(lockToken), tokenHash));
    return attempt ?? (isFailure || call.isStrict === true ? undefined : plain);
  }
  // A result under the current lock is finished work, whatever id an earlier attempt had.
  if (holdsLock && !isFailure) return undefined;
  const attempt =
    completionId === null ? undefined : attempts.find((each) => each.completionId === completionId);
  return isFailure ? attempt : (plain ?? attempt ?? (last?.isBlocked === true ? undefined : last));
}

function unavailable({ receipt, ...task }: TaskFacts): TurnAnswer {
  const hidden = receipt && { receipt: { ...receipt, outputHash: null, isUnavailable: true as const } };
  return { kind: 'replayed', task: { ...task, ...hidden } };
}

/** Returns a report's SHA-256. It must equal the hash in a stored receipt, so strings are hashed before their redaction. */
export function reportHash(report: Report): Buffer {
  switch (report.kind) {
    case 'completed': {
      const { result } = report;
      return result === null ? sha256('original') : hashOf(`result\n${result.contentType}\n`, result.body);
    }
    case 'bpmnError': {
      const { code, message, variables } = report;
      return hashOf(`bpmn-error\n${JSON.stringify([code, message])}\n`, variables ?? Buffer.from('none'));
    }
    case 'callFailed':
      return sha256(`failure\n${report.code}`);
    case 'failed': {
      const { code, message, details, outcome, retries, retryTimeoutMs, retryAfterMs } = report;
      const texts = [boundedText(message), details && boundedText(details, MAX_DETAILS_LENGTH)];
      const fields = [code, ...texts, outcome ?? 'unknown', retries, retryTimeoutMs, retryAfterMs];
      return sha256(`report\n${JSON.stringify(fields)}`);
    }
  }
}

function hashOf(head: string, body: Uint8Array): Buffer {
  const whole = Buffer.allocUnsafe(Buffer.byteLength(head) + body.length);
  whole.set(body, whole.write(head));
  return sha256(whole);
}
