/**
 * Settles the expired locks of tasks that are under a contract, whether or not a worker is polling. `due-loop.ts` describes
 * how replicas share the rows, sleep and recover.
 */
import type { StatementRunner } from '../ports/statement-runner.ts';
import { dueLostLocks, nextLockExpiry } from '../store/tasks/lost-locks.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { SettledTurn } from '../turns/ports.ts';
import { DueLoop, takeBeside } from './due-loop.ts';
import { errorLabel } from './refusal.ts';

export interface LostLockLoopOptions {
  readonly database: StatementRunner;
  readonly settle: (taskId: string) => Promise<SettledTurn>;
  readonly meter: Meter;
  readonly log: Log;
}

/** Nobody tells the loop of a lock. One that is shorter than this, or was revoked, is settled up to this much late. */
const MAX_SLEEP_MS = 500;

export function createLostLockLoop({ database, settle, meter, log }: LostLockLoopOptions): DueLoop<string> {
  const keyOf = (taskId: string): string => taskId;
  // While no such lock is held, a pass is one look into an empty index.
  let hasLocks = false;
  return new DueLoop<string>(
    {
      take: (away, count) =>
        takeBeside(
          async (limit) => (hasLocks ? await dueLostLocks(database, limit) : []),
          keyOf,
          away,
          count,
        ),
      next: async () => {
        const next = await nextLockExpiry(database);
        hasLocks = next.isOneDue || next.nextDueAtMs !== null;
        return next;
      },
      keyOf,
      settle,
      settled: () => {},
      failed: (taskId, error) => log.error('lost-lock.settle-failed', { taskId, cause: errorLabel(error) }),
      passFailed: (error, failures, retryInMs) => {
        meter.add('sutra_clock_failures_total', 1, { of: 'locks' });
        log.error('lost-lock.pass-failed', { failures, retryInMs, cause: errorLabel(error) });
      },
    },
    { maxSleepMs: MAX_SLEEP_MS },
  );
}
