/** Runs a transaction that needs locks behind which live work would queue. It never waits long for one, but lets go and tries again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { causeOf, codeOf } from './driver/connection-errors.ts';
import type { Connection, Database } from './driver/database.ts';
import { SET_SETTINGS } from './driver/session-settings.ts';

/** The wait is far below the default `deadlock_timeout`, so no replica's transaction is aborted. The pause is a guess. */
const LOCK_WAIT_MS = 200;
const RETRY_PAUSE_MS = 300;

const LOCK_NOT_AVAILABLE = '55P03';

export interface Patience {
  /** No try begins after this time of `performance.now()`, except the first. */
  readonly until: number;
  readonly refusal: () => Error;
}

export async function withShortWaits<Result>(
  database: Pick<Database, 'transaction'>,
  { until, refusal }: Patience,
  work: (transaction: Connection) => Promise<Result>,
): Promise<Result> {
  do {
    try {
      return await database.transaction(async (transaction) => {
        await transaction.run(SET_SETTINGS, [['lock_timeout'], [String(LOCK_WAIT_MS)], true]);
        return work(transaction);
      });
    } catch (error) {
      if (codeOf(causeOf(error)) !== LOCK_NOT_AVAILABLE) throw error;
    }
    await sleep(RETRY_PAUSE_MS);
  } while (performance.now() < until);
  throw refusal();
}
