/**
 * Answers a report that repeats an earlier one.
 *
 * R1 A receipt belongs to one attempt and to the worker that held its lock. Only that worker gets it again.
 * R2 The same report gets the same receipt, and another report conflicts with it.
 * R3 A report is not compared with a rejected one, nor with any report of a blocked instance. It is then not even hashed.
 */
import { sha256 } from '../../../base/sha256.ts';
import type { TaskReceipt } from '../../ports/task-completion.ts';
import type { Attempt, FoundAttempt } from '../../store/tasks/attempts.ts';
import type { FoundReceipt } from '../../store/tasks/settle.ts';
import { isSameHash, taskRefusal } from '../../store/tasks/verdict.ts';
import type { TaskFacts, TaskSettlement, TurnAnswer } from '../../turns/turn.ts';
import { completionConflict, completionHash } from '../completion.ts';

/** What the worker is told of its attempt. */
export function factsOf(attempt: Attempt): TaskFacts {
  const { taskId, channel, instanceId, generation, completionId, status, bodyHash, reasonCode, retries } =
    attempt;
  const standing = { retries: retries ?? 0, isTerminal: retries === 0, delayMs: 0 };
  if (status === 'lost') return { taskId, channel, instanceId, standing };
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

/** Null: the report repeats none of the attempts. @param holdsLock the worker holds the task's current lock */
export function replayAttempt(
  settles: TaskSettlement,
  attempts: readonly FoundAttempt[],
  holdsLock: boolean,
): TurnAnswer | null {
  const earlier = attemptOf(settles, attempts, holdsLock);
  if (earlier === undefined) return null;
  const task = factsOf(earlier);
  const isSameId = earlier.completionId === settles.completionId;
  if (earlier.status === 'rejected') return isSameId ? { kind: 'replayed', task } : null;
  if (earlier.isBlocked) return isSameId ? unavailable(task) : blocked(settles);
  if (!isSameHash(completionHash(settles), earlier.bodyHash))
    return { kind: 'refused', error: completionConflict(settles.taskId) };
  return isSameId
    ? { kind: 'replayed', task }
    : { kind: 'duplicate', instanceId: task.instanceId, key: null, task };
}

function attemptOf(
  { workerId, lockToken, completionId, report }: TaskSettlement,
  attempts: readonly FoundAttempt[],
  holdsLock: boolean,
): FoundAttempt | undefined {
  const own = attempts.filter(({ status, lockOwner }) => status !== 'lost' && lockOwner === workerId);
  if (lockToken !== null) return own.find(({ tokenHash }) => isSameHash(sha256(lockToken), tokenHash));
  // Without a token the id decides. A result under the current lock is finished work, whatever id an earlier attempt had.
  if (completionId === null || (holdsLock && report === undefined)) return undefined;
  return own.find((attempt) => attempt.completionId === completionId);
}

/** For a task of a blocked instance that is gone and has no attempt that the report repeats. */
export function replayBlocked(settles: TaskSettlement, receipts: readonly FoundReceipt[]): TurnAnswer {
  const { taskId, workerId, completionId } = settles;
  const completed = receipts.find(
    (receipt) =>
      receipt.outcome === 'completed' &&
      !receipt.hasContract &&
      receipt.lockOwner === workerId &&
      receipt.completionId === completionId,
  );
  if (completed === undefined) return blocked(settles);
  const { channel, instanceId, generation, createdAt: acceptedAt } = completed;
  const receipt = {
    taskId,
    generation,
    completionId,
    acceptedAt,
    status: 'completed',
    outputHash: null,
  } as const;
  return unavailable({ taskId, channel, instanceId, receipt });
}

function unavailable({ receipt, ...task }: TaskFacts): TurnAnswer {
  const hidden = receipt && { receipt: { ...receipt, outputHash: null, isUnavailable: true as const } };
  return { kind: 'replayed', task: { ...task, ...hidden } };
}

function blocked({ taskId }: TaskSettlement): TurnAnswer {
  return { kind: 'refused', error: taskRefusal('BLOCKED', taskId) };
}
