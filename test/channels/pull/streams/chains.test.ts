import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { anyDatabase, postgresqlOnly } from '../../../support/database.ts';
import { EngineProcess, freePort } from '../../../support/engine-process.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { flows, packageFiles, start as startOn } from '../../../support/packages.ts';
import { AUTH_REQUIRED, principalWith, startSecured } from '../../../support/principals.ts';
import { metric } from '../../../support/releases.ts';
import { calls, ChainStage, labelOf } from './chain-stage.ts';
import { gate, replicas } from './scene.ts';

const chainedCount = (engine) => metric(engine, 'sutra_chained_tasks_total');
const RANKED = { priority: 'payload.order.rank' };
const poll = (engine, channel) => engine.fetchTasks(channel, { asyncResponseTimeout: 'PT0S' });

/** Deploys a module. Its instance `first` has its first task in a worker's only slot, and `older` waits. */
async function backlog(scene, steps, options = {}, channels = Object.keys(options.tasks ?? { a: null })) {
  const stage = new ChainStage(scene);
  const start = await stage.deploy(steps, options);
  await start('first', { rank: 0, ...options.order });
  const slot = await stage.slot(channels);
  const task = await slot.next();
  await start('older', { rank: 0, ...options.order });
  return { stage, start, slot, task };
}

