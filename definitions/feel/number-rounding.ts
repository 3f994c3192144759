/** Rounds numbers to decimal places, for FEEL's `decimal`, `floor`, `ceiling` and `round ...`. */
import { Decimal } from 'decimal.js';
import { decimalPlaces, isShort, powerOfTen, scale as scaleBy } from '../data/values/number-scaled.ts';
import {
  MAX_PLACES,
  settle,
  settleWide,
  toDecimal,
  WideDecimal,
  type FeelNumber,
} from '../data/values/number.ts';

/** The rounding modes. `up` is away from 0 and `down` towards it. The `half-` modes round to the nearest, and differ only in ties. */
const modes = {
  floor: Decimal.ROUND_FLOOR,
  ceiling: Decimal.ROUND_CEIL,
  up: Decimal.ROUND_UP,
  down: Decimal.ROUND_DOWN,
  'half-up': Decimal.ROUND_HALF_UP,
  'half-down': Decimal.ROUND_HALF_DOWN,
  'half-even': Decimal.ROUND_HALF_EVEN,
} as const satisfies Record<string, Decimal.Rounding>;

export type RoundingMode = keyof typeof modes;

/** The lowest scale is the position of the last digit of the largest numbers, so rounding can never overflow. */
const MIN_SCALE = -6_111;

/**
 * Rounds `n` to `scale` decimal places; a negative scale rounds to tens, hundreds and so on. A fraction of `scale` is ignored.
 * Returns null if `scale` is not from -6111 to 6176.
 *
 * Source: DMN 1.5, 10.3.4.5 (numeric functions).
 */
export function round(n: FeelNumber, scale: FeelNumber, mode: RoundingMode): FeelNumber | null {
  const places = typeof scale === 'number' ? Math.trunc(scale) : scale.truncated().toNumber();
  if (places < MIN_SCALE || places > MAX_PLACES) return null;
  if (typeof n === 'number') {
    if (places >= 0 && Number.isSafeInteger(n)) return n;
    const short = roundShort(n, places, mode);
    if (short !== null) return short;
  }
  const decimal = toDecimal(n);
  if (places >= 0) return settle(decimal.toDecimalPlaces(places, modes[mode]));
  const unit = new WideDecimal(10).pow(-places);
  return settleWide(new WideDecimal(decimal).dividedBy(unit).toDecimalPlaces(0, modes[mode]).times(unit));
}

/** Rounds with doubles, as a fast path. Returns null unless the number and the result have at most 15 digits. */
function roundShort(n: number, places: number, mode: RoundingMode): number | null {
  const ownPlaces = decimalPlaces(n);
  if (ownPlaces < 0) return null;
  if (ownPlaces <= places) return n;
  const rounded = divideRounded(scaleBy(n, ownPlaces), powerOfTen(ownPlaces - places), mode);
  const result = places < 0 ? rounded * powerOfTen(-places) : rounded / powerOfTen(places);
  return isShort(rounded) && !Number.isNaN(result) ? result : null;
}

/** Divides an integer below 1e15 by a power of ten, and rounds to an integer. */
function divideRounded(dividend: number, divisor: number, mode: RoundingMode): number {
  const rest = dividend % divisor;
  // Subtracting the remainder first makes the division exact, and avoids -0.
  const down = (dividend - rest) / divisor;
  return rest !== 0 && isAwayFromZero(mode, rest, divisor, down) ? down + Math.sign(rest) : down;
}

function isAwayFromZero(mode: RoundingMode, rest: number, divisor: number, down: number): boolean {
  const half = Math.abs(rest) - divisor / 2;
  switch (mode) {
    case 'floor':
      return rest < 0;
    case 'ceiling':
      return rest > 0;
    case 'up':
      return true;
    case 'down':
      return false;
    case 'half-up':
      return half >= 0;
    case 'half-down':
      return half > 0;
    case 'half-even':
      return half > 0 || (half === 0 && down % 2 !== 0);
  }
}
