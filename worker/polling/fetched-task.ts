/** A task between its arrival and its handler. If it has travelled for long, its attempt's timeout begins anew. */
import { lossOf } from '../attempt/refusals.ts';
import { formatDuration } from '../duration.ts';
import type { EngineClient } from '../http/engine-client.ts';
import type { LockedTask } from '../task.ts';

export interface FetchedTask {
  readonly locked: LockedTask;
  readonly lockDurationMs: number;
  /** The time is in monotonic milliseconds. */
  readonly lockExpiresAt: number;
  /** The deadline, if there is one, is in monotonic milliseconds. */
  readonly deadlineAt: number | null;
  readonly outageGraceMs: number | null;
}

/** A transfer may use a tenth of a timeout, but at most this much. Winning less back is not worth a call. */
const MAX_TOLERATED_MS = 1_000;

/** The deadline of a call cannot be moved. */
export function needsNewTimeout({ locked: { task, lockedAtMs } }: FetchedTask, transferMs: number): boolean {
  const { attemptDeadline, deadline } = task;
  if (attemptDeadline === undefined || attemptDeadline === deadline) return false;
  return transferMs > Math.min((Date.parse(attemptDeadline) - lockedAtMs) / 10, MAX_TOLERATED_MS);
}

/** Returns the task with its new times, or with its old ones unless the engine agrees. */
export async function withNewTimeout(
  fetched: FetchedTask,
  transferMs: number,
  client: EngineClient,
  callTimeoutMs: number,
): Promise<FetchedTask> {
  const { locked, lockDurationMs, deadlineAt } = fetched;
  const { task, lockToken } = locked;
  const fields = { lockDuration: formatDuration(lockDurationMs), arriving: true, atLeast: true };
  const call = { call: 'extend-lock', taskId: task.id, lockToken, fields } as const;
  const reply = await client.about(call)({ timeoutMs: callTimeoutMs });
  if (reply.kind === 'refused' && lossOf(reply) !== null) return { ...fetched, lockExpiresAt: -Infinity };
  if (reply.kind !== 'taken' || deadlineAt === null) return fetched;
  const oldEndMs = Date.parse(task.attemptDeadline ?? '');
  const endMs = Math.min(
    oldEndMs + transferMs,
    task.deadline === null ? Infinity : Date.parse(task.deadline),
  );
  return {
    ...fetched,
    locked: { ...locked, task: { ...task, attemptDeadline: new Date(endMs).toISOString() } },
    lockExpiresAt: reply.sentAt + lockDurationMs,
    deadlineAt: deadlineAt + endMs - oldEndMs,
  };
}
