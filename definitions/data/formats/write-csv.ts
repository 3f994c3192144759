/** Writes a list of contexts, or one context, as CSV with CRLF line ends. Source: RFC 4180. */
import { toText } from '../values/number-text.ts';
import { isFeelNumber } from '../values/number.ts';
import { isContext, ownProperty, Temporal, type Value } from '../values/value.ts';
import { MAX_COLUMNS } from './csv-rows.ts';
import { FormatError } from './format-error.ts';
import type { CsvOptions } from './read-csv.ts';

/** A spreadsheet would run such a cell as a formula, even in quotes. An apostrophe before it keeps it text. */
const FORMULA = /^(?:[\t\r]|\s*[=+\-@＝＋－＠])/;
/** An amount such as `-1.200,50` is no formula. With a plus it needs a fraction, so that a phone number stays text. */
const AMOUNT =
  /^(?:-|\+(?=.*[.,]\d+$))(?:\d+(?:[.,'’ \u00a0\u202f]\d{3})*(?:[.,]\d+)?|[.,]\d+)(?:e[-+]?\d+)?$/i;
const isFormula = (text: string): boolean => FORMULA.test(text) && !(text.length < 100 && AMOUNT.test(text));
/** The cells are limited, because rows with different keys make a table much larger than its value. */
export const MAX_WRITTEN_CELLS = 2_000_000;

/** @throws FormatError */
export function writeCsv(value: Value, { delimiter, decimal, hasHeader, columns }: CsvOptions): string {
  const given = Array.isArray(value) ? (value as readonly Value[]) : [value];
  const records = given.filter(isContext);
  if (records.length < given.length) throw new FormatError('it must be a list of contexts, one for each row');
  const names = columns?.names ?? [...new Set(records.flatMap((record) => Object.keys(record)))];
  if (names.length > MAX_COLUMNS || names.length * records.length > MAX_WRITTEN_CELLS)
    throw new FormatError(`it has more than ${MAX_COLUMNS} columns or ${MAX_WRITTEN_CELLS} cells`, true);
  const separator = delimiter ?? (decimal === ',' ? ';' : ',');
  const cellOf = (cell: Value, index: number): string => {
    if (typeof cell === 'string') return csvCell(cell);
    if (isFeelNumber(cell))
      return quoted(toText(cell).replace('.', decimal ?? '.'), separator === ',' ? /,/ : /"/);
    if (cell instanceof Temporal) return cellOf(cell.text, index);
    if (cell === null || typeof cell === 'boolean') return String(cell ?? '');
    throw new FormatError(`column ${index + 1} holds a list or a context`);
  };
  const rows = records.map((record) => names.map((name) => ownProperty(record, name) ?? null));
  return [...(hasHeader && names.length > 0 ? [names] : []), ...rows]
    .map((row) => `${row.map(cellOf).join(separator) || '""'}\r\n`)
    .join('');
}

export function withoutFormula(text: string): string {
  return isFormula(text) ? `'${text}` : text;
}

export function csvCell(text: string): string {
  return quoted(withoutFormula(text), /[",;|\t\r\n]|^\s|\s$/);
}

function quoted(text: string, special: RegExp): string {
  return special.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
