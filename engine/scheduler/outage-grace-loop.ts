/**
 * Learns the database's outage grace and, while there is one, records the heartbeat whose gaps are outages. A replica without
 * the setting takes part too, because it would otherwise hand out the tasks that the others keep for their workers.
 */
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { Database } from '../store/driver/database.ts';
import { HEARTBEAT_MS } from '../store/format/replicas.ts';
import { readOutageGrace, recordSharedHeartbeat, type OutageGrace } from '../store/tasks/outage-grace.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel, isOutage } from './refusal.ts';

/** The beginning of an outage is known this exactly. */
const SHARED_HEARTBEAT_MS = 1_000;
const GRACE_CHANGED = 'sutra_outage_grace';

/** @param wantedMs this replica's setting, which is zero for no grace */
export function createOutageGraceLoop(database: Database, wantedMs: number, log: Log): Service {
  let known: OutageGrace | undefined;
  const pass = async (): Promise<number> => {
    if ((known?.graceMs ?? 0) === 0) known = await readOutageGrace(database);
    database.outageGraceMs = Math.max(wantedMs, known?.graceMs ?? 0);
    if (database.outageGraceMs === 0) return HEARTBEAT_MS;
    const before = known;
    known = await recordSharedHeartbeat(database, wantedMs);
    if (known !== undefined && known.endedAt?.getTime() !== before?.endedAt?.getTime()) logOutage(known, log);
    if (known?.graceMs !== before?.graceMs) await database.notify(GRACE_CHANGED, '');
    return SHARED_HEARTBEAT_MS;
  };
  const onFailure = (error: unknown, failures = 1): void => {
    if (failures === 1 && !isOutage(error)) log.warn('heartbeat.failed', { cause: errorLabel(error) });
  };
  const loop = new WakeLoop({ pass, onFailure });
  return {
    start: async () => {
      database.outageGraceMs = wantedMs;
      await database.listen(GRACE_CHANGED, () => loop.wake());
      // A replica also starts on a database that takes no writes for now.
      const delayMs = await pass().catch(onFailure);
      await loop.start();
      loop.wakeIn(delayMs ?? SHARED_HEARTBEAT_MS);
    },
    stop: () => loop.stop(),
  };
}

function logOutage({ beganAt, endedAt, graceMs, lockCount }: OutageGrace, log: Log): void {
  log.warn('external-task.outage-grace', {
    outageMs: Number(endedAt) - Number(beganAt),
    graceMs,
    lockCount,
    notice: 'no replica could write to the database for a while, so workers get more time for their locks',
  });
}
