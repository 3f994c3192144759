/**
 * Passes rows to a statement as parameters. One declaration yields both the SQL and the values.
 *
 * Many rows are sent as one array for each column, and a single row as plain values. PostgreSQL initialises a plan at each
 * execution, and for a batch of one turn, arrays, joins and sorts cost more than the rows do.
 *
 * - Both forms are the same relation, so a statement is written once for both.
 */
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import { noCipher } from '../encryption/no-cipher.ts';

export type Form = 'one' | 'many';

/** A column's SQL type, and the function that reads its value from a row. */
type Column<Row> = readonly [type: string, valueOf: (row: Row, cipher: PayloadCipher) => unknown];

/** The columns stand in the order of their parameters. */
export type Columns<Row> = Readonly<Record<string, Column<Row>>>;

/** The SQL fragments by which a statement refers to the rows in its parameters. */
export interface RowsSql {
  /** A subquery with the columns by name; it needs an alias. */
  readonly rows: string;
  /** After `=`, this SQL matches any value of the first column. */
  readonly anyKey: string;
  /** Builds the SQL condition that every given row is in `found`, a FROM item that has at most one match for each row. */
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
  text(form: Form, before = 0): RowsSql {
    const parameters = this.#columns.map(([type], index) => `$${before + index + 1}::${type}`);
    // In the select list `unnest` streams its rows. In FROM it would first copy each array into a tuple store.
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
   * @param cipher is needed if a column is a payload
   * @throws RangeError if the form is `one` and there is not exactly one row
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
