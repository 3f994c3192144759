/**
 * Implements `sort`, which orders a list by a comparison function.
 *
 * S1 The sort is stable: if neither of two elements precedes the other, they keep their order.
 * S2 It ends, and neither loses nor repeats an element, even if the function is inconsistent.
 * S3 For n elements it calls the function fewer than n log2 n times. The function charges its own cost.
 *
 * Source: DMN 1.5, 10.3.4.10, table 80.
 */
import type { FeelFunction, FeelValue, Run } from '../runtime.ts';
import { callbackOf, type Callback } from './call-function.ts';
import { binary, type Builtin } from './define.ts';
import { callable, described, list, refuse } from './parameter.ts';

/** The budget units for moving one element in a merge, apart from the cost of the comparison function. */
const MERGE_UNITS = 3;

/** Sorts by merging. It warns and returns null unless `precedes` takes two arguments and returns a boolean. */
function sorted(items: readonly FeelValue[], precedes: FeelFunction, run: Run): FeelValue {
  const callback = callbackOf(precedes, 2);
  if (callback === null) return refuse(run, '"precedes" of sort() must take two arguments');
  run.meter.makeElements(items.length);
  let runs: readonly FeelValue[] = items;
  for (let width = 1; width < items.length; width *= 2) {
    const merged = mergeRuns(runs, width, callback, run);
    if (merged === null) return null;
    runs = merged;
  }
  return runs;
}

/** Does one pass of the merge sort: merges each pair of neighbouring sorted runs of `width` elements. */
function mergeRuns(
  items: readonly FeelValue[],
  width: number,
  precedes: Callback,
  run: Run,
): readonly FeelValue[] | null {
  run.meter.spend(items.length * MERGE_UNITS);
  const result: FeelValue[] = [];
  for (let start = 0; start < items.length; start += 2 * width) {
    const middle = Math.min(start + width, items.length);
    const end = Math.min(start + 2 * width, items.length);
    if (!mergeInto(result, items.slice(start, middle), items.slice(middle, end), precedes, run)) return null;
  }
  return result;
}

/** Returns false if `precedes` gave something other than a boolean. */
function mergeInto(
  result: FeelValue[],
  left: readonly FeelValue[],
  right: readonly FeelValue[],
  precedes: Callback,
  run: Run,
): boolean {
  let taken = 0;
  for (const item of right) {
    for (; taken < left.length; taken += 1) {
      const first = left[taken] ?? null;
      const isBefore = precedes([item, first], run);
      if (typeof isBefore !== 'boolean') {
        refuse(run, `"precedes" of sort() must give a boolean, and gave ${described(isBefore)}`);
        return false;
      }
      if (isBefore) break;
      result.push(first);
    }
    result.push(item);
  }
  for (const item of left.slice(taken)) result.push(item);
  return true;
}

export const sorting: readonly Builtin[] = [binary('sort', ['list', list], ['precedes', callable], sorted)];
