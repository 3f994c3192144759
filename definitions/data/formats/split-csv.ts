/**
 * Splits a CSV file of any size into one small CSV body for each row: the delimiter, the header and the row.
 *
 * - Rows keep their bytes, so one that is not in the file's charset is refused alone, by the codec.
 * - A row that cannot be told from its neighbours ends at its first line end. The next row begins there.
 * - A row with an error that only the whole file shows says so in its first line, and the codec refuses it.
 */
import { namedCharset, toUtf8 } from '../../../base/http/charset.ts';
import { withLineFeeds } from '../xml/decode-bytes.ts';
import { bodyText } from './body-text.ts';
import { csvRows, type CsvRow } from './csv-rows.ts';
import { Totals } from './csv-totals.ts';
import { FormatError } from './format-error.ts';
import {
  csvOptionsFor,
  isHeaderAgain,
  layoutOf,
  REFUSAL_MARK,
  SAMPLE_CHARACTERS,
  type CsvLayout,
  type Dialect,
} from './read-csv.ts';

export const MAX_ROW_BYTES = 2 ** 20;

export interface SplitOptions extends Dialect {
  readonly charset: string | null;
  /** The channel declares columns with these names. */
  readonly names: readonly string[];
}

export interface RowBody {
  /** The row begins in this line of the file, counted from 1. */
  readonly line: number;
  readonly contentType: string;
  readonly body: Buffer;
}

interface Found {
  readonly line: number;
  /** The text has one character for each byte, like all strings in this file. */
  readonly text: string;
  readonly row: CsvRow | FormatError;
}

/** @param chunks the first has at least four bytes, unless the file is shorter @throws FormatError for the whole file, before any row */
export async function* splitCsv(
  chunks: AsyncIterable<Uint8Array>,
  given: SplitOptions,
  fileType: string | null,
): AsyncGenerator<RowBody> {
  const options = csvOptionsFor(given, fileType);
  const file = new FileWindow(chunks, namedCharset(fileType) ?? options.charset ?? 'utf-8');
  await file.fill();
  const layout = layoutOf(file.sample(), options, options.names, options.names);
  const contentType = `text/csv; charset=${file.charset}; header=${options.hasHeader ? 'present' : 'absent'}`;
  const totals = new Totals(layout.names.length);
  let [head, header] = [`sep=${layout.delimiter}\n`, layout.header];
  const decimal = options.decimal ?? (layout.delimiter === ',' ? '.' : null);
  const amountsOf = ({ cells }: CsvRow): number[] => cells.map((cell) => amountOf(cell, decimal));
  const bodyOf = ({ line, text, row }: Found, isLast: boolean): RowBody => {
    const refusal = row instanceof FormatError ? row : totals.check(row, amountsOf(row), isLast);
    const mark = refusal === null ? '' : `${REFUSAL_MARK}${refusal.message}\n`;
    return { line, contentType, body: Buffer.from(mark + head + text, 'latin1') };
  };
  let held: Found | null = null;
  for await (const found of file.rows(layout)) {
    const { line, text, row } = found;
    if (line === header?.line && !(row instanceof FormatError)) {
      // A header that cannot be decoded refuses the whole file, because it would otherwise refuse every row.
      bodyText(Buffer.from(text, 'latin1'), file.charset);
      [head, header] = [head + text, row];
    }
    if (line <= (header?.line ?? (layout.hint === '' ? 0 : 1))) continue;
    if (!(row instanceof FormatError) && (row.filledCount === 0 || isHeaderAgain(row, { ...layout, header })))
      continue;
    if (held !== null) yield bodyOf(held, false);
    held = found;
  }
  if (held !== null) yield bodyOf(held, true);
}

