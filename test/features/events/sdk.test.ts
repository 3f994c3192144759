import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTestEngine } from '../../../server/testing/index.ts';
import { Client, replaceUnstorable, RetryableError, Worker } from '../../../worker/index.ts';
import { anyDatabase } from '../../support/database.ts';
import { freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { CHAT, valuesIn } from './following.ts';

const [target] = anyDatabase();
const REGISTERED = { 'flows/local.yaml': 'steps:\n  - call: registered:speak\n    input: none\n' };
const tokens = (count) => Array.from({ length: count }, (_, index) => `t${index} `);

async function all(events) {
  const seen = [];
  for await (const event of events) seen.push(event);
  return seen;
}

describe(`publishing and following with the SDK on ${target.name}`, () => {
  let engine, client, speak;
  before(async () => {
    const env = {
      SUTRA_EXTERNAL_TASK_MAX_PUBLISHED_BYTES: '1000000',
      SUTRA_EXTERNAL_TASK_MAX_RETRY_TIMEOUT: 'PT10S',
    };
    const registered = { speak: (_, task) => speak(task, task) };
    engine = await startSecured({ database: await target.open(), env, registered });
    await engine.deploy({ ...CHAT, ...REGISTERED });
    client = new Client({ baseUrl: engine.url, headers: engine.headers });
  });
  after(() => engine.stop());

  async function work(t, handler, options = {}) {
    const log = [];
    const channels = { ask: handler, tool: handler, report: handler };
    const worker = new Worker({
      transport: 'poll',
      baseUrl: engine.url,
      headers: engine.headers,
      channels,
      log: (line) => log.push(line),
      ...options,
    });
    await worker.start();
    t.after(() => worker.stop());
    speak = handler;
    return log;
  }
  const run = async (processId) => all(client.follow((await client.start(processId)).instanceId));

  for (const [where, processId, options] of [
    ['a polling worker', 'once', {}],
    ['a worker on a stream', 'once', { transport: 'stream' }],
    ['a registered function', 'local', {}],
  ] as const) {
    it(`${where} sends 50 tokens a second in a few commits, and all of them before its result`, async (t) => {
      let seconds;
      await work(
        t,
        async (_, context) => {
          const startedAt = performance.now();
          for (const token of tokens(50)) await Promise.all([context.publish(token), sleep(20)]);
          void context.publish({ last: '\ud83d' });
          seconds = (performance.now() - startedAt) / 1000;
        },
        options,
      );
      const events = await run(processId);
      assert.deepEqual(valuesIn(events), [...tokens(50), { last: '\ufffd' }]);
      const rows = new Set(
        events.filter(({ type }) => type === 'published').map(({ id }) => id.split('-')[1]),
      );
      assert.ok(rows.size > 1 && rows.size <= 5 * seconds + 2, `${rows.size} commits in ${seconds} s`);
    });

    it(`${where} waits without using an attempt`, async (t) => {
      const seen = [];
      await work(
        t,
        async ({ attempts, retries }, context) => {
          seen.push(retries);
          await context.publish(attempts);
          if (attempts < 5) throw new RetryableError('429', { retryAfter: 0.02, usesAttempt: false });
        },
        options,
      );
      const events = await run(processId === 'once' ? 'helper' : processId);
      assert.deepEqual(seen, Array(5).fill(seen[0]));
      assert.deepEqual(
        events
          .filter(({ type }) => type.startsWith('attempt'))
          .map(({ type, attempt }) => `${type} ${attempt}`),
        [1, 2, 3, 4].map((attempt) => `attemptFailed ${attempt}`).concat('attemptSucceeded 5'),
      );
    });

    it(`${where} learns of a cancellation when it publishes`, async (t) => {
      const ended = new EventTarget();
      await work(
        t,
        async (_, context) => {
          try {
            for (;;) await Promise.all([context.publish('.'), sleep(10)]);
          } catch (error) {
            ended.dispatchEvent(
              Object.assign(new Event('end'), { why: [error.why, context.signal.reason.why] }),
            );
            throw error;
          }
        },
        options,
      );
      const end = once(ended, 'end');
      const { instanceId } = await client.start(processId);
      for await (const { type } of client.follow(instanceId)) if (type === 'published') break;
      await client.cancelInstance(instanceId);
      assert.deepEqual((await end)[0].why, ['cancelled', 'cancelled']);
    });
  }

  it('a value that cannot be sent or is over a limit rejects its call and is logged, and the job still succeeds', async (t) => {
    const log = await work(t, async (_, { publish }) => {
      await assert.rejects(publish('x'.repeat(70_000)), /at most 65534/);
      await assert.rejects(publish(undefined), TypeError);
      void publish(new Map([[1, 2]]));
      await assert.rejects(async () => {
        for (;;) await publish('é'.repeat(10_000));
      }, /PUBLISHED_TOO_MUCH/);
      return replaceUnstorable({ 'a\0': ['b\ud83d', '😀', 1] });
    });
    const job = await client.enqueue('report', {});
    const events = await all(client.follow(job));
    // The limit has room for 49 such values, and a refused call has up to three.
    assert.ok([47, 48, 49].includes(valuesIn(events).length));
    assert.equal(events.at(-1).status, 'SUCCEEDED');
    assert.deepEqual(await client.waitForResult(job), { 'a\ufffd': ['b\ufffd', '😀', 1] });
    assert.equal(log.filter((line) => line.includes('was not published')).length, 1);
    assert.deepEqual(await all(client.follow(job, { after: events.at(-1).id })), []);
  });

  it('a wait over the ceiling becomes the ceiling, and the log says so', async (t) => {
    const log = await work(t, (_, { publish }) => {
      void publish('waiting');
      throw new RetryableError('429', { retryAfter: 'P1D', usesAttempt: false });
    });
    const job = await client.enqueue('report', {}, { maxAttempts: 1 });
    for await (const { type } of client.follow(job)) if (type === 'attemptFailed') break;
    const { status, dueAt } = await client.getStep(job);
    assert.equal(status, 'RETRY_SCHEDULED');
    assert.ok(Date.parse(dueAt) - Date.now() < 11_000);
    assert.match(log.join('\n'), /could not wait for P1D.*max-retry-timeout/);
    await client.cancelJob(job);
  });

  it('follow rejects for an unknown id, a revoked key, an abort, and an address that never answers', async () => {
    await assert.rejects(all(client.follow(crypto.randomUUID())), { code: 'SUTRA.EVENTS.NOT_FOUND' });
    const { instanceId } = await client.start('once');
    const viewer = await principalWith(engine, [{ role: 'viewer' }]);
    const events = new Client({ baseUrl: engine.url, auth: viewer.key }).follow(instanceId);
    await events.next();
    await engine.call('DELETE', `/admin/principals/${viewer.id}/keys/${viewer.keyId}`);
    await assert.rejects(all(events), { status: 401 });
    await assert.rejects(all(client.follow(instanceId, { signal: AbortSignal.timeout(50) })), {
      name: 'TimeoutError',
    });
    await client.cancelInstance(instanceId);
    const nobody = new Client({ baseUrl: `http://127.0.0.1:${await freePort()}`, retryFor: 'PT0S' });
    await assert.rejects(all(nobody.follow(instanceId)), /did not answer/);
  });
});

it('a follower and a publisher outlast a restart of the engine', async (t) => {
  const shared = await target.createInProcess();
  const env = { SUTRA_HTTP_PORT: String(await freePort()) };
  const start = async () => TestEngine.start({ database: await shared.open(), env });
  let engine = await start();
  await engine.deploy(CHAT);
  const ask = async (_, { publish }) => {
    for (const token of tokens(100)) await Promise.all([publish(token), sleep(10)]);
  };
  const worker = new Worker({ transport: 'poll', baseUrl: engine.url, channels: { ask }, log: () => {} });
  await worker.start();
  t.after(async () => {
    await worker.stop();
    await engine.stop();
    await shared.drop();
  });
  const client = new Client({ baseUrl: engine.url });
  const events = [];
  for await (const event of client.follow((await client.start('once')).instanceId)) {
    events.push(event);
    if (event.value !== 't5 ') continue;
    await engine.stop();
    engine = await start();
  }
  assert.deepEqual(valuesIn(events), tokens(100));
});

describe('the test engine', () => {
  async function startEngine(t, handler) {
    const folder = mkdtempSync(join(tmpdir(), 'sutra-events-'));
    t.after(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, 'flows'));
    for (const [path, text] of Object.entries({ ...CHAT, ...REGISTERED }))
      writeFileSync(join(folder, path), text);
    const registered = { speak: (_, task) => handler(task, task) };
    const engine = await createTestEngine({ packages: [folder], handlers: { ask: handler }, registered });
    t.after(() => engine.stop());
    return engine;
  }

  it('has the events, and aborts a handler whose task is cancelled', async (t) => {
    const seen = [];
    const engine = await startEngine(t, async ({ instanceId }, { publish, signal }) => {
      await publish('thinking');
      for await (const { type } of client.follow(instanceId)) if (type === 'published') break;
      await client.cancelInstance(instanceId);
      seen.push(signal.reason?.why);
    });
    const { client } = engine;
    for (const processId of ['once', 'local']) {
      const events = await all(client.follow((await client.start(processId)).instanceId));
      assert.deepEqual([valuesIn(events), events.at(-1).status], [['thinking'], 'terminated']);
    }
    assert.deepEqual(seen, Array(2).fill('cancelled'));
    const open = all(client.follow((await client.start('helper')).instanceId));
    await Promise.all([assert.rejects(open, /has stopped/), engine.stop()]);
  });
});
