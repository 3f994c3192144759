/**
 * Reads CSV as spreadsheets save it, into a list with a context for each row.
 *
 * - The delimiter and the header row are found from the first rows, unless the channel names them.
 * - Where two readings are possible, or a row does not fit the header, the body is refused with its line.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { ownProperty, setProperty, type Context, type Value } from '../values/value.ts';
import { withLineFeeds } from '../xml/decode-bytes.ts';
import { csvRows, type CsvRow } from './csv-rows.ts';
import { Totals } from './csv-totals.ts';
import { FormatError } from './format-error.ts';
import type { Shape } from './shape.ts';
import { typedValue, type DecimalSign } from './typed-text.ts';

export const CSV_DELIMITERS = [';', '\t', ',', '|'] as const;

/** Holds the key `csv` of a channel. A null option is detected when a text is read, and has its usual value when one is written. */
export interface CsvOptions {
  readonly delimiter: string | null;
  readonly decimal: '.' | ',' | null;
  readonly hasHeader: boolean;
  readonly charset: string | null;
  /** Holds the names and types of the declared columns. */
  readonly columns: Shape | null;
  /** Each row of a file is a message. */
  readonly isPerRow?: true;
}

export const defaultCsvOptions: CsvOptions = {
  delimiter: null,
  decimal: null,
  hasHeader: true,
  charset: null,
  columns: null,
};

/** The delimiter and the header are detected from this many rows. The number is a guess. */
const SAMPLE_ROWS = 50;
export const SAMPLE_CHARACTERS = 262_144;
const NUMERIC = /^[-+]?\d[\d.,]*$/;

/** The parameters of a content type win over the channel's options. Source of `header`: RFC 4180 §3. */
export function csvOptionsFor<Options extends Dialect>(
  options: Options,
  contentType: string | null,
): Options {
  const header = /;\s*header\s*=\s*"?(present|absent)/i.exec(contentType ?? '')?.[1]?.toLowerCase();
  return {
    ...options,
    hasHeader: header === undefined ? options.hasHeader : header === 'present',
    delimiter: /^text\/tab-separated-values/i.test(contentType ?? '') ? '\t' : options.delimiter,
  };
}

export type Dialect = Pick<CsvOptions, 'delimiter' | 'decimal' | 'hasHeader'>;

export interface CsvLayout {
  readonly delimiter: string;
  readonly header: CsvRow | null;
  /** The columns have these names, in this order. */
  readonly names: readonly string[];
  /** Holds Excel's first line `sep=;` with its line end, or is empty if the file has no such line. */
  readonly hint: string;
}

/**
 * @param lines the body or its beginning, with `\n` as its only line end
 * @param known the names of the declared columns @param required those that the header must have @throws FormatError
 */
export function layoutOf(
  lines: string,
  dialect: Dialect,
  known: readonly string[],
  required: readonly string[],
  chooseHeader = findHeader,
): CsvLayout {
  const [hint = '', hinted] = /^"?sep=(.)"?.*\n/.exec(lines) ?? [];
  const text = lines.slice(hint.length);
  const firstLine = hint === '' ? 1 : 2;
  if (!dialect.hasHeader) {
    if (known.length === 0)
      throw new FormatError('it has no header, and the channel names no columns; set csv.columns');
    const delimiter = hinted ?? dialect.delimiter ?? delimiterForWidth(text, known.length, dialect.decimal);
    return { delimiter, header: null, names: known, hint };
  }
  const delimiter = hinted ?? dialect.delimiter ?? findDelimiter(text, dialect.decimal);
  const header = chooseHeader(sampleOf(text, delimiter, firstLine), known);
  if (header === null) {
    // Scanning the whole text throws any syntax error that has cut the sample short.
    Array.from(csvRows(text, delimiter, firstLine), () => null);
    throw new FormatError('it is empty, or has no header');
  }
  const names = namesOf(header, known);
  const missing = required.find((name) => !names.includes(name));
  if (missing !== undefined) throw new FormatError(`its header has no column ${quoteText(missing)}`);
  return { delimiter, header, names, hint };
}

