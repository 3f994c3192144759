/**
 * While `sutra.external-task.outage-grace` is in use, the driver sends this check ahead of whatever could judge a lock or
 * claim a delivery.
 *
 * The check shares the round trip and the transaction of that work, and so its `now()`. No statement can thus find a lock expired
 * before the grace is granted: neither one that overtakes the first heartbeat, nor one that has waited out the outage in a pooler.
 */
import type { Statement } from './database.ts';

/** A gap of three heartbeats is an outage. A false alarm only delays the tasks of dead workers. */
export const MIN_GAP = `interval '3 seconds'`;
/** A lock that its worker does not extend gets this many graces, so a dead worker's task returns even if outages repeat. */
const MAX_GRACES = 3;

/** Scans the table, which has one row. */
export const CHECK_FOR_OUTAGE: Statement = {
  name: 'check_for_outage',
  text: `
SELECT grant_outage_grace(${MIN_GAP}, ${MAX_GRACES})::text AS granted
FROM outage_grace
WHERE grace_ms > 0
  AND seen_at < now() - ${MIN_GAP}`,
};

/**
 * Says whether a statement outside a transaction needs the check. It goes by the table's name, because a flag on each statement
 * could be forgotten, and a check before every read would fail all reads on a database that refuses writes.
 */
export function mayJudgeLocks({ text, isOutsideTransaction }: Statement): boolean {
  return isOutsideTransaction !== true && (text.includes('external_task') || text.includes('outbox'));
}