/** Guesses a cell's amount, only to find totals. Three final digits count as a fraction only after the decimal sign. */
function amountOf(cell: string, decimal: Dialect['decimal']): number {
  const [, whole, sign = '', last = ''] =
    (cell.length < 40 && /^([-+]?\d[\d.,' ]*?)(?:([.,])(\d+))?$/.exec(cell)) || [];
  const point = sign === decimal || last.length !== 3 ? '.' : '';
  return whole === undefined ? NaN : Number(whole.replaceAll(/[.,' ]/g, '') + point + last);
}

/** The part of the file that is in memory, with `\n` as its only line end. */
class FileWindow {
  /** The text is in this charset. UTF-16 is converted, because a line end must be one byte. */
  charset: string;
  readonly #chunks: AsyncIterator<Uint8Array>;
  #utf16: InstanceType<typeof TextDecoder> | null | undefined;
  #text = '';
  #isAtEnd = false;
  #endsInReturn = false;

  constructor(chunks: AsyncIterable<Uint8Array>, charset: string) {
    this.#chunks = chunks[Symbol.asyncIterator]();
    this.charset = charset.toLowerCase();
  }

  /** Reads until the window holds more than the longest allowed row, or the rest of the file. */
  async fill(): Promise<void> {
    while (!this.#isAtEnd && this.#text.length <= 2 * MAX_ROW_BYTES) {
      const next = await this.#chunks.next();
      this.#isAtEnd = next.done === true;
      const text = this.#bytesOf(next.done === true ? new Uint8Array() : next.value).toString('latin1');
      this.#text += withLineFeeds(this.#endsInReturn && text.startsWith('\n') ? text.slice(1) : text);
      this.#endsInReturn = text.endsWith('\r');
    }
  }

  /** Returns the beginning of the file, decoded. @throws FormatError if the file is not text */
  sample(): string {
    const start = this.#text.slice(0, SAMPLE_CHARACTERS);
    if (start.startsWith('PK\u0003') || start.slice(0, 4).includes('\u0000'))
      bodyText(Buffer.from(start, 'latin1'), null);
    const lines = start.split('\n').map((line) => {
      const read = toUtf8(Buffer.from(line, 'latin1'), `text/csv; charset=${this.charset}`);
      return read.ok ? Buffer.from(read.bytes).toString() : line;
    });
    return lines.join('\n');
  }

  async *rows({ delimiter }: CsvLayout): AsyncGenerator<Found> {
    for (let line = 1; this.#text !== '';) {
      const found = this.#rowAt(line, delimiter);
      yield found;
      if (found.row instanceof FormatError) await this.#passLine();
      else this.#text = this.#text.slice(found.text.length);
      line += found.row instanceof FormatError ? 1 : found.text.split('\n').length - 1;
      if (this.#text.length <= MAX_ROW_BYTES && !this.#isAtEnd) await this.fill();
    }
  }

  #rowAt(line: number, delimiter: string): Found {
    const window = this.#text.slice(0, MAX_ROW_BYTES);
    try {
      const { value: row } = csvRows(window, delimiter, line).next();
      if (row === undefined || row.end > MAX_ROW_BYTES)
        throw new FormatError(`line ${line} has more than ${MAX_ROW_BYTES} bytes`);
      const text = window.slice(0, row.end);
      if (this.#utf16 && text.includes('\u00ef\u00bf\u00bd'))
        throw new FormatError(`line ${line} is not UTF-16`);
      return { line, text, row };
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      return { line, text: window.slice(0, window.indexOf('\n') + 1 || undefined), row: error };
    }
  }

  async #passLine(): Promise<void> {
    while (!this.#text.includes('\n') && !this.#isAtEnd) {
      this.#text = '';
      await this.fill();
    }
    this.#text = this.#text.slice(this.#text.indexOf('\n') + 1 || Infinity);
  }

  #bytesOf(chunk: Uint8Array): Buffer {
    let bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    if (this.#utf16 === undefined) {
      const mark = bytes.toString('hex', 0, 3);
      const isUtf16 = /^(?:fffe|feff)/.test(mark) || (mark !== 'efbbbf' && this.charset.startsWith('utf-16'));
      this.#utf16 = isUtf16 ? new TextDecoder(/^(?:feff|00)/.test(mark) ? 'utf-16be' : 'utf-16le') : null;
      if (isUtf16 || mark === 'efbbbf') this.charset = 'utf-8';
      if (mark === 'efbbbf') bytes = bytes.subarray(3);
    }
    return this.#utf16 === null ? bytes : Buffer.from(this.#utf16.decode(bytes, { stream: !this.#isAtEnd }));
  }
}
