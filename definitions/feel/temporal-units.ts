/** Gives the cost of comparing a date, time or duration (budget.ts), which is higher if a zone must be looked up. */
import type { Temporal } from '../data/values/value.ts';

/** The budget units for using a date, time or duration. They are a guess: its first use takes 1.5 µs, and later ones 0.1 µs. */
const UNITS = 8;
/** The budget units for a date and time with a named zone. They are a guess: parsing it takes 20 µs, once. */
const ZONED_UNITS = 60;
/** The budget units for a time with a named zone. They are a guess: each use looks up the zone's offset, which takes 4 µs. */
const ZONED_TIME_UNITS = 150;

export function temporalUnits({ kind, text }: Temporal): number {
  if ((kind !== 'time' && kind !== 'date-time') || !text.includes('@')) return UNITS;
  return kind === 'time' ? ZONED_TIME_UNITS : ZONED_UNITS;
}
