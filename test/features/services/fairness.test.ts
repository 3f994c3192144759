/** With `fairness-key`, the keys of a channel take turns. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import fc from 'fast-check';
import { TaskDispatcher } from '../../../channels/pull/dispatch/dispatcher.ts';
import { silentLog, silentMeter } from '../../../engine/telemetry/observe.ts';
import { clearTasks, seedTasks } from '../../channels/pull/parked-tasks.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { servicePackage, stage } from './stage.ts';

const never = new AbortController().signal;

for (const target of testDatabases()) {
  describe(`fair queues on ${target.name}`, { timeout: 120_000 }, () => {
    let database;
    before(async () => {
      database = await target.open();
    });
    after(() => database.close());

    /** Runs `use` with a function that fetches, and answers the keys of the tasks. */
    async function withQueue(use) {
      await clearTasks(database);
      const options = { database, defaultLockDurationMs: 600_000, replicaId: 'here' };
      const dispatcher = new TaskDispatcher({ ...options, meter: silentMeter, log: silentLog });
      const endpoint = { name: 'score', tenant: 'acme', module: 'scoring', isFair: true };
      dispatcher.bind(['dep-1', 'dep-2'].map((deploymentId) => ({ ...endpoint, deploymentId })));
      const demand = {
        workerId: 'w',
        channels: ['score'],
        access: { scope: null },
        lockDurationMs: null,
        waitMs: 0,
      };
      try {
        await use(async (maxTasks) =>
          (await dispatcher.fetch({ ...demand, maxTasks }, never)).map(({ headers }) => headers.key),
        );
      } finally {
        await dispatcher.stop();
      }
    }
    const park = (key, count, more = {}) =>
      seedTasks(database, { count, policy: { fairnessKey: key }, headers: { key }, ...more });

    test('no key is served twice while another one waits, in any sizes of fetches, and every task is handed out', async () => {
      const backlog = fc.array(fc.tuple(fc.integer({ min: 1, max: 9 }), fc.constantFrom('dep-1', 'dep-2')), {
        minLength: 1,
        maxLength: 6,
      });
      const sizes = fc.array(fc.integer({ min: 1, max: 8 }), { minLength: 1, maxLength: 4 });
      const property = fc.asyncProperty(backlog, sizes, (keys, maxTasks) =>
        withQueue(async (fetch) => {
          for (const [index, [count, deploymentId]] of keys.entries())
            await park(`k${index}`, count, { deploymentId });
          const served = keys.map(() => 0);
          const waiting = () => served.filter((count, index) => count < keys[index][0]);
          for (let turn = 0; waiting().length > 0; turn += 1) {
            const left = keys.reduce((sum, [count], index) => sum + count - served[index], 0);
            const wanted = maxTasks[turn % maxTasks.length];
            const fetched = await fetch(wanted);
            assert.equal(fetched.length, Math.min(wanted, left));
            for (const key of fetched) served[Number(key.slice(1))] += 1;
            assert.ok(Math.max(...served) - Math.min(...waiting()) <= 1, `${served} of ${keys}`);
          }
        }),
      );
      await fc.assert(property, { numRuns: target.name === 'postgresql' ? 25 : 5 });
    });

    const many = target.name === 'postgresql' ? 100_000 : 2_000;
    test(`one customer's ${many} tasks delay another's single task by one round at most`, () =>
      withQueue(async (fetch) => {
        await park('m', many, { visibleInMs: -60_000 });
        assert.deepEqual(await fetch(3), ['m', 'm', 'm']);
        for (const key of ['a', 'z']) {
          await park(key, 1);
          assert.deepEqual([...(await fetch(1)), ...(await fetch(1))].sort(), [key, 'm'].sort());
        }
        assert.equal((await fetch(500)).length, 128);
      }));

    test('priority goes before turns, delayed tasks take no turn, and a task without a key is not forgotten', () =>
      withQueue(async (fetch) => {
        await seedTasks(database, { headers: { key: 'none' } });
        await park('a', 1);
        await park('b', 2, { priority: 1 });
        await park('c', 1, { visibleInMs: 60_000 });
        assert.deepEqual(await fetch(2), ['b', 'b']);
        assert.deepEqual(await fetch(9), ['none', 'a']);
      }));

    test('the key is evaluated over the request, also behind a gate, and a missing key fails the element', async (t) => {
      await clearTasks(database);
      const engine = await TestEngine.start({ database });
      t.after(() => engine.stop());
      const fair = { fair: { 'fairness-key': 'payload.order.customer' } };
      const it = await stage(engine, 'fair', fair, { fair: { 'max-concurrent': 1 } });
      await it.park(4, 'fair', { customer: 'big' });
      await engine.deploy(servicePackage('fair', fair, { fair: { 'max-concurrent': 1 } }, '2.0.0'));
      await it.park(1, 'fair', { customer: 7 });
      const customers = [];
      for (let count = 0; count < 2; count += 1) {
        const [task] = await it.poll();
        customers.push(task.body.order.customer);
        await engine.complete(task, {});
      }
      assert.deepEqual(customers.sort(), [7, 'big']);
      const { instanceId } = (await engine.post('/in/fair/0', {})).body;
      assert.equal((await engine.ended(instanceId)).failure.code, 'SUTRA.CORE.FAIRNESS_KEY_INVALID');
    });
  });
}
