/** A period is a stretch of the history in which an activity had at least one open run. Positions are those of history-summary.ts. */
import { getOrAdd } from '../../../base/get-or-add.ts';

export interface Period {
  readonly from: number;
  /** This is Infinity if the history does not tell the end of some run. */
  to: number;
  runCount: number;
  finishedCount: number;
}

export function periodsOf(
  entered: readonly number[],
  completed: readonly number[],
  interrupted: readonly number[],
): Period[] {
  const periods: Period[] = [];
  const [beginnings, completions] = [new Set(entered), new Set(completed)];
  let openCount = 0;
  for (const position of [...entered, ...completed, ...interrupted].sort((one, other) => one - other)) {
    const begins = beginnings.has(position);
    let period = periods.at(-1);
    if (period === undefined || openCount === 0) {
      // A run that an import has placed, or that a migration has renamed, ends without a beginning.
      const from = begins ? position : (period?.to ?? 0) + 1;
      period = { from, to: Infinity, runCount: begins ? 0 : 1, finishedCount: 0 };
      openCount = period.runCount;
      periods.push(period);
    }
    openCount += begins ? 1 : -1;
    if (begins) period.runCount += 1;
    if (completions.has(position)) period.finishedCount += 1;
    if (openCount === 0) period.to = position;
  }
  return periods;
}

/** Groups entries by their period, and those outside all periods under null. */
export function groupByPeriod<Entry extends { readonly position: number }>(
  periods: readonly Period[],
  entries: readonly Entry[],
): ReadonlyMap<Period | null, readonly Entry[]> {
  const groups = new Map<Period | null, Entry[]>();
  for (const entry of entries) getOrAdd(groups, periodAt(periods, entry.position), () => []).push(entry);
  return groups;
}

function periodAt(periods: readonly Period[], position: number): Period | null {
  for (let [low, high] = [0, periods.length]; low < high;) {
    const middle = (low + high) >> 1;
    const period = periods[middle];
    if (period === undefined || position < period.from) high = middle;
    else if (position > period.to) low = middle + 1;
    else return period;
  }
  return null;
}
