/**
 * Lets the locks of an installation without an outage grace survive the stop for the upgrade.
 *
 * Shape: the shared heartbeat is dated back to the newest lock, so the first replica finds a gap and grants the default grace. The
 * time of the stop is not stored. A lock that ended between that time and the stop gets the grace too, which only delays its task:
 * no later lock can have taken its place under a concurrency limit.
 *
 * Rejected: looking further back than an hour, which would read the backlog. No SDK keeps a result for that long.
 *
 * Locks: `outage_grace`, which has one row.
 */
export const version = 104;
export const name = '0104-upgrade-grace';
export const change =
  'Locks survive an outage by default. A lock that ends during the stop for this upgrade lasts until 30 s after the first start.';

export const sql = `
INSERT INTO outage_grace AS g (grace_ms, seen_at)
SELECT 30000, LEAST(max(l.locked_at), now())
FROM locks_ending(now() - interval '1 hour', now() + interval '1 hour') AS l
HAVING max(l.locked_at) IS NOT NULL
ON CONFLICT (is_only_row) DO UPDATE
SET grace_ms = excluded.grace_ms, seen_at = excluded.seen_at, wanted_at = now()
WHERE g.grace_ms = 0;
`;
