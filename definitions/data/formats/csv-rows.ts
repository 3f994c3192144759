/**
 * Splits CSV into rows of cells. Source: RFC 4180, and what spreadsheets write beyond it.
 *
 * It is one linear scan that stops at its limits. A parser library makes an error object for each row of another width,
 * which lets a body of empty rows hold the engine's thread for many seconds.
 */
import { heapLimits } from '../../../base/heap-limits.ts';
import { FormatError } from './format-error.ts';

export const MAX_COLUMNS = 1_000;

export interface CsvRow {
  /** The row begins in this line, counted from 1. */
  readonly line: number;
  /** Unquoted cells are trimmed. */
  readonly cells: readonly string[];
  /** Counts the cells that are not empty. */
  readonly filledCount: number;
  /** This is the offset after the row's line end. It lies beyond the text if the last row has no line end. */
  readonly end: number;
}

/** @param text with `\n` as its only line end @throws FormatError */
export function* csvRows(text: string, delimiter: string, firstLine: number): Generator<CsvRow, undefined> {
  const scan = new CellScan(text, delimiter, firstLine);
  for (let cellCount = 0; !scan.isAtEnd;) {
    const { line } = scan;
    const cells: string[] = [];
    let filledCount = 0;
    do {
      const cell = scan.cell();
      if (cell !== '') filledCount += 1;
      if (cells.length < MAX_COLUMNS) cells.push(cell);
      else if (cell !== '') throw new FormatError(`line ${line} has more than ${MAX_COLUMNS} columns`, true);
    } while (scan.passSeparator());
    cellCount += cells.length;
    if (cellCount > heapLimits.csvCellCount)
      throw new FormatError(
        `it has more than ${heapLimits.csvCellCount} cells, the limit for this heap`,
        true,
      );
    yield { line, cells, filledCount, end: scan.at };
  }
}

class CellScan {
  line: number;
  readonly #text: string;
  readonly #delimiter: string;
  #at = 0;

  constructor(text: string, delimiter: string, line: number) {
    this.#text = text;
    this.#delimiter = delimiter;
    this.line = line;
  }

  get at(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  cell(): string {
    while (this.#text[this.#at] === ' ') this.#at += 1;
    if (this.#text[this.#at] !== '"') return this.#rest();
    const start = this.#at + 1;
    let end = this.#text.indexOf('"', start);
    while (end !== -1 && this.#text[end + 1] === '"') end = this.#text.indexOf('"', end + 2);
    if (end === -1) throw new FormatError(`a quote that opens in line ${this.line} is never closed`);
    const quoted = this.#text.slice(start, end);
    for (let at = quoted.indexOf('\n'); at !== -1; at = quoted.indexOf('\n', at + 1)) this.line += 1;
    this.#at = end + 1;
    if (this.#rest() !== '')
      throw new FormatError(
        `line ${this.line} has text after a closing quote; a quote inside a cell is written twice`,
      );
    return quoted.replaceAll('""', '"');
  }

  /** Skips a delimiter or line end, and returns whether the row has another cell. */
  passSeparator(): boolean {
    const isDelimiter = this.#text[this.#at] === this.#delimiter;
    if (!isDelimiter) this.line += 1;
    this.#at += 1;
    return isDelimiter;
  }

  #rest(): string {
    const [text, start] = [this.#text, this.#at];
    let at = start;
    while (at < text.length && text[at] !== this.#delimiter && text[at] !== '\n') at += 1;
    this.#at = at;
    return text.slice(start, at).trim();
  }
}
