/**
 * Checks that an expression's result is a value that a variable can hold.
 *
 * - Nothing is copied, so the result may share parts with variables.
 * - Ranges and functions are refused. Each part is checked and charged every time it occurs. A large value that was measured
 *   before is not walked again, but costs and fails exactly as if it were.
 */
import { knownFacts } from '../data/values/memory-size.ts';
import { isFeelNumber } from '../data/values/number.ts';
import { Temporal, type Value } from '../data/values/value.ts';
import { characterUnits, type Meter } from './budget.ts';
import { FeelEvaluationError } from './errors.ts';
import { FeelFunction, FeelRange, type FeelContext, type FeelValue } from './runtime.ts';
import { isList } from './value-kind.ts';

/**
 * The budget units for each occurrence of a value in a result, since each is stored and read again. A million take 0.4 s to write
 * and 1.2 s to read.
 */
const NODE_UNITS = 8;

/** Checks that a result can be stored. @throws FeelEvaluationError for a function, a range or deep nesting; TurnBudgetError */
export function toVariableValue(value: FeelValue, meter: Meter): Value {
  check(value, meter, 0);
  // The cast is safe, because the check has found no range or function at any depth.
  return value as Value;
}

/** Checks and charges a value recursively. */
function check(value: FeelValue, meter: Meter, depth: number): void {
  meter.spend(typeof value === 'string' ? NODE_UNITS + characterUnits(value.length) : NODE_UNITS);
  if (value === null || typeof value !== 'object' || value instanceof Temporal || isFeelNumber(value)) return;
  if (value instanceof FeelFunction) throw new FeelEvaluationError('the result is a function, not a value');
  if (value instanceof FeelRange) throw new FeelEvaluationError('the result is a range, not a value');
  if (depth >= meter.limits.depth) {
    throw new FeelEvaluationError(`the result is nested deeper than ${meter.limits.depth} levels`);
  }
  for (const item of uncheckedItems(value, meter, depth)) check(item ?? null, meter, depth + 1);
}

/** Charges for the measured items at once, unless one of them would exceed a limit. Only values are measured, so none is a function. */
function uncheckedItems(
  value: readonly FeelValue[] | FeelContext,
  meter: Meter,
  depth: number,
): readonly FeelValue[] {
  const known = knownFacts(value);
  if (known !== undefined && depth + known.levels <= meter.limits.depth) {
    const units = NODE_UNITS * known.innerCount + known.stringUnits;
    if (units <= meter.unitsLeft) {
      meter.spend(units);
      return known.rest as readonly FeelValue[];
    }
  }
  return isList(value) ? value : Object.values(value);
}
