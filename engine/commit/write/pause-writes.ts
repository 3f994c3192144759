/** A batch's writes for instances that are paused or resumed. `failure-writes.ts` holds their tasks and timers. */
import { isTimeout } from '../../core/calls/guarded-calls.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { endPauses, markPauses, moveDeadlines, type MovedDeadline } from '../../store/outbox/pauses.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';

export interface PauseWrites {
  readonly writes: readonly Promise<unknown>[];
  /** Resolves to the transports of the deliveries that were released. It is null if no pause has ended. */
  readonly transports: Promise<readonly string[]> | null;
}

const NONE: PauseWrites = { writes: [], transports: null };

/** Send these after the new tasks and deliveries, and before the marks of overdue and interrupted calls, which end their deadlines. */
export function writePauses(runner: StatementRunner, works: readonly InstanceWork[]): PauseWrites {
  if (!works.some(concernsPause)) return NONE;
  const writes: Promise<unknown>[] = [];
  const pausedIds: string[] = [];
  const timesMs: number[] = [];
  const resumedIds: string[] = [];
  const deadlines: MovedDeadline[][] = [];
  for (const work of works.filter(concernsPause)) {
    const pause = work.snapshot?.pause;
    const isChanged = pause !== work.readSnapshot?.pause;
    if (isChanged && work.readSnapshot?.pause !== undefined) deadlines.push(movedDeadlines(work));
    if (pause === undefined) resumedIds.push(work.origin.id);
    else if (isChanged || work.sends.length > 0) {
      pausedIds.push(work.origin.id);
      timesMs.push(pause.atMs);
    }
  }
  const moved = deadlines.flat();
  if (moved.length > 0) writes.push(moveDeadlines(runner, moved));
  if (pausedIds.length > 0) writes.push(markPauses(runner, pausedIds, timesMs));
  if (resumedIds.length === 0) return { writes, transports: null };
  const transports = endPauses(runner, resumedIds);
  return { writes: [...writes, transports], transports };
}

function concernsPause({ snapshot, readSnapshot }: InstanceWork): boolean {
  return snapshot?.pause !== undefined || readSnapshot?.pause !== undefined;
}

/** Lists the calls whose timeouts the batch has set anew. A request's deadline is the time of its call's timeout. */
function movedDeadlines(work: InstanceWork): MovedDeadline[] {
  const snapshot = work.snapshotWith('all');
  const waits = snapshot === null ? [] : [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.waits);
  const timeouts = new Map<number | null, number>();
  for (const wait of waits)
    if (wait.kind === 'timer' && isTimeout(wait) && work.timersSet?.has(wait.id) === true)
      timeouts.set(wait.tokenId, wait.dueAtMs);
  return waits.flatMap((wait) => {
    const deadlineMs = timeouts.get(wait.tokenId);
    if (wait.kind !== 'call' || wait.isOverdue === true || deadlineMs === undefined) return [];
    return { instanceId: work.origin.id, idempotencyKey: wait.idempotencyKey, deadlineMs };
  });
}
