/** A registered worker never holds more unexpired locks than its capacity. This file covers claims and locks by id. */
import type { Connection, Database } from '../../../engine/store/driver/database.ts';
import { isRegistrationId } from '../../../engine/store/workers/registration-id.ts';
import { lockWorker, tryLockWorkers, type WorkerLoad } from '../../../engine/store/workers/workers.ts';
import type { Gate, Stop } from '../dispatch/gates.ts';
import type { WaitingFetch } from '../dispatch/waiting-fetches.ts';
import { workerError, workerRevoked } from './codes.ts';

/** The retry delay while another replica has locked the worker's row. It is a guess at the time of one claim. */
const BUSY_DELAY_MS = 20;

export const capacityGate: Gate = {
  concerns: ({ workerId }) => isRegistrationId(workerId),
  enter: async (transaction, fetches) => {
    const loads = await tryLockWorkers(transaction, [...new Set(fetches.map(({ workerId }) => workerId))]);
    const given = new Map<string, number>();
    const allowed = new Map<WaitingFetch, number | Stop>();
    for (const fetch of fetches) {
      const before = given.get(fetch.workerId) ?? 0;
      const allowance = allow(fetch, loads.get(fetch.workerId), before);
      if (typeof allowance === 'number') given.set(fetch.workerId, before + allowance);
      allowed.set(fetch, allowance);
    }
    return { allowed };
  },
};

/** @param given the room that older fetches of the same worker have in this claim */
function allow(
  { workerId: key, maxTasks }: WaitingFetch,
  load: WorkerLoad | 'busy' | undefined,
  given: number,
): number | Stop {
  if (load === undefined) return { kind: 'refused', error: workerRevoked(key) };
  if (load === 'busy') return { kind: 'closed', key, forMs: BUSY_DELAY_MS };
  const room = load.capacity - load.lockCount - given;
  if (room > 0) return Math.min(room, maxTasks);
  // The older fetches may leave their room unused, so this one is in the next claim.
  return { kind: 'closed', key, forMs: given > 0 ? 0 : (load.firstEndMs ?? Infinity) };
}

/** Runs `lock` while the worker has room for this task. @throws EngineError SUTRA.WORKER.REVOKED, FULL */
export function withinCapacity<Locked>(
  database: Database,
  workerId: string,
  taskId: string,
  lock: (connection: Connection) => Promise<Locked>,
): Promise<Locked> {
  if (!isRegistrationId(workerId)) return lock(database);
  return database.transaction(async (transaction) => {
    const load = await lockWorker(transaction, workerId, taskId);
    if (load === null) throw workerRevoked(workerId);
    if (load.lockCount < load.capacity) return lock(transaction);
    const message = `Worker ${workerId} holds ${load.lockCount} locks, which is its capacity.`;
    throw workerError('SUTRA.WORKER.FULL', message, { limit: load.capacity });
  });
}
