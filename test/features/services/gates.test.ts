/** Concurrency, rate, pause and circuit of a service, on one engine. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { metric, stage, TASKS } from './stage.ts';

const CLAIMS = 'sutra_fetch_claims_total';
const CHECKS = 'sutra_service_gate_checks_total';
const AT_ONCE = { retryTimeout: 'PT0S', retries: 50 };

for (const target of testDatabases()) {
  describe(`gates of services on ${target.name}`, { timeout: 120_000 }, () => {
    let database, engine;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({
        database,
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' },
      });
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    /** Resolves once the fetch waits. */
    async function waiting(it, options) {
      const tasks = it.wait(options);
      await eventually(async () => (await metric(engine, 'sutra_fetches_waiting')) > 0);
      return { tasks };
    }
    const change = (module, assignments) =>
      database.knex.raw(`UPDATE service SET ${assignments} WHERE module = ?`, [module]);

    test('the channels of a service share its slots, and a worker still gets its other channels', async () => {
      const channels = { 'pay@1': null, 'pay@2': null, refund: { service: 'pay' }, letter: null };
      const it = await stage(engine, 'shared', channels, { pay: { 'max-concurrent': 3 } });
      for (const channel of Object.keys(channels)) await it.park(2, channel);
      const tasks = await it.poll();
      assert.deepEqual(tasks.map(({ channel }) => channel).sort(), [
        'letter',
        'letter',
        'pay@1',
        'pay@1',
        'pay@2',
      ]);
      assert.deepEqual(await it.poll(), []);
      const { status, activeLocks, channels: names } = await it.service('pay');
      assert.deepEqual([status, activeLocks, names], ['at-capacity', 3, ['pay@1', 'pay@2', 'refund']]);
      const { tasks: next } = await waiting(it);
      await it.park(1, 'letter');
      assert.deepEqual(
        (await next).map(({ channel }) => channel),
        ['letter'],
      );
    });

    test('tasks that have ended neither take slots nor pile up in the list of a gate with room', async () => {
      const it = await stage(engine, 'roomy', { roomy: null }, { roomy: { 'max-concurrent': 30 } });
      const row = async () => (await database.knex('service').where({ module: 'roomy' }))[0];
      await it.park(55);
      await change('roomy', 'recount_at = NULL');
      const lengths = [];
      for (let count = 0; count < 20; count += 1) {
        await engine.complete((await it.poll({ maxTasks: 1 }))[0], {});
        lengths.push((await row()).task_ids.length);
      }
      assert.deepEqual([Math.max(...lengths), (await it.service('roomy')).activeLocks], [16, 0]);
      assert.equal((await it.poll({ maxTasks: 25 })).length, 25);
      assert.equal((await it.poll({ maxTasks: 10 })).length, 5);
    });

    const ENDS = {
      completion: (it, task) => engine.complete(task, {}),
      failure: (it, task) => it.fail(task, { retryTimeout: 'PT1H' }),
      unlock: (it, { id }) => engine.post(`${TASKS}/${id}/unlock`, { workerId: 'worker-1' }),
      cancellation: (it, { instanceId }) => engine.post(`/sutra/instances/${instanceId}/cancel`, {}),
      expiry: (it, { id }) =>
        engine.post(`${TASKS}/${id}/extend-lock`, { workerId: 'worker-1', lockDuration: 'PT0.01S' }),
    };
    for (const [name, end] of Object.entries(ENDS)) {
      test(`the slot that is freed by ${name} goes to a waiting worker`, async () => {
        const it = await stage(engine, name, { [name]: null }, { [name]: { 'max-concurrent': 1 } });
        await it.park(3);
        const [first, ...others] = await it.poll();
        assert.deepEqual(others, []);
        const { tasks } = await waiting(it);
        await end(it, first);
        assert.equal((await tasks).length, 1);
        assert.deepEqual(await it.poll(), []);
      });
    }

    test('no API gets past a full service: not by hand-off, by a Camunda fetch, or by id', async () => {
      const it = await stage(engine, 'doors', { doors: null }, { doors: { 'max-concurrent': 1 } });
      const { tasks } = await waiting(it);
      await it.park(1);
      assert.equal((await tasks).length, 1);
      const { tasks: second } = await waiting(it, { asyncResponseTimeout: 'PT0.5S' });
      await it.park(1);
      assert.deepEqual(await second, []);
      const topics = [{ topicName: 'doors', lockDuration: 60_000 }];
      const seven = await engine.post('/engine-rest/external-task/fetchAndLock', {
        workerId: 'w',
        maxTasks: 5,
        topics,
      });
      const eight = await engine.post('/v2/jobs/activation', {
        type: 'doors',
        timeout: 60_000,
        maxJobsToActivate: 5,
        requestTimeout: -1,
      });
      assert.deepEqual([seven.body, eight.body.jobs], [[], []]);
      const [free] = (await engine.get(`${TASKS}?channel=doors&locked=false`)).body.tasks;
      const locked = await engine.post(`/engine-rest/external-task/${free.id}/lock`, {
        workerId: 'w',
        lockDuration: 1_000,
      });
      assert.equal(locked.headers.get('sutra-code'), 'SUTRA.EXTERNAL_TASK.NOT_LOCKABLE');
      assert.equal((await it.task(free)).attempts, 0);
    });

    test('a new limit counts the locks that were taken before it, and a higher one wakes workers', async () => {
      const it = await stage(engine, 'late', { late: null }, { late: { 'per-minute': 100 } });
      await it.park(5);
      assert.equal((await it.poll({ maxTasks: 2 })).length, 2);
      await it.put('late', { expectedVersion: 1, maxConcurrent: 3 });
      assert.equal((await it.service('late')).activeLocks, 2);
      assert.equal((await it.poll()).length, 1);
      const { tasks } = await waiting(it);
      await it.put('late', { expectedVersion: 2, maxConcurrent: 4 });
      assert.equal((await tasks).length, 1);
    });

    test('a paused service parks tasks, spends no attempt and runs no claim, and resumes at once', async () => {
      const it = await stage(engine, 'pause', { pause: null }, { pause: { 'per-minute': 100 } });
      await it.park(1);
      const [running] = await it.poll();
      const paused = await it.pause('pause', { reason: 'the bank is down' });
      assert.deepEqual([paused.status, paused.pauseReason], ['paused', 'the bank is down']);
      assert.deepEqual(await it.poll(), []);
      const { tasks } = await waiting(it);
      const checks = await metric(engine, CHECKS);
      await it.park(3);
      assert.equal((await engine.complete(running, {})).body.outcome, 'ACCEPTED');
      assert.deepEqual(await it.wait({ asyncResponseTimeout: 'PT1.2S' }), []);
      assert.equal(await metric(engine, CHECKS), checks);
      assert.equal((await it.resume('pause')).status, 'open');
      assert.deepEqual(
        (await tasks).map(({ attempts }) => attempts),
        [1, 1, 1],
      );
    });

    test('a service that is resumed without a policy has hand-offs again', async () => {
      const it = await stage(engine, 'plain', { plain: null });
      await it.pause('plain');
      await it.park(1);
      assert.deepEqual(await it.poll(), []);
      await it.resume('plain');
      assert.equal((await it.poll()).length, 1);
      // A fetch that has only just begun to wait may still be in its own claim.
      await eventually(async () => {
        const { tasks } = await waiting(it);
        const claims = await metric(engine, CLAIMS);
        await it.park(1);
        assert.equal((await tasks).length, 1);
        return (await metric(engine, CLAIMS)) === claims;
      });
    });

    test('the rate counts retries too, says when it opens, and wakes a worker then', async () => {
      const it = await stage(engine, 'rate', { rate: null }, { rate: { 'per-minute': 3 } });
      await it.park(2);
      const startedAt = Date.now();
      for (const task of await it.poll()) await it.fail(task, AT_ONCE);
      assert.equal((await it.poll()).length, 1);
      const { status, startedLastMinute, opensAt } = await it.service('rate');
      assert.deepEqual([status, startedLastMinute], ['rate-limited', 3]);
      assert.ok(Math.abs(Date.parse(opensAt) - startedAt - 60_000) < 10_000, opensAt);
      await change(
        'rate',
        `starts = jsonb_build_array(jsonb_build_array(extract(epoch FROM now()) * 1000 - 59000, 3))`,
      );
      assert.deepEqual(await it.poll(), []);
      assert.equal((await it.wait()).length, 1);
    });

    test('a circuit opens after failures in a row, lets one probe through, and closes when a probe succeeds', async () => {
      const it = await stage(
        engine,
        'circuit',
        { circuit: null },
        { circuit: { circuit: { failures: 2, 'open-for': 'PT1S' } } },
      );
      // It waits, because a success is recorded in the gate's row after its answer, and a claim skips a row that is in use.
      const one = async () => (await it.wait({ maxTasks: 1 }))[0];
      const state = async () => (await it.service('circuit')).status;
      await it.park(8);
      await it.fail(await one(), AT_ONCE);
      await engine.complete(await one(), {});
      await it.fail(await one(), AT_ONCE);
      await it.fail(await one(), { retryable: false });
      assert.equal(await state(), 'open');
      const straggler = await one();
      await it.fail(await one(), AT_ONCE);
      assert.equal(await state(), 'circuit-open');
      await engine.complete(straggler, {});
      const failing = await it.wait();
      assert.deepEqual([failing.length, await state()], [1, 'half-open']);
      await change('circuit', 'open_until = now()');
      assert.deepEqual(await it.poll(), []);
      await it.fail(failing[0], AT_ONCE);
      assert.equal(await state(), 'circuit-open');
      const succeeding = await it.wait();
      assert.equal(succeeding.length, 1);
      const { tasks } = await waiting(it);
      await engine.complete(succeeding[0], {});
      // The task whose probe failed still waits.
      assert.deepEqual([(await tasks).length, await state()], [3, 'open']);
    });

    test('an attempt that times out counts against the circuit, and resume closes it', async () => {
      const policy = { timeout: 'PT0.05S', circuit: { failures: 1, 'open-for': 'PT1H' } };
      const it = await stage(engine, 'slow', { slow: null }, { slow: policy });
      await it.park(1);
      await it.poll();
      await eventually(async () => (await it.service('slow')).status === 'circuit-open');
      assert.deepEqual(await it.poll(), []);
      assert.equal((await it.resume('slow')).consecutiveFailures, 0);
      assert.equal((await it.poll()).length, 1);
    });

    if (target.name === 'postgresql') {
      test('a gate whose row stays locked is asked less and less often, and holds up no other channel', async () => {
        const it = await stage(
          engine,
          'frozen',
          { frozen: null, thawed: null },
          { frozen: { 'max-concurrent': 1 } },
        );
        await it.park(1);
        const { tasks } = await database.transaction(async (transaction) => {
          await transaction.run(
            { name: '', text: `SELECT FROM service WHERE module = 'frozen' FOR UPDATE` },
            [],
          );
          const checks = await metric(engine, CHECKS);
          const blocked = await waiting(it, { channels: ['frozen'] });
          assert.deepEqual(await it.wait({ asyncResponseTimeout: 'PT1S' }), []);
          assert.ok((await metric(engine, CHECKS)) - checks < 60);
          await it.park(1, 'thawed');
          assert.equal((await it.poll()).length, 1);
          return blocked;
        });
        assert.equal((await tasks).length, 1);
      });
    }

    test('two modules with a service of the same name have a gate each', async () => {
      const limit = (count) => ({ twin: { 'max-concurrent': count } });
      const [left, right] = [
        await stage(engine, 'left', { twin: null }, limit(1)),
        await stage(engine, 'right', { twin: null }, limit(2)),
      ];
      await left.park(3);
      await right.park(3);
      assert.deepEqual((await left.poll()).map(({ module }) => module).sort(), ['left', 'right', 'right']);
    });
  });
}
