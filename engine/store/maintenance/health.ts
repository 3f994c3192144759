/** Reads what makes a database slower with time: a snapshot that keeps dead rows, those rows, purges that are behind, and its size. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { tableNamesWith } from '../catalogue/selections.ts';
import type { Statement } from '../driver/database.ts';
import { returningOne } from '../driver/returning.ts';
import { readPurgeLags, type PurgeLag } from './purge-progress.ts';

/** PostgreSQL cannot remove a row that was deleted or updated after this snapshot was taken. */
export interface OldestSnapshot {
  readonly holder: 'session' | 'standby' | 'slot' | 'prepared';
  /** The application of a session or a standby, or the name of a replication slot or of a prepared transaction. */
  readonly name: string;
  readonly role: string | null;
  readonly pid: number | null;
  /** This names the holder in words. */
  readonly description: string;
  /** So many transactions have begun since. */
  readonly transactionCount: number;
  /** The server knows no time for a standby or a slot, and tells that of another role's session only to `pg_read_all_stats`. */
  readonly ageSeconds: number | null;
}

export interface DatabaseHealth {
  readonly oldestSnapshot: OldestSnapshot | null;
  /** The server's estimate for each hot table, the largest first. */
  readonly deadRows: readonly { readonly table: string; readonly count: number }[];
  readonly purges: readonly PurgeLag[];
  readonly stored: StoredSize;
}

export interface StoredSize {
  /** The size of the engine's tables and indexes, with their free space. */
  readonly bytes: number;
  /** The server's estimate of the instances, running and ended. */
  readonly instanceCount: number;
  /** The oldest ended instance that is still kept has ended so long ago. */
  readonly oldestEndSeconds: number | null;
}

/**
 * A snapshot in another database does no harm, but a transaction that has written there does, because our own snapshots wait for
 * it. A vacuum holds nothing back. The text of a query is left out, because it may have personal data.
 */
export const READ_OLDEST_SNAPSHOT: Statement = {
  name: 'read_oldest_snapshot',
  text: `
SELECT holder, name, role, pid, concat(holder, ' ', to_json(name), ', role ' || role, ', pid ' || pid) AS description,
  count AS "transactionCount", round(extract(epoch FROM now() - since))::float8 AS "ageSeconds"
FROM (
  SELECT CASE WHEN datname IS NULL THEN 'standby' ELSE 'session' END, application_name, usename::text, pid, xact_start,
    GREATEST(age(backend_xid), CASE WHEN COALESCE(datname = current_database(), true) THEN age(backend_xmin) END)
  FROM pg_stat_activity
  WHERE pid <> pg_backend_pid() AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
  UNION ALL
  SELECT 'slot', slot_name::text, NULL, active_pid, NULL, age(xmin) FROM pg_replication_slots
  UNION ALL
  SELECT 'prepared', gid, owner::text, NULL, prepared, age(transaction) FROM pg_prepared_xacts
) AS held (holder, name, role, pid, since, count)
WHERE count > 0
ORDER BY count DESC, since
LIMIT 1`,
};

/** Every turn or claim changes rows of these tables. */
const HOT_TABLES = ['instance', 'run', ...tableNamesWith((table) => table.isQueue)];

export const READ_DEAD_ROWS: Statement = {
  name: 'read_dead_rows',
  text: `
SELECT name AS "table", pg_stat_get_dead_tuples(to_regclass(name)) AS count
FROM unnest($1::text[]) AS hot (name)
ORDER BY count DESC, name`,
};

/** Reads sizes of files, and one entry of `instance_ended`. It takes the planner's count if a crash has reset the other. */
export const READ_STORED_SIZE: Statement = {
  name: 'read_stored_size',
  text: `
SELECT (SELECT sum(pg_total_relation_size(to_regclass(name))) FROM unnest($1::text[]) AS name)::float8 AS bytes,
  GREATEST(pg_stat_get_live_tuples(oid), reltuples)::float8 AS "instanceCount",
  round(extract(epoch FROM now() - (SELECT min(ended_at) FROM instance)))::float8 AS "oldestEndSeconds"
FROM pg_class
WHERE oid = 'instance'::regclass`,
};

const readStoredSize = returningOne<StoredSize, [tables: readonly string[]]>(READ_STORED_SIZE);

const ALL_TABLES = tableNamesWith(() => true);

export async function readDatabaseHealth(runner: StatementRunner): Promise<DatabaseHealth> {
  const [oldestSnapshot = null] = await runner.run<OldestSnapshot>(READ_OLDEST_SNAPSHOT, []);
  const deadRows = await runner.run<DatabaseHealth['deadRows'][number]>(READ_DEAD_ROWS, [HOT_TABLES]);
  const purges = await readPurgeLags(runner);
  return { oldestSnapshot, deadRows, purges, stored: await readStoredSize(runner, ALL_TABLES) };
}

export const READ_NEXT_TRANSACTION: Statement = {
  name: 'read_next_transaction',
  text: `
SELECT pg_snapshot_xmax(pg_current_snapshot())::text::bigint AS id`,
};

/** Returns the number of the next transaction, without using it up. */
export async function readNextTransaction(runner: StatementRunner): Promise<number> {
  return (await runner.run<{ id: number }>(READ_NEXT_TRANSACTION, []))[0]?.id ?? 0;
}
