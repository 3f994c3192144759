/** Doorbells of two replicas on one PostgreSQL database. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { TaskNotifier } from '../../../channels/pull/dispatch/notifier.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';

for (const target of postgresqlOnly()) {
  describe('notifications of parked tasks', { timeout: 30_000 }, () => {
    let database: Database;
    before(async () => {
      database = await target.open();
    });
    after(() => database.close());

    async function withNotifiers(
      heard: (counts: ReadonlyMap<string, number>) => void,
      use: (here: TaskNotifier) => Promise<void>,
    ): Promise<void> {
      const notifier = (replicaId: string, hear: typeof heard): TaskNotifier =>
        new TaskNotifier({ database, replicaId, onNotification: hear, log: silentLog });
      const here = notifier('here', () => assert.fail('a replica hears itself (B3)'));
      const there = notifier('there', heard);
      await Promise.all([here.start(), there.start()]);
      try {
        await use(here);
      } finally {
        await Promise.all([here.stop(), there.stop()]);
      }
    }

    test('notifications that follow each other are added up into fewer and fewer notifications (B1)', async () => {
      const heard: number[] = [];
      let total = 0;
      await withNotifiers(
        (counts) => {
          heard.push(counts.get('score') ?? 0);
          total += counts.get('score') ?? 0;
        },
        async (here) => {
          for (let notification = 0; notification < 100; notification += 1) {
            here.notify('score', 1);
            await pause(1);
          }
          await eventually(() => total === 100);
        },
      );
      assert.equal(heard[0], 1, 'the first leaves at once');
      assert.ok(Math.max(...heard) > 10, `later ones carry more: ${heard.join(' ')}`);
    });

    test('each of two notifications with a pause between leaves at once', async () => {
      const heard: number[] = [];
      await withNotifiers(
        (counts) => heard.push(counts.get('score') ?? 0),
        async (here) => {
          for (const count of [3, 4]) {
            here.notify('score', count);
            await eventually(() => heard.at(-1) === count);
            await pause(50);
          }
        },
      );
      assert.deepEqual(heard, [3, 4]);
    });
  });
}
