/**
 * Reads cron expressions: five fields as in Unix, six as in Spring, six or seven as in Quartz, and an optional zone.
 *
 * Quartz numbers the days of the week from 1 for Sunday, the others from 0. A number that could be either is refused, because a
 * guess would run the process on the wrong day. When both day fields are restricted, a day must match both, as in Spring. With
 * five fields it must match either, as in Unix.
 *
 * Source: crontab(5), Quartz's CronExpression, Spring's CronExpression.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { isKnownZone } from '../../feel/temporal/zones.ts';
import { isZoneName, type Zone } from './local-time.ts';
import type { TimerDialect } from './timer-definition.ts';

export interface Cron {
  /** Each list is sorted and not empty. */
  readonly seconds: readonly number[];
  readonly minutes: readonly number[];
  readonly hours: readonly number[];
  readonly months: readonly number[];
  /** Null stands for every year. */
  readonly years: readonly number[] | null;
  readonly isOn: DayTest;
  /** This is null if the expression names no zone. */
  readonly zone: Zone | null;
}

/** @param weekday 0 for Sunday to 6 for Saturday */
type DayTest = (day: number, weekday: number, monthLength: number) => boolean;

interface Field {
  readonly name: string;
  readonly first: number;
  readonly last: number;
  /** These name the values from `first` on. */
  readonly names?: readonly string[];
}

const SECOND: Field = { name: 'second', first: 0, last: 59 };
const MINUTE: Field = { name: 'minute', first: 0, last: 59 };
const HOUR: Field = { name: 'hour', first: 0, last: 23 };
const DAY: Field = { name: 'day of the month', first: 1, last: 31 };
const MONTH: Field = {
  name: 'month',
  first: 1,
  last: 12,
  names: ['JAN', 'FEB', 'MAR', 'APR', 'MAY', 'JUN', 'JUL', 'AUG', 'SEP', 'OCT', 'NOV', 'DEC'],
};
const WEEKDAY: Field = {
  name: 'day of the week',
  first: 0,
  last: 7,
  names: ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'],
};
const QUARTZ_WEEKDAY: Field = { ...WEEKDAY, first: 1 };
const YEAR: Field = { name: 'year', first: 1970, last: 2199 };

const MACROS: ReadonlyMap<string, string> = new Map([
  ['@YEARLY', '0 0 1 1 *'],
  ['@ANNUALLY', '0 0 1 1 *'],
  ['@MONTHLY', '0 0 1 * *'],
  ['@WEEKLY', '0 0 * * 0'],
  ['@DAILY', '0 0 * * *'],
  ['@MIDNIGHT', '0 0 * * *'],
  ['@HOURLY', '0 * * * *'],
]);

/** This length leaves room for a list of every second and every minute. */
const MAX_TEXT_LENGTH = 500;
const SATURDAY = 6;

class CronError extends Error {}

/** @returns the expression, or a sentence that says what is wrong with it */
export function parseCron(text: string, dialect: TimerDialect | null): Cron | string {
  try {
    if (text.length > MAX_TEXT_LENGTH) throw new CronError(`it has more than ${MAX_TEXT_LENGTH} characters`);
    const { fields, zone } = splitZone(text.trim().split(/\s+/));
    const expanded = (fields.length === 1 ? MACROS.get(fields[0] ?? '')?.split(' ') : undefined) ?? fields;
    return { zone, ...readFields(expanded, dialect) };
  } catch (error) {
    if (!(error instanceof CronError)) throw error;
    return `${quoteText(text)} is not a valid cron expression: ${error.message}`;
  }
}

/** The zone is the last word, or a first word `CRON_TZ=…`. */
function splitZone(words: readonly string[]): { fields: readonly string[]; zone: Zone | null } {
  const prefixed = /^(?:CRON_)?TZ=(.*)$/.exec(words[0] ?? '')?.[1];
  const last = words.at(-1) ?? '';
  // An unknown word that looks like a zone is reported as one. No field has five letters in a row.
  const isZoneLast =
    words.length > 1 && (isKnownZone(last) || /^[A-Za-z]{2,}\/[A-Za-z]|^(?!.*day)[a-z]{5}/i.test(last));
  const zone = prefixed ?? (isZoneLast ? last : null);
  if (zone !== null && !isZoneName(zone)) {
    throw new CronError(
      `${quoteText(zone)} is not a known time zone; write an IANA name such as Europe/Berlin`,
    );
  }
  const fields = zone === null ? words : prefixed === undefined ? words.slice(0, -1) : words.slice(1);
  return { fields: fields.map((field) => field.toUpperCase()), zone };
}

function readFields(fields: readonly string[], dialect: TimerDialect | null): Omit<Cron, 'zone'> {
  const { length } = fields;
  if (length < 5 || length > 7) {
    throw new CronError(
      `it needs five, six or seven fields and has ${length}; every night at 02:00 in Berlin is 0 2 * * * Europe/Berlin`,
    );
  }
  const [second = '', minute = '', hour = '', day = '', month = '', weekday = '', year = '*'] =
    length === 5 ? ['0', ...fields] : fields;
  const isOnDay = dayTest(day);
  const isOnWeekday = weekdayTest(weekday, numberingOf(length, day === '?' || weekday === '?', dialect));
  const matchesEither = length === 5 && !/^[*?]/.test(day) && !/^[*?]/.test(weekday);
  return {
    seconds: valuesOf(second, SECOND),
    minutes: valuesOf(minute, MINUTE),
    hours: valuesOf(hour, HOUR),
    months: valuesOf(month, MONTH),
    years: year === '*' ? null : valuesOf(year, YEAR),
    isOn: matchesEither
      ? (...date) => isOnDay(...date) || isOnWeekday(...date)
      : (...date) => isOnDay(...date) && isOnWeekday(...date),
  };
}

