/**
 * Reads CSV as spreadsheets save it, into a list with a context for each row.
 *
 * C1 The delimiter and the header row are found from the first rows, unless the channel names them.
 * C2 Where two readings are possible, or a row does not fit the header, the body is refused with its line.
 */
import { quoteText } from '../../base/quote-text.ts';
import { setProperty, type Context, type Value } from '../values/value.ts';
import { csvRows, type CsvRow } from './csv-rows.ts';
import { Totals } from './csv-totals.ts';
import { FormatError } from './format-error.ts';
import type { Shape } from './shape.ts';
import { typedValue, type DecimalSign } from './typed-text.ts';

export const CSV_DELIMITERS = [';', '\t', ',', '|'] as const;

/** `csv` of a channel. Null: found from the text when it is read, and the usual one when it is written. */
export interface CsvOptions {
  readonly delimiter: string | null;
  readonly decimal: '.' | ',' | null;
  readonly hasHeader: boolean;
  readonly charset: string | null;
  /** The shape of a row. */
  readonly columns: Shape | null;
}

export const defaultCsvOptions: CsvOptions = {
  delimiter: null,
  decimal: null,
  hasHeader: true,
  charset: null,
  columns: null,
};

/** Rows that are looked at for the delimiter and the header. A guess. */
const SAMPLE_ROWS = 50;
const SAMPLE_CHARACTERS = 262_144;
const NUMERIC = /^[-+]?\d[\d.,]*$/;

/** @param row the shape of a row @throws FormatError */
export function readCsv(given: string, options: CsvOptions, row: Shape): readonly Context[] {
  const lines = given.includes('\r') ? given.split(/\r\n?/).join('\n') : given;
  // Excel writes and reads this line.
  const [hint = '', hinted] = /^"?sep=(.)"?.*\n/.exec(lines) ?? [];
  const text = lines.slice(hint.length);
  const firstLine = hint === '' ? 1 : 2;
  const delimiter = hinted ?? options.delimiter ?? findDelimiter(text);
  const header = options.hasHeader ? findHeader(sampleOf(text, delimiter, firstLine), row.names) : null;
  if (options.hasHeader && header === null) {
    // This reports a fault that has ended the sample.
    Array.from(csvRows(text, delimiter, firstLine), () => null);
    throw new FormatError('it is empty, or has no header');
  }
  const names = header === null ? row.names : namesOf(header, row.names);
  const missing = options.columns?.names.find((name) => !names.includes(name));
  if (missing !== undefined) throw new FormatError(`its header has no column ${quoteText(missing)}`);
  const decimal = options.decimal ?? (delimiter === ',' ? 'usually-point' : 'unknown');
  const columns = names.map((name) => ({ name, shape: row.property(name) }));
  const records: Context[] = [];
  const totals = new Totals(records, names.length);
  let last: CsvRow | null = null;
  for (const found of csvRows(text, delimiter, firstLine)) {
    if (found.filledCount === 0 || found.line <= (header?.line ?? 0)) continue;
    // Exports that were joined repeat their header.
    const isHeader =
      names.length > 1 && header?.cells.every((cell, index) => cell === found.cells[index]) === true;
    if (isHeader) continue;
    records.push(recordOf(found, columns, decimal, row.names.length > 0));
    totals.refuseLabelled(found);
    last = found;
  }
  if (last !== null) totals.refuseLast(last);
  return records;
}

/** The first rows that are not empty. A fault ends the sample; the real scan reports it. */
function sampleOf(text: string, delimiter: string, firstLine: number): readonly CsvRow[] {
  const sample: CsvRow[] = [];
  try {
    for (const row of csvRows(text.slice(0, SAMPLE_CHARACTERS), delimiter, firstLine)) {
      if (row.filledCount > 0 && sample.push(row) === SAMPLE_ROWS) break;
    }
  } catch (error) {
    if (!(error instanceof FormatError)) throw error;
  }
  return sample;
}

