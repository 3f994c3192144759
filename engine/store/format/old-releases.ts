/**
 * Finds replicas of releases 0.1.0 and 0.2.0, which record no heartbeat. This file can go when no supported upgrade starts
 * from either. They cannot start on today's schema, so only one that was running before the migration can exist.
 *
 * Such a replica shows itself by the connection that listens for notifications, which it keeps even when frozen. Behind a
 * pooler in transaction mode it has none, and shows itself only by writing (migration 26).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { advisoryLocks } from '../advisory-locks.ts';
import type { Connection, Statement } from '../driver/database.ts';
import type { Replica } from './replicas.ts';

/** An old replica counts as alive this long after a write. It is a guess: a busy replica writes many times in that time. */
const QUIET_MS = 3_000;
const PROBE_INTERVAL_MS = 250;

/** Refreshes `pg_stat_activity`, which otherwise stays the same after a transaction's first read of it. */
const FORGET_SESSIONS: Statement = { name: 'forget_sessions', text: 'SELECT pg_stat_clear_snapshot()::text' };

/** Recognises an old replica's LISTEN connection by its last statement or, if this role may not see that, by its name. */
export const LIST_OLD_REPLICAS: Statement = {
  name: 'list_old_replicas',
  text: `
WITH listener AS (
  SELECT pid, client_addr, CASE
    WHEN application_name = 'sutra-listen' OR query ~ '^LISTEN "sutra_[a-z_]+"$' THEN 1
    WHEN query ~ '^LISTEN "sutra_[a-z_]+" /[*] sutra [*]/$' OR (application_name = 'sutra-listener' AND state IS NULL) THEN 2
  END AS format
  FROM pg_stat_activity
  WHERE datname = current_database()
    AND pid <> ALL (ARRAY(
      SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND (classid, objid) = (${advisoryLocks.listeners}) AND pid IS NOT NULL))
),
writer (format, at) AS (
  SELECT 1, to_timestamp(last_value / 1000.0) FROM old_release_write
  UNION ALL
  SELECT 2, to_timestamp(last_value / 1000.0) FROM release_0_2_0_write
)
SELECT '0.' || format || '.0' AS release, format, host(client_addr) AS host, NULL::integer AS pid, pid AS "sessionPid",
  clock_timestamp() AS "seenAt"
FROM listener
WHERE format IS NOT NULL
UNION ALL
SELECT '0.' || format || '.0', format, NULL, NULL, NULL, at
FROM writer
WHERE at > clock_timestamp() - interval '${QUIET_MS} milliseconds' AND NOT EXISTS (SELECT FROM listener WHERE format = writer.format)`,
};

export async function listOldReplicas(connection: Connection): Promise<Replica[]> {
  await connection.run(FORGET_SESSIONS, []);
  return connection.run<Replica>(LIST_OLD_REPLICAS, []);
}

/** Returns the wanted replicas that are alive. A replica known only by a recent write may have stopped, so it must write again. */
export async function findOldReplicas(
  connection: Connection,
  isWanted: (replica: Replica) => boolean,
): Promise<Replica[]> {
  let firstSeenMs: number | undefined;
  for (;;) {
    const found = (await listOldReplicas(connection)).filter(isWanted);
    const seenMs = Math.max(...found.map(({ seenAt }) => seenAt.getTime()));
    firstSeenMs ??= seenMs;
    if (found.length === 0 || seenMs > firstSeenMs || found.some(({ sessionPid }) => sessionPid !== null))
      return found;
    await sleep(PROBE_INTERVAL_MS);
  }
}
