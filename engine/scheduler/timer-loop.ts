/**
 * Fires the due timers of instances. Each timer wait has a row, which the turn that fires it deletes. `due-loop.ts`
 * describes how replicas share the rows, sleep and recover.
 */
import { timerKeyText, timerReads, type DueTimer } from '../store/triggers/timers.ts';
import type { TimerPort } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions } from './due-loop.ts';
import { pageOf } from './due-rows.ts';
import { DueScans } from './due-scans.ts';
import { errorLabel } from './refusal.ts';

export interface TimerLoopOptions extends DueLoopOptions {
  readonly timers: TimerPort;
  /** Returns whether a held snapshot keeps many dead timers. Default: never. */
  readonly isClogged?: () => boolean;
}

export class TimerLoop extends DueLoop<DueTimer> {
  constructor(options: TimerLoopOptions) {
    const { database, timers, meter, log } = options;
    const scans = new DueScans(timerReads, options.isClogged);
    super(
      {
        take: async (setAside, count) => pageOf(await scans.due(database, count, setAside), count),
        next: () => scans.next(database),
        keyOf: timerKeyText,
        groupOf: ({ instanceId }) => instanceId,
        settle: (timer) => timers.fireTimer(timer),
        settled: ({ lateMs }) => {
          meter.add('sutra_timers_fired_total', 1);
          meter.record('sutra_timer_lateness_seconds', lateMs / 1000);
        },
        failed: ({ instanceId, waitId }, error) => {
          log.error('timer.fire-failed', { instanceId, waitId, cause: errorLabel(error) });
        },
        passFailure: { of: 'timers', event: 'timer.pass-failed' },
      },
      options,
    );
  }
}
