/**
 * The heartbeat that all replicas share while `sutra.external-task.outage-grace` is in use. `../driver/outage-check.ts` looks for
 * gaps in it. The grace is stored with it, so replicas judge a lock alike even if their settings differ: the longest applies.
 */
import type { Database, Statement } from '../driver/database.ts';

/** A grace ends once no replica has asked for it for this long. That is ample time to connect again after an outage. */
const IS_REPLACED = `($1::integer >= g.grace_ms OR g.wanted_at < now() - interval '20 seconds')`;

export interface OutageGrace {
  /** The grace is zero if no replica asks for one any more. */
  readonly graceMs: number;
  /** These fields describe the last outage, and are null before the first. */
  readonly beganAt: Date | null;
  readonly endedAt: Date | null;
  readonly lockCount: number | null;
}

const COLUMNS = `grace_ms AS "graceMs", outage_began_at AS "beganAt", outage_ended_at AS "endedAt", lock_count AS "lockCount"`;

/** Scans the table, which has one row. */
export const READ_OUTAGE_GRACE: Statement = {
  name: 'read_outage_grace',
  text: `
SELECT ${COLUMNS}
FROM outage_grace`,
};

/** Returns undefined if the setting has never been used. */
export async function readOutageGrace(database: Database): Promise<OutageGrace | undefined> {
  return (await database.run<OutageGrace>(READ_OUTAGE_GRACE, []))[0];
}

/**
 * A heartbeat that has waited for the row must not set the time back. A time in the future is another matter: the clock has
 * stepped back, and no gap would be seen until it had caught up.
 */
export const RECORD_SHARED_HEARTBEAT: Statement = {
  name: 'record_shared_heartbeat',
  text: `
INSERT INTO outage_grace AS g (grace_ms)
VALUES ($1::integer)
ON CONFLICT (is_only_row) DO UPDATE
SET seen_at = LEAST(GREATEST(g.seen_at, now()), clock_timestamp()),
  grace_ms = CASE WHEN ${IS_REPLACED} THEN $1::integer ELSE g.grace_ms END,
  wanted_at = CASE WHEN ${IS_REPLACED} THEN now() ELSE LEAST(g.wanted_at, clock_timestamp()) END
RETURNING ${COLUMNS}`,
};

/** This runs in a transaction, so that the driver checks for a gap before the heartbeat closes it. */
export async function recordSharedHeartbeat(
  database: Database,
  wantedMs: number,
): Promise<OutageGrace | undefined> {
  const [row] = await database.transaction((transaction) => {
    const rows = transaction.run<OutageGrace>(RECORD_SHARED_HEARTBEAT, [wantedMs]);
    transaction.commitBehind();
    return rows;
  });
  return row;
}
