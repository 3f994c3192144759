/** Finds a spreadsheet's rows of totals, which would count every amount twice. A label is not enough, for Total is also a company's name. */
import type { Context } from '../values/value.ts';
import type { CsvRow } from './csv-rows.ts';
import { FormatError } from './format-error.ts';

const LABEL = /^(?:(?:grand |sub-?)?totals?|sum|(?:zwischen|gesamt)?summe|gesamt)\b:?/i;

/** Each method is about the row from which the last of the records was made. */
export class Totals {
  readonly #records: readonly Context[];
  readonly #width: number;
  /** By column, over the first `#summedCount` records. */
  readonly #sums = new Map<string, number>();
  #summedCount = 0;

  /** @param records grows while the body is read */
  constructor(records: readonly Context[], width: number) {
    this.#records = records;
    this.#width = width;
  }

  /** Anywhere in the body, such as `Subtotal` or `Total May`. @throws FormatError */
  refuseLabelled(row: CsvRow): void {
    const label = labelOf(row);
    if (!LABEL.test(label)) return;
    // One row above may have the same amount by chance.
    const rowsAbove = label.replace(LABEL, '') === '' ? 1 : 2;
    if (this.#records.length > rowsAbove && this.#sumCount() > 0) throw refusal(row);
  }

  /** The last row needs less: a bare label and an empty cell, or nothing but sums. @throws FormatError */
  refuseLast(row: CsvRow): void {
    const { length } = this.#records;
    const isLabelled = length > 1 && row.filledCount < this.#width && labelOf(row).replace(LABEL, '') === '';
    if (isLabelled || (length > 2 && row.cells[0] === '' && this.#sumCount() === row.filledCount))
      throw refusal(row);
  }

  /** How many of its cells are the sum of the column above them. */
  #sumCount(): number {
    const sumOf = (name: string): number => this.#sums.get(name) ?? 0;
    for (const record of this.#records.slice(this.#summedCount, -1))
      for (const [name, value] of Object.entries(record)) this.#sums.set(name, sumOf(name) + amountOf(value));
    this.#summedCount = this.#records.length - 1;
    return Object.entries(this.#records.at(-1) ?? {}).filter(
      ([name, value]) => amountOf(value) !== 0 && Math.abs(sumOf(name) - amountOf(value)) < 0.005,
    ).length;
  }
}

function amountOf(value: unknown): number {
  return typeof value === 'boolean' ? NaN : Number(value ?? 0);
}

function labelOf({ cells }: CsvRow): string {
  return cells.find((cell) => cell !== '') ?? '';
}

function refusal({ line }: CsvRow): FormatError {
  return new FormatError(`line ${line} is a row of totals, which would be taken for data; remove it`);
}
