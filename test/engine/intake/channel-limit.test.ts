import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const WORK = 'name: work, transport: pull';
const order = 'steps: [{ start: in }, { call: work }]';

for (const target of testDatabases()) {
  describe(`max-concurrent-instances on ${target.name}`, () => {
    async function engineOf(t, files) {
      const engine = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT1S' },
      });
      t.after(() => engine.stop());
      await engine.deploy(files);
      return engine;
    }

    it('admits as many of the messages that race as there are places', async (t) => {
      const channel =
        "name: in, transport: http, bind: 'POST /in', ack-mode: on-persist, max-concurrent-instances: 5";
      const engine = await engineOf(t, flowPackage([channel, WORK], { order }));
      const post = (key) => engine.post('/in', {}, { 'idempotency-key': `k${key}` });
      const answers = await Promise.all(Array.from({ length: 120 }, (_, key) => post(key)));
      const taken = answers.flatMap(({ status }, key) => (status === 202 ? [key] : []));
      assert.equal(taken.length, 5);
      const full = await post('more');
      assert.deepEqual(
        [full.status, full.body.code, full.headers.has('retry-after')],
        [429, 'SUTRA.INBOUND.CHANNEL_FULL', true],
      );
      assert.equal((await post(taken[0])).body.duplicate, true);
      await engine.post(`/sutra/instances/${answers[taken[0]].body.instanceId}/cancel`, {});
      await engine.complete(await engine.fetchTask('work'), {});
      assert.deepEqual(
        [(await post('more')).status, (await post('a')).status, (await post('b')).status],
        [202, 202, 429],
      );
    });

    it('keeps a local message until there is a place', async (t) => {
      const fan = 'steps: [{ send: in }, { send: in, id: again }]';
      const engine = await engineOf(
        t,
        flowPackage(['name: in, transport: local, max-concurrent-instances: 1', WORK], { order, fan }),
      );
      await engine.post('/sutra/processes/fan/start', {});
      await eventually(async () =>
        (await engine.get('/sutra/deliveries')).body.deliveries.some(({ lastError }) =>
          /CHANNEL_FULL/.test(lastError),
        ),
      );
      for (const _ of [1, 2]) {
        const tasks = await engine.fetchTasks('work');
        assert.equal(tasks.length, 1);
        await engine.complete(tasks[0], {});
      }
    });
  });
}
