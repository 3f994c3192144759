import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { z } from 'zod';
import { createTestEngine } from '../../../server/testing/index.ts';
import {
  BpmnError,
  Client,
  NonRetryableError,
  RetryableError,
  StepFailedError,
} from '../../../worker/index.ts';

const root = mkdtempSync(join(tmpdir(), 'sutra-testing-'));
after(() => rmSync(root, { recursive: true }));

function packageOf(module, files) {
  const all = { 'package.yaml': `labels: { tenant: acme, module: ${module}, version: '1' }`, ...files };
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(dirname(join(root, module, path)), { recursive: true });
    writeFileSync(join(root, module, path), text);
  }
  return join(root, module);
}

const shop = packageOf('shop', {
  'channels.yaml': `channels:
  - { name: quotes, transport: http, bind: POST /quotes, dedup-key: '=get value(header, "x-github-delivery")', auth: { kind: github, reference: 'env:HOOK' } }
  - { name: waits, transport: http, bind: POST /waits, idempotency-key-header: Idempotency-Key, auth: { kind: body-secret, reference: 'env:HOOK', field: state } }
  - { name: crm, transport: http, bind: 'https://crm.invalid/leads' }
  - { name: price, transport: pull, codec: 'urn:price', task: { retry: { attempts: 3, delay: PT1H, jitter: 0 } } }
  - { name: slow, transport: pull }
  - { name: paced, transport: pull, task: { concurrency-key: payload.key, per-minute-per-key: 1 } }
  - { name: nobody, transport: pull }
  - { name: pinned, transport: pull, task: { release: 'sha256:${'a'.repeat(64)}', credentials: { api: bank } } }`,
  'schemas/price/default.json': '{"type":"object","required":["eur"],"properties":{"eur":{"type":"number"}}}',
  'flows/quote.yaml': `steps:
  - { start: quotes, variable: asked }
  - try: [{ call: price, input: { item: =asked.item }, output: price }]
    on-error: { code: SOLD_OUT, steps: [{ end: none, reply: { body: ="sold out" } }] }
  - reply: =price.eur`,
  'flows/wait.yaml': `steps: [{ start: waits }, { wait: { timer: P1M } }, { set: { at: =string(now()) } }]`,
  'flows/race.yaml': `steps:
  - try: [{ call: slow }]
    on-timeout: { after: P1D, steps: [{ set: { late: true } }] }`,
  'forms/lead.json': '{"properties":{"name":{"type":"string"}}}',
  'flows/lead.yaml': `steps:
  - { user-task: Check, id: check, form: lead }
  - { call: crm, input: { name: =name }, output: lead }
  - { call: 'registered:double', input: { n: =lead.n }, output: twice }
  - { call: pinned, output: key }
  - call: nobody`,
});
const other = packageOf('other', {
  'channels.yaml': 'channels: [{ name: ticks, transport: http, bind: "https://ticks.invalid/" }]',
  'flows/monthly.yaml': `steps: [{ start: { timer: '0 0 1 3 * UTC' } }, { send: ticks, body: =string(today()) }]`,
});

