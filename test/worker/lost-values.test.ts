/** The SDK drops no option and no value in silence, sends stacks only if it may, and knows the classes of its other copies. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { DateTime } from 'luxon';
import { BpmnError as EngineBpmnError } from '../../server/index.ts';
import { BpmnError, Client, NonRetryableError, Worker } from '../../worker/index.ts';
import { anyDatabase } from '../support/database.ts';
import { freePort } from '../support/engine-process.ts';
import { TestEngine } from '../support/engine.ts';
import { simpleOrder } from '../support/packages.ts';
import { moduleOf } from '../support/program.ts';
import { nextEvent } from './watching.ts';

const otherCopy = await import(`${moduleOf(new URL('../../worker/errors.ts', import.meta.url)).href}?copy`);

const LOST = {
  response: () => new Response('7'),
  promise: () => ({ total: Promise.resolve(7) }),
  map: () => [new Map([['a', 7]])],
  set: () => ({ total: new Set([7]) }),
  buffer: () => Uint8Array.of(7).buffer,
  nan: () => ({ total: Number.NaN }),
  infinity: () => Infinity,
  date: () => ({ at: new Date('never') }),
};
const harmless = () => ({
  none: null,
  empty: {},
  set: new Set(),
  at: new Date(0),
  error: new RangeError('x'),
});

it('ends the wait for readiness at its timeout or signal, and says what is wrong', async () => {
  const worker = new Worker({
    baseUrl: `http://127.0.0.1:${await freePort()}`,
    channels: { a: () => {} },
    log: () => {},
  });
  await worker.start();
  try {
    await nextEvent(worker, 'poll-failed');
    const message = `the worker is not ready after PT0.01S: ${worker.health().lastError}`;
    await assert.rejects(worker.ready({ timeout: 'PT0.01S' }), { name: 'WaitTimeoutError', message });
    await assert.rejects(worker.ready({ signal: AbortSignal.timeout(10) }), { name: 'TimeoutError' });
    await assert.rejects(worker.ready({ timeout: '30s' }), TypeError);
  } finally {
    await worker.stop();
  }
});

it('has one BpmnError in both entry points, and subclasses that stay apart', () => {
  class Declined extends BpmnError {}
  assert.ok(new EngineBpmnError('A') instanceof BpmnError && new Declined('A') instanceof EngineBpmnError);
  assert.ok(new Declined('A') instanceof Declined && !(new BpmnError('A') instanceof Declined));
  const { code, errorMessage } = new EngineBpmnError('A', {}, 'why');
  assert.deepEqual([code, errorMessage, new BpmnError('A').bpmnErrorCode], ['A', 'why', 'A']);
  assert.ok(otherCopy.NonRetryableError !== NonRetryableError && !(new Error('A') instanceof BpmnError));
});

for (const target of anyDatabase()) {
  describe(`values and options of the SDK on ${target.name}`, () => {
    let engine, client, worker;
    const lines = [];
    before(async () => {
      engine = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_CODEC_MAX_PAYLOAD_BYTES: '65536' },
      });
      await engine.deploy(simpleOrder());
      client = new Client({ baseUrl: engine.url });
      const channels = {
        ...LOST,
        harmless,
        nulled: () => ({ list: [undefined, () => {}], at: DateTime.invalid('never'), boxed: Object(NaN) }),
        huge: () => 'x'.repeat(300_000),
        'passes-on': (task) => client.enqueue('follow-up', task.body, task),
        foreign: () => Promise.reject(new otherCopy.NonRetryableError('no such customer') as Error),
        plain: () => Promise.reject(new Error('no')),
        work: () => Promise.reject(new EngineBpmnError('DECLINED', {}, 'no credit')),
      };
      worker = new Worker({
        baseUrl: engine.url,
        channels,
        sendStacks: false,
        log: (line) => lines.push(line),
      });
      await worker.start();
      await worker.ready({ timeout: 'PT1M' });
    });
    after(async () => {
      await worker.stop();
      await engine.stop();
    });

    it('fails a result, and refuses an input, whose content JSON would lose', async () => {
      for (const [name, value] of Object.entries(LOST)) {
        await assert.rejects(
          client.waitForResult(await client.enqueue(name, {})),
          /whose content JSON would lose/,
          name,
        );
        await assert.rejects(client.enqueue('unsent', value()), TypeError, name);
      }
      assert.deepEqual((await engine.get('/sutra/runs?name=unsent')).body.runs, []);
    });

    it('sends what is harmless as before, and warns of an error that became {}', async () => {
      const result = await client.waitForResult(await client.enqueue('harmless', {}));
      assert.deepEqual(result, JSON.parse(JSON.stringify(harmless())));
      assert.match(lines.join('\n'), /an instance of RangeError is sent as \{\}/);
    });

    it('refuses a misspelt option whose loss would do harm, and warns once of any other member', async (t) => {
      const warned = t.mock.method(console, 'error', () => {});
      for (const name of ['delayMs', 'run_at', 'idempotencykey', 'idempotency_key', 'runID']) {
        await assert.rejects(client.enqueue('unsent', {}, { [name]: 1 }), /enqueue has no option/, name);
      }
      await assert.rejects(client.start('order', {}, { business_key: 'a' }), /start has no option/);
      for (const round of [1, 2])
        await client.enqueue('idle', round, {
          label: 'x',
          jobId: 1,
          attempts: 2,
          runAt: null,
          delay: undefined,
          priority: 1,
        });
      assert.deepEqual(
        warned.mock.calls.map((call) => /no option "(\w+)"/.exec(call.arguments[0])[1]),
        ['label', 'jobId', 'attempts'],
      );
    });

    it('takes a task as the options of a follow-up job, without a warning', async (t) => {
      const warned = t.mock.method(console, 'error', () => {});
      const options = { tenant: 'north', module: 'shop', idempotencyKey: 'order-1' };
      const added = await client.waitForResult(await client.enqueue('passes-on', {}, options));
      assert.deepEqual(
        [added.idempotencyKey, (await client.getRun(added.runId)).tenant],
        ['order-1', 'north'],
      );
      assert.equal(warned.mock.callCount(), 0);
    });

    it('warns of every other value that becomes null', async () => {
      const result = await client.waitForResult(await client.enqueue('nulled', {}));
      assert.deepEqual(result, { list: [null, null], at: null, boxed: null });
      assert.deepEqual(
        lines.filter((line) => line.endsWith('sent as null')),
        [
          'an item of a list is undefined, and is sent as null',
          'an item of a list is a function, and is sent as null',
          'the field "at" is an instance of DateTime, and is sent as null',
          'the field "boxed" is an instance of Number, and is sent as null',
        ],
      );
    });

    it('does not retry work whose result is too large', async () => {
      const { step } = await client.waitForResult(await client.enqueue('huge', {})).catch((error) => error);
      assert.deepEqual([step.status, step.attempts], ['EXHAUSTED', 1]);
      assert.match(step.lastError, /TOO_LARGE/);
    });

    it('does not retry work whose result is too large for a proxy', async (t) => {
      const throughProxy = (url, init) =>
        init.body.length > 5_000
          ? Promise.resolve(new Response('<html>', { status: 413 }))
          : fetch(url, init);
      const channels = { proxied: () => 'x'.repeat(10_000) };
      const proxied = new Worker({ baseUrl: engine.url, channels, fetch: throughProxy, log: () => {} });
      t.after(() => proxied.stop());
      await proxied.start();
      const { step } = await client
        .waitForResult(await client.enqueue('proxied', {}))
        .catch((error) => error);
      assert.deepEqual([step.status, step.attempts], ['EXHAUSTED', 1]);
    });

    it("obeys the errors of another copy and of the engine's entry point, and sends no stack", async () => {
      for (const [channel, options] of [
        ['foreign', {}],
        ['plain', { maxAttempts: 1 }],
      ]) {
        const job = await client.enqueue(channel, {}, options);
        await assert.rejects(client.waitForResult(job, { timeout: 'PT20S' }), /EXHAUSTED/);
        assert.equal((await engine.get(`/sutra/external-tasks/${job.id}`)).body.lastErrorDetails, null);
      }
      const { instanceId } = await client.send('/channels/orders', {});
      assert.match((await client.waitForInstance(instanceId)).failure.message, /DECLINED: no credit/);
    });
  });
}
