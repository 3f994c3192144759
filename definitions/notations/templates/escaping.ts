/** Writes a value so that it stays one value of the format around it. */
import { FormatError } from '../../data/formats/format-error.ts';
import { csvCell } from '../../data/formats/write-csv.ts';
import { escapeXml } from '../../data/formats/xml-value.ts';
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';
import { Temporal, type Value } from '../../data/values/value.ts';
import { decodeText } from '../../data/xml/entities.ts';

/** Maps each template format to the escaping that it uses for a value in an ordinary position. */
export const ESCAPED_AS = {
  xml: 'xml',
  html: 'xml',
  json: 'json',
  yaml: 'json',
  csv: 'csv',
  tsv: 'csv',
  form: 'form',
  text: 'text',
} as const;

export type TemplateFormat = keyof typeof ESCAPED_AS;
export type Escaping = (typeof ESCAPED_AS)[TemplateFormat];

/** @throws FormatError for null, a list or a context */
export function scalarText(value: Value): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return String(value);
  if (isFeelNumber(value)) return toText(value);
  if (value instanceof Temporal) return value.text;
  throw new FormatError(value === null ? 'it is missing or null' : 'it is a list or a context');
}

export function escapeJson(value: Value): string {
  return JSON.stringify(scalarText(value)).slice(1, -1);
}

/**
 * Escapes a value for the format. In JSON, a value outside quotes may be of any type.
 * @param isQuoted whether the template has double quotes around the value
 * @throws FormatError
 */
export function written(value: Value, format: Escaping, isQuoted: boolean): string {
  if (format === 'json') return isQuoted || value === null ? escapeJson(value) : toPlainJson(value);
  const text = scalarText(value);
  if (format === 'xml') return escapeXml(text);
  if (format === 'form') return encodeURIComponent(text.toWellFormed());
  if (format === 'text' || typeof value !== 'string') return text;
  const cell = csvCell(text);
  return isQuoted && cell.startsWith('"') ? cell.slice(1, -1) : cell;
}

/** A template may escape the text of another one, as when XML stands in JSON in a form. */
const MAX_ESCAPINGS = 3;

/** Each function reads a text in lower case as a reader of its format would. */
const READERS: readonly ((text: string) => string)[] = [
  (text) => text.replaceAll(']]><![cdata[', '').replaceAll(']]>&#13;<![cdata[', '\r'),
  (text) => text.replaceAll(/&(?:[a-z]{2,4}|#\d{1,4});/g, (reference) => decodeText(reference)),
  (text) => text.replaceAll(/\\(?:u[\da-f]{4}|["\\bfnrt])/g, (escape) => JSON.parse(`"${escape}"`) as string),
  (text) => text.replaceAll('""', '"'),
  (text) => text.replaceAll(/(?:%[\da-f]{2})+/g, decodeBytes),
];

function decodeBytes(bytes: string): string {
  if (bytes.length === 3) return String.fromCharCode(Number.parseInt(bytes.slice(1), 16));
  return new URLSearchParams(`v=${bytes}`).get('v') ?? bytes;
}

/** Returns the text, which must be in lower case, and each text that results from undoing its escapes. */
export function withUnescapedForms(text: string): readonly string[] {
  const escapings = new Map([[text, 0]]);
  for (const [form, count] of escapings)
    for (const read of count < MAX_ESCAPINGS ? READERS : []) {
      const next = read(form).toLowerCase();
      if (!escapings.has(next)) escapings.set(next, count + 1);
    }
  return [...escapings.keys()];
}
