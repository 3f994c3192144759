/** Finds values in stored text of any format. */
import { outlineOf, printOf, type Fingerprint } from '../../store/erasure/instance-keys.ts';

const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}/]/g, '\\$&');

/** Returns a pattern for the value as JSON, forms, XML and CSV may write it. */
function spellingsOf(value: string): string {
  const json = JSON.stringify(value).slice(1, -1);
  const ascii = json.replaceAll(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  const url = encodeURIComponent(value.toWellFormed());
  const xml = value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  const all = [value, json, ascii, json.replaceAll('/', '\\/'), url, url.replaceAll('%20', '+'), xml];
  return `(?:${[...new Set([...all, value.replaceAll('"', '""')])].map(escaped).join('|')})`;
}

const LETTER = String.raw`[\p{L}\p{N}]`;
const IS_LETTER = new RegExp(LETTER, 'u');
/** An escaped line break or space ends in a letter or digit. */
const AFTER_ESCAPE = String.raw`(?<=\\[nrt]|%20)`;

/** A value of this length is unlikely to be part of another word by chance. The number is a guess: longer than a date or an amount. */
const DISTINCT_LENGTH = 12;

/** Finds any of the values. A short one counts only between characters that are no letters or digits. */
export function mentionOfAny(values: readonly string[]): (text: string) => boolean {
  const anyOf = (some: readonly string[]): string => some.map(spellingsOf).join('|') || '(?!)';
  const long = anyOf(values.filter(({ length }) => length >= DISTINCT_LENGTH));
  const short = anyOf(values.filter(({ length }) => length < DISTINCT_LENGTH));
  const pattern = new RegExp(`${long}|(?:(?<!${LETTER})|${AFTER_ESCAPE})(?:${short})(?!${LETTER})`, 'u');
  return (text) => pattern.test(text);
}

/** As `mentionOfAny`, for values of which only a fingerprint is left. It finds them only where they are not escaped. */
export function mentionOfPrints(prints: readonly Fingerprint[]): (text: string) => boolean {
  const hashes = new Set(prints.map(({ hash }) => hash));
  const outlines = new Set(prints.map(({ outline }) => outline));
  const lengths = [...new Set(prints.map(({ length }) => length))];
  return (text) =>
    lengths.some((length) => {
      for (let start = 0, end = length; end <= text.length; start += 1, end += 1) {
        if (!outlines.has(outlineOf(text, start, end))) continue;
        if (length < DISTINCT_LENGTH && IS_LETTER.test(text.charAt(start - 1) + text.charAt(end))) continue;
        if (hashes.has(printOf(text.slice(start, end)).hash)) return true;
      }
      return false;
    });
}

/**
 * Tells which of the fields called `name` in a JSON text have exactly the value. It reads the text and not a parsed value,
 * because many dead letters are cut off. An XML attribute is a field whose name begins with `@`.
 */
export function fieldsWithValue(name: string, value: string): (json: string) => 'all' | 'some' | 'none' {
  const field = String.raw`[{,]\s*"@?${escaped(JSON.stringify(name).slice(1, -1))}"\s*:`;
  const asNumber = /^-?\d+(?:\.\d+)?$/.test(value) ? String.raw`|${escaped(value)}\s*[,}]` : '';
  const wholeValue = String.raw`\s*(?:${escaped(JSON.stringify(value))}${asNumber})`;
  const same = new RegExp(field + wholeValue, 'u');
  const other = new RegExp(`${field}(?!${wholeValue})`, 'u');
  return (json) => (same.test(json) ? (other.test(json) ? 'some' : 'all') : 'none');
}