/** The one that gives the most rows of one width. A decimal comma gives one less than the delimiter, for the header has none. */
function findDelimiter(text: string): string {
  const scored = CSV_DELIMITERS.map((delimiter) => {
    const widths = sampleOf(text, delimiter, 1).map(({ cells }) => cells.length);
    const counts = widths.map((width) =>
      width === 1 ? 0 : widths.filter((other) => other === width).length,
    );
    const count = Math.max(0, ...counts);
    return {
      delimiter,
      count,
      width: widths[counts.indexOf(count)] ?? 0,
      isInFirstRow: (widths[0] ?? 0) > 1,
    };
  });
  const [best] = scored
    .filter(({ count, isInFirstRow }) => count > 1 || isInFirstRow)
    .toSorted((one, other) => other.count - one.count || other.width - one.width);
  return best?.delimiter ?? ',';
}

function findHeader(sample: readonly CsvRow[], known: readonly string[]): CsvRow | null {
  if (sample.length === 0) return null;
  if (known.length > 0) {
    const wanted = new Set(known.map(folded));
    const counts = sample.map(
      ({ cells }) => new Set(cells.map(folded).filter((cell) => wanted.has(cell))).size,
    );
    const header = sample[counts.indexOf(Math.max(1, ...counts))];
    if (header !== undefined) return header;
    throw new FormatError(
      `none of its first rows is a header with the columns ${known.slice(0, 5).join(', ')}`,
    );
  }
  const width = Math.max(...sample.map(({ filledCount }) => filledCount));
  const isTitle = ({ cells, filledCount, line }: CsvRow, index: number): boolean => {
    const next = sample[index + 1];
    // Alone in its row, or narrow and set apart by an empty one.
    const isApart = next !== undefined && next.line > line + 1 && filledCount * 2 <= width;
    return filledCount < width && cells[0] !== '' && (filledCount === 1 || isApart);
  };
  const index = sample.findIndex((row, at) => !isTitle(row, at));
  const header = sample[index] ?? null;
  const filled = header?.cells.filter((cell) => cell !== '') ?? [];
  // A year can name a column, but below a title a number more likely shows that the title was the header.
  const isData =
    index > 0
      ? filled.some((cell) => NUMERIC.test(cell)) || index === sample.length - 1
      : filled.every((cell) => NUMERIC.test(cell));
  if (header === null || !isData) return header;
  throw new FormatError(
    `it is not clear whether line ${header.line} is the header; set csv.columns of the channel`,
  );
}

function folded(name: string): string {
  return name
    .normalize('NFKC')
    .trim()
    .toLowerCase()
    .replaceAll(/[\s_-]+/g, ' ');
}

/** A declared column gets its declared spelling. Empty: a column without a name. */
function namesOf({ cells, line }: CsvRow, known: readonly string[]): readonly string[] {
  const spelling = new Map(known.map((name) => [folded(name), name]));
  const names = cells.map((cell) =>
    known.includes(cell) ? cell : (spelling.get(folded(cell)) ?? cell.trim()),
  );
  const twice = names.findIndex((name, index) => name !== '' && names.indexOf(name) !== index);
  if (twice !== -1)
    throw new FormatError(`column ${twice + 1} of the header in line ${line} repeats an earlier name`);
  return names.slice(0, names.findLastIndex((name) => name !== '') + 1);
}

interface Column {
  readonly name: string;
  readonly shape: Shape;
}

/** @param isDeclared an empty cell is left out unless its type allows null, so that a schema's `required` finds it */
function recordOf(
  { cells, line }: CsvRow,
  columns: readonly Column[],
  decimal: DecimalSign,
  isDeclared: boolean,
): Context {
  if (cells.length < columns.length)
    throw new FormatError(`line ${line} has only ${cells.length} of ${columns.length} cells`);
  const record: Record<string, Value> = {};
  for (const [index, cell] of cells.entries()) {
    const column = columns[index];
    if (column === undefined || column.name === '') {
      if (cell === '') continue;
      throw new FormatError(
        `line ${line} has a value in column ${index + 1}, which has no name; a cell with the delimiter in it needs quotes`,
      );
    }
    const { name, shape } = column;
    if (cell !== '')
      setProperty(
        record,
        name,
        typedValue(cell, shape, decimal, () => `column ${quoteText(name)} in line ${line}`),
      );
    else if (!isDeclared || shape.is('null')) setProperty<Value>(record, name, null);
  }
  return record;
}
