/**
 * Adds, subtracts, multiplies and divides FEEL numbers. The result is canonical, and is the exact one rounded once, half to even; null
 * when it is too large or there is none.
 *
 * Integers and short decimals (prices, quantities, rates) are computed without `Decimal`, when the result is exact.
 */
import { decimalPlaces, isShort, powerOfTen, scale } from '../data/values/number-scaled.ts';
import { compute, settle, toDecimal, type FeelNumber } from '../data/values/number.ts';

export function add(a: FeelNumber, b: FeelNumber): FeelNumber | null {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b;
    if (Number.isSafeInteger(a) && Number.isSafeInteger(b) && Number.isSafeInteger(sum)) return sum;
    const short = addShort(a, b);
    if (short !== null) return short;
  }
  // The sum is rounded only once, because a subnormal sum is an exact multiple of 1e-6176.
  return settle(toDecimal(a).plus(toDecimal(b)));
}

export function subtract(a: FeelNumber, b: FeelNumber): FeelNumber | null {
  return add(a, negate(b));
}

export function multiply(a: FeelNumber, b: FeelNumber): FeelNumber | null {
  if (typeof a === 'number' && typeof b === 'number') {
    const product = a * b;
    // Adding 0 turns -0 into 0.
    if (Number.isSafeInteger(a) && Number.isSafeInteger(b) && Number.isSafeInteger(product))
      return product + 0;
    const short = multiplyShort(a, b);
    if (short !== null) return short;
  }
  return compute(a, (factor) => factor.times(toDecimal(b)));
}

/** Returns null if `b` is 0, or if the quotient is too large. */
export function divide(a: FeelNumber, b: FeelNumber): FeelNumber | null {
  if (b === 0) return null;
  if (typeof a === 'number' && typeof b === 'number') {
    const short = divideShort(a, b);
    if (short !== null) return short;
  }
  return compute(a, (dividend) => dividend.dividedBy(toDecimal(b)));
}

export function negate(n: FeelNumber): FeelNumber {
  return typeof n === 'number' ? 0 - n : n.negated();
}

export function absolute(n: FeelNumber): FeelNumber {
  return typeof n === 'number' ? Math.abs(n) : n.absoluteValue();
}

/** Adds with doubles, as a fast path. Returns null unless both operands and the sum have at most 15 digits. */
function addShort(a: number, b: number): number | null {
  const placesA = decimalPlaces(a);
  if (placesA < 0) return null;
  const placesB = decimalPlaces(b);
  if (placesB < 0) return null;
  const places = Math.max(placesA, placesB);
  // A scaled operand may have more than 15 digits. If the sum has at most 15, that operand is below 2e15 and so still exact.
  const sum = scale(a, places) + scale(b, places);
  return isShort(sum) ? sum / powerOfTen(places) : null;
}

/** Multiplies with doubles, as a fast path. Returns null unless both operands and the product have at most 15 digits. */
function multiplyShort(a: number, b: number): number | null {
  const placesA = decimalPlaces(a);
  if (placesA < 0) return null;
  const placesB = decimalPlaces(b);
  if (placesB < 0) return null;
  const product = scale(a, placesA) * scale(b, placesB);
  const result = product / powerOfTen(placesA + placesB);
  return isShort(product) && !Number.isNaN(result) ? result + 0 : null;
}

/** Divides with doubles, as a fast path. Returns null unless all three numbers have at most 15 digits. `b` must not be 0. */
function divideShort(a: number, b: number): number | null {
  const placesA = decimalPlaces(a);
  if (placesA < 0) return null;
  const placesB = decimalPlaces(b);
  if (placesB < 0) return null;
  const places = Math.max(placesA, placesB);
  const dividend = scale(a, places);
  const divisor = scale(b, places);
  if (!isShort(dividend) || !isShort(divisor)) return null;
  const quotient = dividend / divisor;
  const quotientPlaces = decimalPlaces(quotient);
  if (quotientPlaces < 0) return null;
  // The quotient may have been rounded. It is exact only if multiplying it back, in exact integers, gives the dividend.
  const multiple = scale(quotient, quotientPlaces) * divisor;
  const whole = dividend * powerOfTen(quotientPlaces);
  return Number.isSafeInteger(multiple) && multiple === whole ? quotient + 0 : null;
}
