/** `retry` of a call over HTTP, and the gate of its service, on the virtual clock. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { createTestEngine } from '../../../server/testing/index.ts';

const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const http = (name, more = '') =>
  `  - { name: ${name}, transport: http, bind: 'https://bank.invalid/${name}'${more} }`;
const handled = (code) => `steps:
  - try: [{ call: plain, retry: { attempts: 2, delay: PT10S }, timeout: P1D }]
    on-error:
      - code: ${code}
        code-variable: code
        message-variable: why
        steps: [{ send: note, body: '={code: code, why: why}' }]`;
const each = (step) => `steps: [{ for-each: n, in: '=for i in 1..count return i', steps: [${step}] }]`;

const files = {
  'package.yaml': `labels: { tenant: acme, module: pay, version: '1' }`,
  'channels.yaml': `channels:
${['plain', 'note', 'refund'].map((name) => http(name)).join('\n')}
${http('shared', ', service: bank')}
${http('even', ', service: paced')}
${http('fragile', ', service: fragile')}
  - { name: work, transport: pull, task: { service: paced } }
services:
  bank: { retry: { attempts: 2, delay: PT1M } }
  paced: { per-second: 10 }
  fragile: { circuit: { failures: 2, open-for: PT1H } }`,
  'flows/own.yaml': 'steps: [{ call: plain, retry: { attempts: 3, delay: PT10S } }]',
  'flows/endless.yaml': 'steps: [{ call: plain }]',
  'flows/whole.yaml': 'steps: [{ call: plain, retry: { max-attempts: 2 } }]',
  'flows/inherits.yaml': 'steps: [{ call: shared }]',
  'flows/overrides.yaml': 'steps: [{ call: shared, retry: 3 }]',
  'flows/sends.yaml': 'steps: [{ send: shared }]',
  'flows/terminal.yaml': handled(TERMINAL),
  'flows/exhausted.yaml': handled('SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED'),
  'flows/saga.yaml': `steps:
  - try: [{ call: plain, retry: { attempts: 2, delay: PT10S }, compensate: [{ send: refund }] }]
    on-error: { code: ${TERMINAL}, steps: [{ compensate: all }] }`,
  'flows/requests.yaml': each('{ call: even, retry: 1 }'),
  'flows/tasks.yaml': each('{ call: work }'),
  'flows/probes.yaml': each('{ call: fragile, retry: { attempts: 3, delay: PT1M } }'),
};

const root = mkdtempSync(join(tmpdir(), 'sutra-http-retry-'));
let engine, seen, answer;

before(async () => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  engine = await createTestEngine({
    packages: [root],
    handlers: { work: () => void seen.push({ channel: 'work', atMs: engine.now.getTime() }) },
    fetch: async (url, { headers, body }) => {
      const channel = new URL(url).pathname.slice(1);
      const key = new Headers(headers).get('idempotency-key');
      seen.push({ channel, key, atMs: engine.now.getTime(), body: JSON.parse(Buffer.from(body)) });
      return ['note', 'refund'].includes(channel) ? Response.json({}) : answer();
    },
  });
});
beforeEach(() => {
  seen = [];
  answer = status(500);
});
after(async () => {
  await engine.stop();
  rmSync(root, { recursive: true });
});

const status = (code, headers) => () => Response.json({ error: 'no' }, { status: code, headers });
const secondsOf = () => seen.map(({ atMs }) => (atMs - seen[0].atMs) / 1_000);
const keyCount = () => new Set(seen.map(({ key }) => key)).size;
const incidentsOf = async (id) =>
  (await engine.request('GET', `/sutra/incidents?instanceId=${id}`)).incidents;
const deliveriesOf = async (id) =>
  (await engine.request('GET', `/sutra/deliveries?instanceId=${id}`)).deliveries;

async function run(flow, duration, variables = {}) {
  const { instanceId } = await engine.client.start(flow, variables);
  await engine.advance(duration);
  return instanceId;
}

test('attempts repeat one delivery under one key, end in an incident, and begin again at its retry', async () => {
  const id = await run('own', 'PT1H');
  assert.deepEqual(secondsOf(), [0, 10, 30]);
  const [{ code, message }] = await incidentsOf(id);
  assert.equal(code, 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED');
  assert.match(message, /attempt 3 of at most 3 failed, and .* effect: the peer answered 500/);
  const [delivery] = await deliveriesOf(id);
  answer = () => (seen.length < 6 ? status(503)() : Response.json({}));
  await engine.request('POST', `/admin/deliveries/${delivery.id}/requeue`);
  await engine.advance('PT1H');
  assert.deepEqual([seen.length, keyCount(), await incidentsOf(id)], [6, 1, []]);
});

test('Retry-After lengthens a delay, and never shortens it', async () => {
  answer = () => status(429, { 'retry-after': seen.length === 1 ? '600' : '1' })();
  await run('own', 'PT1H');
  assert.deepEqual(secondsOf(), [0, 600, 620]);
});

test("a service's retry applies to calls, under their own, and never to sends", async () => {
  assert.equal((await incidentsOf(await run('inherits', 'PT1H'))).length, 1);
  assert.deepEqual(secondsOf(), [0, 60]);
  seen = [];
  await run('overrides', 'PT1H');
  assert.deepEqual(secondsOf(), [0, 60, 180]);
  seen = [];
  answer = () => status(seen.length < 8 ? 500 : 200)();
  assert.deepEqual([await incidentsOf(await run('sends', 'PT1H')), seen.length], [[], 8]);
});

test('a call without attempts goes on until it arrives, and max-attempts takes a new key after a refusal', async () => {
  answer = () => status(seen.length < 8 ? 500 : 200)();
  assert.deepEqual([await incidentsOf(await run('endless', 'PT1H')), seen.length, keyCount()], [[], 8, 1]);
  seen = [];
  answer = () => status(seen.length === 1 ? 422 : 200)();
  await run('whole', 'PT1H');
  assert.deepEqual([seen.length, keyCount()], [2, 2]);
});

test('a handler that names the failure takes it in place of an incident', async () => {
  const cases = [
    ['terminal', 503, 2, 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED'],
    ['exhausted', 503, 2, 'SUTRA.OUTBOX.ATTEMPTS_EXHAUSTED'],
    ['terminal', 422, 1, 'SUTRA.OUTBOX.REFUSED'],
  ];
  for (const [flow, code, attempts, expected] of cases) {
    [seen, answer] = [[], status(code)];
    const id = await run(flow, 'PT1H');
    const { channel, body } = seen.pop();
    assert.deepEqual([channel, body.code, seen.length], ['note', expected, attempts]);
    assert.match(body.why, new RegExp(`answered ${code}`));
    assert.deepEqual([await incidentsOf(id), await deliveriesOf(id)], [[], []]);
  }
});

test('a handler takes neither another failure nor an answer that cannot be read', async () => {
  answer = status(422);
  assert.equal((await incidentsOf(await run('exhausted', 'PT1H')))[0].code, 'SUTRA.OUTBOX.REFUSED');
  answer = () => new Response('{"cut', { headers: { 'content-type': 'application/json' } });
  assert.equal((await incidentsOf(await run('terminal', 'PT1H'))).length, 1);
  assert.ok(seen.every(({ channel }) => channel === 'plain'));
});

test('in a saga, an attempt without an answer leaves the outcome unknown, and plain failures leave nothing', async () => {
  answer = status(503);
  assert.deepEqual(await incidentsOf(await run('saga', 'PT1H')), []);
  for (const unanswered of [1, 2]) {
    seen = [];
    answer = () => (seen.length === unanswered ? Promise.reject(new Error('no answer')) : status(503)());
    const incidents = await incidentsOf(await run('saga', 'PT1H'));
    assert.deepEqual([incidents.map(({ kind }) => kind), seen.length], [['outcome-unknown'], 2]);
  }
});

test('requests and tasks share one even rate, and waiting for it uses no attempt', async () => {
  answer = status(200);
  const id = await run('requests', 'PT0S', { count: 12 });
  const waiting = await deliveriesOf(id);
  assert.deepEqual(
    waiting.map(({ attempts, lastError }) => [attempts, lastError]),
    Array(11).fill([0, null]),
  );
  await run('tasks', 'PT3S', { count: 12 });
  assert.equal(seen.length, 24);
  const times = seen.map(({ atMs }) => atMs);
  assert.ok(
    times.slice(1).every((atMs, index) => atMs - times[index] >= 80),
    String(secondsOf()),
  );
  assert.ok(
    times.slice(10).every((atMs, index) => atMs - times[index] > 1_000),
    String(secondsOf()),
  );
});

test('failed requests open the circuit, and one probe closes it', async () => {
  const id = await run('probes', 'PT59M', { count: 4 });
  const { services } = await engine.request('GET', '/sutra/services');
  const { status: state, httpChannels } = services.find(({ name }) => name === 'fragile');
  assert.deepEqual([state, httpChannels, seen.length], ['circuit-open', ['fragile'], 4]);
  await engine.advance('PT2M');
  assert.equal(seen.length, 5);
  answer = status(200);
  // The request whose probe failed waits beyond the next probe.
  await engine.advance('PT3H');
  assert.deepEqual([seen.length, await incidentsOf(id), await deliveriesOf(id)], [9, [], []]);
});
