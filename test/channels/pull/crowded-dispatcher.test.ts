/** The dispatcher's use of `wait-length.ts`, on a clock that the test sets. */
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { after, before, describe, test } from 'node:test';
import { setImmediate as nextRound } from 'node:timers/promises';
import { TaskDispatcher } from '../../../channels/pull/dispatch/dispatcher.ts';
import {
  ALIGNMENT_MS,
  MIN_ALIGNED_FETCHES,
  LONG_WAIT_MS,
} from '../../../channels/pull/dispatch/wait-length.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { silentLog, silentMeter } from '../../../engine/telemetry/observe.ts';
import { anyDatabase } from '../../support/database.ts';

const never = new AbortController().signal;
setMaxListeners(0, never);

/** When the fetches arrive: so long after a beat. */
const OFF_BEAT_MS = 100;

for (const target of anyDatabase()) {
  describe(`a crowded dispatcher on ${target.name}`, () => {
    let database: Database;
    before(async () => {
      database = await target.open();
    });
    after(() => database.close());

    test('who joins a crowd waits until the last beat; those before wait as long as they asked', async (context) => {
      context.mock.method(performance, 'now', () => ALIGNMENT_MS + OFF_BEAT_MS);
      context.mock.timers.enable({ apis: ['setTimeout'] });
      syncBuiltinESMExports();
      // No channel is live, so nothing but its timer ends a wait.
      const dispatcher = new TaskDispatcher({
        ...{ database, defaultLockDurationMs: 1_000 },
        ...{ replicaId: 'here', meter: silentMeter, log: silentLog },
      });
      try {
        const demand = {
          access: { scope: null },
          workerId: 'w',
          channels: ['score'],
          maxTasks: 1,
          lockDurationMs: null,
        };
        const answers = Array.from({ length: MIN_ALIGNED_FETCHES + 3 }, () =>
          dispatcher.fetch({ ...demand, waitMs: LONG_WAIT_MS }, never),
        );
        await nextRound();
        await nextRound();
        const waitingCounts = [LONG_WAIT_MS - OFF_BEAT_MS - 1, 1, OFF_BEAT_MS - 1, 1].map((stepMs) => {
          context.mock.timers.tick(stepMs);
          return dispatcher.waitingCount;
        });
        assert.deepEqual(waitingCounts, [
          MIN_ALIGNED_FETCHES + 3,
          MIN_ALIGNED_FETCHES,
          MIN_ALIGNED_FETCHES,
          0,
        ]);
        assert.deepEqual((await Promise.all(answers)).flat(), []);
      } finally {
        context.mock.timers.reset();
        syncBuiltinESMExports();
        await dispatcher.stop();
      }
    });
  });
}
