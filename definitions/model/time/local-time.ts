/**
 * Converts between instants and a zone's local times, in milliseconds. A local time counts from 1970-01-01T00:00 on that zone's
 * clocks. The zone rules are FEEL's, so timers and expressions agree.
 */
import { isKnownZone, offsetAtInstant, offsetAtLocal } from '../../feel/temporal/zones.ts';

export const SECOND_MS = 1_000;
export const DAY_MS = 86_400_000;

/** The last millisecond of the year 9999: later ones have no four-digit ISO form. */
export const LAST_DUE_AT_MS = 253_402_300_799_999;

/** The earliest time that PostgreSQL stores, in 4714 BC. A computed negative duration could lead before it. */
export const FIRST_DUE_AT_MS = -210_866_803_200_000;

/** The name of a known IANA zone, or a fixed offset from UTC in milliseconds. */
export type Zone = string | number;

/** The runtime also knows abbreviations, and guesses at them: `BST` is Bangladesh. These are not zone names. */
export function isZoneName(name: string): boolean {
  return (name.length > 3 || /^(?:UTC|GMT|[CEMW]ET)$/i.test(name)) && isKnownZone(name);
}

/** Returns the zone's offset from UTC at an instant, in milliseconds. */
export function offsetAt(zone: Zone, atMs: number): number {
  return typeof zone === 'number' ? zone : offsetAtInstant(zone, ...dayAndSecond(atMs)) * SECOND_MS;
}

/** A time that the clocks skip is later by the length of the gap. A time that they show twice means the first. */
export function instantOf(zone: Zone, localMs: number): number {
  return (
    localMs - (typeof zone === 'number' ? zone : offsetAtLocal(zone, ...dayAndSecond(localMs)) * SECOND_MS)
  );
}

/** The day number and the second of that day. */
export function dayAndSecond(ms: number): readonly [day: number, second: number] {
  const day = Math.floor(ms / DAY_MS);
  return [day, Math.floor((ms - day * DAY_MS) / SECOND_MS)];
}
