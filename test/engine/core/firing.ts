import type { Wait } from '../../../engine/core/state/snapshot.ts';
import type { Stimulus } from '../../../engine/core/state/stimulus.ts';

/** Fires any one of the open timers. A due timer waits for the older ones, so only an operator's command can pass them. */
export function firingOf(waits: readonly Wait[], waitId: number): Stimulus {
  const timers = waits.filter((wait) => wait.kind === 'timer').filter(({ purpose }) => purpose === 'event');
  const dueAtMs = timers.find(({ id }) => id === waitId)?.dueAtMs ?? -Infinity;
  return { kind: timers.some((timer) => timer.dueAtMs < dueAtMs) ? 'fireTimer' : 'timer', waitId };
}
