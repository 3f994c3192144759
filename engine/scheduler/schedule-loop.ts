/** Adds the jobs of schedules that are due. `due-loop.ts` describes how replicas share the rows, sleep and recover. */
import { dueSchedules, nextScheduleDue } from '../store/runs/schedules.ts';
import type { SettledTurn } from '../turns/ports.ts';
import { DueLoop, type DueLoopOptions } from './due-loop.ts';
import { pageOf } from './due-rows.ts';
import { errorLabel } from './refusal.ts';

/**
 * This many schedules fire at once, each in its own transaction. Many are due on the hour, so the guess stays below the pool's
 * size.
 */
const MAX_TOGETHER = 4;

type Due = { readonly id: string };
export type ScheduleLoop = DueLoop<Due>;

export function createScheduleLoop(
  options: DueLoopOptions & { readonly fire: (id: string) => Promise<SettledTurn> },
): ScheduleLoop {
  const { database, fire, log } = options;
  const keyOf = ({ id }: Due): string => id;
  // While there is no schedule, a pass only reads an empty index.
  let hasSchedules = false;
  return new DueLoop<Due>(
    {
      take: async (setAside, count) =>
        pageOf(hasSchedules ? await dueSchedules(database, count, setAside) : [], count),
      concurrency: MAX_TOGETHER,
      next: async () => {
        const next = await nextScheduleDue(database);
        hasSchedules = next.isOneDue || next.nextDueAtMs !== null;
        return next;
      },
      keyOf,
      settle: ({ id }) => fire(id),
      failed: ({ id }, error) =>
        log.error('schedule.fire-failed', { scheduleId: id, cause: errorLabel(error) }),
      passFailure: { of: 'schedules', event: 'schedule.pass-failed' },
    },
    options,
  );
}
