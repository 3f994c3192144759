/** How a value is written into a template, so that it stays one value of the format around it. */
import { FormatError } from '../../data/formats/format-error.ts';
import { formatOf } from '../../data/formats/media-format.ts';
import { csvCell } from '../../data/formats/write-csv.ts';
import { escapeXml } from '../../data/formats/xml-value.ts';
import { toText } from '../../data/values/number-text.ts';
import { isFeelNumber } from '../../data/values/number.ts';
import { toPlainJson } from '../../data/values/plain-json.ts';
import { Temporal, type Value } from '../../data/values/value.ts';

/** `xml` is that of HTML too. */
export type TemplateFormat = 'xml' | 'json' | 'csv' | 'form' | 'text';

/** @throws FormatError for null, a list or a context */
export function textOf(value: Value): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return String(value);
  if (isFeelNumber(value)) return toText(value);
  if (value instanceof Temporal) return value.text;
  throw new FormatError(value === null ? 'it is missing or null' : 'it is a list or a context');
}

export function escapeJson(value: Value): string {
  return JSON.stringify(textOf(value)).slice(1, -1);
}

/**
 * @param isQuoted the place is between double quotes of the template. Outside of them, JSON takes any value.
 * @throws FormatError
 */
export function written(value: Value, format: TemplateFormat, isQuoted: boolean): string {
  if (format === 'json') return isQuoted || value === null ? escapeJson(value) : toPlainJson(value);
  const text = textOf(value);
  if (format === 'xml') return escapeXml(text);
  if (format === 'form') return encodeURIComponent(text.toWellFormed());
  if (format === 'text' || typeof value !== 'string') return text;
  const cell = csvCell(text);
  return isQuoted && cell.startsWith('"') ? cell.slice(1, -1) : cell;
}

export function formatOfContentType(contentType: string): TemplateFormat {
  if (/^[^;]*[/+]json\s*(?:;|$)/i.test(contentType)) return 'json';
  const format = /^text\/html\b/i.test(contentType) ? 'xml' : formatOf(contentType);
  return format === null || format === 'multipart' ? 'text' : format;
}

const TYPES_BY_ENDING: Readonly<Record<string, string>> = {
  xml: 'application/xml',
  html: 'text/html',
  json: 'application/json',
  csv: 'text/csv',
  txt: 'text/plain',
};

/** Where no element names one: by a name such as `reply.xml.hbs`, else by how the text begins. */
export function contentTypeOf(path: string, text: string): string {
  const ending = /\.(xml|html|json|csv|txt)\.hbs$/.exec(path)?.[1];
  const start = text.replaceAll(/\{\{[^{}]*\}\}/g, '').trimStart();
  if (ending !== undefined) return TYPES_BY_ENDING[ending] ?? 'text/plain';
  if (start.startsWith('<')) return 'application/xml';
  return /^(?:\{\s*["}]|\[\s*[[{"\]])/.test(start) ? 'application/json' : 'text/plain';
}
