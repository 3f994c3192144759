/**
 * Parses ISO 8601 instants and fixed-length durations strictly. Months, zone names and cycles need a calendar, and only timers
 * have them: see `definitions/model/time`.
 *
 * - Nothing is read leniently, rounded or clamped, except by the functions for requests.
 * - A duration is a non-negative whole number of milliseconds that a double holds exactly.
 * - `parseDuration(formatDuration(ms))` returns `ms` for every such number.
 * - Invalid ISO 8601 and unsupported forms (months, negative time) get different errors, because the remedies differ.
 *
 * No library does the conversion. luxon takes `PT`, `P1DT` and `-PT-5M`, rounds `PT0.0000001S` to zero, and reads the clock while
 * it parses an instant, which the core must not do.
 */
import { quoteText } from './quote-text.ts';

/** A string is refused either because it is not ISO 8601, or because the engine does not support that form. */
export type Iso8601Refusal = {
  readonly ok: false;
  readonly kind: 'not-iso8601' | 'not-supported';
  /** One sentence that quotes the text and says what to write instead. */
  readonly message: string;
};

export type DurationResult = { readonly ok: true; readonly ms: number } | Iso8601Refusal;

/** `ms` counts from the epoch. */
export type InstantResult = { readonly ok: true; readonly ms: number } | Iso8601Refusal;

/** No valid input is longer. Longer strings are refused before any pattern runs on them. */
const MAX_TEXT_LENGTH = 100;

const SECOND_MS = 1_000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const WEEK_MS = 7 * DAY_MS;

const NUMBER = String.raw`\d+(?:\.\d+)?`;
const DURATION = new RegExp(
  `^P(?:(${NUMBER})W|(?=.)(?:(${NUMBER})D)?(?:T(?=.)(?:(${NUMBER})H)?(?:(${NUMBER})M)?(?:(${NUMBER})S)?)?)$`,
);
/** The milliseconds of one unit, in the order of the groups of `DURATION`. */
const UNIT_MS = [WEEK_MS, DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS];

/** Nearly every fetch gives its durations in whole seconds, which need no exact arithmetic. */
const WHOLE_SECONDS = /^PT\d{1,9}S$/;

/** `ANY_DURATION` matches all forms of the standard and its extensions, to tell unsupported durations from invalid ones. */
const SIGNED_NUMBER = String.raw`[+-]?\d+(?:[.,]\d+)?`;
const ANY_DURATION = new RegExp(
  `^([+-]?)P(?=.)((?:${SIGNED_NUMBER}Y)?(?:${SIGNED_NUMBER}M)?)((?:${SIGNED_NUMBER}W)?)((?:${SIGNED_NUMBER}D)?)` +
    `(?:T(?=.)(?:${SIGNED_NUMBER}H)?(?:${SIGNED_NUMBER}M)?(?:${SIGNED_NUMBER}S)?)?$`,
);

/** Reads `P[nW]` or `P[nD][T[nH][nM][nS]]`, with a fraction on the last component only. */
export function parseDuration(text: string): DurationResult {
  return readDuration(text, 'refuse');
}

/** Reads a duration that a program has computed, perhaps in nanoseconds. It is rounded up, so that no lock or delay ends early. */
export function parseRequestDuration(text: string): DurationResult {
  return readDuration(text, 'round-up');
}

function readDuration(text: string, whenFiner: 'refuse' | 'round-up'): DurationResult {
  if (WHOLE_SECONDS.test(text)) return { ok: true, ms: Number(text.slice(2, -1)) * SECOND_MS };
  const match = text.length <= MAX_TEXT_LENGTH ? DURATION.exec(text) : null;
  if (match === null) {
    return refuseDuration(text);
  }
  const components = match.slice(1).flatMap((digits, index) => {
    const unitMs = UNIT_MS[index];
    return (digits as string | undefined) === undefined || unitMs === undefined ? [] : [{ digits, unitMs }];
  });
  if (components.slice(0, -1).some((component) => component.digits.includes('.'))) {
    return notIso(text, 'only the last component may have a fraction');
  }
  let totalMs = 0n;
  for (const { digits, unitMs } of components) {
    const [whole = '0', fraction = ''] = digits.split('.');
    const scale = 10n ** BigInt(fraction.length);
    const scaledMs = BigInt(whole + fraction) * BigInt(unitMs);
    if (scaledMs % scale !== 0n && whenFiner === 'refuse') {
      return notSupported(text, 'is not a whole number of milliseconds, the smallest unit that is kept');
    }
    totalMs += (scaledMs + scale - 1n) / scale;
  }
  if (totalMs > BigInt(Number.MAX_SAFE_INTEGER)) {
    return notSupported(
      text,
      `is longer than ${formatDuration(Number.MAX_SAFE_INTEGER)}, the longest that is kept`,
    );
  }
  return { ok: true, ms: Number(totalMs) };
}

