/** Tracks the replicas that use the database by their heartbeats. */
import { noteDatabaseTime } from '../../../base/database-time.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

export const HEARTBEAT_MS = 5_000;
/** A replica that has missed this many heartbeats counts as dead. If it wakes after the format rose, its writes are refused. */
const MISSED_BEATS = 4;
export const ALIVE_MS = HEARTBEAT_MS * MISSED_BEATS;
const IS_ALIVE = `seen_at > clock_timestamp() - interval '${ALIVE_MS} milliseconds'`;

export interface Replica {
  readonly release: string;
  /** The newest database format that the replica can read. */
  readonly format: number;
  /** The host is null if it is unknown or a Unix socket. */
  readonly host: string | null;
  /** This is the replica's process on that host, or null if its release does not report it. */
  readonly pid: number | null;
  /** A release without heartbeats is known by its session in `pg_stat_activity`, if it keeps one. */
  readonly sessionPid: number | null;
  readonly seenAt: Date;
}

export interface Heartbeat extends Pick<Replica, 'release' | 'format' | 'host' | 'pid'> {
  readonly id: string;
  /** The replica was started with `--hold`. */
  readonly isHeld?: boolean;
}

export const RECORD_HEARTBEAT: Statement = {
  name: 'record_heartbeat',
  text: `
WITH forgotten AS (
  DELETE FROM replica
  WHERE id IN (SELECT id FROM replica WHERE id <> $1::uuid AND NOT ${IS_ALIVE} FOR UPDATE SKIP LOCKED)
)
INSERT INTO replica (id, host, pid, release, format, is_held)
VALUES ($1::uuid, $2::text, $3::integer, $4::text, $5::integer, $6::boolean)
ON CONFLICT (id) DO UPDATE SET seen_at = now()
RETURNING clock_timestamp() AS "now"`,
};

/** The heartbeat also brings this process a reading of the database's clock. */
export async function recordHeartbeat(connection: Connection, beat: Heartbeat): Promise<void> {
  const sentAt = performance.now();
  const values = [beat.id, beat.host, beat.pid, beat.release, beat.format, beat.isHeld === true];
  const [row] = await connection.run<{ now: Date }>(RECORD_HEARTBEAT, values);
  if (row !== undefined) noteDatabaseTime(row.now.getTime(), performance.now() - sentAt);
}

export const FORGET_REPLICA: Statement = {
  name: 'forget_replica',
  text: `
DELETE FROM replica
WHERE id = $1::uuid`,
};

export const forgetReplica = returningNothing<[id: string]>(FORGET_REPLICA);

/** Scans the table, which has only one row for each replica. */
export const LIST_REPLICAS: Statement = {
  name: 'list_replicas',
  text: `
SELECT release, format, host, pid, NULL::integer AS "sessionPid", seen_at AS "seenAt"
FROM replica
WHERE ${IS_ALIVE}
ORDER BY host, pid`,
};

export const listReplicas = returningRows<Replica>(LIST_REPLICAS);

/** Scans the table too. */
export const LIST_REPLICAS_BY_HOLD: Statement = {
  name: 'list_replicas_by_hold',
  text: `
SELECT id, release, format, host, pid, NULL::integer AS "sessionPid", seen_at AS "seenAt"
FROM replica
WHERE ${IS_ALIVE} AND is_held = $1::boolean
ORDER BY host, pid`,
};

export type ListedReplica = Replica & Pick<Heartbeat, 'id'>;

export const listReplicasByHold = returningRows<ListedReplica, [isHeld: boolean]>(LIST_REPLICAS_BY_HOLD);

/** Returns a string such as `0.3.0 on web-1 (pid 7)`. */
export function describeReplica({ release, host, pid, sessionPid }: Replica): string {
  const where = host === null ? release : `${release} on ${host}`;
  if (pid !== null) return `${where} (pid ${pid})`;
  return `${where} (${sessionPid === null ? 'it has just written' : `pid ${sessionPid} in pg_stat_activity`})`;
}
