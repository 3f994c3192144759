/**
 * Fills new columns and tables for the rows that were stored before their migration, a small batch at a time.
 *
 * B1 The position is stored after each batch, so any replica goes on where a killed one stopped.
 * B2 Older replicas keep writing unfilled rows during an upgrade. So passes over the changed rows repeat until the format shuts them out.
 * B3 With nothing to fill, a loop costs one statement at its start.
 */
import { WakeLoop } from '../../base/wake-loop.ts';
import type { Service } from '../ports/service.ts';
import type { Database } from '../store/driver/database.ts';
import {
  advanceBackfill,
  listBackfills,
  takeBackfill,
  type BackfillPass,
  type FilledBatch,
} from '../store/format/backfills.ts';
import { finishFollowUp, type FollowUp } from '../store/format/follow-ups.ts';
import type { Log } from '../telemetry/observe.ts';
import { errorLabel } from './refusal.ts';

/** Fills the next rows of the pass. It may be called twice for the same rows. The signal aborts when the engine stops. */
export type Backfill = (pass: BackfillPass, signal: AbortSignal) => Promise<FilledBatch>;

/** The loop pauses between batches to leave the database to other work. The length is a guess. */
const PAUSE_MS = 20;

export interface BackfillLoop extends Service {
  /** Call it after adding a row to the table `backfill`. */
  wake(): void;
}

/** The keys of `backfills` are the names of their rows in the table `backfill`. */
export function createBackfillLoop(
  database: Database,
  backfills: ReadonlyMap<string, Backfill>,
  log: Log,
): BackfillLoop {
  const stopping = new AbortController();
  const loop = new WakeLoop({
    firstDelayMs: 0,
    pass: async () => {
      const pending = (await listBackfills(database)).filter(({ name }) => backfills.has(name));
      if (pending.length === 0) return null;
      const pass = await takeBackfill(database, [...backfills.keys()]);
      const fill = backfills.get(pass?.name ?? '');
      if (pass === null || fill === undefined)
        return Math.max(PAUSE_MS, Math.min(...pending.map(({ dueInMs }) => dueInMs)));
      await advanceBackfill(database, pass, await fill(pass, stopping.signal));
      return PAUSE_MS;
    },
    onFailure: (error, failures, delayMs) =>
      log.warn('backfill.failed', { cause: errorLabel(error), failures, delayMs }),
  });
  return {
    start: () => loop.start(),
    wake: () => loop.wake(),
    stop: () => {
      stopping.abort();
      return loop.stop();
    },
  };
}

/**
 * What a migration has left for afterwards is a backfill of a single batch. It has a loop of its own, because building an index
 * can take hours, and waits for every older transaction.
 */
export function createFollowUpLoop(database: Database, followUps: readonly FollowUp[], log: Log): Service {
  const backfillOf =
    (followUp: FollowUp): Backfill =>
    async (_pass, signal) => ({
      lastId: null,
      isWhole: (await finishFollowUp(database, followUp, log, signal)) === 'done',
    });
  return createBackfillLoop(database, new Map(followUps.map((each) => [each.name, backfillOf(each)])), log);
}
