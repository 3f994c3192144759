/** Every notation and every kind of timer event reads its time here, from text or from the value of an expression. */
import { quoteText } from '../../../base/quote-text.ts';
import { Temporal, type Value } from '../../data/values/value.ts';
import { parseComputedPeriod, parsePeriod, parseZonedTime } from './calendar-text.ts';
import { nextCronTime } from './cron-times.ts';
import { parseCron } from './cron.ts';
import { DAY_MS } from './local-time.ts';
import type { Period, TimerDialect, TimerKind, TimerTime, ZonedTime } from './timer-definition.ts';

/** Error messages describe the valid times of each kind with these words. */
export const WANTED_TIMES = {
  duration: 'an ISO-8601 duration such as PT5M or P1M',
  date: 'a date and time with an offset or a zone, such as 2026-05-01T09:30:00Z',
  cycle: 'a repeating interval such as R3/PT10S, or a cron expression',
} as const satisfies Record<TimerKind, string>;

/**
 * These patterns match strings that are meant as a time, valid or not, and not as FEEL. FEEL would read `2026-05-01` as a
 * subtraction and `R3/PT10S` as a division. A variable can start with `P` only before a small letter or `_`.
 */
const WRITTEN = {
  duration: /^[+-]?P(?![a-z_])|^R\d*\/|^\d+(?:\.\d+)?\s*[A-Za-z]*$/,
  date: /^[+-]?\d/,
  cycle: /^R\d*\/|^[+-]?P(?![a-z_])|^[\d*@]|^(?:CRON_)?TZ=/,
} as const satisfies Record<TimerKind, RegExp>;

const CRON = /^(?:@[A-Za-z]|(?:CRON_)?TZ=|[\d*/][\d*/,-]*\s+[\d*/?])/;

export function isWrittenTime(kind: TimerKind, text: string, dialect: TimerDialect | null = null): boolean {
  return WRITTEN[kind].test(text) || (kind === 'date' && dialect === 'camunda7' && /^PT?\d/.test(text));
}

