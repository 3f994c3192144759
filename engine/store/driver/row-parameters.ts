/**
 * Rows that a statement is given as parameters, declared once for its text and for its values.
 *
 * Many rows are an array for each column. One row is its plain values: PostgreSQL sets a statement up anew each time that it
 * runs, and for a turn that comes alone, arrays, joins and sorts cost more than its rows do.
 *
 * G1 Both forms are the same relation, so a statement is written once for both.
 */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import { noCipher } from '../encryption/no-cipher.ts';

export type Form = 'one' | 'many';

/** Its type in SQL, and its value in a row. */
type Column<Row> = readonly [type: string, valueOf: (row: Row, cipher: PayloadCipher) => unknown];

/** The columns stand in the order of their parameters. */
export type Columns<Row> = Readonly<Record<string, Column<Row>>>;

/** Pieces of SQL. */
export interface GivenText {
  /** A subquery with the columns by name; it needs an alias. */
  readonly rows: string;
  /** After `=`, this SQL matches any value of the first column. */
  readonly anyKey: string;
  /** A condition: `found`, which stands behind FROM and has at most one row for each of them, has one for each. */
  readonly areAllIn: (found: string) => string;
}

export class RowParameters<Row> {
  readonly #names: readonly string[];
  readonly #columns: readonly Column<Row>[];

  constructor(columns: Columns<Row>) {
    this.#names = Object.keys(columns);
    this.#columns = Object.values(columns);
  }

  get parameterCount(): number {
    return this.#columns.length;
  }

  /** @param before how many parameters of the statement stand before these */
  text(form: Form, before = 0): GivenText {
    const parameters = this.#columns.map(([type], index) => `$${before + index + 1}::${type}`);
    // In the select list `unnest` hands on row by row; in FROM it would first copy each array into a store of its own.
    const values = form === 'one' ? parameters : parameters.map((parameter) => `unnest(${parameter}[])`);
    const rows = `(SELECT ${values.map((value, index) => `${value} AS ${this.#names[index] ?? ''}`).join(', ')})`;
    const [key = ''] = parameters;
    if (form === 'one') return { rows, anyKey: key, areAllIn: (found) => `EXISTS (SELECT FROM ${found})` };
    return {
      rows,
      anyKey: `ANY(${key}[])`,
      areAllIn: (found) => `(SELECT count(*) FROM ${found}) = cardinality(${key}[])`,
    };
  }

  /**
   * @param cipher needed if a column is a payload
   * @throws RangeError when the form is for one row, and they are not one
   */
  values(form: Form, rows: readonly Row[], cipher = noCipher): unknown[] {
    if (form === 'many') return this.#columns.map((column) => rows.map((row) => column[1](row, cipher)));
    const row = rows[0];
    if (row === undefined || rows.length > 1) throw new RangeError(`${rows.length} rows are given for one`);
    return this.#columns.map((column) => column[1](row, cipher));
  }
}

export function formOf(rows: readonly unknown[]): Form {
  return rows.length === 1 ? 'one' : 'many';
}
