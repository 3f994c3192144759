/**
 * What an expression gives, as a value that a variable can hold.
 *
 * R1 Nothing is copied: what of it is a variable's stays that variable's.
 * R2 A range and a function are no values. What is in a result is looked at once for each time that it is there, and
 *    paid for. A large value that was checked before is not looked at again, but costs and fails exactly as if it were.
 */
import { LargeValueMemo } from '../data/values/large-value-memo.ts';
import { isFeelNumber } from '../data/values/number.ts';
import { Temporal, type Value } from '../data/values/value.ts';
import { characterUnits, type Meter } from './budget.ts';
import { FeelEvaluationError } from './errors.ts';
import { FeelFunction, FeelRange, type FeelContext, type FeelValue } from './runtime.ts';
import { isList } from './value-kind.ts';

/**
 * Units for a value in a result, each time that it is there: it is written and read again as often. A million of them take
 * 0.4 s to write and 1.2 s to read.
 */
const NODE_UNITS = 8;

/** Remembers the cost of walking a large value, and how many levels of lists and contexts it has. */
const largeResults = new LargeValueMemo<{ readonly units: number; readonly levels: number }>();

/** @throws FeelEvaluationError for a function or a range, and for what is nested too deep; TurnBudgetError */
export function toVariableValue(value: FeelValue, meter: Meter): Value {
  check(value, meter, 0);
  // A FeelValue without ranges and functions, all through.
  return value as Value;
}

/** @returns the value's levels of lists and contexts */
function check(value: FeelValue, meter: Meter, depth: number): number {
  meter.spend(typeof value === 'string' ? NODE_UNITS + characterUnits(value.length) : NODE_UNITS);
  if (value === null || typeof value !== 'object' || value instanceof Temporal || isFeelNumber(value))
    return 0;
  if (value instanceof FeelFunction) throw new FeelEvaluationError('the result is a function, not a value');
  if (value instanceof FeelRange) throw new FeelEvaluationError('the result is a range, not a value');
  if (depth >= meter.limits.depth) {
    throw new FeelEvaluationError(`the result is nested deeper than ${meter.limits.depth} levels`);
  }
  const known = largeResults.get(value);
  if (known !== undefined && known.units <= meter.unitsLeft && depth + known.levels <= meter.limits.depth) {
    meter.spend(known.units);
    return known.levels;
  }
  const before = meter.unitsLeft;
  let levels = 1;
  for (const item of isList(value) ? value : Object.values(value satisfies FeelContext))
    levels = Math.max(levels, 1 + check(item ?? null, meter, depth + 1));
  largeResults.offer(value, { units: before - meter.unitsLeft, levels });
  return levels;
}
