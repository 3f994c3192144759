/**
 * The law of changes: without a finding, every sender that worked still works, every message finds the instance that it found before,
 * and nothing starts twice. A safe change has no finding. `run.ts` tries many more changes.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { hasFewerRuns } from '../../support/enough-runs.ts';
import { Judge } from './judge.ts';
import { campaign, plainTrial, randomTrial } from './trials.ts';
import { CHANGES } from './versions.ts';

const seed = process.env['SUTRA_TEST_SEED'] ?? '1';
const changeOf = (title) => CHANGES.find((change) => change.title === title);

for (const target of anyDatabase()) {
  describe(`the law of changes, ${target.name}`, () => {
    const judge = new Judge();
    let made;
    before(async () => {
      made = await target.createInProcess();
      await judge.start(await made.open());
    });
    after(async () => {
      await judge.stop();
      await made.drop();
    });

    it('sees the harm of a moved path, and none after a migration to a renamed key or a shorter deadline', async () => {
      const { counts, reports } = await campaign(judge, [
        plainTrial(changeOf('keyName: orderId > orderNo'), 'migrated'),
        plainTrial(changeOf('orders.path: own > moved'), 'idle'),
        plainTrial(changeOf('deadline: long > short'), 'migrated'),
      ]);
      assert.deepEqual(reports, []);
      assert.deepEqual(counts, {
        'reported and harmless': 1,
        'reported and harmful': 1,
        'silent and harmless': 1,
      });
    });

    it('reports a key that is too long, the input of a called flow, another reply, a needed field and a later wait', async () => {
      const trials = [
        ['secondKey: none > of an optional field', {}],
        ['secondKey: none > of an optional field', { 'orders.schema': 'none' }],
        ['secondKey: none > guarded', { 'orders.schema': 'none' }],
        ['refundInputs: price > required', { refundCaller: 'own flow' }],
        ['quoteBody: usual > renamed', {}],
        ['quoteStep: none > computes', {}],
        ['holdStep: none > waits', {}],
        ['holdStep: none > waits without a queue', {}],
        ['holdStep: waits > waits without a queue', {}],
      ].map(([title, others]) => plainTrial(changeOf(title), 'idle', others));
      const { counts, reports } = await campaign(judge, trials);
      assert.deepEqual(reports, []);
      assert.deepEqual(counts, { 'reported and harmful': 7, 'silent and harmless': 2 });
    });

    it('holds for random changes to random packages', async () => {
      const trials = Array.from({ length: hasFewerRuns ? 3 : 30 }, (_, index) => randomTrial(seed, index));
      assert.deepEqual((await campaign(judge, trials)).reports, []);
    });
  });
}
