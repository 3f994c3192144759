import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { WebSocket } from 'ws';
import { Stage } from '../../../features/contracts/stage.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { flows, packageFiles, start } from '../../../support/packages.ts';
import { metric, untilWaiting } from '../../../support/releases.ts';
import { nextEvent } from '../../../worker/watching.ts';
import { gate, replicas } from './scene.ts';

/** Of the worker for registered functions. */
const SLOTS = 16;
const calls = (count) => Array.from({ length: count }, (_, index) => ({ call: '$a', id: `s${index}` }));
const claims = (engine) => metric(engine, 'sutra_fetch_claims_total');

for (const target of anyDatabase()) {
  describe(`a standing fetch on ${target.name}`, () => {
    const scene = replicas(target, { SUTRA_MATCHING_MAX_SLOTS_PER_STREAM: '10' });

    /** A stream with a standing fetch for one task. `complete` allows one more, and gives it. */
    async function oneSlot(stage) {
      const channels = [stage.channel('a')];
      const stream = await scene.stream(scene.a, { channels });
      stream.send({ type: 'fetch', id: 0, standing: true }, { channels, maxTasks: 1 });
      let total = 1;
      const next = async () => {
        const { tasks } = (await stream.next('tasks', 0)).body;
        assert.equal(tasks.length, 1);
        return tasks[0];
      };
      const complete = async ({ id: taskId, lockToken }) => {
        const head = { type: 'call', call: 'complete', taskId, total: (total += 1) };
        assert.equal((await stream.ask(head, { lockToken, result: {} })).status, 200);
        return next();
      };
      return { stream, next, complete };
    }

    it('gets each next task from the commit that completes the one before', async () => {
      const stage = await Stage.deploy(scene.a, { a: null }, calls(10));
      await scene.worker(scene.a, { channels: { [stage.channel('a')]: () => ({}) }, concurrency: 10 });
      await untilWaiting(scene.a, 1);
      await scene.a.ended(await stage.start());
      const before = await claims(scene.a);
      const ids = await Promise.all([1, 2, 3, 4].map(() => stage.start()));
      for (const id of ids) assert.equal((await scene.a.ended(id)).status, 'completed');
      assert.equal(await claims(scene.a), before);
    });

    it('gives a free slot to the most urgent and oldest task, not to the next of the same instance', async () => {
      const stage = await Stage.deploy(scene.a, { a: { priority: 'payload.order.rank' } }, calls(2));
      const { next, complete } = await oneSlot(stage);
      await stage.start({ name: 'first', rank: 0 });
      const tasks = [await next()];
      await stage.start({ name: 'older', rank: 0 });
      await stage.start({ name: 'urgent', rank: 5 });
      while (tasks.length < 6) tasks.push(await complete(tasks.at(-1)));
      const seen = tasks.map(({ body, elementId }) => `${body.order.name} ${elementId}`);
      assert.deepEqual(seen.slice(0, 2), ['first s0', 'urgent s0']);
      assert.ok(seen.indexOf('older s0') < seen.indexOf('first s1'), String(seen));
    });

    it('gets no more than its total, and ends the stream for one beyond its slots', async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const ids = [await stage.start(), await stage.start(), await stage.start()];
      const { stream, next } = await oneSlot(stage);
      assert.equal((await next()).instanceId, ids[0]);
      stream.send({ type: 'room', total: 2 });
      stream.send({ type: 'room', total: 2 });
      assert.equal((await next()).instanceId, ids[1]);
      assert.equal((await stage.take()).instanceId, ids[2]);
      stream.send({ type: 'room', total: 5 });
      assert.match((await stream.next('rejected')).body.detail, /total is 5.* 2 tasks.* 2 slots/);
    });

    it('shares the tasks of another replica among workers, and fills a slot that a failure frees', async () => {
      const stage = await Stage.deploy(scene.b, { a: { 'retry-timeout': 'PT1H' } });
      const gates = [gate(), gate()];
      for (const { handler } of gates) {
        const fail = async (task, context) => assert.fail(await handler(task, context));
        await scene.worker(scene.a, { channels: { [stage.channel('a')]: fail }, concurrency: 2 });
      }
      await Promise.all([1, 2, 3, 4, 5].map(() => stage.start()));
      await Promise.all(gates.map(({ run }) => run(1)));
      gates[0].runs[0].open('failed');
      await gates[0].run(2);
      assert.equal(gates[1].runs.length, 2);
    });

    it("polls with transport 'auto' while no stream opens, and then takes one", async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const lines = [];
      let path = '/nowhere';
      let requestCount = 0;
      const worker = await scene.worker(scene.a, {
        transport: 'auto',
        channels: { [stage.channel('a')]: () => ({}) },
        maxBackoff: 'PT0.1S',
        webSocket: (url, headers) => new WebSocket(url + path, { headers }),
        fetch: (...request) => ((requestCount += 1), fetch(...request)),
        log: (line) => lines.push(line),
      });
      assert.equal((await scene.a.ended(await stage.start())).status, 'completed');
      assert.deepEqual([worker.readiness().isReady, worker.health().lastError], [true, null]);
      path = '';
      await nextEvent(worker, 'registered');
      await scene.a.ended(await stage.start());
      const before = requestCount;
      await scene.a.ended(await stage.start());
      assert.equal(requestCount, before);
      assert.equal(lines.length, 1);
      assert.match(lines[0], /^polling until a stream can be opened/);
    });

    it("polls with transport 'auto' if the engine refuses its stream", async () => {
      const stage = await Stage.deploy(scene.a, { a: null });
      const channels = { [stage.channel('a')]: () => ({}) };
      await scene.worker(scene.a, { transport: 'auto', channels, concurrency: 11 });
      assert.equal((await scene.a.ended(await stage.start())).status, 'completed');
      assert.throws(
        () => scene.newWorker(scene.a, { transport: 'auto', channels, queries: { q: () => 1 } }),
        /queries has an effect only together with transport: 'stream'/,
      );
    });

    it('serves registered functions without claims, and with no more at once than they have slots', async (test) => {
      const held = gate();
      const engine = await TestEngine.start({
        database: await target.open(),
        registered: { quick: () => ({}), held: held.handler },
      });
      test.after(() => engine.stop());
      const steps = (name, ids) =>
        `${start(name)}${ids.map((id) => `<serviceTask id="${id}" implementation="registered:${name}"/>`).join('')}<endEvent id="end"/>${flows(...['start', ...ids].map((id, index) => `${id} -> ${ids[index] ?? 'end'}`))}`;
      const channel = (name) =>
        `  - { name: ${name}, transport: http, bind: "POST /channels/${name}", ack-mode: on-persist }`;
      await engine.deploy(
        packageFiles({
          channels: ['quick', 'held'].map(channel).join('\n'),
          processes: { quick: steps('quick', ['a', 'b', 'c', 'd']), held: steps('held', ['a']) },
        }),
      );
      const send = async (name) => (await engine.post(`/channels/${name}`, {})).body.instanceId;
      await engine.ended(await send('quick'));
      const before = await claims(engine);
      await engine.ended(await send('quick'));
      assert.equal(await claims(engine), before);

      const ids = await Promise.all(Array.from({ length: SLOTS + 3 }, () => send('held')));
      await held.run(SLOTS - 1);
      const waiting = async () => (await engine.get('/sutra/external-tasks?locked=false')).body.tasks.length;
      assert.equal(await waiting(), 3);
      for (let index = 0; index < ids.length; index += 1) (await held.run(index)).open({});
      await eventually(async () => (await waiting()) === 0);
      for (const id of ids) assert.equal((await engine.ended(id)).status, 'completed');
    });
  });
}
