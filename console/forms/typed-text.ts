/**
 * Reads the numbers, dates and times that a person types, by the browser's locale. It never guesses: input that is impossible or
 * has two readings becomes a `Mistake`.
 */
import { isObject } from '../../base/plain-data.ts';

/** The form's data has this in place of a value. So the typed text survives a reload, and the field fails its validation. */
export interface Mistake {
  typed: readonly string[];
  problem: string;
}

export function isMistake(value: unknown): value is Mistake {
  return isObject(value) && typeof value['problem'] === 'string';
}

const LATIN = { numberingSystem: 'latn' } as const;

/** An input method may type full-width digits, and a pasted date may have marks of direction. */
const plain = (text: string): string =>
  text
    .normalize('NFKC')
    .replaceAll(/\p{Cf}/gu, '')
    .replace('−', '-')
    .trim();

const DECIMAL_MARK = new Intl.NumberFormat(undefined, LATIN).format(0.5).includes(',') ? ',' : '.';

export const showNumber = (digits: string): string => digits.replace('.', DECIMAL_MARK);

/** Returns the digits with a decimal point. The other mark counts as one too, unless it could separate thousands. */
export function readNumber(typed: string): string | Mistake {
  const text = plain(typed);
  const [, whole = '', mark = DECIMAL_MARK, part = ''] = /^(-?\d*)(?:([.,])(\d*))?$/.exec(text) ?? [];
  if (!/\d/.test(whole + part))
    return {
      typed: [typed],
      problem: `Enter a number, such as ${showNumber('1234.5')}, without separators for thousands.`,
    };
  if (mark === DECIMAL_MARK || part.length !== 3 || !/[1-9]/.test(whole)) return text.replace(',', '.');
  return {
    typed: [typed],
    problem: `This is ambiguous. Enter ${whole}${part} or ${whole}${DECIMAL_MARK}${part}.`,
  };
}

const dateParts = new Intl.DateTimeFormat(undefined, { calendar: 'gregory', ...LATIN }).formatToParts(0);
const ORDER: readonly string[] = dateParts
  .map(({ type }) => type)
  .filter((type) => /^(?:day|month|year)$/.test(type));
const SEPARATOR = /[./-]/.exec(dateParts.map(({ value }) => value).join(''))?.[0] ?? '/';

/** Writes an ISO date in the locale's order. */
export function showDate(iso: string): string {
  const [year, month, day] = iso.split('-');
  const parts: Record<string, string | undefined> = { year, month, day };
  return ORDER.map((name) => parts[name]).join(SEPARATOR);
}

export const DATE_PATTERN = showDate('yyyy-mm-dd');

export const twoDigits = (number: number | string): string => String(number).padStart(2, '0');

/** Returns the ISO date, or null. Another separator than the locale's suggests another order, so it is not accepted. */
export function readDate(typed: string): string | null {
  const text = plain(typed).replace(/\.$/, '');
  const isIso = /^\d{4}-\d\d?-\d\d?$/.test(text);
  const numbers = text.split(isIso ? '-' : SEPARATOR).map((part) => part.trim());
  const [year = '', month = '', day = ''] = isIso
    ? numbers
    : ['year', 'month', 'day'].map((name) => numbers[ORDER.indexOf(name)]);
  const iso = `${year}-${twoDigits(month)}-${twoDigits(day)}`;
  if (numbers.length !== 3 || !/^[1-9]\d{3}-\d\d-\d\d$/.test(iso)) return null;
  // JavaScript turns 30 February into a day of March.
  return new Date(iso).getUTCDate() === Number(day) ? iso : null;
}

export const HAS_12_HOURS =
  new Intl.DateTimeFormat(undefined, { hour: 'numeric' }).resolvedOptions().hour12 === true;

export function showTime(minutes: number, has12Hours: boolean): string {
  const [hour, minute] = [Math.floor(minutes / 60), twoDigits(minutes % 60)];
  return has12Hours
    ? `${hour % 12 || 12}:${minute} ${hour < 12 ? 'AM' : 'PM'}`
    : `${twoDigits(hour)}:${minute}`;
}

/** Returns the minutes since midnight, or null. On a clock of 12 hours `3:30` has two readings, but the ISO time `03:30` has one. */
export function readTime(typed: string, has12Hours: boolean): number | null {
  const [, hours, minutes, half] =
    /^(\d\d?)(?:[:.]([0-5]\d))? ?(?:([ap])\.?m\.?)?$/.exec(plain(typed).toLowerCase()) ?? [];
  const [hour, minute] = [Number(hours), Number(minutes ?? 0)];
  if (half !== undefined)
    return hour >= 1 && hour <= 12 ? ((hour % 12) + (half === 'p' ? 12 : 0)) * 60 + minute : null;
  return minutes === undefined || hour > 23 || (has12Hours && hours?.length === 1)
    ? null
    : hour * 60 + minute;
}
