/** Lists the costs that built-in functions pay beyond their calls (../budget.ts). */
import type { FeelNumber } from '../../data/values/number.ts';
import type { Meter } from '../budget.ts';

/** The budget units for copying one property. In a large context each property is slower to copy, and costs more. */
const PROPERTY_UNITS = 2;
const MANY_PROPERTIES = 64;
const PROPERTY_OF_MANY_UNITS = 40;
/** The budget units for adding or comparing a decimal that does not fit a double, which takes 1 µs. */
const DECIMAL_UNITS = 40;

/** Charges for creating or iterating over a context with `count` properties. */
export function payForProperties(meter: Meter, count: number): void {
  meter.spend(count * (count < MANY_PROPERTIES ? PROPERTY_UNITS : PROPERTY_OF_MANY_UNITS));
}

/** Charges for one arithmetic operation on the number. A decimal costs more than a double. */
export function payForNumber(meter: Meter, n: FeelNumber): void {
  meter.spend(typeof n === 'number' ? 1 : DECIMAL_UNITS);
}

/** Charges for sorting `count` items, which takes about n log n comparisons. */
export function payForSorting(meter: Meter, count: number, unitsPerComparison: number): void {
  meter.spend(count * Math.ceil(Math.log2(count + 1)) * unitsPerComparison);
}
