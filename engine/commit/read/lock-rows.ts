/** Locks the rows that turns settle, of any one kind. */
import type { StatementRunner } from '../../ports/statement-runner.ts';

export interface Lockable<Key, Row, Present> {
  /** Skips the rows that are locked elsewhere. */
  readonly lock: (runner: StatementRunner, keys: readonly Key[]) => Promise<Iterable<Row>>;
  /** Finds the rows that exist, to tell a row that is locked elsewhere from a deleted one. */
  readonly find: (runner: StatementRunner, keys: readonly Key[]) => Promise<Iterable<Present>>;
  /** Returns a key that is unique among all kinds of rows that turns settle. */
  readonly rowKeyOf: (row: Key | Row | Present) => string;
}

const NONE: ReadonlyMap<string, never> = new Map<string, never>();

/** Returns the rows that it has locked, by their keys. The keys of rows that another commit holds go into `lockedElsewhere`. */
export async function lockRows<Key, Row, Present>(
  runner: StatementRunner,
  { lock, find, rowKeyOf }: Lockable<Key, Row, Present>,
  keys: readonly Key[],
  lockedElsewhere: Set<string>,
): Promise<ReadonlyMap<string, Row>> {
  if (keys.length === 0) return NONE;
  const locked = new Map(Array.from(await lock(runner, keys), (row) => [rowKeyOf(row), row]));
  const missing = keys.filter((key) => !locked.has(rowKeyOf(key)));
  if (missing.length > 0) for (const row of await find(runner, missing)) lockedElsewhere.add(rowKeyOf(row));
  return locked;
}
