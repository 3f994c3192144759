/**
 * Who may act on a parked task: the one place that turns a task's row, or its absence, into a verdict
 * of the worker surface. The intake (completions) and the pull surface (failures) both judge with it.
 *
 * Order of the verdicts: gone, blocked, terminal, lock lost, lock held, token missing. A lock that has expired is *lost*
 * whoever held it: the task can be fetched again, which is what its reader must know.
 */
import { timingSafeEqual } from 'node:crypto';
import { EngineError } from '../../../base/engine-error.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import type { ReceiptOutcome, TaskForCompletion } from './settle.ts';

export type TaskVerdict =
  /** The caller holds the current lock. */
  | 'HOLDS_LOCK'
  | 'NOT_FOUND'
  | 'WITHDRAWN'
  | 'LOCK_LOST'
  | 'LOCK_HELD'
  | 'TERMINAL'
  | 'BLOCKED'
  | 'TOKEN_MISSING';

export type TaskRefusal = Exclude<TaskVerdict, 'HOLDS_LOCK'>;

/** What a verdict on an existing row depends on. */
export interface LockFacts {
  readonly state: 'open' | 'failed' | 'blocked';
  readonly lockOwner: string | null;
  readonly lockTokenHash: Uint8Array | null;
  readonly isLockCurrent: boolean;
  readonly terms: TaskTerms | null;
}

/** @param tokenHash null: the caller gave no token; `TOKENLESS`: its API has none */
export function judgeLock(task: LockFacts, workerId: string, tokenHash: Uint8Array | null): TaskVerdict {
  if (task.state === 'blocked') {
    return 'BLOCKED';
  }
  if (task.state === 'failed') {
    return 'TERMINAL';
  }
  if (!task.isLockCurrent) {
    return 'LOCK_LOST';
  }
  if (task.lockOwner !== workerId) {
    return 'LOCK_HELD';
  }
  if (tokenHash === null) {
    return (task.terms?.effect ?? null) === null ? 'HOLDS_LOCK' : 'TOKEN_MISSING';
  }
  return tokenHash.length === 0 || isSameHash(tokenHash, task.lockTokenHash) ? 'HOLDS_LOCK' : 'LOCK_HELD';
}

/** The verdict on a task that has no row; `latestReceipt` is its youngest receipt, if it left one. */
export function judgeAbsence(latestReceipt: ReceiptOutcome | null): 'NOT_FOUND' | 'WITHDRAWN' {
  return latestReceipt === 'withdrawn' ? 'WITHDRAWN' : 'NOT_FOUND';
}

interface RefusalText {
  readonly code: string;
  readonly sentence: (taskId: string) => string;
}

const refusals: Readonly<Record<TaskRefusal, RefusalText>> = {
  NOT_FOUND: {
    code: 'SUTRA.EXTERNAL_TASK.NOT_FOUND',
    sentence: (taskId) => `There is no external task ${taskId}; it was completed, or never existed.`,
  },
  WITHDRAWN: {
    code: 'SUTRA.EXTERNAL_TASK.WITHDRAWN',
    sentence: (taskId) =>
      `External task ${taskId} was withdrawn: its process instance no longer waits for it. Drop the work.`,
  },
  LOCK_LOST: {
    code: 'SUTRA.EXTERNAL_TASK.LOCK_LOST',
    sentence: (taskId) =>
      `Your lock on external task ${taskId} expired or was released; the task can be fetched again.`,
  },
  LOCK_HELD: {
    code: 'SUTRA.EXTERNAL_TASK.LOCK_HELD',
    sentence: (taskId) =>
      `External task ${taskId} is locked by another worker, or by a later fetch of your own; drop this attempt.`,
  },
  TERMINAL: {
    code: 'SUTRA.EXTERNAL_TASK.TERMINAL',
    sentence: (taskId) =>
      `External task ${taskId} spent its retries and waits for an operator; it accepts no result.`,
  },
  BLOCKED: {
    code: 'SUTRA.EXTERNAL_TASK.BLOCKED',
    sentence: (taskId) =>
      `An administrator has blocked the instance of external task ${taskId}. Drop the work.`,
  },
  TOKEN_MISSING: {
    code: 'SUTRA.EXTERNAL_TASK.REQUEST_INVALID',
    sentence: (taskId) =>
      `lockToken is required, because the channel of external task ${taskId} declares an effect`,
  },
};

/**
 * The coded error of a refusal. Names the task, never a token or another worker. `cancelRequested` is the stop signal of
 * a heartbeat: the work itself is no longer wanted, while the other refusals only end an attempt.
 */
export function taskRefusal(refusal: TaskRefusal, taskId: string): EngineError {
  const { code, sentence } = refusals[refusal];
  const attributes = refusal === 'WITHDRAWN' ? { taskId, cancelRequested: true } : { taskId };
  return new EngineError(code, sentence(taskId), { attributes });
}

export function notTerminal(taskId: string): EngineError {
  const message = `External task ${taskId} is not terminal; it needs no new budget and no resolution.`;
  return new EngineError('SUTRA.EXTERNAL_TASK.NOT_TERMINAL', message, { attributes: { taskId } });
}

/** Why a task cannot get new retries. Null: it can. */
export function replayRefusal({
  id: taskId,
  state,
  terms,
}: Pick<TaskForCompletion, 'id' | 'state' | 'terms'>): EngineError | null {
  if (state === 'blocked') return taskRefusal('BLOCKED', taskId);
  if (state !== 'failed') return notTerminal(taskId);
  if (terms?.isReplayForbidden !== true) return null;
  const message = `The contract of external task ${taskId} forbids replays; resolve it, or cancel its step or instance.`;
  return new EngineError('SUTRA.EXTERNAL_TASK.REPLAY_FORBIDDEN', message, { attributes: { taskId } });
}

export function isSameHash(left: Uint8Array, right: Uint8Array | null): boolean {
  return left.length === right?.length && timingSafeEqual(left, right);
}
