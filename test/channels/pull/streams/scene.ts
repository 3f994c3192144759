/** Two replicas on one database (one on the embedded database), workers with streams, and a stream made by hand. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, afterEach, before } from 'node:test';
import { WebSocket } from 'ws';
import { Worker } from '../../../../worker/index.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';

export function replicas(target, env = {}, start = (options) => TestEngine.start(options)) {
  const stops = [];
  let store;
  const scene = {
    a: null,
    b: null,
    /** One more replica, for this test. */
    async replica(more = {}) {
      const engine = await start({ database: await store.open(), env: { ...env, ...more } });
      stops.push(() => engine.stop());
      return engine;
    },
    newWorker(engine, options) {
      const worker = new Worker({
        baseUrl: engine.url,
        transport: 'stream',
        drainTimeout: 'PT0S',
        log: () => {},
        ...options,
      });
      stops.push(() => worker.stop());
      return worker;
    },
    async worker(engine, options) {
      const worker = scene.newWorker(engine, options);
      await worker.start();
      await worker.ready();
      return worker;
    },
    async stream(engine, registration, options = {}) {
      const stream = new HandMadeStream(engine, options);
      stops.push(() => stream.socket.terminate());
      await once(stream.socket, 'open');
      if (registration === null) return stream;
      stream.send({ type: 'register', version: 1 }, { workerId: 'by-hand', slots: 2, ...registration });
      await stream.next('registered');
      return stream;
    },
  };
  before(async () => {
    store = await target.createInProcess();
    scene.a = await start({ database: await store.open(), env });
    scene.b =
      scene.a.engine.database.kind === 'embedded'
        ? scene.a
        : await start({ database: await store.open(), env });
  });
  afterEach(async () => {
    for (const stop of stops.splice(0).reverse()) await stop();
  });
  after(async () => {
    await scene.a.stop();
    await scene.b.stop();
    await store.drop();
  });
  return scene;
}

/** A worker written from docs/reference/external-tasks.md alone. */
export class HandMadeStream {
  readonly frames = [];
  #lastId = 0;

  constructor({ url }, { answersPings = true, ...options }) {
    this.socket = new WebSocket(`${url.replace('http', 'ws')}/sutra/streams`, options);
    this.socket.on('error', () => {});
    this.socket.on('message', (data) => {
      const [head, ...rest] = String(data).split('\n');
      const frame = {
        ...JSON.parse(head),
        body: rest.length === 0 ? undefined : JSON.parse(rest.join('\n')),
      };
      if (frame.type === 'ping' && answersPings) this.send({ type: 'pong' });
      else this.frames.push(frame);
    });
  }

  send(head, body?) {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    this.socket.send(JSON.stringify(head) + (body === undefined ? '' : `\n${text}`));
  }

  async next(type, id?) {
    const find = () => this.frames.find((frame) => frame.type === type && frame.id === id);
    const frame = await eventually(find, () => `${type} in ${JSON.stringify(this.frames)}`, 20_000);
    this.frames.splice(this.frames.indexOf(frame), 1);
    return frame;
  }

  ask(head, body) {
    const id = ++this.#lastId;
    this.send({ ...head, id }, body);
    return this.next('reply', id);
  }

  async take(channel) {
    const reply = await this.ask(
      { type: 'fetch' },
      { channels: [channel], maxTasks: 1, lockDuration: 'PT10M' },
    );
    assert.equal(reply.body.tasks?.length, 1, JSON.stringify(reply));
    return reply.body.tasks[0];
  }

  call(call, { id, lockToken }, body = {}) {
    return this.ask({ type: 'call', call, taskId: id }, { lockToken, ...body });
  }
}

/** A handler that runs until it is opened or aborted. */
export function gate() {
  const runs = [];
  const handler = (task, { signal }) =>
    new Promise((open, reject) => {
      runs.push({ task, signal, open });
      signal.addEventListener('abort', () => reject(signal.reason as Error));
    });
  return { runs, handler, run: (index = 0) => eventually(() => runs[index]) };
}
