/** `concurrency-key` with `max-concurrent-per-key` and `per-minute-per-key`. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { purgeTaskKeys } from '../../../engine/store/maintenance/purge.ts';
import { Worker } from '../../../worker/index.ts';
import { TestRun } from '../../engine/runs/run-calls.ts';
import { accept } from '../../support/accept.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { servicePackage, stage, TASKS } from './stage.ts';

const KEY = { 'concurrency-key': 'substring(payload.order.name, 1, 1)' };
const ONE = { ...KEY, 'max-concurrent-per-key': 1 };
const namesOf = (tasks) => tasks.map(({ body }) => body.order.name).sort();

for (const target of testDatabases()) {
  describe(`limits for each key on ${target.name}`, { timeout: 120_000 }, () => {
    let database, engine;
    const calls = { running: 0, most: 0, names: [] };
    async function post({ order }) {
      calls.most = Math.max(calls.most, (calls.running += 1));
      calls.names.push(order.name);
      await engine.get('/sutra/services');
      calls.running -= 1;
      return {};
    }
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({
        database,
        registered: { post },
        env: { SUTRA_COMPAT_CAMUNDA7: 'true' },
      });
    });
    after(() => engine.stop());

    /** A task is named by its key and a number, as `a1`. */
    async function keyed(name, task) {
      const staged = await stage(engine, name, { [name]: task });
      const run = await TestRun.create(engine, { tenant: 'test', module: name });
      return {
        ...staged,
        run,
        send: async (...names) => {
          for (const each of names) await staged.park(1, name, { name: each });
        },
        job: (each, more) => run.add(name, { input: { order: { name: each } }, ...more }),
        take: () => staged.poll({ maxTasks: 50 }),
        next: async (more) =>
          (await staged.wait({ maxTasks: 50, ...more })).sort((a, b) =>
            namesOf([a]) < namesOf([b]) ? -1 : 1,
          ),
      };
    }

    it('locks so many tasks of each key, also for a worker that waits, and none by its id', async () => {
      const q = await keyed('two', { ...KEY, 'max-concurrent-per-key': 2 });
      const waiting = q.next();
      await Promise.all(['a1', 'a2', 'a3', 'a4'].map((name) => q.job(name)));
      const held = [...(await waiting), ...(await q.take())];
      assert.equal(held.length, 2);
      await q.send('b1', 'a5');
      assert.deepEqual(namesOf(await q.take()), ['b1']);
      const id = await q.job('a6');
      const byId = await engine.post(`/engine-rest/external-task/${id}/lock`, {
        workerId: 'w',
        lockDuration: 1000,
      });
      assert.match(byId.body.message, /can only be fetched/);
      const next = q.next();
      await q.fail(held[0], { retryTimeout: 'PT1M' });
      assert.equal((await next).length, 1);
      assert.deepEqual(await q.take(), []);
    });

    it('keeps the order through a retry, an unlock and a lost lock, and passes a terminal task', async () => {
      const q = await keyed('order', { ...ONE, retry: { attempts: 9, delay: 'PT0.3S', jitter: 0 } });
      await q.send('a1', 'a2', 'a3');
      let [task] = await q.next();
      await q.fail(task);
      [task] = await q.next();
      await engine.post(`${TASKS}/${task.id}/unlock`, { workerId: 'worker-1', lockToken: task.lockToken });
      assert.deepEqual(namesOf(await q.next({ lockDuration: 'PT0.1S' })), ['a1']);
      [task] = await q.next();
      assert.deepEqual([namesOf([task]), task.attempts], [['a1'], 4]);
      await q.fail(task, { retryable: false });
      const [second] = await q.next();
      assert.deepEqual(namesOf([second]), ['a2']);
      const replayed = await engine.post(`/admin/external-tasks/${task.id}/replay`, {
        acknowledgeDuplicateRisk: true,
      });
      assert.equal(replayed.status, 200);
      assert.deepEqual(await q.take(), []);
      await engine.complete(second, {});
      const [third] = await q.next();
      await engine.complete(third, {});
      assert.deepEqual(namesOf([third]).concat(namesOf(await q.next())), ['a3', 'a1']);
    });

    it('frees a key when its instance or job is cancelled, and lets a delayed job wait outside the order', async () => {
      const q = await keyed('cancel', ONE);
      await q.job('a0', { delay: 'PT1H' });
      await q.send('a1');
      await q.job('a2');
      await q.send('a3');
      const [first] = await q.next();
      await engine.post(`/sutra/instances/${first.instanceId}/cancel`, {});
      const [second] = await q.next();
      await q.run.post(`steps/${second.id}/cancel`);
      assert.deepEqual(namesOf([first, second, ...(await q.next())]), ['a1', 'a2', 'a3']);
    });

    it('holds over deployments and a migration, with the newest limit', async () => {
      const q = await keyed('moved', null);
      await q.send('x1');
      const deploy = (task, version) => engine.deploy(servicePackage('moved', { moved: task }, {}, version));
      const migrate = async (instanceId, deploymentId) => {
        const { status, body } = await engine.post(`/admin/instances/${instanceId}/migrate`, {
          accept,
          deploymentId,
        });
        assert.equal(status, 200, JSON.stringify(body));
      };
      const [keyless] = (await engine.get('/sutra/instances?module=moved')).body.instances;
      await deploy(ONE, '2.0.0');
      await q.send('a1', 'a2', 'a3');
      const third = await deploy(ONE, '3.0.0');
      await q.send('a4');
      await migrate(keyless.id, third);
      const held = await q.next();
      assert.deepEqual(namesOf(held), ['a1', 'x1']);
      await migrate(held[0].instanceId, third);
      assert.deepEqual(await q.take(), []);
      await engine.complete(held[0], {});
      assert.deepEqual(namesOf(await q.next()), ['a2']);
      await deploy({ ...KEY, 'max-concurrent-per-key': 2 }, '4.0.0');
      assert.deepEqual(namesOf(await q.next()), ['a3']);
    });

    it('shares a key among the versions of a channel, but not with another channel or module', async () => {
      const q = await stage(engine, 'versions', { 'pay@1': ONE, 'pay@2': ONE, mail: ONE });
      const other = await stage(engine, 'elsewhere', { mail: ONE });
      for (const [channel, name] of [
        ['pay@2', 'a1'],
        ['pay@1', 'a2'],
        ['mail', 'a3'],
      ])
        await q.park(1, channel, { name });
      await other.park(1, 'mail', { name: 'a4' });
      assert.deepEqual(namesOf(await q.poll({ maxTasks: 9 })), ['a1', 'a3', 'a4']);
      assert.deepEqual(await q.poll({ channels: ['pay@1'] }), []);
    });

    it('goes by priority within a key, however many priorities there are', async () => {
      const q = await keyed('ranks', ONE);
      for (let priority = 1; priority <= 18; priority += 1) await q.job(`a${priority}`, { priority });
      for (const name of ['b1', 'b2']) await q.job(name);
      assert.deepEqual(namesOf(await q.take()), ['a18', 'b1']);
      assert.deepEqual(await q.take(), []);
    });

    it('starts so many attempts of a key in a minute, and forgets a key that nothing holds', async () => {
      const q = await keyed('rate', { ...KEY, 'per-minute-per-key': 3 });
      await q.send('a1', 'a2');
      for (const task of await q.take()) await engine.complete(task, {});
      await q.send('a3', 'a4', 'b1');
      assert.deepEqual(namesOf(await q.take()), ['a3', 'b1']);
      assert.deepEqual(await q.take(), []);
      await database.knex.raw(`UPDATE task_key SET used_at = used_at - interval '61 seconds',
        start_times = ARRAY(SELECT unnest(start_times) - interval '61 seconds')`);
      assert.deepEqual(namesOf(await q.take()), ['a4']);
      assert.ok((await purgeTaskKeys(database, 60_000, 1_000)).deleted > 0);
      assert.deepEqual(await engine.fetchTasks('ranks', { asyncResponseTimeout: 'PT0S' }), []);
    });

    const many = target.name === 'postgresql' ? 30_000 : 1_000;
    it(`passes over the ${many} tasks of a busy key, and serves every other key once before any twice`, async () => {
      const q = await keyed('busy', ONE);
      const id = await q.job('a1');
      const columns = `deployment_id, tenant, module, version, process_id, channel, instance_id, element_id, idempotency_key,
        expects_answer, task_type, retries, priority, headers, content_type, body`;
      await database.knex.raw(
        `INSERT INTO external_task (id, policy, visible_at, ${columns})
         SELECT gen_random_uuid(), CASE WHEN i > 600 THEN policy ELSE jsonb_build_object('fairnessKey', md5((i % 300)::text)) END,
           now(), ${columns}
         FROM external_task, generate_series(1, ${many}) AS i WHERE id = ?`,
        [id],
      );
      const counts = [];
      while (counts.at(-1) !== 0) counts.push((await q.poll({ maxTasks: 100 })).length);
      assert.deepEqual(counts, [100, 100, 100, 1, 0]);
      await q.send('b1');
      assert.deepEqual(namesOf(await q.take()), ['b1']);
    });

    it('holds for a stream and for a registered function', async (t) => {
      const names = ['a1', 'a2', 'a3', 'a4', 'a5', 'a6'];
      const q = await keyed('streamed', ONE);
      const worker = new Worker({
        baseUrl: engine.url,
        transport: 'stream',
        channels: { streamed: (task) => post(task.body) },
      });
      t.after(() => worker.stop());
      await worker.start();
      await q.send(...names);
      await eventually(() => calls.names.length === 6 && calls.running === 0);
      const files = servicePackage('own', { 'registered:post': ONE });
      for (const path of Object.keys(files))
        files[path] = files[path].replace('channel:registered:', 'registered:');
      await engine.deploy(files);
      await engine.post('/admin/services/registered:post/pause', {});
      for (const name of names) await engine.post('/in/own/0', { name });
      await engine.post('/admin/services/registered:post/resume', {});
      await eventually(() => calls.names.length === 12 && calls.running === 0);
      assert.deepEqual([calls.most, calls.names], [1, [...names, ...names]]);
    });

    it('refuses a job without a key, and settings that contradict each other', async () => {
      const q = await keyed('refused', ONE);
      assert.match((await q.run.enqueue('refused')).body.detail, /no concurrency key/);
      for (const [task, message] of [
        [KEY, /concurrency-key needs max-concurrent-per-key/],
        [{ 'per-minute-per-key': 1 }, /needs a concurrency-key/],
        [{ ...ONE, 'max-concurrent-per-key': 0 }, /max-concurrent-per-key/],
        [{ ...ONE, 'fairness-key': 'payload.a' }, /remove fairness-key/],
        [{ ...ONE, sticky: 'PT1S' }, /remove sticky/],
        [{ ...ONE, 'concurrency-key': 'paylod.a' }, /concurrency-key of channel/],
      ])
        await assert.rejects(engine.deploy(servicePackage('wrong', { wrong: task })), message);
    });
  });
}
