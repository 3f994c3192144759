/** Finds values in stored text of any format. It knows them only by their hashes, so a search can be stored without them. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { outlineOf, printOf, type Fingerprint } from '../../store/erasure/instance-keys.ts';
import { valueIdOf } from '../../store/instances/values.ts';

/** The checksum passes over far more substrings than the outline does. The stored fingerprint of a former alias has none. */
export type Print = Fingerprint & { readonly checksum?: number };

/** A person, as the name of a subject key and the hash of its value in JSON. */
export interface PersonPrint {
  readonly name: string;
  readonly hash: string;
}

export function personPrintOf(name: string, value: string): PersonPrint {
  return { name, hash: valueIdOf(JSON.stringify(value)) };
}

/** The checksum is a rolling hash, as in the Rabin-Karp algorithm. The base is the prime of FNV. */
const BASE = 16_777_619;
const CHECKSUMS = 2 ** 16;
const rolled = (sum: number, unit: number): number => (Math.imul(sum, BASE) + unit) & (CHECKSUMS - 1);

/** Returns a fingerprint for each way in which JSON, forms, XML and CSV may write the value. */
export function printsOf(value: string): readonly Print[] {
  const json = JSON.stringify(value).slice(1, -1);
  const ascii = json.replaceAll(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  const url = encodeURIComponent(value.toWellFormed());
  const form = new URLSearchParams({ '': value }).toString().slice(1);
  const xml = value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  const all = [value, json, ascii, json.replaceAll('/', '\\/'), url, url.replaceAll('%20', '+'), form, xml];
  return [...new Set([...all, value.replaceAll('"', '""')])].map((text) => ({
    checksum: text.split('').reduce((sum, unit) => rolled(sum, unit.charCodeAt(0)), 0),
    ...printOf(text),
  }));
}

const IS_LETTER = /[\p{L}\p{N}]/u;
/** An escaped line break or space ends in a letter or digit. */
const ENDS_IN_ESCAPE = /(?:\\[nrt]|%20)$/;

function isWord(text: string, start: number, end: number): boolean {
  if (IS_LETTER.test(text.charAt(end))) return false;
  return !IS_LETTER.test(text.charAt(start - 1)) || ENDS_IN_ESCAPE.test(text.substring(start - 3, start));
}

/** A value of this length is unlikely to be part of another word by chance. The number is a guess: longer than a date or an amount. */
const DISTINCT_LENGTH = 12;

/** Finds any of the values. A short one counts only between characters that are no letters or digits. */
export function mentionOfAny(prints: readonly Print[]): (text: string) => boolean {
  const byLength = new Map<number, Print[]>();
  for (const print of prints) getOrAdd(byLength, print.length, () => []).push(print);
  const finders = [...byLength].map(([length, some]) => mentionOfLength(length, some));
  return (text) => finders.some((finds) => finds(text));
}

function mentionOfLength(length: number, prints: readonly Print[]): (text: string) => boolean {
  const hashes = new Set(prints.map(({ hash }) => hash));
  const [checksums, outlines] = [new Uint8Array(CHECKSUMS), new Uint8Array(32)];
  for (const { checksum, outline } of prints) {
    if (checksum === undefined) outlines[outline] = 1;
    else checksums[checksum] = 1;
  }
  let firstWeight = 1;
  for (let count = 1; count < length; count += 1) firstWeight = rolled(firstWeight, 0);
  return (text) => {
    for (let start = 1 - length, end = 1, sum = 0; end <= text.length; start += 1, end += 1) {
      sum = rolled(sum, text.charCodeAt(end - 1));
      if (start < 0) continue;
      const mayMatch = checksums[sum] === 1 || outlines[outlineOf(text, start, end)] === 1;
      sum -= Math.imul(text.charCodeAt(start), firstWeight);
      if (!mayMatch || (length < DISTINCT_LENGTH && !isWord(text, start, end))) continue;
      if (hashes.has(valueIdOf(text.slice(start, end)))) return true;
    }
    return false;
  };
}

/** Matches a number, or a string that is no longer than the value of a request may be. */
const SCALAR = String.raw`(?:("(?:[^"\\]|\\.){0,12000}")|(-?\d+(?:\.\d+)?)(?=\s*[,}]))`;

/**
 * Tells which of the person's fields in a JSON text have exactly their value. It reads the text and not a parsed value,
 * because many dead letters are cut off. An XML attribute is a field whose name begins with `@`.
 */
export function fieldsWithValue({ name, hash }: PersonPrint): (json: string) => 'all' | 'some' | 'none' {
  const key = JSON.stringify(name)
    .slice(1, -1)
    .replaceAll(/[$()*+.?[\\\]^{|}/]/g, '\\$&');
  const field = new RegExp(String.raw`[{,]\s*"@?${key}"\s*:\s*${SCALAR}?`, 'gu');
  return (json) => {
    const areSame = Array.from(
      json.matchAll(field),
      ([, string, number = '']) => valueIdOf(string ?? `"${number}"`) === hash,
    );
    return areSame.includes(true) ? (areSame.includes(false) ? 'some' : 'all') : 'none';
  };
}
