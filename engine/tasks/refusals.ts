/**
 * Decides who may act on a task, and builds the errors that other callers get.
 *
 * The checks run in this order: gone, blocked, terminal, lock lost, lock held, token missing. An expired lock is reported as lost
 * to every caller, because that tells them that the task can be fetched again.
 */
import { timingSafeEqual } from 'node:crypto';
import { EngineError } from '../../base/engine-error.ts';
import { sha256 } from '../../base/sha256.ts';
import type { LockProof, TaskCall } from '../ports/task-completion.ts';
import { TOKENLESS } from '../store/tasks/contract-rules.ts';
import type { TaskClaimant } from '../store/tasks/lock.ts';
import type { FoundReceipt } from '../store/tasks/receipts.ts';
import type { TaskRecord } from '../store/tasks/settle.ts';

export interface KnownTask {
  /** This is undefined if the task was removed or never existed. */
  readonly task: TaskRecord | undefined;
  /** The receipts are in the order of `findReceipts`. They are not read if no answer depends on them. */
  readonly receipts: readonly FoundReceipt[];
}

export type TaskRefusal = keyof typeof REFUSALS;
export type LockStatus = TaskRefusal | 'HOLDS_LOCK';

/** Why a worker no longer has its task. */
export type GoneReason = 'cancelled' | 'lost' | 'exhausted' | 'done';

export function claimantOf({ taskId, workerId, lockToken, isTokenless }: LockProof): TaskClaimant {
  const withoutToken = isTokenless === true ? TOKENLESS : null;
  return { taskId, workerId, tokenHash: lockToken === null ? withoutToken : sha256(lockToken) };
}

/** @param endsAttempt the claimant reports or unlocks, which is all that the worker of an interrupted call may still do */
export function judgeLock(
  { task, receipts }: KnownTask,
  claimant: TaskClaimant,
  endsAttempt = false,
): LockStatus {
  if (task === undefined) return receipts[0]?.status === 'withdrawn' ? 'WITHDRAWN' : 'NOT_FOUND';
  if (task.state === 'blocked') return 'BLOCKED';
  if (task.policy.isInterrupted === true) {
    const lockStatus = judgeOwner(task, claimant);
    return endsAttempt && lockStatus !== 'LOCK_HELD' ? lockStatus : 'WITHDRAWN';
  }
  if (task.state === 'failed') return 'TERMINAL';
  return task.isLockCurrent ? judgeOwner(task, claimant) : 'LOCK_LOST';
}

function judgeOwner(task: TaskRecord, { workerId, tokenHash }: TaskClaimant): LockStatus {
  if (task.lockOwner !== workerId) return 'LOCK_HELD';
  if (tokenHash === null) return task.terms.effect === null ? 'HOLDS_LOCK' : 'TOKEN_MISSING';
  return tokenHash.length === 0 || isSameHash(tokenHash, task.lockTokenHash) ? 'HOLDS_LOCK' : 'LOCK_HELD';
}

/** The first receipt of a removed task gives the reason. It is an attempt's receipt only for a job deleted with its run. */
const REASONS: Readonly<Record<FoundReceipt['status'], GoneReason>> = {
  completed: 'done',
  ignored: 'done',
  withdrawn: 'cancelled',
  cancelled: 'cancelled',
  lost: 'cancelled',
  failed: 'exhausted',
  rejected: 'exhausted',
};

/** Says why a worker no longer holds the task. Returns undefined if nothing is known of the task. */
export function goneReason({ task, receipts: [first] }: KnownTask): GoneReason | undefined {
  if (task === undefined) return first && REASONS[first.status];
  if (task.policy.isInterrupted === true) return 'cancelled';
  if (task.state === 'open') return 'lost';
  return task.state === 'blocked' || first?.status === 'cancelled' ? 'cancelled' : 'exhausted';
}

