/** Warns of a parallel loop whose open runs are so many that a turn is slow if it must read them all. */
import type { LiveToken } from '../state/live-state.ts';
import { activeLimitOf, activityAt } from '../state/loop-facts.ts';
import type { Step } from '../state/step.ts';

/** From so many open runs, each such turn takes several milliseconds more. */
const SLOW_FROM_RUNS = 500;

/** Returns the most runs that the loop has open at once. */
export function widthOf(owner: LiveToken): number {
  const { loop } = activityAt(owner);
  return loop?.kind === 'multiInstance' ? Math.min(owner.loop?.total ?? 0, activeLimitOf(loop)) : 1;
}

export function warnIfWide(step: Step, owner: LiveToken): void {
  const openRuns = widthOf(owner);
  if (openRuns < SLOW_FROM_RUNS) return;
  const detail = { processId: owner.scope.graph.process.id, openRuns };
  step.effects.push({ kind: 'warning', event: 'wideLoop', elementId: owner.elementId, detail });
}
