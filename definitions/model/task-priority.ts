/** The priority of a task is a whole number of 32 bits, like the column that holds it. */
import { isFeelNumber } from '../data/values/number.ts';
import type { Value } from '../data/values/value.ts';
import { kindOf } from '../feel/value-kind.ts';

export const MIN_TASK_PRIORITY = -2_147_483_648;
export const MAX_TASK_PRIORITY = 2_147_483_647;

/** This FEEL expression reads a task's priority from the header into which another engine's priority is translated. */
export const PRIORITY_OF_HEADER = 'if header.priority = null then 0 else number(header.priority, null, null)';

/** Says why the value is no priority, as the rest of a sentence that never shows it. Returns null if it is one. */
export function priorityProblem(value: Value): string | null {
  if (!isFeelNumber(value)) return `is ${value === null ? 'null' : `a ${kindOf(value)}`}`;
  if (typeof value !== 'number') return 'is a number that is not whole, or out of range';
  if (!Number.isInteger(value)) return 'is a number that is not whole';
  return value < MIN_TASK_PRIORITY || value > MAX_TASK_PRIORITY ? 'is a number out of range' : null;
}