/**
 * Writes the canonical form: days, hours, minutes, seconds, no zero components, `PT0S` for nothing.
 * @throws RangeError for anything but a non-negative safe integer: that is our own bug.
 */
export function formatDuration(ms: number): string {
  if (!Number.isSafeInteger(ms) || ms < 0) {
    throw new RangeError(`a duration is a non-negative whole number of milliseconds, not ${ms}`);
  }
  const days = Math.floor(ms / DAY_MS);
  const hours = Math.floor((ms % DAY_MS) / HOUR_MS);
  const minutes = Math.floor((ms % HOUR_MS) / MINUTE_MS);
  const seconds = Math.floor((ms % MINUTE_MS) / SECOND_MS);
  const millis = ms % SECOND_MS;
  const fraction = millis === 0 ? '' : `.${String(millis).padStart(3, '0').replace(/0+$/, '')}`;
  const date = days === 0 ? '' : `${days}D`;
  const time =
    (hours === 0 ? '' : `${hours}H`) +
    (minutes === 0 ? '' : `${minutes}M`) +
    (seconds === 0 && millis === 0 ? '' : `${seconds}${fraction}S`);
  if (date === '' && time === '') {
    return 'PT0S';
  }
  return `P${date}${time === '' ? '' : `T${time}`}`;
}

const DATE_TIME = String.raw`\d{4}-\d{2}-\d{2}T\d{2}:\d{2}(?::\d{2}(?:\.(\d+))?)?`;
const INSTANT = new RegExp(`^${DATE_TIME}(Z|[+-]\\d{2}:\\d{2})$`);
const WITHOUT_OFFSET = new RegExp(`^(?:${DATE_TIME}|\\d{4}-\\d{2}-\\d{2})$`);

/** Reads `2026-05-01T09:30:00Z` or with an offset as `+02:00`; seconds and milliseconds are optional. */
export function parseInstant(text: string): InstantResult {
  const match = text.length <= MAX_TEXT_LENGTH ? INSTANT.exec(text) : null;
  if (match === null) {
    if (text.length <= MAX_TEXT_LENGTH && WITHOUT_OFFSET.test(text)) {
      return notSupported(
        text,
        'names no instant without a time and an offset: add a time and Z or as +02:00',
      );
    }
    return notIso(text, 'write an instant as 2026-05-01T09:30:00Z or 2026-05-01T09:30:00+02:00');
  }
  if (/[1-9]/.test((match[1] ?? '').slice(3))) {
    return notSupported(text, 'is finer than a millisecond, the smallest unit that is kept');
  }
  // Date.parse would take hour 24, offsets of up to 23 hours, and 30 February for 2 March.
  const isInRange = !text.includes('T24') && /(?:Z|[+-](?:0\d|1[0-4]):[0-5]\d)$/.test(text);
  const ms = Date.parse(text);
  if (
    !isInRange ||
    Number.isNaN(ms) ||
    new Date(text.slice(0, 10)).getUTCDate() !== Number(text.slice(8, 10))
  ) {
    return notIso(text, 'there is no such date, time or offset');
  }
  return { ok: true, ms };
}

const LIBRARY_INSTANT = /^([\d-]{10})[T ]([\d:.]+)(?:Z|([+-]\d\d):?(\d\d))(?:\[[\w/+:-]+\])?$/;
const FINER_THAN_MILLISECONDS = /(?<=\.\d{3})\d+/;

