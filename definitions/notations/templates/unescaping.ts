/** Undoes the escapes that templates may have put into a text, so that a search finds the values in it. */
import { decodeText } from '../../data/xml/entities.ts';

/** A template may escape the text of another one, as when XML stands in JSON in a form. Each further one multiplies the forms. */
const MAX_ESCAPINGS = 3;

/** Each function reads a text in lower case as a reader of its format would. */
const READERS: readonly ((text: string) => string)[] = [
  (text) => text.replaceAll(']]><![cdata[', '').replaceAll(']]>&#13;<![cdata[', '\r'),
  (text) => text.replaceAll(/&(?:[a-z]{2,4}|#\d{1,4});/g, (reference) => decodeText(reference)),
  (text) => text.replaceAll(/\\(?:u[\da-f]{4}|["\\bfnrt])/g, (escape) => JSON.parse(`"${escape}"`) as string),
  (text) => text.replaceAll('""', '"'),
  decodeUrl,
];

function decodeUrl(text: string): string {
  return text.replaceAll(/(?:%[\da-f]{2})+/g, decodeBytes);
}

function decodeBytes(bytes: string): string {
  if (bytes.length === 3) return String.fromCharCode(Number.parseInt(bytes.slice(1), 16));
  return new URLSearchParams(`v=${bytes}`).get('v') ?? bytes;
}

export interface Unescaped {
  /** Holds the text itself, and each text that results from undoing up to `MAX_ESCAPINGS` escapings. */
  readonly forms: readonly string[];
  /** If escapes are left after that, these texts have the letters and digits of each value that was written. */
  readonly unread: readonly string[];
}

/** @param text is in lower case */
export function unescaped(text: string): Unescaped {
  const escapings = new Map([[text, 0]]);
  for (const [form, count] of escapings)
    for (const read of READERS) {
      const next = read(form).toLowerCase();
      if (escapings.has(next)) continue;
      if (count === MAX_ESCAPINGS) {
        // Only a URL escapes letters, and only a further URL escapes its percent signs.
        const letters = decodeUrl(text.replaceAll(/%(?:25)+/g, '%')).toLowerCase();
        return { forms: [...escapings.keys()], unread: [text, letters] };
      }
      escapings.set(next, count + 1);
    }
  return { forms: [...escapings.keys()], unread: [] };
}

/** Splits a value into the runs of letters and digits that can be found after any number of escapings. */
export function unescapableRunsOf(value: string): readonly string[] {
  return value.match(/[a-zA-Z\d]+|[^\P{L}a-zA-Z]+/gu) ?? [];
}
