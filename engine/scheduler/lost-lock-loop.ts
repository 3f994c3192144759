/**
 * Settles the expired locks of tasks, whether or not a worker is polling. `due-loop.ts` describes
 * how replicas share the rows, sleep and recover.
 */
import { lostLockReads } from '../store/tasks/lost-locks.ts';
import type { SettledTurn } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions } from './due-loop.ts';
import { pageOf } from './due-rows.ts';
import { DueScans } from './due-scans.ts';
import { errorLabel } from './refusal.ts';

export interface LostLockLoopOptions extends DueLoopOptions {
  readonly settle: (taskId: string) => Promise<SettledTurn>;
  /** Returns whether a held snapshot keeps many dead tasks. Default: never. */
  readonly isClogged?: () => boolean;
}

/** The loop is not notified of new locks. So a very short or revoked lock is settled up to this much late. */
const MAX_SLEEP_MS = 500;

export function createLostLockLoop(options: LostLockLoopOptions): DueLoop<{ readonly id: string }> {
  const { database, settle, log } = options;
  const scans = new DueScans(lostLockReads, options.isClogged);
  // While no task is locked, a pass only reads an empty index.
  let hasLocks = false;
  return new DueLoop<{ readonly id: string }>(
    {
      take: async (setAside, count) =>
        pageOf(hasLocks || scans.usesPosition ? await scans.due(database, count, setAside) : [], count),
      next: async () => {
        const next = await scans.next(database, MAX_SLEEP_MS);
        hasLocks = next.isOneDue || next.nextDueAtMs !== null;
        return next;
      },
      keyOf: ({ id }) => id,
      settle: ({ id }) => settle(id),
      failed: ({ id: taskId }, error) =>
        log.error('lost-lock.settle-failed', { taskId, cause: errorLabel(error) }),
      passFailure: { of: 'locks', event: 'lost-lock.pass-failed' },
    },
    { maxSleepMs: MAX_SLEEP_MS, ...options },
  );
}
