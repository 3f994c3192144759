/**
 * Implements `range(from)`, which parses a string such as `[1..3]` or `(..@"2026-03-01"]` in one pass.
 *
 * An endpoint must be a literal: a number, a string, an `@` literal, or `date`, `time`, `date and time` or `duration` of a
 * string. A side without an endpoint must have an exclusive bracket.
 *
 * Source: DMN 1.5, 10.3.1.2, rules 60, 66 and 67; 10.3.4.1, table 72; 10.3.2.7 (the start is not after the end).
 */
import { fromText } from '../../data/values/number-text.ts';
import { ParseError } from '../check-text.ts';
import { compareValues } from '../order.ts';
import { unescapeString } from '../parse-literals.ts';
import { FeelRange, type FeelValue, type Run } from '../runtime.ts';
import { dateFrom, dateTimeFrom, durationFrom, temporalFromText, timeFrom } from '../temporal/functions.ts';
import { payForTemporalText } from './temporal-text-cost.ts';

const SPACE = /\s*/y;
const START = /[[(\]]/y;
const END = /[\])[]/y;
const DOTS = /\.\./y;
const NUMBER = /-?(?:\d+(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d+)?/y;
const STRING = /"(?:\\.|[^"\\])*"/sy;
const AT = /@/y;
const CALL = /(date\s+and\s+time|date|time|duration)\s*\(/y;
const CLOSE = /\)/y;

/** Parsing a range costs these budget units, plus `CHARACTER_UNITS` for each character, which several patterns may read. */
const RANGE_UNITS = 150;
const CHARACTER_UNITS = 1;

const readers: Readonly<Record<string, (text: string) => FeelValue>> = {
  date: dateFrom,
  time: timeFrom,
  'date and time': dateTimeFrom,
  duration: durationFrom,
};

/** Returns null if the text is no range. */
export function rangeFromText(text: string, run: Run): FeelRange | null {
  run.meter.spend(RANGE_UNITS + text.length * CHARACTER_UNITS);
  const reader = new RangeReader(text, run);
  const start = reader.take(START);
  if (start === null) return null;
  const low = reader.readEnd();
  if (reader.take(DOTS) === null) return null;
  const high = reader.readEnd();
  const end = reader.take(END);
  if (end === null || !reader.isAtEnd) return null;
  // An endpoint is null if it is written but invalid, and then the whole range is invalid.
  if (low === null || high === null) return null;
  return rangeOf(low, start === '[', high, end === ']', run);
}

/** Builds a range, or returns null if its endpoints are invalid. An undefined endpoint means that side is unbounded. */
function rangeOf(
  low: FeelValue | undefined,
  isLowIncluded: boolean,
  high: FeelValue | undefined,
  isHighIncluded: boolean,
  run: Run,
): FeelRange | null {
  if (low === undefined && (isLowIncluded || high === undefined)) return null;
  if (high === undefined && isHighIncluded) return null;
  if (low !== undefined && high !== undefined) {
    const order = compareValues(low, high, run);
    if (order === null || order > 0) return null;
  }
  return new FeelRange(low ?? null, isLowIncluded, high ?? null, isHighIncluded);
}

class RangeReader {
  readonly #text: string;
  readonly #run: Run;
  #at = 0;

  constructor(text: string, run: Run) {
    this.#text = text;
    this.#run = run;
    this.#match(SPACE);
  }

  get isAtEnd(): boolean {
    return this.#at === this.#text.length;
  }

  /** Takes the next text if the pattern matches it, and skips the space after it. Otherwise it returns null. */
  take(pattern: RegExp): string | null {
    const found = this.#match(pattern)?.[0] ?? null;
    if (found !== null) this.#match(SPACE);
    return found;
  }

  /** Returns undefined if no endpoint follows, and null if the endpoint has no value. */
  readEnd(): FeelValue | undefined {
    const number = this.take(NUMBER);
    if (number !== null) return fromText(number);
    if (this.take(AT) !== null) return this.#readTemporal(temporalFromText);
    const call = this.#match(CALL)?.[1];
    if (call === undefined) return this.#readString();
    this.#match(SPACE);
    const read = readers[call.replaceAll(/\s+/g, ' ')];
    const value = read === undefined ? null : this.#readTemporal(read);
    return this.take(CLOSE) === null ? null : value;
  }

  #readTemporal(read: (text: string) => FeelValue): FeelValue {
    const text = this.#readString() ?? null;
    if (text === null) return null;
    payForTemporalText(text, this.#run);
    return read(text);
  }

  /** Returns undefined if no string follows, and null if the string has an invalid escape. */
  #readString(): string | null | undefined {
    const literal = this.take(STRING);
    if (literal === null) return undefined;
    try {
      return unescapeString(literal, 0);
    } catch (error) {
      if (error instanceof ParseError) return null;
      throw error;
    }
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#at = pattern.lastIndex;
    return match;
  }
}
