import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly, testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { admit, CHANNEL, metric, order, register, shop, untilWaiting } from '../../../support/releases.ts';
import { RequestCosts } from '../../../support/request-costs.ts';

const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
const AT_ONCE = { asyncResponseTimeout: 'PT0S' };

/** A module with `tasks` open tasks, and a way to register workers for it. */
async function backlog(engine, module, tasks) {
  await engine.deploy(shop({ module }));
  const { id } = await admit(engine, module);
  await Promise.all(Array.from({ length: tasks }, () => order(engine, module)));
  return (capacity) => register(engine, id, capacity);
}

for (const target of testDatabases()) {
  describe(`the capacity of a registered worker on ${target.name}`, () => {
    let database, engine, costs;
    before(async () => {
      database = await target.open();
      costs = new RequestCosts(database);
      engine = await TestEngine.start({ database, env });
    });
    after(async () => {
      costs.stop();
      await engine.stop();
      await database.close();
    });

    // This test comes first, because a fetch also ends the expired locks that other tests have left.
    it('costs a worker that is not registered one statement, and no transaction', async () => {
      await backlog(engine, 'plain', 50);
      for (let count = 0; count < 50; count += 1) {
        const { statements, announcementCount } = await costs.of(() =>
          engine.fetchTask(CHANNEL, { workerId: randomUUID(), lockDuration: 'PT1H' }),
        );
        assert.deepEqual([statements, announcementCount], [['fetch_and_lock'], 0]);
      }
    });

    it('bounds the fetches of every API, and locks by id', async () => {
      const workerId = await (await backlog(engine, 'apis', 5))(2);
      const [held, ...others] = await engine.fetchTasks(CHANNEL, { workerId, maxTasks: 5 });
      assert.equal(others.length, 1);
      const topics = [{ topicName: CHANNEL, lockDuration: 60_000 }];
      const camunda7 = async () =>
        (await engine.post('/engine-rest/external-task/fetchAndLock', { workerId, maxTasks: 5, topics }))
          .body;
      const jobs = {
        type: CHANNEL,
        worker: workerId,
        timeout: 60_000,
        maxJobsToActivate: 5,
        requestTimeout: -1,
      };
      const camunda8 = async () => (await engine.post('/v2/jobs/activation', jobs)).body.jobs;
      assert.deepEqual(
        [await engine.fetchTasks(CHANNEL, { workerId, ...AT_ONCE }), await camunda7(), await camunda8()],
        [[], [], []],
      );

      const [free] = (await engine.get('/sutra/external-tasks?locked=false')).body.tasks;
      const lock = ({ id }) =>
        engine.post(`/engine-rest/external-task/${id}/lock`, { workerId, lockDuration: 60_000 });
      assert.match((await lock(free)).body.message, /holds 2 locks, which is its capacity/);
      assert.equal((await lock(held)).status, 204, 'its own lock can be taken anew');

      await engine.complete(others[0], {}, { workerId });
      const [job, ...more] = await camunda8();
      assert.deepEqual(more, []);
      assert.equal((await engine.post(`/v2/jobs/${job.jobKey}/completion`, {})).status, 204);
      assert.equal((await camunda7()).length, 1);
    });

    it('bounds fetches that are waiting when the tasks are made', async () => {
      const workerId = await (await backlog(engine, 'waiting', 0))(1);
      const fetches = [1, 2, 3].map(() =>
        engine.fetchTasks(CHANNEL, { workerId, asyncResponseTimeout: 'PT1.5S' }),
      );
      await untilWaiting(engine, 3);
      await Promise.all([1, 2, 3].map(() => order(engine, 'waiting')));
      assert.equal((await Promise.all(fetches)).flat().length, 1);
    });

    it('has room again after a completion, a failure, an unlock and an expiry', async () => {
      const workerId = await (await backlog(engine, 'room', 5))(1);
      let task = await engine.fetchTask(CHANNEL, { workerId });
      for (const [path, more] of [
        ['complete', {}],
        ['failure', { errorMessage: 'no' }],
        ['unlock', {}],
        ['extend-lock', { lockDuration: 'PT0.01S' }],
      ] as const) {
        const next = engine.fetchTask(CHANNEL, { workerId });
        await untilWaiting(engine, 1);
        assert.equal(
          (await engine.post(`/sutra/external-tasks/${task.id}/${path}`, { workerId, ...more })).status,
          200,
        );
        task = await next;
      }
    });

    it('lets a full worker wait without polling, and without delaying another worker', async () => {
      const registerOne = await backlog(engine, 'full', 1);
      const [full, other] = [await registerOne(1), await registerOne(1)];
      await engine.fetchTask(CHANNEL, { workerId: full });
      const stopped = engine.fetchTasks(CHANNEL, { workerId: full, asyncResponseTimeout: 'PT2S' });
      await untilWaiting(engine, 1);
      const served = engine.fetchTask(CHANNEL, { workerId: other });
      await untilWaiting(engine, 2);
      const instanceId = await order(engine, 'full');
      assert.equal((await served).instanceId, instanceId);
      await order(engine, 'full');
      const countBefore = await metric(engine, 'sutra_fetch_looks_total');
      assert.deepEqual(await stopped, []);
      assert.ok((await metric(engine, 'sutra_fetch_looks_total')) - countBefore <= 1);
    });

    it('serves the second fetch of a worker when its first finds nothing', async () => {
      await engine.deploy(shop({ module: 'two' }));
      const release = await admit(engine, 'two', { capabilities: [CHANNEL, 'orders'] });
      const { id: workerId } = (
        await engine.post('/sutra/workers', {
          release: release.id,
          channels: ['orders', CHANNEL],
          capacity: 1,
        })
      ).body;
      await order(engine, 'two');
      const answers = await Promise.all(
        ['orders', CHANNEL].map((channel) => engine.fetchTasks(channel, { workerId, ...AT_ONCE })),
      );
      assert.deepEqual(
        answers.map(({ length }) => length),
        [0, 1],
      );
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`the capacity of a registered worker on two replicas of ${target.name}`, () => {
    let stored, databases, engines;
    before(async () => {
      stored = await target.createInProcess();
      databases = [await stored.open(), await stored.open()];
      engines = await Promise.all(databases.map((database) => TestEngine.start({ database, env })));
    });
    after(async () => {
      await Promise.all(engines.map((engine) => engine.stop()));
      await Promise.all(databases.map((database) => database.close()));
      await stored.drop();
    });

    it('is never exceeded by racing fetches, and every task is done', async () => {
      const [capacity, total] = [3, 120];
      const workerId = await (await backlog(engines[0], 'race', total))(capacity);
      const stop = new AbortController();
      const seen = { held: 0, most: 0, done: 0, by: new Set() };
      const work = async (engine) => {
        while (!stop.signal.aborted) {
          const tasks = await engine.fetchTasks(CHANNEL, {
            workerId,
            maxTasks: 2,
            asyncResponseTimeout: 'PT0.05S',
          });
          seen.held += tasks.length;
          for (const task of tasks) {
            const { activeLocks } = (await engine.get(`/sutra/workers/${workerId}`)).body;
            seen.most = Math.max(seen.most, seen.held, activeLocks);
            seen.held -= 1;
            assert.equal((await engine.complete(task, {}, { workerId })).status, 200);
            seen.by.add(engine);
            if (++seen.done === total) stop.abort();
          }
        }
      };
      await Promise.all(
        engines.flatMap((engine) => [1, 2, 3].map(() => work(engine).finally(() => stop.abort()))),
      );
      assert.deepEqual([seen.most, seen.done, seen.by.size], [capacity, total, 2]);
    });

    it('leaves a revoked worker no lock, although the other replica is claiming for it', async () => {
      const [one, other] = engines;
      const workerId = await (await backlog(one, 'revoke', 40))(1_000);
      const fetch = () =>
        other.post('/sutra/external-tasks/fetch-and-lock', {
          workerId,
          channels: [CHANNEL],
          maxTasks: 1,
          ...AT_ONCE,
        });
      await eventually(async () => (await fetch()).body.tasks.length > 0);
      const claiming = [1, 2, 3].map(() =>
        eventually(async () => (await fetch()).body.code === 'SUTRA.WORKER.REVOKED'),
      );
      await one.call('POST', `/admin/workers/${workerId}/revoke`);
      await Promise.all(claiming);
      assert.equal((await one.get(`/sutra/workers/${workerId}`)).body.activeLocks, 0);
    });

    it('ends a lock whose row another transaction holds during the revocation', async () => {
      const [engine] = engines;
      const workerId = await (await backlog(engine, 'held', 2))(2);
      const [task] = await engine.fetchTasks(CHANNEL, { workerId });
      const activeLocks = async () => (await engine.get(`/sutra/workers/${workerId}`)).body.activeLocks;
      let revoking!: ReturnType<TestEngine['call']>;
      await databases[1].transaction(async (transaction) => {
        await transaction.run({ name: '', text: 'SELECT id FROM external_task WHERE id = $1 FOR UPDATE' }, [
          task.id,
        ]);
        revoking = engine.call('POST', `/admin/workers/${workerId}/revoke`);
        await eventually(async () => (await activeLocks()) === 1);
      });
      assert.equal((await revoking).body.activeLocks, 0);
    });
  });
}
