/**
 * Builds a migration's indexes on large tables after its commit, because inside its transaction they would keep the replicas waiting.
 *
 * U1 The migration leaves a row with its name in the table `backfill`. Any replica or `sutra db migrate` finishes the work.
 * U2 What remains is read from the server's catalogue, so a kill at any moment loses nothing.
 * U3 An index is built while its table takes writes.
 */
import pg from 'pg';
import type { Log } from '../../telemetry/observe.ts';
import { causeOf, codeOf } from '../driver/connection-errors.ts';
import type { Connection, Database, Statement } from '../driver/database.ts';

export interface FollowUp {
  readonly name: string;
  /** Indexes on tables that may be large, by name: `{ timer_due: 'timer (due_at)' }`. Statements must work without them. */
  readonly indexes?: Readonly<Record<string, string>>;
  /** These indexes are dropped once all of `indexes` are built. */
  readonly replacedIndexes?: readonly string[];
}

/** `busy`: another session holds a table or builds an index. `denied`: the role does not own the tables. */
export type FollowUpOutcome = 'done' | 'busy' | 'denied';

/** The SQLSTATEs lock_not_available, deadlock_detected, and the two with which the later of two equal indexes is refused. */
const BUSY = new Set(['55P03', '40P01', '42P07', '23505']);
const DENIED = '42501';

export const ADD_FOLLOW_UP: Statement = {
  name: 'add_follow_up',
  text: `
INSERT INTO backfill (name, format)
VALUES ($1::text, 1)`,
};

export const END_FOLLOW_UP: Statement = {
  name: 'end_follow_up',
  text: `
DELETE FROM backfill
WHERE name = $1::text`,
};

/** An index that is not valid is either being built, or was left by a build that failed. Other roles' builds show no table. */
export const READ_INDEX: Statement = {
  name: 'read_index',
  text: `
SELECT current_schema()::text AS "schema",
  (SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass($1::text)) AS "isValid",
  (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = to_regclass($2::text)) AS "isOwner",
  EXISTS (
    SELECT FROM pg_stat_progress_create_index
    WHERE datname = current_database() AND coalesce(relid = to_regclass($2::text), true)) AS "isBusy"`,
};

interface IndexState {
  readonly schema: string;
  /** This is null if the index does not exist. */
  readonly isValid: boolean | null;
  readonly isOwner: boolean;
  readonly isBusy: boolean;
}

/** Returns `timer` for the definition `timer (due_at)`. */
export function tableOfIndex(definition: string): string {
  return definition.replace(/ .*/s, '');
}

/** Does the work inside the migration's own transaction. That suits a database which no other replica uses. */
export async function followUpAtOnce(
  transaction: Connection,
  { indexes = {}, replacedIndexes = [] }: FollowUp,
): Promise<void> {
  const statements = [
    ...Object.entries(indexes).map(([name, definition]) => `CREATE INDEX ${name} ON ${definition}`),
    ...replacedIndexes.map((name) => `DROP INDEX ${name}`),
  ].map((text): Statement => ({ name: '', text, isLong: true }));
  for (const statement of statements) await transaction.run(statement, []);
}

/** Leaves the work for `finishFollowUp`. Call it in the migration's transaction. */
export async function followUpLater(transaction: Connection, { name, indexes }: FollowUp): Promise<void> {
  if (indexes !== undefined) await transaction.run(ADD_FOLLOW_UP, [name]);
}

/** Does as much of the work as is possible now. */
export async function finishFollowUp(
  database: Database,
  followUp: FollowUp,
  log: Log,
  signal: AbortSignal,
): Promise<FollowUpOutcome> {
  try {
    const drops = (followUp.replacedIndexes ?? []).map((name) => [name, null] as const);
    for (const change of [...Object.entries(followUp.indexes ?? {}), ...drops]) {
      const outcome = await changeIndex(database, change, log, signal);
      if (outcome !== 'done') return outcome;
    }
  } catch (error) {
    const code = codeOf(causeOf(error));
    if (code === DENIED) return 'denied';
    if (BUSY.has(code) || signal.aborted) return 'busy';
    throw error;
  }
  await database.run(END_FOLLOW_UP, [followUp.name]);
  return 'done';
}

/** Builds an index, or drops it if there is no definition. */
async function changeIndex(
  database: Database,
  [name, definition]: readonly [string, string | null],
  log: Log,
  signal: AbortSignal,
): Promise<FollowUpOutcome> {
  const [state] = await database.run<IndexState>(READ_INDEX, [name, tableOfIndex(definition ?? name)]);
  if (state === undefined || database.runAlone === undefined)
    throw new TypeError('only a PostgreSQL server builds an index concurrently');
  if (state.isValid === (definition === null ? null : true)) return 'done';
  if (!state.isOwner) return 'denied';
  if (state.isBusy) return 'busy';
  // Behind a pooler, a statement outside a transaction has no search path.
  const schema = pg.escapeIdentifier(state.schema);
  if (state.isValid !== null)
    await database.runAlone(`DROP INDEX CONCURRENTLY IF EXISTS ${schema}.${name}`, signal);
  if (definition === null) return 'done';
  const startedAt = performance.now();
  log.info('migration.index-started', { name });
  await database.runAlone(`CREATE INDEX CONCURRENTLY ${name} ON ${schema}.${definition}`, signal);
  log.info('migration.index-done', { name, tookMs: Math.round(performance.now() - startedAt) });
  return 'done';
}
