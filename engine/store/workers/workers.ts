/**
 * Registered workers, and their locks.
 *
 * - A registered worker gets a lock only in a transaction that holds its row. A revocation takes the same row.
 * - Locks are counted in a statement after the one that takes the row. One statement would count from a snapshot that is
 *   older than its row lock, and two replicas could both see room.
 * - Only `last_contact_at` and `revoked_at` of a row ever change.
 */
import type { Connection, Statement } from '../driver/database.ts';
import { returningFirst, returningIds } from '../driver/returning.ts';
import { isLockedBy } from './registration-id.ts';
import type { Capability } from './releases.ts';

export interface NewRegistration {
  readonly id: string;
  readonly name: string | null;
  /** There is no principal if authentication was off. */
  readonly principalId: string | null;
  readonly releaseId: string;
  /** A null tenant or module stands for any. */
  readonly tenant: string | null;
  readonly module: string | null;
  readonly channels: readonly string[];
  readonly capacity: number;
}

/** A registration, with the parts of its release that decide what it may do. */
export interface Registration extends NewRegistration {
  readonly releaseDigest: string;
  readonly capabilities: readonly Capability[];
}

/** Uses `worker_release_pkey`. The release is locked, so its withdrawal either sees this worker or prevents it. */
export const INSERT_WORKER: Statement = {
  name: 'insert_worker',
  text: `
INSERT INTO worker (id, name, principal_id, release_id, tenant, module, channels, capacity)
SELECT $1::uuid, $2::text, $3::text, r.id, $5::text, $6::text, $7::text[], $8::integer
FROM worker_release AS r
WHERE r.id = $4::uuid
  AND r.withdrawn_at IS NULL
FOR SHARE
RETURNING id`,
};

/** Returns false if the release was withdrawn. */
export async function insertWorker(connection: Connection, worker: NewRegistration): Promise<boolean> {
  const { id, name, principalId, releaseId, tenant, module, channels, capacity } = worker;
  const values = [id, name, principalId, releaseId, tenant, module, channels, capacity];
  return (await connection.run(INSERT_WORKER, values)).length > 0;
}

/** Uses `worker_pkey`. Notes the contact at most every ten seconds, and never waits for a claim. */
export const TOUCH_WORKER: Statement = {
  name: 'touch_worker',
  text: `
WITH touched AS (
  UPDATE worker
  SET last_contact_at = now()
  WHERE id = (
    SELECT id
    FROM worker
    WHERE id = $1::uuid
      AND revoked_at IS NULL
      AND last_contact_at < now() - interval '10 seconds'
    FOR UPDATE SKIP LOCKED)
)
SELECT w.id, w.name, w.principal_id AS "principalId", w.release_id AS "releaseId", w.tenant, w.module, w.channels,
  w.capacity, r.digest AS "releaseDigest", r.capabilities
FROM worker AS w
JOIN worker_release AS r ON r.id = w.release_id
WHERE w.id = $1::uuid
  AND w.revoked_at IS NULL`,
};

/** Returns null if the worker is unknown or revoked. */
export const touchWorker = returningFirst<Registration, [id: string]>(TOUCH_WORKER);

const lockingWorkers = (locking: string): string => `
SELECT id
FROM worker
WHERE id = ANY ($1::uuid[])
${locking}`;

/** Uses `worker_pkey`. It skips locked workers, so that one row does not delay the dispatcher's other fetches. */
export const TRY_LOCK_WORKERS: Statement = {
  name: 'try_lock_workers',
  text: lockingWorkers('FOR UPDATE SKIP LOCKED'),
};

/** Uses `worker_pkey`. */
export const LOCK_WORKERS: Statement = {
  name: 'lock_workers',
  text: lockingWorkers('ORDER BY id FOR UPDATE'),
};

/**
 * Uses `worker_pkey`, `external_task_worker`. A lock still counts for 100 ms after its end, because an extension that
 * began just before the end may commit just after it.
 */
export const COUNT_WORKER_LOCKS: Statement = {
  name: 'count_worker_locks',
  text: `
SELECT w.id, w.capacity, held.count AS "lockCount",
  (EXTRACT(EPOCH FROM held.first_end - now()) * 1000 + 100)::double precision AS "firstEndMs"
FROM worker AS w
CROSS JOIN LATERAL (
  SELECT count(*)::integer AS count, min(t.visible_at) AS first_end
  FROM external_task AS t
  WHERE ${isLockedBy('w.id::text')}
    AND t.visible_at > now() - interval '100 milliseconds'
    AND t.id IS DISTINCT FROM $2::uuid
) AS held
WHERE w.id = ANY ($1::uuid[])
  AND w.revoked_at IS NULL`,
};

export interface WorkerLoad {
  readonly id: string;
  readonly capacity: number;
  readonly lockCount: number;
  /** The first of the worker's locks stops counting after this time, which is null if it has none. */
  readonly firstEndMs: number | null;
}

/** Returns each worker's load by id, or `busy` if another transaction has its row. A revoked or unknown worker is absent. */
export async function tryLockWorkers(
  transaction: Connection,
  ids: readonly string[],
): Promise<ReadonlyMap<string, WorkerLoad | 'busy'>> {
  const [locked, loads] = await Promise.all([
    transaction.run<{ readonly id: string }>(TRY_LOCK_WORKERS, [ids]),
    transaction.run<WorkerLoad>(COUNT_WORKER_LOCKS, [ids, null]),
  ]);
  const ours = new Set(locked.map(({ id }) => id));
  return new Map(loads.map((load) => [load.id, ours.has(load.id) ? load : 'busy']));
}

/** Waits for the worker's row, and returns null if it is revoked or unknown. A lock on `exceptTaskId` is not counted. */
export async function lockWorker(
  transaction: Connection,
  id: string,
  exceptTaskId: string,
): Promise<WorkerLoad | null> {
  const [, [load]] = await Promise.all([
    transaction.run(LOCK_WORKERS, [[id]]),
    transaction.run<WorkerLoad>(COUNT_WORKER_LOCKS, [[id], exceptTaskId]),
  ]);
  return load ?? null;
}

/** Uses `worker_of_release`. */
export const WORKERS_OF_RELEASE: Statement = {
  name: 'workers_of_release',
  text: `
SELECT id
FROM worker
WHERE release_id = $1::uuid
  AND revoked_at IS NULL`,
};

/** Returns the ids of a release's workers that are not revoked. */
export const workersOfRelease = returningIds<[releaseId: string]>(WORKERS_OF_RELEASE);
