/** Charges for reading the text of a date, time or duration. */
import type { Run } from '../runtime.ts';

/** A longer string is never parsed as a date, time or duration (temporal/parse.ts). */
const MAX_TEXT_LENGTH = 250;
/** The budget units for parsing a date, time or duration, which takes 2 µs. */
const READ_UNITS = 60;
/** The extra units for a named time zone. They are a guess: its offset is looked up as many as four times, in 20 µs. */
const ZONED_UNITS = 600;
/** Loading a time zone for the first time takes 0.3 ms. Each evaluation pays that once for each zone, even if it is cached. */
const FIRST_OF_ZONE_UNITS = 10_000;

const zonesByRun = new WeakMap<Run, Set<string>>();

export function payForTemporalText(text: string, run: Run): void {
  run.meter.spend(READ_UNITS);
  if (text.length > MAX_TEXT_LENGTH) return;
  const at = text.indexOf('@');
  if (at < 0) return;
  run.meter.spend(ZONED_UNITS);
  const zone = text.slice(at);
  const zones = zonesByRun.get(run) ?? new Set();
  if (zones.has(zone)) return;
  run.meter.spend(FIRST_OF_ZONE_UNITS);
  zonesByRun.set(run, zones.add(zone));
}
