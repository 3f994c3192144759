/** Gives the cost of comparing a date, time or duration (budget.ts), which is higher if a zone must be looked up. */
import type { Temporal } from '../data/values/value.ts';

/** Guess: its text is read the first time, which takes 1.5 µs; after that it takes 0.1 µs. */
const UNITS = 8;
/** Guess: to read one takes 20 µs, once. */
const ZONED_UNITS = 60;
/** Guess: which offset a zone has on the day is asked each time, which takes 4 µs. */
const ZONED_TIME_UNITS = 150;

export function temporalUnits({ kind, text }: Temporal): number {
  if ((kind !== 'time' && kind !== 'date-time') || !text.includes('@')) return UNITS;
  return kind === 'time' ? ZONED_TIME_UNITS : ZONED_UNITS;
}