/** Recognises a header among the data. Joined exports repeat their header, and a file may have a header that was not expected. */
export function isHeaderAgain({ cells }: CsvRow, { header, names }: CsvLayout): boolean {
  if (names.length < 2) return false;
  if (header !== null) return header.cells.every((cell, index) => cell === cells[index]);
  return names.every((name, index) => name.toLowerCase() === cells[index]?.toLowerCase());
}

/** @param row the shape of a row @throws FormatError */
export function readCsv(
  given: string,
  options: CsvOptions,
  row: Shape,
  chooseHeader = findHeader,
): readonly Context[] {
  const lines = withLineFeeds(given);
  const layout = layoutOf(lines, options, row.names, options.columns?.names ?? [], chooseHeader);
  const { delimiter, header, names, hint } = layout;
  const decimal = options.decimal ?? (delimiter === ',' ? 'usually-point' : 'unknown');
  const columns = names.map((name) => ({ name, shape: row.property(name) }));
  const records: Context[] = [];
  const totals = new Totals(names.length);
  const add = (found: CsvRow, isLast: boolean): void => {
    const record = recordOf(found, columns, decimal, row.names.length > 0);
    const refusal = totals.check(
      found,
      names.map((name) => ownProperty(record, name)),
      isLast,
    );
    if (refusal !== null) throw refusal;
    records.push(record);
  };
  let held: CsvRow | null = null;
  for (const found of csvRows(lines.slice(hint.length), delimiter, hint === '' ? 1 : 2)) {
    if (found.filledCount === 0 || found.line <= (header?.line ?? 0) || isHeaderAgain(found, layout))
      continue;
    if (held !== null) add(held, false);
    held = found;
  }
  if (held !== null) add(held, true);
  return records;
}

/** The body of a refused row begins with this mark, followed by the reason. */
export const REFUSAL_MARK = 'refused=';

/** Reads a one-row body from `splitCsv`. Errors name no line, because its lines are not the file's. @throws FormatError */
export function readCsvRow(text: string, options: CsvOptions, row: Shape): Context {
  if (text.startsWith(REFUSAL_MARK))
    throw new FormatError(text.slice(REFUSAL_MARK.length, 300).replace(/\n.*/s, ''));
  let records: readonly Context[];
  try {
    records = readCsv(text, options, row, ([first]) => first ?? null);
  } catch (error) {
    if (!(error instanceof FormatError)) throw error;
    throw new FormatError(error.message.replace(/(^| in )line \d+/, '$1the row'), error.isTooLarge);
  }
  const [record] = records;
  if (record !== undefined && records.length === 1) return record;
  throw new FormatError(`it has ${records.length} rows, and a message of this channel is one row`);
}

/** Returns the first rows that are not empty. A syntax error ends the sample, and the full scan reports it later. */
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

/** Chooses the delimiter of a file without a header, so that the most rows have a cell for each column. */
function delimiterForWidth(text: string, width: number, decimal: Dialect['decimal']): string {
  if (width === 1) return decimal === ',' ? ';' : ',';
  const counts = CSV_DELIMITERS.map(
    (delimiter) =>
      sampleOf(text, delimiter, 1).filter(
        ({ cells }) => cells.length >= width && cells.slice(width).join('') === '',
      ).length,
  );
  return CSV_DELIMITERS[counts.indexOf(Math.max(1, ...counts))] ?? findDelimiter(text, decimal);
}

/** Chooses the delimiter that gives the most rows of equal width. A decimal comma loses by one row, as the header has none. */
function findDelimiter(text: string, decimal: Dialect['decimal']): string {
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
  if (decimal !== ',') return best?.delimiter ?? ',';
  // A single column of amounts with decimal commas must not be split into two columns.
  const isAmounts =
    best === undefined ||
    (best.delimiter === ',' && best.width === 2 && !best.isInFirstRow && !text.includes('"'));
  return isAmounts ? ';' : best.delimiter;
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
    // A title is alone in its row, or is narrow and followed by an empty row.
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

/** Returns the column names. A declared column gets its declared spelling, and an unnamed column an empty string. */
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
