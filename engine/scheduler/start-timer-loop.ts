/**
 * Fires the timer start events of active deployments. The turn that starts the instance advances the timer's row to its
 * next due time, or deletes it. If the start is refused permanently, the timer still advances and a dead letter is stored.
 * `due-loop.ts` describes how replicas share the rows, sleep and recover. Source: BPMN 2.0.2 §10.5.2, timer start event.
 */
import {
  dueStartTimers,
  nextStartTimerDue,
  startTimerKeyText,
  type DueStartTimer,
} from '../store/triggers/start-timers.ts';
import type { StartTimerPort } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions } from './due-loop.ts';
import { pageOf } from './due-rows.ts';
import { errorLabel } from './refusal.ts';

export interface StartTimerLoopOptions extends DueLoopOptions {
  readonly starts: StartTimerPort;
}

export class StartTimerLoop extends DueLoop<DueStartTimer> {
  constructor(options: StartTimerLoopOptions) {
    const { database, starts, meter, log } = options;
    super(
      {
        take: async (setAside, count) => pageOf(await dueStartTimers(database, count, setAside), count),
        next: () => nextStartTimerDue(database),
        keyOf: startTimerKeyText,
        settle: async (timer) => {
          const { deploymentId, processId, startEventId, lateMs } = timer;
          const outcome = await starts.fireStartTimer(timer);
          if (typeof outcome === 'object') {
            meter.add('sutra_start_timers_skipped_total', 1);
            log.info('start-timer.skipped', { deploymentId, processId, startEventId, ...outcome });
            return 'done';
          }
          if (outcome === 'done') {
            meter.add('sutra_start_timers_fired_total', 1);
            meter.record('sutra_start_timer_lateness_seconds', lateMs / 1000);
          }
          return outcome;
        },
        failed: ({ deploymentId, processId, startEventId }, error) => {
          const cause = errorLabel(error);
          log.error('start-timer.fire-failed', { deploymentId, processId, startEventId, cause });
        },
        passFailure: { of: 'start-timers', event: 'start-timer.pass-failed' },
      },
      options,
    );
  }
}
