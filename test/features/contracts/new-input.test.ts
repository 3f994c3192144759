/** An operator corrects a variable, and retries a task with its input evaluated again. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { codeOf, stages } from './stage.ts';

const PAY = { call: '$a', id: 'pay', input: { iban: '=order.iban' }, output: 'paid', timeout: 'PT1H' };

for (const target of testDatabases()) {
  describe(`a retry with a new input on ${target.name}`, () => {
    const deploy = stages(target);
    const renew = (stage, task) => stage.engine.call('POST', `/admin/external-tasks/${task.id}/renew`);
    const correct = (stage, id, iban) =>
      stage.engine.post(`/sutra/instances/${id}/variables`, { variables: { order: { iban } } });

    for (const [name, options] of [
      ['a plain task', null],
      ['a task that has suspended its instance', { effect: 'once', 'on-terminal': 'suspend' }],
    ] as const) {
      it(`replaces ${name}, under a new key`, async () => {
        const stage = await deploy({ a: options }, [PAY]);
        const id = await stage.start({ iban: 'bad' });
        const first = await stage.take();
        assert.equal(codeOf(await renew(stage, first)), '409 EXTERNAL_TASK.NOT_TERMINAL');
        await stage.fail(first, 'failed', { retries: 0 });
        await correct(stage, id, 'good');
        assert.equal(codeOf(await renew(stage, first)), '200 REPLACED');
        assert.deepEqual([await stage.status(id), await stage.incidents(id)], ['running', []]);
        assert.equal((await renew(stage, first)).status, 404);
        const second = await stage.take();
        assert.deepEqual([first.body, second.body], [{ iban: 'bad' }, { iban: 'good' }]);
        assert.notEqual(second.idempotencyKey, first.idempotencyKey);
        assert.deepEqual(await stage.poll('a'), []);
        await stage.complete(second, { ok: true });
        assert.deepEqual(
          [await stage.status(id), (await stage.variables(id)).paid],
          ['completed', { ok: true }],
        );
      });
    }

    it('keeps the old task if the new input breaks the schema', async () => {
      const stage = await deploy({ a: { input: 'urn:in' } }, [PAY], {
        in: { properties: { iban: { type: 'string' } } },
      });
      const id = await stage.start({ iban: 'bad' });
      const task = await stage.take();
      await stage.fail(task, 'failed', { retries: 0 });
      await correct(stage, id, 7);
      const refused = await renew(stage, task);
      assert.match(refused.body.detail, /refused the new input: .*iban/);
      assert.deepEqual([(await stage.task(task)).state, (await stage.incidents(id)).length], ['failed', 1]);
    });

    it('undoes the replacement, and not the task that failed', async () => {
      const steps = [
        { ...PAY, compensate: [{ call: '$refund', input: { paid: '=paid' } }] },
        { compensate: 'all' },
      ];
      const stage = await deploy({ a: null, refund: null }, steps);
      const id = await stage.start({ iban: 'bad' });
      const first = await stage.take();
      await stage.fail(first, 'failed', { retries: 0 });
      await renew(stage, first);
      await stage.complete(await stage.take(), { n: 2 });
      const refund = await stage.take('refund');
      await stage.complete(refund);
      assert.deepEqual(
        [refund.body, await stage.poll('refund'), await stage.status(id)],
        [{ paid: { n: 2 } }, [], 'completed'],
      );
    });
  });
}