const REFUSALS = {
  NOT_FOUND: {
    code: 'SUTRA.EXTERNAL_TASK.NOT_FOUND',
    sentence: (taskId: string) => `There is no external task ${taskId}; it was completed, or never existed.`,
  },
  WITHDRAWN: {
    code: 'SUTRA.EXTERNAL_TASK.WITHDRAWN',
    sentence: (taskId: string) =>
      `External task ${taskId} was withdrawn: its process instance no longer waits for it. Stop the work, and report its outcome if you have not yet.`,
  },
  LOCK_LOST: {
    code: 'SUTRA.EXTERNAL_TASK.LOCK_LOST',
    sentence: (taskId: string) =>
      `Your lock on external task ${taskId} expired or was released; the task can be fetched again.`,
  },
  TIMEOUT_PENDING: {
    code: 'SUTRA.EXTERNAL_TASK.TIMEOUT_PENDING',
    sentence: (taskId: string) =>
      `The handler of external task ${taskId} was stopped at a timeout that the engine has not reached yet; report again shortly.`,
  },
  LOCK_HELD: {
    code: 'SUTRA.EXTERNAL_TASK.LOCK_HELD',
    sentence: (taskId: string) =>
      `External task ${taskId} is locked by another worker, or by a later fetch of your own; drop this attempt.`,
  },
  TERMINAL: {
    code: 'SUTRA.EXTERNAL_TASK.TERMINAL',
    sentence: (taskId: string) =>
      `External task ${taskId} spent its retries and waits for an operator; it accepts no result.`,
  },
  BLOCKED: {
    code: 'SUTRA.EXTERNAL_TASK.BLOCKED',
    sentence: (taskId: string) =>
      `An administrator has blocked the instance of external task ${taskId}. Drop the work.`,
  },
  CONFLICT: {
    code: 'SUTRA.EXTERNAL_TASK.COMPLETION_CONFLICT',
    sentence: (taskId: string) =>
      `You ended external task ${taskId} before with another result or BPMN error. The earlier outcome stands.`,
  },
  TOKEN_MISSING: {
    code: 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
    sentence: (taskId: string) =>
      `lockToken is required, because the channel of external task ${taskId} declares an effect`,
  },
  TOKEN_UNLOCKS: {
    code: 'SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS',
    sentence: (taskId: string) =>
      `External task ${taskId} has effect: once, so only its lock token can unlock it; report a failure, or let the lock expire.`,
  },
  NOT_TERMINAL: {
    code: 'SUTRA.EXTERNAL_TASK.NOT_TERMINAL',
    sentence: (taskId: string) =>
      `External task ${taskId} is not terminal; it needs no new budget and no resolution.`,
  },
  UNDER_WAY: {
    code: 'SUTRA.EXTERNAL_TASK.NOT_TERMINAL',
    sentence: (taskId: string) =>
      `External task ${taskId} is locked by a worker, which may still report. After the hold, the end of that lock repeats ` +
      'it under its key, or raises an incident with effect: once. To end it now, move its instance or cancel its job.',
  },
  IN_DOUBT: {
    code: 'SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN',
    sentence: (taskId: string) =>
      `task ${taskId} may have had its effect; check that, then run \`sutra task retry ${taskId}\` or \`sutra task resolve ${taskId}\``,
  },
  REPLAY_FORBIDDEN: {
    code: 'SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN',
    sentence: (taskId: string) =>
      `The contract of external task ${taskId} forbids replays; resolve it, or cancel its step or instance.`,
  },
} as const;

/**
 * Builds the error for a refusal, which names the task but never a token or another worker. `cancelRequested` tells a heartbeat
 * that the work itself is no longer wanted, while the other refusals only end an attempt.
 */
export function taskRefusal(refusal: TaskRefusal, taskId: string, reason?: GoneReason): EngineError {
  const { code, sentence } = REFUSALS[refusal];
  const attributes: Record<string, unknown> = { taskId };
  if (refusal === 'WITHDRAWN') attributes['cancelRequested'] = true;
  if (refusal === 'TIMEOUT_PENDING') attributes['retryable'] = true;
  if (reason !== undefined && refusal !== 'TOKEN_MISSING') attributes['reason'] = reason;
  return new EngineError(code, sentence(taskId), { attributes });
}

/** The code is not `SUTRA.TENANT.REMOVED`, because Camunda's clients would not stop the work at its status. */
export function taskOfRemovedTenant(taskId: string, tenant: string): EngineError {
  return new EngineError(
    REFUSALS.WITHDRAWN.code,
    `External task ${taskId} was withdrawn: its tenant ${JSON.stringify(tenant)} has been removed from this database. Drop the work.`,
    {
      attributes: {
        taskId,
        cancelRequested: true,
        reason: 'cancelled',
        causeCode: 'SUTRA.TENANT.REMOVED',
        tenant,
      },
    },
  );
}

const REJECTED: Partial<Record<TaskCall['action']['kind'], string>> = {
  bpmnError: 'BPMN error',
  failed: 'failure',
  renew: 'new input',
};

/** Wraps the inbound path's refusal of an outcome in the error that the worker gets. The task is not removed. */
export function rejectedOutcome(
  taskId: string,
  kind: TaskCall['action']['kind'],
  cause: EngineError,
): EngineError {
  const attributes = { taskId, causeCode: cause.code, retryable: cause.attributes['retryable'] === true };
  return new EngineError(
    'SUTRA.EXTERNAL_TASK.COMPLETION_REJECTED',
    `The engine refused the ${REJECTED[kind] ?? 'result'}: ${cause.message}`,
    { attributes, cause },
  );
}

/** Returns the error that says why a task cannot get new retries, or null if it can. */
export function replayRefusal({
  id,
  state,
  terms,
}: Pick<TaskRecord, 'id' | 'state' | 'terms'>): EngineError | null {
  if (state !== 'failed') return taskRefusal(state === 'blocked' ? 'BLOCKED' : 'NOT_TERMINAL', id);
  return terms.isReplayForbidden === true ? taskRefusal('REPLAY_FORBIDDEN', id) : null;
}

export function isSameHash(left: Uint8Array, right: Uint8Array | null): boolean {
  return left.length === right?.length && timingSafeEqual(left, right);
}