/** Tells from its form whether a string is a duration, a date or a cycle. */
export function timerKindOf(text: string): TimerKind {
  if (/^R\d*\//.test(text) || (CRON.test(text) && !/^\d{4}-/.test(text))) return 'cycle';
  return /^[+-]?P/.test(text) ? 'duration' : 'date';
}

/** @returns the time, or a sentence that says what is wrong with the text */
export function parseTimerText(
  kind: TimerKind,
  text: string,
  dialect: TimerDialect | null = null,
): TimerTime | string {
  return parse(kind, text, dialect, parsePeriod);
}

/** Returns the time, or a sentence that says what is wrong and may quote the value, or null if the value has the wrong type. */
export function timeOfValue(
  kind: TimerKind,
  value: Value,
  dialect: TimerDialect | null = null,
): TimerTime | string | null {
  if (typeof value === 'string') {
    // Camunda 8 stores a computed duration as text, and that too may be negative.
    if (dialect === 'camunda8' && kind === 'duration' && value.startsWith('-P'))
      return signedDurationOf(value);
    // Clocks give microseconds, and a timer keeps milliseconds.
    const text = kind === 'duration' ? value : value.replace(/(:\d\d\.\d{3})\d+/, '$1');
    return parse(kind, text, dialect, parseComputedPeriod);
  }
  if (!(value instanceof Temporal)) return null;
  if (kind === 'date') return value.kind === 'date-time' ? timeOfValue(kind, value.text, dialect) : null;
  if (kind === 'cycle' || !value.kind.endsWith('duration')) return null;
  return signedDurationOf(value.text);
}

/** Only a computed duration may be negative (`deadline - now()`): the time has passed. */
function signedDurationOf(text: string): TimerTime | string {
  const period = parseComputedPeriod(text.replace(/^-/, ''));
  return typeof period === 'string' ? period : durationOf(period, text.startsWith('-') ? -1 : 1);
}

/** Tells whether a valid timer string gives a time of day without a zone. */
export function assumesUtc(text: string, dialect: TimerDialect | null): boolean {
  if (!CRON.test(text)) return /\d{4}-\d\d-\d\d(?:T[\d:.]+)?(?:\/|$)/.test(text);
  const cron = parseCron(text, dialect);
  return typeof cron !== 'string' && cron.zone === null && cron.hours.length < 24;
}

type PeriodParser = (text: string) => Period | string;

function parse(
  kind: TimerKind,
  text: string,
  dialect: TimerDialect | null,
  periodOf: PeriodParser,
): TimerTime | string {
  if (kind === 'cycle') return CRON.test(text) ? cronOf(text, dialect) : repeatingOf(text, dialect, periodOf);
  // Camunda 7 also takes a duration for a date (DueDateBusinessCalendar).
  if (kind === 'date' && !(dialect === 'camunda7' && text.startsWith('P'))) {
    const time = parseZonedTime(text, dialect === 'camunda7');
    return typeof time === 'string' ? time : { kind, dueAtMs: time.atMs };
  }
  if (timerKindOf(text) === 'cycle')
    return `${quoteText(text)} is a cycle, not a duration: write a duration as PT10M`;
  const period = periodOf(text);
  return typeof period === 'string' ? period : durationOf(period, 1);
}

function durationOf({ months, days, ms }: Period, sign: 1 | -1): TimerTime {
  const durationMs = sign * (days * DAY_MS + ms);
  return months === 0
    ? { kind: 'duration', durationMs }
    : { kind: 'duration', durationMs, months: sign * months };
}

function cronOf(text: string, dialect: TimerDialect | null): TimerTime | string {
  const cron = parseCron(text, dialect);
  if (typeof cron === 'string') return cron;
  if (nextCronTime(cron, -DAY_MS) === null)
    return `${quoteText(text)} never fires: no date matches its day, month and year`;
  return { kind: 'cycle', cycle: { kind: 'cron', text, dialect } };
}

function repeatingOf(text: string, dialect: TimerDialect | null, periodOf: PeriodParser): TimerTime | string {
  // A zone name has slashes too, but a time begins with a digit, and a period is what follows the last slash.
  const match: readonly (string | undefined)[] | null =
    /^(R\d*)\/(.{1,120})\/(\d{4}-.{1,120})$/.exec(text) ?? /^(R\d*)\/(?:(.{1,120})\/)?([^/]*)$/.exec(text);
  const [, count, first, last = ''] = match ?? [];
  const isCamunda7 = dialect === 'camunda7';
  const hasEnd = /^\d{4}-/.test(last);
  if (
    count === undefined ||
    (hasEnd ? !isCamunda7 || first === undefined : first?.startsWith('P') === true)
  ) {
    return `${quoteText(text)} is not a cycle: write a repeating interval as R3/PT10S or R/2026-05-01T09:30:00Z/P1D, or a cron expression`;
  }
  const isCountedBack = first?.startsWith('P') === true;
  const start = first === undefined ? null : parseZonedTime(isCountedBack ? last : first, isCamunda7);
  if (typeof start === 'string') return start;
  const period = hasEnd && !isCountedBack ? periodUntil(start, last) : periodOf(isCountedBack ? first : last);
  if (typeof period === 'string') return period;
  if (period.months + period.days + period.ms <= 0) {
    return `${quoteText(text)} repeats without any time between: the interval must be longer than PT0S`;
  }
  const written = count === 'R' ? null : Number(count.slice(1));
  if (written === 0) return `${quoteText(text)} never happens: the count must be at least 1`;
  if (written !== null && !Number.isSafeInteger(written)) {
    return `${quoteText(text)} has a count that is too large: leave it out to repeat without end`;
  }
  // Camunda 7 counts the periods, and also fires at the time that the text names (DurationHelper).
  const repetitions = written !== null && isCamunda7 && start !== null ? written + 1 : written;
  return start === null && period.months === 0
    ? { kind: 'cycle', cycle: { repetitions, intervalMs: period.days * DAY_MS + period.ms } }
    : {
        kind: 'cycle',
        cycle: { kind: 'period', repetitions, period, start, ...(isCountedBack && { isCountedBack }) },
      };
}

/** In `R/<start>/<end>` the end is that of the first period. */
function periodUntil(start: ZonedTime | null, endText: string): Period | string {
  const end = parseZonedTime(endText, true);
  return typeof end === 'string' ? end : { months: 0, days: 0, ms: end.atMs - (start?.atMs ?? end.atMs) };
}
