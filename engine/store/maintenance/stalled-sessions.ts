/** Ends the transactions of a replica that froze, or was cut off, in the middle of a round trip. */
import type { StatementRunner } from '../../ports/statement-runner.ts';

/**
 * `idle_in_transaction_session_timeout` ends only a session that waits for the next round trip. No timeout of PostgreSQL 13
 * to 16 ends one that waits for the rest of a round trip, or for its client to take an answer. This statement gives those the
 * same limit. It matches only sessions of this database, role and application that hold row locks, so never a `pg_dump`.
 */
export const END_STALLED_SESSIONS = {
  name: 'end_stalled_sessions',
  text: `
SELECT pid, pg_terminate_backend(pid)
FROM pg_stat_activity,
  LATERAL (SELECT current_setting('idle_in_transaction_session_timeout')::interval AS timeout) AS own
WHERE datname = current_database()
  AND usename = session_user
  AND application_name = current_setting('application_name')
  AND backend_xid IS NOT NULL
  AND (wait_event = 'ClientWrite' OR (wait_event = 'ClientRead' AND state = 'active'))
  AND query !~* '^\\s*COPY'
  AND own.timeout > interval '0'
  AND state_change < now() - own.timeout`,
};

/** The process ids of the sessions that were ended. */
export async function endStalledSessions(runner: StatementRunner): Promise<readonly number[]> {
  return (await runner.run<{ pid: number }>(END_STALLED_SESSIONS, [])).map(({ pid }) => pid);
}
