/**
 * Compares a value with the expected one. An object may have more keys, a list must have the same length, and other values must
 * be equal. A date, time or duration is compared as its ISO string, as in JSON.
 */
import { equals, isFeelNumber } from '../../definitions/data/values/number.ts';
import { isContext, ownProperty, Temporal, type Value } from '../../definitions/data/values/value.ts';

/** Returns the path of the first difference, such as `.customer.id`, an empty string for the whole value, or null for a match. */
export function differenceIn(expected: Value, found: Value | undefined): string | null {
  if (found === undefined) return '';
  if (found instanceof Temporal) return expected === found.text ? null : '';
  if (Array.isArray(expected)) return differenceInList(expected as readonly Value[], found);
  if (isContext(expected)) return differenceInContext(expected, found);
  if (isFeelNumber(expected)) return isFeelNumber(found) && equals(expected, found) ? null : '';
  return expected === found ? null : '';
}

function differenceInList(expected: readonly Value[], found: Value): string | null {
  if (!Array.isArray(found) || found.length !== expected.length) return '';
  for (const [index, item] of expected.entries()) {
    const inside = differenceIn(item, (found as readonly Value[])[index]);
    if (inside !== null) return `[${String(index + 1)}]${inside}`;
  }
  return null;
}

function differenceInContext(expected: Readonly<Record<string, Value>>, found: Value): string | null {
  if (!isContext(found)) return '';
  for (const [key, item] of Object.entries(expected)) {
    const inside = differenceIn(item, ownProperty(found, key));
    if (inside !== null) return `.${key}${inside}`;
  }
  return null;
}
