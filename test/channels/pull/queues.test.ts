/** Two tenants have channels of the same names; fetches with a scope get only their own tenant's tasks. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, afterEach, before, beforeEach, describe, test } from 'node:test';
import { TaskDispatcher } from '../../../channels/pull/dispatch/dispatcher.ts';
import { HandOff } from '../../../channels/pull/dispatch/hand-off.ts';
import { silentLog, silentMeter } from '../../../engine/telemetry/observe.ts';
import { testDatabases } from '../../support/database.ts';
import { clearTasks, counted, seedTasks } from './parked-tasks.ts';

const LONG_MS = 60_000;
const never = new AbortController().signal;
const endpoint = (tenant, name = 'score') => ({ name, tenant, module: 'orders', deploymentId: tenant });
const scopeOf = (tenant, channels = null) => [{ tenant, module: null, channels }];
const ownersOf = (tasks) => tasks.map(({ deploymentId }) => deploymentId);

for (const target of testDatabases()) {
  describe(`queues on ${target.name}`, { timeout: 60_000 }, () => {
    let real, view, dispatcher;
    const options = { defaultLockDurationMs: LONG_MS, meter: silentMeter };
    const open = (replicaId, database) => {
      const opened = new TaskDispatcher({
        database,
        replicaId,
        log: silentLog,
        tickMs: LONG_MS,
        ...options,
      });
      opened.bind([endpoint('a'), endpoint('b'), endpoint('a', 'mail')]);
      return opened;
    };
    before(async () => {
      real = await target.open();
    });
    after(() => real.close());
    beforeEach(() => {
      view = counted(real);
      dispatcher = open('here', view.database);
    });
    afterEach(async () => {
      await dispatcher.stop();
      await clearTasks(real);
    });

    const fetch = (scope, demand = {}, at = dispatcher) =>
      at.fetch(
        {
          workerId: 'w',
          channels: ['score'],
          access: { scope },
          maxTasks: 9,
          lockDurationMs: null,
          waitMs: LONG_MS,
          ...demand,
        },
        never,
      );

    async function park(tenant, at = dispatcher) {
      const row = {
        ...{
          id: randomUUID(),
          instanceId: randomUUID(),
          deploymentId: tenant,
          tenant,
          module: 'orders',
          version: '1',
        },
        ...{ channel: 'score', processId: 'p', elementId: 'e', idempotencyKey: 'k', expectsAnswer: true },
        ...{ headers: {}, contentType: 'text/plain', body: Buffer.from('x'), retries: 1, priority: 0 },
        ...{ policy: {}, deadlineMs: null },
      };
      const parking = new HandOff({ dispatcher: at, ...options }).park(real, [row], new Set());
      await parking.written;
      parking.settled(true);
    }

    test('one claim for two tenants gives each its own tasks', async () => {
      await seedTasks(real, { deploymentId: 'a', count: 3 });
      await seedTasks(real, { deploymentId: 'b', count: 2 });
      const answers = await Promise.all([fetch(scopeOf('b')), fetch(scopeOf('a'))]);
      assert.deepEqual(answers.map(ownersOf), [
        ['b', 'b'],
        ['a', 'a', 'a'],
      ]);
      assert.equal(view.counts.get('fetch_and_lock'), 1);
    });

    test('a scope that lists channels gives nothing of the others', async () => {
      await seedTasks(real, { deploymentId: 'a' });
      assert.deepEqual(await fetch(scopeOf('a', ['mail']), { waitMs: 0 }), []);
      assert.deepEqual(await fetch([], { waitMs: 0 }), []);
      assert.equal((await fetch(scopeOf('a', ['score']))).length, 1);
    });

    test('a hand-off passes over the older fetch of another tenant', async () => {
      const [older, newer] = [fetch(scopeOf('a')), fetch(scopeOf('b'))];
      await view.next('next_visible_at');
      const claims = view.counts.get('fetch_and_lock');
      await park('b');
      assert.deepEqual(ownersOf(await newer), ['b']);
      assert.equal(view.counts.get('fetch_and_lock'), claims);
      await dispatcher.stop();
      assert.deepEqual(await older, []);
    });

    test('a fetch without a scope keeps its place when the first fetch with a scope splits the queue', async () => {
      const anyone = fetch(null);
      await view.next('next_visible_at');
      void fetch(scopeOf('b'));
      await view.next('next_visible_at');
      await park('b');
      assert.deepEqual(ownersOf(await anyone), ['b']);
    });

    test('a limit on one channel holds over all its queues', async () => {
      await fetch([], { waitMs: 0 });
      for (const deploymentId of ['a', 'b']) await seedTasks(real, { deploymentId, count: 3 });
      const terms = new Map([['score', { lockDurationMs: null, maxTasks: 3 }]]);
      assert.equal((await fetch(null, { channels: ['score', 'mail'], terms })).length, 3);
    });

    for (const name of ['score', '*']) {
      test(`a waiting fetch gets the tasks of a tenant that deploys "${name}" later`, async () => {
        const waiting = fetch(scopeOf('c'));
        await seedTasks(real, { deploymentId: 'a' });
        await seedTasks(real, { deploymentId: 'c' });
        dispatcher.bind([endpoint('a'), endpoint('c', name)]);
        assert.deepEqual(ownersOf(await waiting), ['c']);
      });
    }

    test('a wake-up by name alone reaches the tenant that has the task', async () => {
      const [, waiting] = [fetch(scopeOf('a')), fetch(scopeOf('b'))];
      await view.next('next_visible_at');
      await seedTasks(real, { deploymentId: 'b' });
      dispatcher.parked(new Map([['score', 1]]));
      assert.deepEqual(ownersOf(await waiting), ['b']);
    });

    if (target.name !== 'postgresql') return;

    test('B5: a notification without a partition wakes a fetch with a scope', async () => {
      await dispatcher.start();
      const [, waiting] = [fetch(scopeOf('a')), fetch(scopeOf('b'))];
      await view.next('next_visible_at');
      await seedTasks(real, { deploymentId: 'b' });
      await real.notify('sutra_tasks_parked', '{"replica":"other","counts":[["score",1]]}');
      assert.deepEqual(ownersOf(await waiting), ['b']);
    });

    for (const scope of [scopeOf('b'), null]) {
      test(`a notification for one tenant's queue wakes a fetch ${scope ? 'with' : 'without'} a scope`, async (t) => {
        const other = open('there', real);
        t.after(() => other.stop());
        await Promise.all([dispatcher.start(), other.start(), fetch([], { waitMs: 0 }, other)]);
        const waiting = fetch(scope);
        await view.next('next_visible_at');
        await park('b', other);
        assert.deepEqual(ownersOf(await waiting), ['b']);
      });
    }
  });
}
