/** Releases the row locks of a frozen or cut-off replica where PostgreSQL would not. Every replica runs it. */
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { Database } from '../store/driver/database.ts';
import { endStalledSessions } from '../store/maintenance/stalled-sessions.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel, isOutage } from './refusal.ts';

/** The loop checks at this interval, so a frozen replica's locks outlast the timeout by at most this much. It is a guess. */
const INTERVAL_MS = 2_000;

export function createStalledSessionLoop(database: Database, log: Log): Service {
  return new WakeLoop({
    firstDelayMs: database.kind === 'postgresql' ? INTERVAL_MS : undefined,
    pass: async () => {
      const pids = await endStalledSessions(database);
      if (pids.length > 0) log.warn('database.stalled-sessions-ended', { pids });
      return INTERVAL_MS;
    },
    onFailure: (error, failures) => {
      if (failures === 1 && !isOutage(error))
        log.warn('database.stalled-sessions-unchecked', { cause: errorLabel(error) });
    },
  });
}
