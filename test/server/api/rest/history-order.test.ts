import assert from 'node:assert/strict';
import { it } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';

for (const target of anyDatabase()) {
  it('a history keeps its turns in order if the transaction of a later turn began first', async (test) => {
    const database = await target.open();
    const engine = await TestEngine.start({ database });
    test.after(() => engine.stop());
    await engine.deploy({
      'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
      'channels.yaml': 'channels: [{ name: work, transport: pull }]',
      'flows/order.yaml': 'steps: [{ call: work }]',
    });
    const { instanceId } = (await engine.post('/sutra/processes/order/start', {})).body;
    await engine.complete(await engine.fetchTask('work'), {});
    await database.knex.raw("UPDATE history SET at = at - interval '1 hour' WHERE turn = 2");
    for (const [order, expected] of Object.entries({ oldest: [1, 2], newest: [2, 1] })) {
      const { entries } = (await engine.get(`/sutra/instances/${instanceId}/history?order=${order}`)).body;
      assert.deepEqual([...new Set(entries.flatMap(({ turn }) => turn ?? []))], expected);
    }
  });
}
