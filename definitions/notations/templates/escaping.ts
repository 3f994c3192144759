/** Writes a value so that it stays one value of the format around it. */
import { FormatError } from '../../data/formats/format-error.ts';
import { csvCell } from '../../data/formats/write-csv.ts';
import { escapeXml } from '../../data/formats/xml-value.ts';
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';
import { Temporal, type Value } from '../../data/values/value.ts';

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
