/** Gives a turn the summary of its instance's history, which the commit reads only on request. */
import { NeedsHistory } from '../state/incomplete.ts';
import type { Step } from '../state/step.ts';
import { emptySummary, type HistorySummary } from './history-summary.ts';

/** Returns null if the history cannot be read in full. @throws NeedsHistory */
export function historyOf({ context }: Step): HistorySummary | null {
  const history = context.history === undefined ? emptySummary() : context.history();
  if (history === undefined) throw new NeedsHistory();
  return history;
}

/** Lists the processes in which the instance has run a step. Null stands for its own. @throws NeedsHistory */
export function processIdsInHistory(step: Step): Iterable<string | null> {
  return historyOf(step)?.trails.keys() ?? [];
}
