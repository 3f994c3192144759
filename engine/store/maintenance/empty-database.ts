/**
 * Empties a migrated database for reuse, which takes milliseconds where creating one takes seconds. It is only for throwaway
 * databases, such as those of scenarios.
 */
import type { Database } from '../driver/database.ts';

/**
 * Lists only the tables that have pages or statistics, because truncating a table creates new files for it and its indexes. The
 * migrations stay applied, and the database keeps its format.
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
  // TRUNCATE is a utility statement, so it is not sent as a named prepared statement.
  await database.knex.raw(`TRUNCATE ${names.map(() => '??').join(', ')} RESTART IDENTITY CASCADE`, names);
}
