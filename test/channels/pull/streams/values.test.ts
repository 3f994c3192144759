/** A stream leaves out the large values that its worker has. */
import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { WebSocket } from 'ws';
import { Stage } from '../../../features/contracts/stage.ts';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { untilWaiting } from '../../../support/releases.ts';
import { replicas } from './scene.ts';

const calls = (count, input = { order: '=order' }) =>
  Array.from({ length: count }, (_, index) => ({ call: '$a', id: `s${index}`, input, output: 'answer' }));
/** About 5 kB. */
const newOrder = () =>
  JSON.parse(
    `{"id":"${randomUUID()}","__proto__":{"a":[1]},"lines":${JSON.stringify(Array(200).fill({ note: 'ü"\n', tax: [0.19] }))}}`,
  );
const idOf = (order) => createHash('sha256').update(JSON.stringify(order)).digest('base64url');

for (const target of anyDatabase()) {
  describe(`large values on a stream on ${target.name}`, () => {
    const scene = replicas(target);

    /** The SDK, with the heads of the frames that it gets. Its handler ruins each body. */
    async function worker(stage, options = {}, work = (): unknown => null) {
      const seen = { heads: [], bodies: [], sockets: [] };
      const webSocket = (url, headers) => {
        const socket = new WebSocket(url, { headers });
        socket.on('message', (data: Buffer) => seen.heads.push(JSON.parse(String(data).split('\n')[0])));
        seen.sockets.push(socket);
        return socket;
      };
      const handler = async ({ body }) => {
        seen.bodies.push(JSON.stringify(body));
        for (const line of body.order.lines) line.tax.push('changed');
        Object.getOwnPropertyDescriptor(body.order, '__proto__').value.a = 'changed';
        await work();
        return {};
      };
      await scene.worker(scene.a, { channels: { [stage.channel('a')]: handler }, webSocket, ...options });
      return { ...seen, sent: () => seen.heads.filter(({ type }) => type === 'value').map(({ id }) => id) };
    }
    const run = async (stage, order) =>
      assert.equal((await scene.a.ended(await stage.start(order))).status, 'completed');

    it('sends a value once, gives each handler a body of its own, and lets the worker forget it', async () => {
      const input = { n: 1, order: '=order', deep: '={ twice: order }' };
      const stage = await Stage.deploy(scene.a, { a: null }, calls(4, input));
      const { bodies, heads, sent } = await worker(stage);
      const orders = [newOrder(), newOrder()];
      for (const order of orders) await run(stage, order);
      assert.deepEqual(
        bodies,
        orders.flatMap((order) => Array(4).fill(JSON.stringify({ n: 1, order, deep: { twice: order } }))),
      );
      assert.deepEqual(sent(), orders.map(idOf));
      assert.deepEqual(
        heads.flatMap(({ forget = [] }) => forget),
        [idOf(orders[0])],
      );
    });

    it('lets a handler change, replace or freeze a lazy value, and read it after the worker has forgotten it', async () => {
      const stage = await Stage.deploy(scene.a, { a: null }, calls(4));
      const bodies = [];
      const channels = { [stage.channel('a')]: ({ body }) => bodies.push(body) };
      await scene.worker(scene.a, { channels, lazyValues: true });
      const order = newOrder();
      await run(stage, order);
      await run(stage, newOrder());
      const [changed, replaced, frozen, copied] = bodies;
      assert.ok('get' in Object.getOwnPropertyDescriptor(changed, 'order'));
      changed.order.lines.length = 0;
      replaced.order = 1;
      Object.freeze(frozen).order.id = 'kept';
      assert.deepEqual([changed.order.lines, replaced, frozen.order.id], [[], { order: 1 }, 'kept']);
      assert.deepEqual(structuredClone(copied), { order });
    });

    it('sends only the part of a variable that the task has', async () => {
      const stage = await Stage.deploy(scene.a, { a: null }, calls(3, { order: '=order.inner' }));
      const { bodies, sent } = await worker(stage);
      const inner = newOrder();
      await run(stage, { card: '4111', inner, pin: '1234' });
      assert.deepEqual([bodies, sent()], [Array(3).fill(JSON.stringify({ order: inner })), [idOf(inner)]]);
    });

    for (const valueCacheBytes of [1, 12_000]) {
      it(`keeps the worker within ${valueCacheBytes} bytes, however many values its tasks have`, async () => {
        const stage = await Stage.deploy(scene.a, { a: null }, calls(3));
        const orders = Array.from({ length: 6 }, newOrder);
        const ids = await Promise.all(orders.map((order) => stage.start(order)));
        const { bodies, heads } = await worker(stage, { valueCacheBytes });
        for (const id of ids) await scene.a.ended(id);
        const wanted = orders.flatMap((order) => Array(3).fill(JSON.stringify({ order })));
        assert.deepEqual(bodies.sort(), wanted.sort());
        const held = new Set();
        for (const { type, id, forget } of heads) {
          if (type === 'value') held.add(id);
          for (const each of forget ?? []) held.delete(each);
          if (forget) assert.ok(held.size * Buffer.byteLength(JSON.stringify(orders[0])) <= valueCacheBytes);
        }
      });
    }

    it('sends whole bodies to a worker that keeps nothing, or parses JSON in its own way', async () => {
      for (const options of [{ valueCacheBytes: 0 }, { parseJson: (text) => JSON.parse(text) }]) {
        const stage = await Stage.deploy(scene.a, { a: null }, calls(2));
        const { bodies, sent } = await worker(stage, options);
        const order = newOrder();
        await run(stage, order);
        assert.deepEqual([bodies, sent()], [Array(2).fill(JSON.stringify({ order })), []]);
      }
    });

    it('sends a value again on the next connection', async () => {
      const stage = await Stage.deploy(scene.a, { a: null }, [
        ...calls(1),
        { wait: { signal: 'go-on' } },
        calls(2)[1],
      ]);
      const { bodies, sockets, sent } = await worker(stage, { maxBackoff: 'PT0.1S' });
      const order = newOrder();
      const id = await stage.start(order);
      await scene.a.until(id, ({ variables }) => 'answer' in variables);
      sockets[0].terminate();
      await eventually(() => sockets.length === 2);
      await scene.a.post('/sutra/signals/go-on?tenant=acme', {});
      await scene.a.ended(id);
      assert.deepEqual(bodies, Array(2).fill(JSON.stringify({ order })));
      assert.deepEqual(sent(), [idOf(order), idOf(order)]);
    });

    it('has the frames of the reference, and none of them for a worker that does not ask', async () => {
      const stage = await Stage.deploy(scene.a, { a: null }, [{ send: '$a', body: '=order' }, ...calls(1)]);
      const [order, channel] = [newOrder(), stage.channel('a')];
      await stage.start(order);
      const plain = await scene.stream(scene.a, { channels: [channel] });
      const reply = await plain.ask({ type: 'fetch' }, { channels: [channel] });
      assert.deepEqual(Object.keys(reply), ['type', 'id', 'status', 'outageGrace', 'body']);
      assert.deepEqual(new Set(reply.body.tasks.map(({ body }) => body)), new Set([order, { order }]));
      for (const task of reply.body.tasks) await plain.call('unlock', task);

      const stream = await scene.stream(scene.a, null);
      stream.send(
        { type: 'register', version: 1, valueCacheBytes: 100_000 },
        { workerId: 'keeping', slots: 2, channels: [channel] },
      );
      await stream.next('registered');
      const { values, forget, body } = await stream.ask({ type: 'fetch' }, { channels: [channel] });
      const id = idOf(order);
      assert.deepEqual(stream.frames, [{ type: 'value', id, body: order }]);
      assert.deepEqual(
        new Set(values.map(({ task, ...place }) => ({ ...place, body: body.tasks[task].body }))),
        new Set([
          { path: [], id, body: null },
          { path: ['order'], id, body: { order: null } },
        ]),
      );
      assert.deepEqual(forget, []);
    });

    it('prefers the worker that did the step before', async () => {
      const stage = await Stage.deploy(scene.a, { a: null }, calls(6));
      const workers = [await worker(stage), await worker(stage), await worker(stage)];
      await untilWaiting(scene.a, 3);
      await run(stage, newOrder());
      assert.deepEqual(workers.map(({ bodies }) => bodies.length).sort(), [0, 0, 6]);
    });

    it('spreads parallel tasks, and never waits for a worker that is busy', async () => {
      const [first, ...rest] = calls(4);
      const stage = await Stage.deploy(scene.a, { a: null }, [
        first,
        { parallel: rest.map((step) => [{ ...step, output: step.id }]) },
      ]);
      let count = 0;
      // The three end only once they all run.
      const work = () => (count += 1) === 1 || eventually(() => count === 4);
      const workers = [];
      for (const concurrency of [1, 1, 1]) workers.push(await worker(stage, { concurrency }, work));
      await untilWaiting(scene.a, 3);
      await run(stage, newOrder());
      assert.deepEqual(workers.map(({ bodies }) => bodies.length).sort(), [1, 1, 2]);
    });
  });
}
