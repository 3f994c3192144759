/**
 * Computes powers, roots, logarithms and remainders of FEEL numbers. A result is null if it is undefined or too large.
 *
 * F1 Each function is fast for all arguments. Powers, and `modulo` of the largest number by the smallest, take up to a
 *    millisecond, exponentials and logarithms 80 µs, and the rest some microseconds. Overflow is detected by an estimate.
 * F2 `squareRoot` and `modulo` are exact or correctly rounded. The others are computed with extra digits and then rounded, so
 *    that an exact result comes out exact: `4 ** 0.5` is 2.
 */
import type { Decimal } from 'decimal.js';
import { decimalPlaces, isShort, powerOfTen, scale } from '../data/values/number-scaled.ts';
import {
  compare,
  compute,
  isInteger,
  settle,
  settleWide,
  toDecimal,
  WideDecimal,
  type FeelNumber,
} from '../data/values/number.ts';
import { absolute, negate } from './number-arithmetic.ts';

/** The decimal exponents beyond which a power overflows or becomes 0, with a margin of one for the error of the estimate. */
const TOO_LARGE_EXPONENT = 6_146;
const TOO_SMALL_EXPONENT = -6_178;
/** `exp(n)` overflows FEEL's numbers if `n` is above this. */
const TOO_LARGE_FOR_EXP = 14_160;
const TOO_SMALL_FOR_EXP = -14_230;
/** Fractional powers use 50 digits. They lose up to 5 of them, and take 350 µs instead of 600 µs at the wider precision. */
const PowerDecimal = WideDecimal.clone({ precision: 50 });
/** With a larger exponent, no power of an integer above 1 is a safe integer. */
const MAX_FACTORS = 53;

/**
 * Computes `base ** exponent`; `0 ** 0` is 1. Returns null on overflow, for 0 to a negative power, and for a negative base with a
 * fractional exponent.
 */
export function power(base: FeelNumber, exponent: FeelNumber): FeelNumber | null {
  if (exponent === 0 || base === 1) return 1;
  if (exponent === 1) return base;
  if (base === 0) return compare(exponent, 0) > 0 ? 0 : null;
  const isNegative = compare(base, 0) < 0;
  if (isNegative && !isInteger(exponent)) return null;
  const size = powerOfPositive(absolute(base), exponent);
  return size !== null && isNegative && isOdd(exponent) ? negate(size) : size;
}

function powerOfPositive(base: FeelNumber, exponent: FeelNumber): FeelNumber | null {
  if (base === 1) return 1;
  const short = powerOfInteger(base, exponent);
  if (short !== null) return short;
  const decimalBase = toDecimal(base);
  const estimate = toDecimal(exponent).toNumber() * logarithm10(decimalBase);
  if (estimate > TOO_LARGE_EXPONENT) return null;
  if (estimate < TOO_SMALL_EXPONENT) return 0;
  const Class = isInteger(exponent) ? WideDecimal : PowerDecimal;
  return settleWide(new Class(decimalBase).pow(toDecimal(exponent)));
}

/** Returns null if the base is no integer, or if the power is not exact in a double. */
function powerOfInteger(base: FeelNumber, exponent: FeelNumber): number | null {
  if (typeof base !== 'number' || typeof exponent !== 'number') return null;
  if (!Number.isSafeInteger(base) || !Number.isSafeInteger(exponent)) return null;
  if (exponent < 0 || exponent > MAX_FACTORS) return null;
  let result = 1;
  for (let count = 0; count < exponent; count += 1) {
    result *= base;
    if (!Number.isSafeInteger(result)) return null;
  }
  return result;
}

/** Approximates log10 of a positive number other than 1. It stays accurate near 1, so the result is never 0. */
function logarithm10(n: Decimal): number {
  if (n.greaterThan(0.5) && n.lessThan(2)) return Math.log1p(n.minus(1).toNumber()) / Math.LN10;
  const [mantissa] = n.toExponential().split('e');
  return n.e + Math.log10(Number(mantissa));
}

/** Returns null if `n` is negative. */
export function squareRoot(n: FeelNumber): FeelNumber | null {
  if (compare(n, 0) < 0) return null;
  return settle(toDecimal(n).squareRoot());
}

/** Returns e to the power of `n`, or null on overflow. */
export function exponential(n: FeelNumber): FeelNumber | null {
  if (compare(n, TOO_LARGE_FOR_EXP) > 0) return null;
  if (compare(n, TOO_SMALL_FOR_EXP) < 0) return 0;
  return compute(n, (exponent) => exponent.exp());
}

/** Returns the natural logarithm, or null unless `n` is positive. */
export function logarithm(n: FeelNumber): FeelNumber | null {
  if (compare(n, 0) <= 0) return null;
  return settle(toDecimal(n).ln());
}

/**
 * Returns `dividend - divisor * floor(dividend / divisor)`, which has the sign of the divisor, or null if the divisor is 0.
 *
 * The floor is that of the exact quotient. The result is rounded only where the dividend is far smaller than the divisor
 * and has the other sign.
 */
export function modulo(dividend: FeelNumber, divisor: FeelNumber): FeelNumber | null {
  if (divisor === 0) return null;
  if (typeof dividend === 'number' && typeof divisor === 'number') {
    const short = moduloShort(dividend, divisor);
    if (short !== null) return short;
  }
  return settleWide(new WideDecimal(toDecimal(dividend)).modulo(toDecimal(divisor)));
}

/** Computes the modulo with doubles, as a fast path. Returns null unless the operands are safe integers or have at most 15 digits. */
function moduloShort(dividend: number, divisor: number): number | null {
  if (Number.isSafeInteger(dividend) && Number.isSafeInteger(divisor)) return floorRest(dividend, divisor);
  const dividendPlaces = decimalPlaces(dividend);
  if (dividendPlaces < 0) return null;
  const divisorPlaces = decimalPlaces(divisor);
  if (divisorPlaces < 0) return null;
  const places = Math.max(dividendPlaces, divisorPlaces);
  const scaledDividend = scale(dividend, places);
  const scaledDivisor = scale(divisor, places);
  if (!isShort(scaledDividend) || !isShort(scaledDivisor)) return null;
  return floorRest(scaledDividend, scaledDivisor) / powerOfTen(places);
}

function floorRest(dividend: number, divisor: number): number {
  const rest = dividend % divisor;
  return rest !== 0 && rest < 0 !== divisor < 0 ? rest + divisor : rest + 0;
}

/** Whether `n` is an odd integer. A number with a fraction is neither odd nor even. */
export function isOdd(n: FeelNumber): boolean {
  if (typeof n === 'number' && Number.isSafeInteger(n)) return n % 2 !== 0;
  const decimal = toDecimal(n);
  // A number can be odd only if its last non-zero digit is in the ones place.
  if (decimal.precision() - 1 - decimal.e !== 0) return false;
  return Number(decimal.toFixed().at(-1)) % 2 !== 0;
}

export function isEven(n: FeelNumber): boolean {
  return isInteger(n) && !isOdd(n);
}