/**
 * Rewrites an instant of a standard library in ISO 8601, and returns null for any other string. Python may put a space before
 * the time. Java may leave out the colon of the offset, or add the zone's name in brackets.
 */
export function normalizeInstant(text: string): string | null {
  const match = text.length <= MAX_TEXT_LENGTH ? LIBRARY_INSTANT.exec(text) : null;
  if (match === null) return null;
  const [, date = '', time = '', hours, minutes = ''] = match;
  const offset = hours === undefined ? 'Z' : `${hours}:${minutes}`;
  return `${date}T${time}${offset}`;
}

/** Reads an instant as standard libraries write it, and rounds it up to a millisecond. */
export function parseRequestInstant(text: string): InstantResult {
  const normalized = normalizeInstant(text);
  if (normalized === null) return parseInstant(text);
  const read = parseInstant(normalized.replace(FINER_THAN_MILLISECONDS, ''));
  if (!read.ok) return notIso(text, 'there is no such date, time or offset');
  if (!/[1-9]/.test(FINER_THAN_MILLISECONDS.exec(normalized)?.[0] ?? '')) return read;
  // Clients cannot read a year of five digits in an answer.
  if (read.ms + 1 >= Date.UTC(10_000, 0))
    return notSupported(text, 'is after the year 9999 when it is rounded up to a millisecond');
  return { ok: true, ms: read.ms + 1 };
}

/** Finds the most helpful reason for a string that the grammar of `parseDuration` refuses. */
function refuseDuration(text: string): Iso8601Refusal {
  if (text.length > MAX_TEXT_LENGTH) {
    return notIso(text, `a duration has at most ${MAX_TEXT_LENGTH} characters`);
  }
  const match = ANY_DURATION.exec(text);
  if (match !== null) {
    if (text.includes('-')) {
      return notSupported(text, 'is negative: a duration runs forward');
    }
    if (match[2] !== '') {
      return notSupported(
        text,
        `has years or months, whose length varies: write days, as P30D${minutesHint(text)}`,
      );
    }
    if (text.includes(',')) {
      return notSupported(text, 'has a decimal comma: write a point, as PT0.5S');
    }
    return text.includes('+')
      ? notSupported(text, 'has a sign: leave it out')
      : notSupported(text, 'combines weeks with other units: write days, as P8D');
  }
  if (text !== text.trim()) {
    return notIso(text, 'remove the spaces around it');
  }
  if (isCron(text)) {
    return notIso(text, 'cron expressions are not accepted: write a duration as PT10M');
  }
  if (/^\d+(?:\.\d+)?$/.test(text)) {
    return notIso(text, `a number has no unit: write PT${text}S for seconds`);
  }
  if (DURATION.test(text.toUpperCase())) {
    return notIso(text, `the letters are upper case: write ${text.toUpperCase()}`);
  }
  return notIso(text, 'write a duration as PT30S, PT5M, PT1H30M or P7D');
}

/** Recognises a cron expression: an `@` word, or five to seven fields with at least one star or number. */
function isCron(text: string): boolean {
  return (
    text.length <= MAX_TEXT_LENGTH &&
    /^(?:@\w+|(?=.*[\d*])[\d*?/,LW#A-Za-z-]+(?:\s+[\d*?/,LW#A-Za-z-]+){4,6})$/.test(text)
  );
}

function notIso(text: string, remedy: string): Iso8601Refusal {
  return { ok: false, kind: 'not-iso8601', message: `${quoteText(text)} is not ISO-8601: ${remedy}` };
}

function notSupported(text: string, reason: string): Iso8601Refusal {
  return { ok: false, kind: 'not-supported', message: `${quoteText(text)} ${reason}` };
}

/** `P30M` is thirty months, and is mostly written for thirty minutes. Returns the end of a sentence, or an empty string. */
export function minutesHint(text: string): string {
  const minutes = /^P(\d{1,9})M$/.exec(text)?.[1];
  return minutes === undefined ? '' : `; for minutes, write PT${minutes}M`;
}