type Numbering = 'unix' | 'spring' | 'quartz' | 'unknown';

/** Tells whose numbering of weekdays applies. Quartz requires a `?` in one of the day fields, and Spring allows one. */
function numberingOf(fieldCount: number, hasQuestionMark: boolean, dialect: TimerDialect | null): Numbering {
  if (fieldCount !== 6) return fieldCount === 5 ? 'unix' : 'quartz';
  if (dialect === 'camunda7') return hasQuestionMark ? 'quartz' : 'unknown';
  return dialect === 'camunda8' || !hasQuestionMark ? 'spring' : 'unknown';
}

function dayTest(text: string): DayTest {
  return anyOf(text, (item): DayTest => {
    const [last, back = '0'] = /^L(?:-(\d+))?W?$/.exec(item) ?? [];
    if (last !== undefined) {
      const offset = valueOf(back, { name: 'number after L-', first: 0, last: 30 });
      return dayNear((monthLength) => monthLength - offset, item.endsWith('W'));
    }
    if (/^\d+W$/.test(item)) {
      const wanted = valueOf(item.slice(0, -1), DAY);
      return dayNear(() => wanted, true);
    }
    const days = valuesOf(item, DAY);
    return (day) => days.includes(day);
  });
}

/** Matches the wanted day, or with `isWeekday` the nearest day from Monday to Friday in the same month. */
function dayNear(wantedIn: (monthLength: number) => number, isWeekday: boolean): DayTest {
  return (day, weekday, monthLength) => {
    const wanted = wantedIn(monthLength);
    if (!isWeekday || wanted < 1 || wanted > monthLength) return day === wanted;
    const wantedWeekday = (weekday + wanted - day + 35) % 7;
    if (wantedWeekday === SATURDAY) return day === (wanted === 1 ? 3 : wanted - 1);
    if (wantedWeekday === 0) return day === (wanted === monthLength ? wanted - 2 : wanted + 1);
    return day === wanted;
  };
}

function weekdayTest(text: string, numbering: Numbering): DayTest {
  const field = numbering === 'quartz' ? QUARTZ_WEEKDAY : WEEKDAY;
  const weekdayOf = (value: number): number => (value - field.first) % 7;
  return anyOf(text, (item): DayTest => {
    // `*/2` starts on Sunday in Unix and Quartz, and on Monday in Spring.
    if (
      (numbering === 'unknown' && /(?:^|-)\d/.test(item)) ||
      (numbering !== 'quartz' && numbering !== 'unix' && /^\*?\/(?!1$)/.test(item))
    ) {
      throw new CronError(
        `Quartz and Spring read the day of the week ${quoteText(item)} differently; write names, as in MON-FRI`,
      );
    }
    if (item === 'L' && numbering === 'quartz') return (_day, weekday) => weekday === SATURDAY;
    const [, name, nth] = /^(\d|[A-Z]{3})(?:L|#(\d+))$/.exec(item) ?? [];
    if (name === undefined) {
      const weekdays = valuesOf(item, field).map(weekdayOf);
      return (_day, weekday) => weekdays.includes(weekday);
    }
    const wanted = weekdayOf(valueOf(name, field));
    if (nth === undefined) return (day, weekday, monthLength) => weekday === wanted && day + 7 > monthLength;
    const week = valueOf(nth, { name: 'number after #', first: 1, last: 5 });
    return (day, weekday) => weekday === wanted && Math.ceil(day / 7) === week;
  });
}

function anyOf(text: string, testOf: (item: string) => DayTest): DayTest {
  if (text === '?' || text === '*') return () => true;
  const tests = [...new Set(text.split(','))].map(testOf);
  return (...date) => tests.some((test) => test(...date));
}

/** Parses a list of `*`, values and ranges, each with an optional step. A range may wrap around, as in `22-2`. */
function valuesOf(text: string, field: Field): readonly number[] {
  const values = new Set<number>();
  // Sunday is both 0 and 7, so that field wraps one value earlier.
  const size = field === WEEKDAY ? 7 : field.last - field.first + 1;
  for (const item of text.split(',')) {
    const match = /^(?:\*|(?=\/)|(\w+)(?:-(\w+))?)(?:\/(\d+))?$/.exec(item);
    if (match === null)
      throw new CronError(`${quoteText(item)} is not a value, a range or a step of the ${field.name}`);
    const [, from, to, by]: readonly (string | undefined)[] = match;
    const step =
      by === undefined ? 1 : valueOf(by, { name: `step of the ${field.name}`, first: 1, last: size });
    const start = from === undefined ? field.first : valueOf(from, field);
    const isOpen = from === undefined || by !== undefined;
    const end = to === undefined ? (isOpen ? field.last : start) : valueOf(to, field);
    if (end < start && field === YEAR) throw new CronError(`the years ${quoteText(item)} run backwards`);
    for (let value = start; value <= (end < start ? end + size : end); value += step) {
      values.add(value > field.last ? value - size : value);
    }
  }
  return [...values].sort((one, other) => one - other);
}

function valueOf(text: string, { name, first, last, names = [] }: Field): number {
  const value = names.includes(text) ? first + names.indexOf(text) : /^\d+$/.test(text) ? Number(text) : NaN;
  if (value >= first && value <= last) return value;
  const named = names.length === 0 ? '' : ` or from ${names[0] ?? ''} to ${names.at(-1) ?? ''}`;
  throw new CronError(`the ${name} is ${quoteText(text)}, and must be from ${first} to ${last}${named}`);
}
