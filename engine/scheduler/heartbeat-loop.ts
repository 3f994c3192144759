/** Tells the database that this replica is alive and which formats it reads, checks the database's format, and learns its time. */
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { databaseNowMs } from '../../base/database-time.ts';
import { EngineError } from '../../base/engine-error.ts';
import { packageVersion } from '../../base/package-version.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { Database } from '../store/driver/database.ts';
import { NEWEST_FORMAT } from '../store/driver/session-settings.ts';
import { readFormat } from '../store/format/format.ts';
import { forgetReplica, HEARTBEAT_MS, recordHeartbeat } from '../store/format/replicas.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel, isOutage } from './refusal.ts';

/** A smaller difference between the clocks is not worth a warning. The value is a guess. */
const REPORTED_DIFFERENCE_MS = 5_000;
const CLOCK_NOTICE =
  "The clocks of this machine and of the database differ. Locks and timers go by the database's. Access tokens, " +
  "signed requests and certificates go by this machine's, and may be refused. Correct the clock that is wrong";

/** @param onShutOut called if the format has risen past this replica's, as it may while the replica is frozen or cut off */
export function createHeartbeatLoop(
  database: Database,
  isHeld: boolean,
  onShutOut: () => void,
  log: Log,
): Service {
  const release = packageVersion();
  const self = {
    id: randomUUID(),
    host: hostname(),
    pid: process.pid,
    release,
    format: NEWEST_FORMAT,
    isHeld,
  };
  let isRecorded = false;
  let isClockReported = false;
  const beat = async (): Promise<number> => {
    isRecorded = false;
    await readFormat(database);
    // The embedded database has no other replica to tell.
    if (database.kind === 'postgresql') isRecorded = await recordHeartbeat(database, self).then(() => true);
    const aheadMs = Date.now() - databaseNowMs();
    const differs = Math.abs(aheadMs) > REPORTED_DIFFERENCE_MS;
    if (differs && !isClockReported) log.warn('database.clock-differs', { aheadMs, notice: CLOCK_NOTICE });
    isClockReported = differs;
    return HEARTBEAT_MS;
  };
  const onFailure = (error: unknown, failures = 1): void => {
    if (error instanceof EngineError && error.code === 'SUTRA.STORE.FORMAT_UNKNOWN') {
      log.error('database.format-unknown', { notice: error.message });
      onShutOut();
    } else if (failures === 1 && !isOutage(error)) log.warn('heartbeat.failed', { cause: errorLabel(error) });
  };
  const loop = new WakeLoop({ pass: beat, onFailure });
  return {
    start: async () => {
      // A replica also starts on a database that takes no writes for now.
      await beat().catch(onFailure);
      await loop.start();
      loop.wakeIn(HEARTBEAT_MS);
    },
    stop: async () => {
      await loop.stop();
      if (isRecorded) await forgetReplica(database, self.id).catch(onFailure);
      isRecorded = false;
    },
  };
}
