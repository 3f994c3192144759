/** Tracks the replicas that use the database by their heartbeats. */
import { setTimeout as sleep } from 'node:timers/promises';
import { noteDatabaseTime } from '../../../base/database-time.ts';
import type { Connection, Statement } from '../driver/database.ts';
import { returningNothing, returningRows } from '../driver/returning.ts';

export const HEARTBEAT_MS = 5_000;
/** A replica that has missed this many heartbeats counts as dead. If it wakes after the format rose, its writes are refused. */
const MISSED_BEATS = 4;
export const ALIVE_MS = HEARTBEAT_MS * MISSED_BEATS;
const IS_ALIVE = `seen_at > clock_timestamp() - interval '${ALIVE_MS} milliseconds'`;

const PROBE_INTERVAL_MS = 250;

export interface Replica {
  readonly id: string;
  readonly release: string;
  /** The newest database format that the replica can read. */
  readonly format: number;
  readonly host: string;
  /** This is the replica's process on that host. */
  readonly pid: number;
  readonly seenAt: Date;
}

export interface Heartbeat extends Omit<Replica, 'seenAt'> {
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
SELECT id, release, format, host, pid, seen_at AS "seenAt"
FROM replica
WHERE ${IS_ALIVE}
ORDER BY host, pid`,
};

export const listReplicas = returningRows<Replica>(LIST_REPLICAS);

/** Scans the table too. */
export const LIST_REPLICAS_BY_HOLD: Statement = {
  name: 'list_replicas_by_hold',
  text: `
SELECT id, release, format, host, pid, seen_at AS "seenAt"
FROM replica
WHERE ${IS_ALIVE} AND is_held = $1::boolean
ORDER BY host, pid`,
};

export const listReplicasByHold = returningRows<Replica, [isHeld: boolean]>(LIST_REPLICAS_BY_HOLD);

/** Tells whether the replica has recorded a heartbeat since `before` was listed. */
export function isNewHeartbeat({ id, seenAt }: Replica, before: readonly Replica[]): boolean {
  return !before.some((each) => each.id === id && each.seenAt >= seenAt);
}

/**
 * Waits until one of the replicas records another heartbeat, or all count as dead. A single heartbeat proves nothing, because a
 * backup has those of its time, and a replica that was killed leaves its last.
 * @param seen the result of `list` just now
 * @returns the listed replicas if one is alive, and otherwise none
 */
export async function waitForHeartbeat(
  seen: readonly Replica[],
  list: () => Promise<readonly Replica[]>,
): Promise<readonly Replica[]> {
  // A heartbeat from another server's clock may lie in the future, so the wait has a limit of its own.
  const endsAt = performance.now() + ALIVE_MS;
  let listed = seen;
  while (listed.length > 0 && performance.now() < endsAt) {
    await sleep(PROBE_INTERVAL_MS);
    listed = await list();
    if (listed.some((replica) => isNewHeartbeat(replica, seen))) return listed;
  }
  return [];
}

/** Returns a string such as `0.9.0 on web-1 (pid 7)`. */
export function describeReplica({ release, host, pid }: Replica): string {
  return `${release} on ${host} (pid ${pid})`;
}