for (const target of anyDatabase()) {
  describe(`a chain on ${target.name}`, () => {
    const scene = replicas(target);

    it('gives the freed slot to the next task of the instance, without a claim', async () => {
      const { slot, task } = await backlog(scene, calls(3));
      const before = await chainedCount(scene.a);
      assert.deepEqual(await slot.after(task, 4), ['first s1', 'first s2', 'older s0', 'older s1']);
      assert.equal((await chainedCount(scene.a)) - before, 3);
    });

    it('C3: lets an older task in after eight tasks of a process that loops', async () => {
      const loop = { repeat: { until: '=order.name = "nobody"', 'at-most': 1000 }, steps: calls(1) };
      const { start, slot, task } = await backlog(scene, [loop]);
      await start('last');
      const nine = (name) => Array.from({ length: 9 }, () => `${name} s0`);
      const expected = [...nine('first').slice(1), ...nine('older'), ...nine('last'), 'first s0'];
      assert.deepEqual(await slot.after(task, expected.length), expected);
    });

    it('C6: does not begin with a task that has waited for over a tenth of its timeout', async () => {
      const steps = calls(2).map((step) => ({ ...step, timeout: 'PT10H' }));
      const { start, slot, task } = await backlog(scene, steps);
      await start('last');
      await scene.a.engine.database.knex.raw(
        `UPDATE external_task SET created_at = created_at - interval '2 hours' WHERE lock_owner IS NULL AND channel = ?`,
        [task.channel],
      );
      assert.deepEqual(await slot.after(task, 3), ['first s1', 'older s0', 'last s0']);
    });

    it('goes into a called flow and out of it, and from one channel to another', async () => {
      const inner = { inputs: { order: 'Any' }, steps: [{ call: '$b', id: 'called' }] };
      const [s0, s1] = calls(2);
      const steps = [s0, { flow: 'inner', input: { order: '=order' } }, s1];
      const { slot, task } = await backlog(scene, steps, { tasks: { a: null, b: null }, flows: { inner } });
      assert.deepEqual(await slot.after(task, 3), ['first called', 'first s1', 'older s0']);
    });

    it('carries a task with a large value', async () => {
      const order = { text: 'x'.repeat(50_000) };
      const { slot, task } = await backlog(scene, calls(2), { order });
      await slot.complete(task);
      const next = await slot.next();
      assert.deepEqual([labelOf(next), next.body.order.text], ['first s1', order.text]);
    });

    it('C2: takes one of several parallel tasks', async () => {
      const [s0, s1, s2] = calls(3);
      const { stage, slot, task } = await backlog(scene, [s0, { parallel: { all: [[s1], [s2]] } }]);
      assert.deepEqual(await slot.after(task, 1), ['first s1']);
      assert.deepEqual((await poll(scene.a, stage.channel('a'))).map(labelOf), ['older s0', 'first s2']);
    });

    it('C4: yields to a more urgent task that another replica has stored, and not to a less urgent one', async () => {
      const { start, slot, task } = await backlog(scene, calls(2), { tasks: { a: RANKED } });
      await start('idle', { rank: -1 }, scene.b);
      await start('urgent', { rank: 2 ** 31 - 1 }, scene.b);
      const seen = await slot.after(task, 5);
      assert.deepEqual(seen, ['urgent s0', 'urgent s1', 'older s0', 'older s1', 'first s1']);
    });

    it('C4: yields to a more urgent task on another channel of the worker', async () => {
      const [s0, s1] = calls(2);
      const steps = [s0, { parallel: { all: [[s1], [{ call: '$b', id: 'urgent' }]] } }];
      const { slot, task } = await backlog(scene, steps, { tasks: { a: null, b: { priority: 1 } } });
      assert.deepEqual(await slot.after(task, 1), ['first urgent']);
    });

    for (const [name, options] of Object.entries({
      'another tenant': { tenant: 'globex' },
      'another module': {},
    })) {
      it(`C4: passes no task of ${name}`, async () => {
        const stage = new ChainStage(scene);
        const [start, startOther] = [await stage.deploy(calls(2)), await stage.deploy(calls(1), options)];
        await start('first');
        const slot = await stage.slot();
        const task = await slot.next();
        await startOther('other');
        assert.deepEqual(await slot.after(task, 2), ['other s0', 'first s1']);
      });
    }

    for (const [name, options] of Object.entries({
      'a fairness key': { task: { 'fairness-key': 'payload.order.name' } },
      'a concurrency key': { task: { 'concurrency-key': 'payload.order.name', 'max-concurrent-per-key': 5 } },
      'a gate': { task: { service: 'bank' }, services: { bank: { 'max-concurrent': 5 } } },
    })) {
      const tasks = { a: null, b: options.task };

      it(`C4: takes no task with ${name}`, async () => {
        const steps = [...calls(1), { call: '$b', id: 'ruled' }];
        const { slot, task } = await backlog(scene, steps, { tasks, services: options.services });
        assert.deepEqual(await slot.after(task, 1), ['older s0']);
      });

      it(`C4: passes no task with ${name}`, async () => {
        const stage = new ChainStage(scene);
        const ruled = { when: '=order.name = "ruled"', steps: [{ call: '$b', id: 'b' }] };
        const steps = [{ choose: [ruled, { else: calls(2) }] }];
        const start = await stage.deploy(steps, { tasks, services: options.services });
        await start('first');
        const slot = await stage.slot(['a', 'b']);
        const task = await slot.next();
        await start('ruled');
        assert.deepEqual(await slot.after(task, 2), ['ruled b', 'first s1']);
      });
    }

    it('stops at a pause that began while its task ran', async () => {
      const { stage, start, slot, task } = await backlog(scene, calls(2), {
        tasks: { a: { service: 'bank' } },
      });
      const service = (verb) => scene.a.post(`/admin/services/bank/${verb}?module=${start.module}`, {});
      assert.equal((await service('pause')).status, 200);
      await slot.complete(task);
      const { tasks } = (
        await scene.a.get(`/sutra/external-tasks?locked=false&channel=${stage.channel('a')}`)
      ).body;
      assert.equal(tasks.length, 2);
      await service('resume');
      assert.equal(labelOf(await slot.next()), 'older s0');
    });

    for (const { name, b, channels } of [
      { name: 'is pinned to a build', b: { release: `sha256:${'a'.repeat(64)}` }, channels: ['a', 'b'] },
      { name: 'is not on a channel of the worker', b: null, channels: ['a'] },
    ]) {
      it(`C5: frees the slot if the next task ${name}`, async () => {
        const steps = [...calls(1), { call: '$b', id: 'elsewhere' }];
        const { stage, slot, task } = await backlog(scene, steps, { tasks: { a: null, b } }, channels);
        assert.deepEqual(await slot.after(task, 1), ['older s0']);
        const { body } = await scene.a.get(
          `/sutra/external-tasks?locked=false&channel=${stage.channel('b')}`,
        );
        assert.equal(body.tasks.length, 1);
      });
    }

    it('C5: frees the slot of a completion that is refused', async () => {
      const { slot, task } = await backlog(scene, calls(2));
      assert.equal((await slot.report({ ...task, lockToken: 'a'.repeat(43) })).status, 409);
      assert.equal(labelOf(await slot.next()), 'older s0');
    });

    it('forms again in a process that has often had no next task', async () => {
      const stage = new ChainStage(scene);
      const [s0, s1] = calls(2);
      const start = await stage.deploy([
        s0,
        { choose: [{ when: '=order.name = "long"', steps: [s1] }, { else: [{ set: { n: 1 } }] }] },
      ]);
      for (let count = 0; count < 260; count += 20)
        await Promise.all(Array.from({ length: 20 }, () => start('short')));
      for (let count = 0; count < 40; count += 1) await start('long');
      const slot = await stage.slot();
      const seen = await slot.after(await slot.next(), 300);
      assert.deepEqual(seen.slice(259, 261), ['long s0', 'long s0']);
      assert.deepEqual(seen.slice(-4).sort(), ['long s0', 'long s0', 'long s1', 'long s1']);
    });

    it('forms for registered functions', async (test) => {
      const held = gate();
      const engine = await TestEngine.start({
        database: await target.open(),
        registered: { f: held.handler },
      });
      test.after(() => engine.stop());
      const step = (id) => `<serviceTask id="${id}" implementation="registered:f"/>`;
      const p = `${startOn('in')}${step('a')}${step('b')}<endEvent id="end"/>${flows('start -> a', 'a -> b', 'b -> end')}`;
      const channels = '  - { name: in, transport: http, bind: "POST /in", ack-mode: on-persist }';
      const files = packageFiles({ channels, processes: { p } });
      await engine.deploy(files);
      const ids = [];
      while (ids.length < 20) ids.push((await engine.post('/in', {})).body.instanceId);
      await held.run(15);
      held.runs[0].open({});
      await held.run(16);
      assert.equal(await chainedCount(engine), 1);
      for (let index = 1; index < 40; index += 1) (await held.run(index)).open({});
      for (const id of ids) assert.equal((await engine.ended(id)).status, 'completed');
      assert.equal(held.runs.length, 40);
    });
  });

  describe(`a chain with grants on ${target.name}`, () => {
    const scene = replicas(target, AUTH_REQUIRED, startSecured);

    it('C4: does not yield to a tenant whose tasks the worker may not take', async () => {
      const stage = new ChainStage(scene);
      const start = await stage.deploy(calls(2));
      const startOther = await stage.deploy(calls(1), { tenant: 'globex', tasks: { a: { priority: 9 } } });
      await startOther('other');
      await start('first');
      await start('older');
      const { headers } = await principalWith(scene.a, [{ role: 'worker', tenant: 'acme' }]);
      const slot = await stage.slot(['a'], { headers });
      assert.deepEqual(await slot.after(await slot.next(), 3), ['first s1', 'older s0', 'older s1']);
    });
  });
}

