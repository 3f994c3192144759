/**
 * Represents short decimals as scaled integers, on which arithmetic is exact: 12.34 is 1234 with 2 decimal places.
 *
 * - If `round(n * 10^k)` is below 1e15 and dividing it by 10^k gives `n` again, then `n` is exactly that integer times 10^-k. The
 *   division gives the nearest double, and no other decimal of 15 digits has that double.
 * - 10^k is exact in a double for k up to 22. So is every integer below 2^53.
 */

/** A double keeps any decimal with this many significant digits. */
export const MAX_DIGITS = 15;
/** Integers below this, and above its negative, have at most 15 digits. */
export const SCALED_LIMIT = 1e15;

const POWERS_OF_TEN: readonly number[] = [
  1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19,
  1e20, 1e21, 1e22,
];

/** Returns 10^`exponent` for 0 to 22. Any other exponent gives NaN, which fails every check in this file. */
export function powerOfTen(exponent: number): number {
  return POWERS_OF_TEN[exponent] ?? Number.NaN;
}

/** Returns the fewest decimal places that scale `n` to an integer below 1e15, or -1 if no count up to 15 does. */
export function decimalPlaces(n: number): number {
  for (let places = 0; places <= MAX_DIGITS; places += 1) {
    const power = powerOfTen(places);
    const scaled = Math.round(n * power);
    if (!isShort(scaled)) return -1;
    if (scaled / power === n) return places;
  }
  return -1;
}

/** Returns `n` times 10^`places`, as an integer. */
export function scale(n: number, places: number): number {
  return Math.round(n * powerOfTen(places));
}

/** Returns whether the integer has at most 15 digits. It returns false for NaN. */
export function isShort(integer: number): boolean {
  return integer < SCALED_LIMIT && integer > -SCALED_LIMIT;
}
