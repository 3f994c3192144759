/** Reports the instances that a batch starts and ends, for the metrics. */
import { databaseNowMs } from '../../base/database-time.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { InstanceWork } from '../turns/instance-work.ts';

export function reportInstances(runner: StatementRunner, works: readonly InstanceWork[]): void {
  for (const { origin, isNew, hasEnded, isCancelled, snapshot, readSnapshot } of works) {
    if (isNew) runner.report?.({ kind: 'instanceStarted', process: origin });
    if (!hasEnded || readSnapshot?.status === snapshot?.status) continue;
    const stoppedAs = isCancelled || snapshot?.isCancelling === true ? 'cancelled' : 'terminated';
    const outcome = snapshot?.status === 'completed' ? 'completed' : stoppedAs;
    const seconds = Math.max(databaseNowMs() - origin.createdAtMs, 0) / 1000;
    runner.report?.({ kind: 'instanceEnded', process: origin, outcome, seconds });
  }
}
