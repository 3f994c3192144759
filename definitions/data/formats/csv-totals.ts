/** Finds a spreadsheet's rows of totals, which would count every amount twice. A label is not enough, for Total is also a company's name. */
import type { CsvRow } from './csv-rows.ts';
import { FormatError } from './format-error.ts';

const LABEL = /^(?:(?:grand |sub-?)?totals?|sum|(?:zwischen|gesamt)?summe|gesamt)\b:?/i;

export class Totals {
  readonly #width: number;
  /** Each column has two sums: one of all rows of data so far, and one of the rows below the last row of totals. */
  readonly #sums: number[] = [];
  #sectionSums: number[] = [];
  #rowCount = 0;

  constructor(width: number) {
    this.#width = width;
  }

  /** Returns an error if the row is a row of totals. Call it for each row in order. @param values the values of the row's cells */
  check(row: CsvRow, values: readonly unknown[], isLast: boolean): FormatError | null {
    const amounts = values.map((value) => (typeof value === 'boolean' ? NaN : Number(value ?? 0)));
    if (this.#isLabelled(row, amounts) || (isLast && this.#isClosing(row, amounts))) {
      this.#sectionSums = [];
      return new FormatError(`line ${row.line} is a row of totals, which would be taken for data; remove it`);
    }
    for (const [index, amount] of amounts.entries()) {
      // One cell that is no number must not hide the total of the others.
      if (Number.isNaN(amount)) continue;
      this.#sums[index] = (this.#sums[index] ?? 0) + amount;
      this.#sectionSums[index] = (this.#sectionSums[index] ?? 0) + amount;
    }
    this.#rowCount += 1;
    return null;
  }

  /** Recognises a row of totals anywhere in the body by a sum and a label, such as `Subtotal` or `Total May`. */
  #isLabelled(row: CsvRow, amounts: readonly number[]): boolean {
    const label = labelOf(row);
    if (!LABEL.test(label)) return false;
    // One row above may have the same amount by chance.
    return this.#rowCount >= (label.replace(LABEL, '') === '' ? 1 : 2) && this.#sumCount(amounts) > 0;
  }

  /** The last row also counts as totals if it has a bare label and an empty cell, or holds nothing but sums. */
  #isClosing(row: CsvRow, amounts: readonly number[]): boolean {
    if (this.#rowCount > 0 && row.filledCount < this.#width && labelOf(row).replace(LABEL, '') === '')
      return true;
    return this.#rowCount > 1 && row.cells[0] === '' && this.#sumCount(amounts) === row.filledCount;
  }

  /** Counts the amounts that equal the sum of the column above them. */
  #sumCount(amounts: readonly number[]): number {
    const isSum = (amount: number, index: number): boolean =>
      [this.#sums, this.#sectionSums].some((sums) => Math.abs((sums[index] ?? 0) - amount) < 0.005);
    return amounts.filter((amount, index) => amount !== 0 && isSum(amount, index)).length;
  }
}

function labelOf({ cells }: CsvRow): string {
  return cells.find((cell) => cell !== '') ?? '';
}