for (const target of postgresqlOnly()) {
  describe(`a chain that breaks on ${target.name}`, { timeout: 120_000 }, () => {
    const scene = replicas(target);

    /** Asserts that another worker gets both waiting tasks, and that they have lost no attempt. */
    async function assertNothingLost(stage, first) {
      const take = () => scene.b.fetchTask(stage.channel('a'));
      const tasks = [await take(), await take()];
      assert.deepEqual(tasks.map(labelOf).sort(), ['first s1', 'older s0']);
      for (const { retries } of tasks) assert.equal(retries, first.retries);
    }

    it('leaves the next task to others if its worker drains right after the completion', async () => {
      const { stage, slot, task } = await backlog(scene, calls(2));
      const before = await chainedCount(scene.a);
      // The frames arrive together, so the fetch ends before the commit begins.
      slot.stream.socket._socket.cork();
      const completed = slot.complete(task);
      slot.stream.send({ type: 'drain' });
      slot.stream.socket._socket.uncork();
      await completed;
      assert.equal(await chainedCount(scene.a), before);
      await assertNothingLost(stage, task);
    });

    it('gives the next task back if its worker goes away during the commit', async () => {
      const { stage, slot, task } = await backlog(scene, calls(2));
      const before = await chainedCount(scene.a);
      const { knex } = scene.b.engine.database;
      await knex.transaction(async (blocker) => {
        await blocker.raw('LOCK TABLE external_task IN SHARE MODE');
        const head = { type: 'call', id: 1, call: 'complete', taskId: task.id, total: 2 };
        slot.stream.send(head, { lockToken: task.lockToken, result: {} });
        await eventually(async () => (await metric(scene.a, 'sutra_fetches_waiting')) === 1);
        slot.stream.socket.terminate();
        await eventually(async () => (await blocker('worker_stream')).length === 0);
      });
      await assertNothingLost(stage, task);
      assert.equal((await chainedCount(scene.a)) - before, 1);
    });

    it('completes every step once if a replica is killed among its chains', async (test) => {
      const store = await target.create();
      const doomed = new EngineProcess(await freePort(), store.env);
      await doomed.start();
      const survivor = await TestEngine.start({ database: await store.open() });
      test.after(async () => {
        await doomed.kill();
        await survivor.stop();
        await store.drop();
      });
      const stage = new ChainStage({ a: survivor, b: new TestEngine(doomed, null) });
      const steps = calls(5).map((call) => ({ ...call, output: call.id }));
      const start = await stage.deploy(steps, { tasks: { a: { 'lock-duration': 'PT2S' } } });
      const ids = await Promise.all(Array.from({ length: 40 }, (_, index) => start(`order-${index}`)));
      const keys = new Set();
      const handler = ({ idempotencyKey }) => (keys.add(idempotencyKey), idempotencyKey);
      const work = (engine) =>
        scene.worker(engine, { channels: { [stage.channel('a')]: handler }, concurrency: 4 });
      await work(doomed);
      await eventually(async () => (await chainedCount(new TestEngine(doomed, null))) > 0);
      await work(survivor);
      await doomed.kill();
      const results = [];
      for (const id of ids) {
        const { status, variables } = await survivor.ended(id);
        assert.equal(status, 'completed');
        results.push(...steps.map(({ output }) => variables[output]));
      }
      assert.deepEqual(results.sort(), [...keys].sort());
    });
  });
}
