/** What the tables hold, for tests that look behind the routes. */
import assert from 'node:assert/strict';
import type { Database } from '../../../engine/store/driver/database.ts';
import { eventually } from '../../support/eventually.ts';

type StoredRow = Readonly<Record<string, unknown>>;

export async function rowsOf(
  database: Database,
  table: string,
  where: StoredRow,
): Promise<readonly StoredRow[]> {
  return database.knex(table).where(where).select();
}

/**
 * Every row of every table, by table. Left out: the audit log, which also records requests that change nothing,
 * and the tables that the engine's loops write by the clock.
 */
export async function contentsOf(database: Database): Promise<Readonly<Record<string, readonly string[]>>> {
  const tables = await database.run<{ name: string }>(
    {
      name: '',
      text: `SELECT tablename::text AS name FROM pg_tables WHERE schemaname = 'public' AND tablename NOT IN ('audit_entry', 'audit_link', 'ceiling_use', 'poller', 'replica', 'purge_progress', 'backfill', 'outage_grace') ORDER BY 1`,
    },
    [],
  );
  assert.ok(tables.length > 10);
  const contents: Record<string, readonly string[]> = {};
  for (const { name } of tables) {
    const text = `SELECT to_jsonb(t)::text AS row FROM ${name} AS t ORDER BY 1`;
    contents[name] = (await database.run<{ row: string }>({ name: '', text }, [])).map(({ row }) => row);
  }
  return contents;
}

/** Until the relay has parked that many tasks of the instance. */
export async function parked(
  database: Database,
  instanceId: string,
  count: number,
): Promise<readonly StoredRow[]> {
  let rows: readonly StoredRow[] = [];
  await eventually(
    async () =>
      (rows = await rowsOf(database, 'external_task', { instance_id: instanceId })).length === count,
    () => `${rows.length} of ${count} tasks are parked`,
  );
  return rows;
}
