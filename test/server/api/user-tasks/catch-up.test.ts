/** The order in which the open tasks of release 0.1.0 enter the list. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { postgresqlOnly } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { ASK, list, open, packageOf, storeAsReleased } from './fixture.ts';

for (const target of postgresqlOnly()) {
  describe(`user tasks of release 0.1.0 on ${target.name}`, () => {
    test('are listed in the order of their instances, also when the oldest is locked for a moment', async (t) => {
      const stored = await target.create();
      const database = await stored.open();
      let engine = await TestEngine.start({ database: await stored.open() });
      t.after(async () => {
        await Promise.all([engine.stop(), database.close()]);
        await stored.drop();
      });
      await engine.deploy(packageOf('old', { 'flows/old.yaml': ASK }));
      const oldest = await open(engine, 'old', { assignee: 'ann' });
      await open(engine, 'old', { assignee: 'bob' });
      await engine.stop();
      await storeAsReleased(database, 'old');

      await database.knex.transaction(async (transaction) => {
        await transaction.raw('SELECT FROM instance WHERE id = ? FOR UPDATE', [oldest.instanceId]);
        engine = await TestEngine.start({ database: await stored.open() });
        await eventually(async () =>
          /^sutra_batch_turns_count [1-9]/m.test((await engine.get('/metrics')).body),
        );
      });
      await eventually(async () => (await list(engine)).length === 2);
      assert.deepEqual(
        (await list(engine)).map(({ assignee }) => assignee),
        ['ann', 'bob'],
      );
    });
  });
}
