/**
 * FEEL numbers are decimals of 34 significant digits, like those of IEEE 754-2008 decimal128.
 *
 * - In canonical form, a number is a JS number if and only if it is a safe integer, or has at most 15 significant digits and its
 *   first digit stands for a power of ten from -300 to 300. Any other number is a `Decimal`.
 * - A JS number stands for the decimal that its shortest text spells: 0.1 is one tenth.
 * - Equal numbers therefore have equal forms, and a JS number never equals a `Decimal`.
 * - There is no -0, NaN or infinity. A result that is too large (1e6145) is null.
 * - Every number is a multiple of 1e-6176. Numbers below the normal range (1e-6143) have fewer digits, down to 0, so the
 *   difference of two different numbers is never 0.
 *
 * The bound is 15 digits because a double keeps any 15 digits. Two such decimals never share a double, and their doubles have the
 * same order as the decimals.
 *
 * Source: OMG DMN 1.5, 10.3.2.3.1 (number); IEEE 754-2008, decimal128.
 */
import { Decimal } from 'decimal.js';
import { decimalPlaces, MAX_DIGITS } from './number-scaled.ts';

export type FeelNumber = number | Decimal;

/** A normal number has this many significant digits. */
const PRECISION = 34;
/** A number's first digit stands for at most this power of ten. */
const MAX_EXPONENT = 6_144;
/** This is the smallest exponent at which a number still has all 34 digits. */
const MIN_NORMAL_EXPONENT = -6_143;
/** Every number has at most this many decimal places. */
export const MAX_PLACES = 6_176;
/** A canonical JS number may have exponents up to this bound, which is far from where doubles lose digits or overflow. */
const MAX_DOUBLE_EXPONENT = 300;

/**
 * This class holds numbers and rounds results to 34 digits, half to even. Its range extends one power of ten below the smallest
 * number, so that half of that number is rounded and not lost.
 */
export const Decimal128 = Decimal.clone({
  defaults: true,
  precision: PRECISION,
  rounding: Decimal.ROUND_HALF_EVEN,
  modulo: Decimal.ROUND_FLOOR,
  minE: -MAX_PLACES - 1,
  maxE: MAX_EXPONENT,
});

/**
 * This class is for intermediate results that must not be rounded twice or that leave the range. It holds products exactly (68
 * digits), and enough digits of a quotient to recognise an exact half.
 */
export const WideDecimal = Decimal.clone({
  defaults: true,
  precision: 70,
  rounding: Decimal.ROUND_HALF_EVEN,
  modulo: Decimal.ROUND_FLOOR,
});

/** Returns whether a value is a FEEL number. It assumes canonical JS numbers, so pass outside doubles through `canonical`. */
export function isFeelNumber(value: unknown): value is FeelNumber {
  return typeof value === 'number' || value instanceof Decimal;
}

/** Converts a double from outside to the decimal that its shortest text spells. Returns null if it is not finite. */
export function canonical(double: number): FeelNumber | null {
  if (Number.isSafeInteger(double)) return double + 0;
  if (decimalPlaces(double) >= 0) return double;
  return settle(new Decimal128(double));
}

/** Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. */
export function compare(a: FeelNumber, b: FeelNumber): -1 | 0 | 1 {
  if (typeof a === 'number' && typeof b === 'number') return a < b ? -1 : a > b ? 1 : 0;
  const order = toDecimal(a).comparedTo(toDecimal(b));
  return order < 0 ? -1 : order > 0 ? 1 : 0;
}

/** Compares two canonical numbers, among which a JS number never equals a `Decimal`. */
export function equals(a: FeelNumber, b: FeelNumber): boolean {
  if (typeof a === 'number' || typeof b === 'number') return a === b;
  return a.equals(b);
}

export function isInteger(n: FeelNumber): boolean {
  // A short decimal with a fraction has a double with a fraction.
  return typeof n === 'number' ? Number.isInteger(n) : n.isInteger();
}

/** Only code that computes with digits needs this. Other code should not depend on a number's form. */
export function toDecimal(n: FeelNumber): Decimal {
  return typeof n === 'number' ? new Decimal128(n) : n;
}

/** Converts a `Decimal128` result to canonical form. The result must already be a multiple of 1e-6176; see `compute`. */
export function settle(result: Decimal): FeelNumber | null {
  if (!result.isFinite()) return null;
  if (result.isZero()) return 0;
  const digitCount = result.precision();
  if (digitCount <= MAX_DIGITS && Math.abs(result.e) <= MAX_DOUBLE_EXPONENT) return result.toNumber();
  if (digitCount <= 16 && result.e === 15) {
    const integer = result.toNumber();
    if (Number.isSafeInteger(integer)) return integer;
  }
  return result;
}

/** Converts a `WideDecimal` result to canonical form. */
export function settleWide(result: Decimal): FeelNumber | null {
  if (!result.isFinite()) return null;
  const rounded = isBelowNormal(result)
    ? result.toDecimalPlaces(MAX_PLACES)
    : result.toSignificantDigits(PRECISION);
  return settle(new Decimal128(rounded));
}

/** Applies `operation` to `n` and rounds once. The operation must use the precision of the decimal that it is given. */
export function compute(n: FeelNumber, operation: (n: Decimal) => Decimal): FeelNumber | null {
  const decimal = toDecimal(n);
  const result = operation(decimal);
  // A result below the normal range is computed again, because rounding its 34 digits a second time can be wrong near a half.
  return isBelowNormal(result) ? settleWide(operation(new WideDecimal(decimal))) : settle(result);
}

function isBelowNormal(result: Decimal): boolean {
  return result.e < MIN_NORMAL_EXPONENT;
}
