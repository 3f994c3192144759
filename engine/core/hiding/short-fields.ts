/**
 * Decides where a text quotes a short field of a sensitive object. A card's `year: 2027` is in the order "ORD-2027-0042" by
 * chance, so such a field counts only as a word of its own. All texts here are in lower case.
 */
import type { NamedValue } from '../state/snapshot.ts';
import { MIN_CHARACTERS } from './text-search.ts';

/** A longer field is recognised anywhere, as an account number of eight digits is inside an IBAN. */
export const MAX_SHORT_CHARACTERS = 7;

/** Ids, dates and decimals are one word each. Scripts without case put no spaces between words, so their letters join nothing. */
const WORD = /[\p{Ll}\d]+(?:[-_/.][\p{Ll}\d]+)*/gu;
const JOINED_BEFORE = /[\p{Ll}\d][-_/.]?$/u;
const JOINED_AFTER = /^[-_/.]?[\p{Ll}\d]/u;

/** These would join a word, but programs write them beside a value that they quote. */
const SEPARATORS = [
  // An escape, as in "pin%3d4711".
  /\\[nrt]|%[\da-f]{2}/g,
  // The decimals of a whole amount, as in "85000.00".
  /\.00?(?!\d)/g,
  // The gap between a number and its unit, as in "85000eur".
  /(?<=\d)(?=\p{Ll}{1,3}(?![-_/.]?[\p{Ll}\d]))/gu,
  // The gap after a common currency, as in "eur85000". Other letters before a number make an id.
  /(?<=(?<![\p{Ll}\d][-_/.]?)(?:aud|brl|cad|chf|cny|czk|dkk|eur|gbp|hkd|inr|jpy|mxn|nok|nzd|pln|sek|sgd|usd|zar))(?=\d|$)/gu,
  // The slash after a name, as in "/verify/4711".
  /(?<=\p{Ll})\//gu,
  // The slash after a month, as in "06/2027", but not in "15/06/2027".
  /(?<=(?<![\p{Ll}\d][-_/.]?)(?:0?[1-9]|1[0-2]))\//gu,
];
/** The patterns look no further than this from a word. */
const CONTEXT_CHARACTERS = 8;

/** A longer key names no field. The list would cut an entry that has it. */
const MAX_KEY_CHARACTERS = 200;

export function listedKey(key: string | null): string | null {
  return key !== null && key.length <= MAX_KEY_CHARACTERS ? key : null;
}

export function isShort([text]: NamedValue): boolean {
  return text.length < MIN_CHARACTERS;
}

/**
 * Decides where a value of under four characters is recognised. A card's code such as 737 is recognised as a word of its own.
 * A value such as `1` or `EUR` is common in ordinary data, so it is recognised only in a text that also names its key.
 * @param field the value's key inside a sensitive object, or null if the value is sensitive by itself
 */
export function shortValue(text: string, name: string, field: string | null): NamedValue {
  const key = (field ?? name).toLowerCase();
  const isDistinct = text.length === MIN_CHARACTERS - 1 && (field === null || /\p{Nd}/u.test(text));
  return [text, name, isDistinct ? { key } : { key, isCommon: true }];
}

/** Returns the entry by which a text is hidden. A short one counts only as a word of its own. */
export function listed(text: string, name: string): NamedValue {
  return text.length < MIN_CHARACTERS ? [text, name, { key: name.toLowerCase() }] : [text, name];
}

function separated(text: string): string {
  return SEPARATORS.reduce((rest, separator) => rest.replace(separator, ' '), text);
}

export function wordsIn(text: string): readonly string[] {
  return separated(text).match(WORD) ?? [];
}

export function runsIn(text: string): readonly string[] {
  return text.match(/[\p{L}\p{Nd}]+/gu) ?? [];
}

/** A text that may quote values. It is split into words at most once, however many values are looked for. */
export class QuotingText {
  readonly #text: string;
  #words: ReadonlySet<string> | undefined;

  constructor(text: string) {
    this.#text = text;
  }

  has(value: NamedValue): boolean {
    return this.positionsOf(value, 1).length > 0;
  }

  positionsOf([form, name, field]: NamedValue, maxCount = Infinity): readonly number[] {
    const text = this.#text;
    if (text === form && (form.length >= MIN_CHARACTERS || field?.isCommon !== true)) return [0];
    if (field?.isCommon === true && !this.#hasWord(field.key) && !this.#hasWord(name.toLowerCase()))
      return [];
    const positions: number[] = [];
    let at = text.indexOf(form);
    for (; at !== -1 && positions.length < maxCount; at = text.indexOf(form, at + form.length))
      if (field === undefined || standsOut(text, at, at + form.length, field.key)) positions.push(at);
    return positions;
  }

  #hasWord(word: string): boolean {
    return (this.#words ??= new Set(wordsIn(this.#text))).has(word);
  }
}

/** Whether the span is a word of its own, or follows its key as in "pin-4711". */
export function standsOut(text: string, from: number, to: number, key: string): boolean {
  if (text.endsWith(key, from) || text.endsWith(key, from - 1)) return true;
  // Most occurrences of a short number are inside a longer one, which needs no pattern.
  if (/\d\d/.test(text.slice(to - 1, to + 1))) return false;
  const before = text.slice(Math.max(0, from - CONTEXT_CHARACTERS), from);
  const after = text.slice(to, to + CONTEXT_CHARACTERS);
  // A zero stands for a number's last digit, because the patterns cannot take it for a month.
  const digit = /\d/.test(text.charAt(to - 1)) ? '0' : '';
  return (
    !JOINED_BEFORE.test(separated(before)) && !JOINED_AFTER.test(separated(digit + after).slice(digit.length))
  );
}
