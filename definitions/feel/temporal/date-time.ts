/** Converts between local times and instants, by the rules of their time zones. */
import { isInRange } from './calendar.ts';
import {
  NANOS_PER_DAY,
  NANOS_PER_SECOND,
  offsetZone,
  SECONDS_PER_DAY,
  type DateTimeFields,
  type TimeFields,
  type Zone,
} from './shapes.ts';
import { offsetAtInstant, offsetAtLocal } from './zones.ts';

/** A day and a time of day, either in UTC or in a local time without a zone. */
export interface Point {
  /** The days since 1970-01-01. */
  readonly day: number;
  /** The nanoseconds since midnight. */
  readonly nanos: number;
}

/** Returns the point `nanos` after a day's midnight. `nanos` may be negative, or longer than a day. */
export function pointAt(day: number, nanos: number): Point {
  const days = Math.floor(nanos / NANOS_PER_DAY);
  return { day: day + days, nanos: nanos - days * NANOS_PER_DAY };
}

/**
 * Builds a date and time from a local time in the zone. A time in a daylight-saving gap moves later by the gap's length, and a
 * repeated time means its first occurrence. Returns null outside FEEL's range of years.
 */
export function dateTimeAtLocal({ day, nanos }: Point, zone: Zone | null): DateTimeFields | null {
  if (zone?.kind !== 'iana') return isInRange(day) ? fields({ day, nanos }, zone, zone?.seconds ?? 0) : null;
  const offset = offsetAtLocal(zone.id, day, secondsOf(nanos));
  return atInstant(pointAt(day, nanos - offset * NANOS_PER_SECOND), zone);
}

/**
 * Converts a UTC instant to a date and time in the zone. The second occurrence of a repeated local time gets a fixed offset,
 * because the zone's name would mean the first. Returns null outside FEEL's range of years.
 */
export function dateTimeAtInstant(instant: Point, zone: Zone): DateTimeFields | null {
  const dateTime = atInstant(instant, zone);
  if (dateTime === null || zone.kind !== 'iana') return dateTime;
  const { day, nanos, offsetSeconds } = dateTime;
  if (offsetAtLocal(zone.id, day, secondsOf(nanos)) === offsetSeconds) return dateTime;
  const offset = offsetZone(offsetSeconds);
  return offset === null ? null : fields(dateTime, offset, offsetSeconds);
}

function atInstant(instant: Point, zone: Zone): DateTimeFields | null {
  const offset =
    zone.kind === 'offset' ? zone.seconds : offsetAtInstant(zone.id, instant.day, secondsOf(instant.nanos));
  const local = pointAt(instant.day, instant.nanos + offset * NANOS_PER_SECOND);
  return isInRange(local.day) ? fields(local, zone, offset) : null;
}

function fields({ day, nanos }: Point, zone: Zone | null, offsetSeconds: number): DateTimeFields {
  return { kind: 'date-time', day, nanos, zone, offsetSeconds };
}

/** Converts a date and time to UTC. One without a zone keeps its local day and time. */
export function pointOf({ day, nanos, offsetSeconds }: DateTimeFields): Point {
  return offsetSeconds === 0 ? { day, nanos } : pointAt(day, nanos - offsetSeconds * NANOS_PER_SECOND);
}

/** Returns a time's UTC offset in seconds, or null for a local time. A named zone has its offset at `nowMs`. */
export function timeOffset({ zone }: TimeFields, nowMs: number): number | null {
  if (zone === null) return null;
  if (zone.kind === 'offset') return zone.seconds;
  const nowSeconds = Math.floor(nowMs / 1_000);
  const day = Math.floor(nowSeconds / SECONDS_PER_DAY);
  return offsetAtInstant(zone.id, day, nowSeconds - day * SECONDS_PER_DAY);
}

function secondsOf(nanos: number): number {
  return Math.floor(nanos / NANOS_PER_SECOND);
}
