/** Whether a stored message, in any text format, names a person. */

/** `names`: it is about that person. `mentions`: the same characters may as well mean something else. */
export type Mention = 'names' | 'mentions' | null;

/** A value of this length is taken to mean nothing else, wherever it stands. A guess: longer than a date or an amount. */
const DISTINCT_LENGTH = 12;

const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}/]/g, '\\$&');

/** As JSON, forms, XML and CSV may write it. */
function spellingsOf(value: string): string {
  const json = JSON.stringify(value).slice(1, -1);
  const ascii = json.replaceAll(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  const url = encodeURIComponent(value);
  const xml = value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  const all = [value, json, ascii, json.replaceAll('/', '\\/'), url, url.replaceAll('%20', '+'), xml];
  return `(?:${[...new Set([...all, value.replaceAll('"', '""')])].map(escaped).join('|')})`;
}

const LETTER = String.raw`[\p{L}\p{N}]`;
/** Between letters these join words: `jane@example.com` is not a word of `mary.jane@example.com`. */
const JOINER = '[-_.@+]';
/** An escaped line break or space ends in a letter or digit. */
const AFTER_ESCAPE = String.raw`(?<=\\[nrt]|%20)`;

/** Finds any of the values between characters that are no letters or digits. */
export function mentionOfAny(values: readonly string[]): (text: string) => boolean {
  if (values.length === 0) return () => false;
  const pattern = new RegExp(
    `(?:(?<!${LETTER})|${AFTER_ESCAPE})(?:${values.map(spellingsOf).join('|')})(?!${LETTER})`,
    'u',
  );
  return (text) => pattern.test(text);
}

/** A short value names the person only right after `name`, as in `"customerId": 42`, `<customerId>42<` or `"customerId", "value": 42`. */
export function mentionOfPerson(name: string, value: string): (text: string) => Mention {
  const start = `(?:(?<!${LETTER}${JOINER}?)|${AFTER_ESCAPE})`;
  const label =
    value.length >= DISTINCT_LENGTH
      ? ''
      : String.raw`${escaped(name)}(?:",\s{0,9}"value)?\\?"?\s{0,9}[:=>]\s{0,9}\\?["']?`;
  const naming = new RegExp(`${start}${label}${spellingsOf(value)}(?!${JOINER}?${LETTER})`, 'u');
  const isMentioned = mentionOfAny([value]);
  return (text) => (naming.test(text) ? 'names' : isMentioned(text) ? 'mentions' : null);
}
