/**
 * Vacuums and checkpoints. The embedded database has no background processes, so the engine does the work of autovacuum and
 * of the checkpointer. On a server it vacuums only the queues, sooner than autovacuum would.
 */
import { tableNamesWith } from '../catalogue/selections.ts';
import type { Database, Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';

const queues = tableNamesWith((table) => table.isQueue);

/** A table that needs a vacuum. */
export interface TableUpkeep {
  readonly table: string;
  /** The name includes the schema, and the server has quoted it. */
  readonly qualifiedName: string;
  readonly isAnalyzeDue: boolean;
}

/**
 * Every table of the database, the catalogue included. The thresholds are those of PostgreSQL's autovacuum, but for dead rows
 * 2 % instead of 20 %, as the hot tables have it on a server.
 * - Inserted rows count too: block range indexes know only what was vacuumed.
 * - Large values are rows of a TOAST table, so a few dead rows can hold much space.
 * - Old rows must be frozen before transaction ids wrap around.
 */
export const READ_TABLES_UPKEEP: Statement = {
  name: 'read_tables_upkeep',
  text: `
SELECT c.relname::text AS "table",
  format('%I.%I', s.schemaname, c.relname) AS "qualifiedName",
  a.is_due AS "isAnalyzeDue"
FROM pg_stat_all_tables s
JOIN pg_class c ON c.oid = s.relid
CROSS JOIN LATERAL (
  SELECT s.schemaname = current_schema() AND s.n_mod_since_analyze > 50 + 0.1 * s.n_live_tup AS is_due
) a
WHERE c.relkind = 'r'
  AND (a.is_due
    OR s.n_dead_tup > 50 + 0.02 * s.n_live_tup
    OR s.n_ins_since_vacuum > 1000 + 0.2 * s.n_live_tup
    OR pg_stat_get_dead_tuples(c.reltoastrelid) > 50 + 0.02 * pg_stat_get_live_tuples(c.reltoastrelid)
    OR age(c.relfrozenxid) > 200000000)
ORDER BY c.relname`,
};

/** Lists the tables that need a vacuum, judged by the changes since their last vacuum. */
export const readTablesUpkeep = returningRows<TableUpkeep>(READ_TABLES_UPKEEP);

/**
 * Finds the queues to vacuum. It has two thresholds, because dead entries slow each claim, and a vacuum reads whole indexes.
 * - 10,000 dead entries cost a claim about 4 ms (measured: 19 to 46 ms with 40,000 to 160,000).
 * - 5 % of the rows must be dead. A vacuum of 300,000 rows took 353 ms, so 1,000,000 tasks take about 1.2 s after every 50,000
 *   tasks, or 24 µs each. At 20 % it would save 18 µs of that, but let claims grow to over 40 ms.
 * The counts lag by about a second, which does not matter here. Statistics are left to autovacuum. So is a table that the role
 * may not vacuum, because each attempt would put a warning into the server's log.
 */
export const READ_QUEUES_UPKEEP: Statement = {
  name: 'read_queues_upkeep',
  text: `
SELECT c.relname::text AS "table",
  format('%I.%I', s.schemaname, c.relname) AS "qualifiedName",
  false AS "isAnalyzeDue"
FROM pg_stat_user_tables s
JOIN pg_class c ON c.oid = s.relid
WHERE s.schemaname = current_schema()
  AND c.relname::text = ANY ($1::text[])
  AND s.n_dead_tup > 10000
  AND s.n_dead_tup > 0.05 * s.n_live_tup
  AND (pg_has_role(c.relowner, 'USAGE')
    OR pg_has_role((SELECT datdba FROM pg_database WHERE datname = current_database()), 'USAGE')
    OR CASE WHEN current_setting('server_version_num')::integer >= 170000 THEN has_table_privilege(c.oid, 'MAINTAIN') END)
ORDER BY c.relname`,
};

/** The queues that cannot wait for autovacuum. */
export function readQueuesUpkeep(database: Database): Promise<TableUpkeep[]> {
  return database.run<TableUpkeep>(READ_QUEUES_UPKEEP, [queues]);
}

/**
 * SKIP_LOCKED skips a table that another replica or autovacuum is vacuuming. INDEX_CLEANUP forces the removal of dead index
 * entries, which PostgreSQL 14 and later skip if under 2 % of the pages have dead rows. TRUNCATE is off, because it locks the
 * whole table and the queue will need the pages again. PARALLEL 0 leaves the other processors to turns, as autovacuum does.
 */
const BUSY_OPTIONS = '(SKIP_LOCKED, INDEX_CLEANUP ON, TRUNCATE false, PARALLEL 0)';

/** Vacuums a single table, so that other callers can use the session between tables. */
export async function vacuumTable(
  database: Database,
  { qualifiedName, isAnalyzeDue }: TableUpkeep,
): Promise<void> {
  const text = `VACUUM ${isAnalyzeDue ? '(ANALYZE) ' : ''}${qualifiedName}`;
  await database.run({ name: '', text, isOutsideTransaction: true }, []);
}

/**
 * Vacuums one queue while turns continue. If the table is locked, the server only warns and the call resolves.
 * `statement_timeout` still applies: lifting it would need a separate session, and a longer vacuum is better left to autovacuum,
 * which has no such limit.
 * @throws SUTRA.PERSISTENCE_UNAVAILABLE also if the server cancels the vacuum
 */
export async function vacuumQueue(database: Database, { table, qualifiedName }: TableUpkeep): Promise<void> {
  const text = `VACUUM ${BUSY_OPTIONS} ${qualifiedName}`;
  await database.run({ name: `vacuum_busy_${table}`, text, isOutsideTransaction: true }, []);
}

/** A checkpoint is due after 32 MB of WAL, which is two files. Replaying that after a kill takes about a second (a guess). */
export const READ_CHECKPOINT_DUE: Statement = {
  name: 'read_checkpoint_due',
  text: `
SELECT pg_current_wal_insert_lsn() - redo_lsn > 32 * 1024 * 1024 AS "isDue"
FROM pg_control_checkpoint()`,
};

/** The embedded database needs this, because only a checkpoint lets PostgreSQL reuse or remove the files of its write-ahead log. */
export async function checkpointIfDue(database: Database): Promise<void> {
  const [row] = await database.run<{ isDue: boolean }>(READ_CHECKPOINT_DUE, []);
  if (row?.isDue === true) await database.run({ name: '', text: 'CHECKPOINT' }, []);
}
