/**
 * A statement that finds due rows has a second form, which leaves out the rows that its loop has set aside. The plain form runs
 * while no row is blocked, so the usual case pays nothing for the filter.
 */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';

/** Returns the condition that none of `keys` is in the array. PostgreSQL hashes a subquery, but `<> ALL` would search the array for each row. */
export function notSetAside(parameter: string, ...keys: readonly string[]): string {
  return keys.map((key) => `(${key})::text NOT IN (SELECT unnest(${parameter}::text[]))`).join(' AND ');
}

/** Both forms take the limit as $1, and `filtered` takes the keys as $2. */
export function returningDue<Row>(
  plain: Statement,
  filtered: Statement,
): (runner: StatementRunner, limit: number, setAside?: readonly string[]) => Promise<Row[]> {
  return (runner, limit, setAside = []) =>
    setAside.length === 0 ? runner.run<Row>(plain, [limit]) : runner.run<Row>(filtered, [limit, setAside]);
}
