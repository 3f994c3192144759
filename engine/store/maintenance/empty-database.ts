/**
 * Empties a migrated database, so that the next run on it begins as on a new one, in milliseconds instead of the
 * seconds that a new one takes. For databases that hold nothing anybody wants: those of scenarios.
 */
import type { Database } from '../driver/database.ts';

/**
 * Tables that have pages or statistics: to truncate one makes new files for it and its indexes, and a run writes few.
 * The migrations stay applied, and the database keeps its format.
 */
const USED_TABLES = {
  name: '',
  text: `
SELECT relname::text AS name
  FROM pg_class
 WHERE relkind = 'r' AND relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = current_schema())
   AND relname NOT IN ('schema_migration', 'database_format')
   AND (pg_relation_size(oid) > 0 OR reltuples >= 0)`,
};

export async function emptyDatabase(database: Database): Promise<void> {
  const names = (await database.run<{ name: string }>(USED_TABLES, [])).map(({ name }) => name);
  if (names.length === 0) return;
  // A utility statement cannot be prepared, so it is no named one.
  await database.knex.raw(`TRUNCATE ${names.map(() => '??').join(', ')} RESTART IDENTITY CASCADE`, names);
}
