/** Serialises a value in the format that its content type names. A string counts as serialised already. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { charsetOf, encodeIn, encodeText, namedCharset, withCharset } from '../../../base/http/charset.ts';
import { toPlainJson } from '../values/plain-json.ts';
import type { Value } from '../values/value.ts';
import { FormatError } from './format-error.ts';
import { formatOf } from './media-format.ts';
import { csvOptionsFor, defaultCsvOptions, type CsvOptions } from './read-csv.ts';
import { writeCsv } from './write-csv.ts';
import { writeForm, writeMultipart, type Encoded } from './write-form.ts';
import { writeXmlValue } from './xml-value.ts';

/** Serialises CSV, XML and forms. A multipart value is only checked, and other types are left to the codec. @throws FormatError */
export function writeBody(contentType: string, value: Value, csv: CsvOptions = defaultCsvOptions): Value {
  const format = formatOf(contentType);
  if (format === 'multipart') {
    if (typeof value !== 'string') multipartBody(contentType, value);
    else if (!/;\s*boundary=/i.test(contentType))
      throw new FormatError('it is a string, and its content type names no boundary');
    return value;
  }
  if (format === null || typeof value === 'string') return value;
  if (value === null) return '';
  if (format === 'csv') return writeCsv(value, csvOptionsFor(csv, contentType));
  if (format === 'form') return writeForm(value, charsetOf(contentType));
  return xmlIn(writeXmlValue(value), namedCharset(contentType) ?? 'utf-8');
}

/** @throws FormatError */
export function multipartBody(contentType: string, value: Value): Encoded {
  if (!/^multipart\/form-data\b/i.test(contentType))
    throw new FormatError('a value can be only multipart/form-data; give any other type as a string');
  return writeMultipart(value, (type, content) => {
    const written = writeBody(type, content);
    const text = typeof written === 'string' ? written : toPlainJson(written);
    return encodeText(text, /^text\//i.test(type) ? withCharset(type, 'utf-8') : type);
  });
}

/** Declares the charset in the XML, since a file has no content type. Characters outside the charset become references. */
function xmlIn(xml: string, charset: string): string {
  if (/^utf-?8$/.test(charset)) return xml;
  const known = new Map<string, string>();
  const referred = (text: string): string =>
    text.replaceAll(/\P{ASCII}/gu, (each) =>
      getOrAdd(known, each, () =>
        encodeIn(each, charset) === null ? `&#${each.codePointAt(0) ?? 0};` : each,
      ),
    );
  const text = xml.replaceAll(/<[^>]*>|[^<]+/g, (part) =>
    part.startsWith('<') ? part.replaceAll(/"[^"]*"/g, referred) : referred(part),
  );
  // An XML name cannot contain a character reference, so the text may still not fit the charset.
  return encodeIn(text, charset) === null
    ? xml
    : `<?xml version="1.0" encoding="${charset.toUpperCase()}"?>${text}`;
}
