/**
 * Makes the function that runs a statement. It takes a runner and the statement's parameters, in their order, and returns
 * the rows in one of a few forms. Statements name their columns as the row's type does: `instance_id AS "instanceId"`.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { OpenRows } from '../encryption/open-rows.ts';
import type { Statement } from './database.ts';

type Run<Values extends unknown[], Result> = (runner: StatementRunner, ...values: Values) => Promise<Result>;

interface Options<Row, Values extends unknown[]> {
  /** Converts the function's arguments, if they are not the statement's parameters themselves. */
  readonly bind?: (...values: Values) => readonly unknown[];
  /** Decrypts the payloads of the rows. */
  readonly open?: OpenRows<Row>;
}

function returning<Row, Values extends unknown[], Result>(
  statement: Statement,
  { bind, open }: Options<Row, Values> = {},
  resultOf: (rows: Row[]) => Result,
): Run<Values, Result> {
  return async (runner, ...values) => {
    const rows = await runner.run<Row>(statement, bind?.(...values) ?? values);
    open?.(runner.cipher, rows);
    return resultOf(rows);
  };
}

export function returningRows<Row, Values extends unknown[] = []>(
  statement: Statement,
  options?: Options<Row, Values>,
): Run<Values, Row[]> {
  return returning(statement, options, (rows) => rows);
}

export function returningFirst<Row, Values extends unknown[] = []>(
  statement: Statement,
  options?: Options<Row, Values>,
): Run<Values, Row | null> {
  return returning(statement, options, (rows) => rows[0] ?? null);
}

/** Use this for a statement that always returns a row. */
export function returningOne<Row, Values extends unknown[] = []>(statement: Statement): Run<Values, Row> {
  return returning<Row, Values, Row>(statement, {}, onlyRow);
}

/** Makes a function that runs the statement and returns the `id` of each row. */
export function returningIds<Values extends unknown[] = [], Id = string>(
  statement: Statement,
  options?: Options<{ readonly id: Id }, Values>,
): Run<Values, Id[]> {
  return returning(statement, options, (rows) => rows.map(({ id }) => id));
}

export function returningIdSet(statement: Statement): Run<[ids: readonly string[]], ReadonlySet<string>> {
  return returning(statement, {}, (rows: { readonly id: string }[]) => new Set(rows.map(({ id }) => id)));
}

/** The function returns the number of rows that the statement returns. */
export function returningCount<Values extends unknown[]>(
  statement: Statement,
  options?: Options<unknown, Values>,
): Run<Values, number> {
  return returning(statement, options, (rows) => rows.length);
}

/** The statement must have the columns `channel` and `count`. */
export function returningChannelCounts<Values extends unknown[]>(
  statement: Statement,
  options?: Options<{ readonly channel: string; readonly count: number }, Values>,
): Run<Values, Map<string, number>> {
  return returning(statement, options, (rows) => new Map(rows.map(({ channel, count }) => [channel, count])));
}

export function returningNothing<Values extends unknown[] = []>(
  statement: Statement,
  options?: Options<unknown, Values>,
): Run<Values, void> {
  return returning(statement, options, () => undefined);
}

export function onlyRow<Row>([row]: readonly Row[]): Row {
  if (row === undefined) throw new TypeError('a statement that always returns a row returned none');
  return row;
}