describe('the test engine', () => {
  let engine;
  const seen = [];
  const slow = { begun: null, release: null, signal: null };
  const begin = () => new Promise((resolve) => (slow.begun = resolve));
  const prices = {
    tea: () => ({ eur: 3 }),
    gone: () => Promise.reject(new BpmnError('SOLD_OUT')),
    odd: () => ({ eur: 'three' }),
    flaky: ({ attempts }) => (attempts < 3 ? Promise.reject(new Error('busy')) : { eur: 5 }),
  };

  before(async () => {
    engine = await createTestEngine({
      packages: [shop, pathToFileURL(other)],
      at: '2031-01-31T10:00:00Z',
      credentials: { api: 'k-1' },
      registered: { double: ({ n }) => n * 2 },
      fetch: async (url, { body }) => Response.json({ url, n: JSON.parse(Buffer.from(body)).name?.length }),
      handlers: {
        price: (task) => prices[task.body.item](task),
        pinned: (_task, context) => context.credential('api'),
        slow: (_task, { signal }) =>
          new Promise((resolve) => {
            Object.assign(slow, { release: resolve, signal });
            slow.begun();
          }),
        mail: {
          schema: z.object({ to: z.string() }),
          handler: ({ body, attempts }) => {
            seen.push(engine.now.getTime());
            if (body.to === 'nobody') throw new NonRetryableError('no such address');
            if (body.to === 'later' && attempts === 1)
              throw new RetryableError('full', { retryAfter: 'PT1H' });
            return `sent to ${body.to}`;
          },
        },
        paced: ({ body }) => void seen.push([body.key, engine.now.getTime()]),
        outer: async () => engine.client.waitForResult(await engine.client.enqueue('mail', { to: 'inner' })),
      },
    });
  });
  after(() => engine.stop());

  it('lets calendar months pass, and holds no request beyond the work that can be done', async () => {
    const { instanceId, status } = await engine.client.send('/waits', {});
    assert.equal(status, 'running');
    await engine.advance('P27DT23H');
    assert.equal((await engine.client.getInstance(instanceId)).status, 'running');
    await engine.advance('P1M');
    assert.match((await engine.client.getInstance(instanceId)).variables.at, /^2031-02-28T10:00:00/);
    assert.equal(engine.now.toISOString(), '2031-03-28T09:00:00.000Z');
  });

  it("signs a webhook, and answers it with a handler's result or its BPMN error", async () => {
    assert.equal((await engine.client.send('/quotes', { item: 'tea' })).reply, 3);
    assert.equal((await engine.client.send('/quotes', { item: 'gone' })).reply, 'sold out');
    await assert.rejects(new Client({ baseUrl: engine.url }).send('/quotes', {}), { status: 401 });
  });

  it('retries by the policy of the channel, and lists the failures', async () => {
    const { instanceId } = await engine.client.send('/quotes', { item: 'flaky' });
    await engine.advance('PT2H59M');
    assert.deepEqual(
      engine.failures.map(({ task, error, isTerminal }) => [task.attempts, error.message, isTerminal]),
      [1, 2].map((attempt) => [attempt, 'busy', false]),
    );
    await engine.advance('PT1M');
    assert.deepEqual((await engine.client.getInstance(instanceId)).variables.price, { eur: 5 });
  });

  it('treats a result that breaks its schema as a worker does', async () => {
    await engine.client.send('/quotes', { item: 'odd' });
    assert.match(engine.failures.at(-1).error.message, /eur/);
    await engine.advance('P1D');
    const { incidents } = await engine.request('GET', '/sutra/incidents');
    assert.deepEqual(
      incidents.map(({ kind }) => kind),
      ['task-terminal'],
    );
  });

  it('runs jobs, and lets time pass only as far as a wait needs', async () => {
    const { client } = engine;
    const startMs = engine.now.getTime();
    seen.length = 0;
    const job = await client.enqueue('mail', { to: 'later' });
    await assert.rejects(client.waitForResult(job), /has not ended within PT5M of virtual time/);
    assert.equal(await client.waitForResult(job, { timeout: 'P1D' }), 'sent to later');
    assert.deepEqual(seen, [startMs, startMs + 3_600_000]);
    assert.equal(engine.now.getTime(), seen[1]);
    await assert.rejects(
      client.waitForResult(await client.enqueue('mail', { to: 'nobody' })),
      StepFailedError,
    );
    await assert.rejects(client.waitForResult(await client.enqueue('mail', { to: 5 })), /does not fit/);
  });

  it('delays a job by the virtual clock', async () => {
    const runAt = new Date(engine.now.getTime() + 5 * 86_400_000);
    seen.length = 0;
    await engine.client.enqueue('mail', { to: 'fifth' }, { runAt: runAt.toISOString() });
    await engine.client.enqueue('mail', { to: 'second' }, { delay: 'P2D' });
    assert.deepEqual(seen, []);
    await engine.advance('P1W');
    assert.deepEqual(seen, [runAt.getTime() - 3 * 86_400_000, runAt.getTime()]);
  });

  it('runs a schedule at each of its times, until it is deleted', async () => {
    seen.length = 0;
    await engine.client.setSchedule('monthly', { cron: '0 6 1 * *', channel: 'mail', input: { to: 'all' } });
    await engine.advance('P3M');
    await engine.client.deleteSchedule('monthly');
    await engine.advance('P2M');
    assert.deepEqual(
      seen.map((ms) => new Date(ms).toISOString()),
      ['05', '06', '07'].map((month) => `2031-${month}-01T06:00:00.000Z`),
    );
  });

  it("keeps a key's rate by the virtual clock", async () => {
    const startMs = engine.now.getTime();
    seen.length = 0;
    for (const key of ['a', 'a', 'b'])
      await engine.client.enqueue('paced', { key }, { tenant: 'acme', module: 'shop' });
    assert.deepEqual(seen, [
      ['a', startMs],
      ['b', startMs],
    ]);
    await engine.advance('PT5M');
    assert.deepEqual(seen.slice(2), [['a', startMs + 60_000]]);
  });

  it('lets a handler wait for a job of its own, and calls overlap', async () => {
    const jobs = await Promise.all([1, 2, 3].map(() => engine.client.enqueue('outer', null)));
    for (const job of jobs) assert.equal((await engine.client.getStep(job)).result, 'sent to inner');
  });

  it('stands in for people, other services and credentials, and leaves a task without a handler open', async () => {
    await assert.rejects(engine.completeUserTask('check'), { code: 'SUTRA.SCENARIO.NOT_WAITING' });
    const { instanceId } = await engine.client.start('lead');
    await assert.rejects(engine.completeUserTask('check', { twice: 1 }), {
      code: 'SUTRA.USER_TASK.FORM_INVALID',
    });
    await engine.completeUserTask('check', { name: 'Ada' });
    const { status, variables } = await engine.client.getInstance(instanceId);
    assert.deepEqual(
      [status, variables],
      ['running', { name: 'Ada', lead: { url: 'https://crm.invalid/leads', n: 3 }, twice: 6, key: 'k-1' }],
    );
    assert.deepEqual(
      engine.sent.map(({ channel, body }) => [channel, body]),
      [
        ['ticks', '2031-03-01'],
        ['crm', { name: 'Ada' }],
      ],
    );
  });

  it('lets time pass while a handler runs, and drops its late result', async () => {
    const begun = begin();
    const starting = engine.client.start('race');
    await begun;
    await engine.advance('P1D');
    slow.release({ late: false });
    const { status, variables } = await engine.client.getInstance((await starting).instanceId);
    assert.deepEqual([status, variables], ['completed', { late: true }]);
  });

  it('refuses what is no duration, and passes on the refusals of the engine', async () => {
    for (const duration of ['1 month', '-P1D', 5, 'P9000Y'])
      await assert.rejects(engine.advance(duration), TypeError);
    await assert.rejects(engine.client.start('unknown'), { code: /^SUTRA\.PROCESS\./ });
  });

  it('aborts a handler that still runs when it stops, and takes no call afterwards', async () => {
    const begun = begin();
    const starting = engine.client.start('race').catch((error) => error);
    await begun;
    await engine.stop();
    assert.equal(slow.signal.reason.name, 'DrainError');
    await starting;
    await assert.rejects(engine.advance('PT1S'), /has stopped/);
  });
});

it('the test engine names the file and line of a refused package, and a wrong option', async () => {
  const broken = packageOf('broken', { 'flows/a.yaml': 'steps:\n  - cal: x' });
  await assert.rejects(createTestEngine({ packages: [broken] }), /flows\/a\.yaml:2:5 error .*"call"/);
  await assert.rejects(createTestEngine({ handler: {} }), /has no option "handler"/);
  await assert.rejects(createTestEngine({ packages: broken }), /list of folders/);
  await assert.rejects(createTestEngine({ at: new Date(Number.NaN) }), /at must be an instant/);
});
