/** Measures what a load costs the database, in figures that a busy machine hardly changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Database } from '../harness/database.ts';

export interface Cost {
  readonly calls: number;
  readonly buffers: number;
}

export interface Costs {
  /** Adds up the statements whose text matches. */
  of(pattern: RegExp): Cost;
  /** The share of the sampled active sessions that waited for an advisory lock. */
  readonly waitingShare: number;
}

const OWN_DATABASE = '(SELECT oid FROM pg_database WHERE datname = current_database())';
const SAMPLE_MS = 50;

const SAMPLE = `
SELECT wait_event IS NOT DISTINCT FROM 'advisory' AS "isWaiting" FROM pg_stat_activity
WHERE datname = current_database() AND state = 'active' AND pid <> pg_backend_pid()`;

const STATEMENTS = `
SELECT query, calls::integer, (shared_blks_hit + shared_blks_read)::integer AS buffers
FROM pg_stat_statements WHERE dbid = ${OWN_DATABASE} AND query NOT LIKE '%pg_stat_%'`;

export async function measureCosts(database: Database, load: () => Promise<void>): Promise<Costs> {
  await database.query('CREATE EXTENSION IF NOT EXISTS pg_stat_statements');
  await database.query(`SELECT pg_stat_statements_reset(0, ${OWN_DATABASE}, 0)`);
  const samples: { isWaiting: boolean }[] = [];
  const ended = load().then(() => true);
  while (!(await Promise.race([ended, sleep(SAMPLE_MS, false)])))
    samples.push(...(await database.query<{ isWaiting: boolean }>(SAMPLE)));
  const rows = await database.query<Cost & { query: string }>(STATEMENTS);
  return {
    of: (pattern) =>
      rows
        .filter(({ query }) => pattern.test(query))
        .reduce<Cost>(
          (all, { calls, buffers }) => ({ calls: all.calls + calls, buffers: all.buffers + buffers }),
          {
            calls: 0,
            buffers: 0,
          },
        ),
    waitingShare: samples.filter(({ isWaiting }) => isWaiting).length / samples.length,
  };
}
