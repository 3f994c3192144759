/** A backup knows no attempt that came after it. A held engine says where that matters, and takes what a person has found. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { TestRun } from '../../engine/runs/run-calls.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../support/principals.ts';

const files = (url) => ({
  'package.yaml': `labels: { tenant: t, module: shop, version: '1' }`,
  'channels.yaml': `channels:
  - { name: once, transport: http, bind: '${url}/503', effect: once }
  - { name: keyed, transport: http, bind: '${url}/503', key-lifetime: PT1H }
  - { name: plain, transport: http, bind: '${url}/503' }
  - { name: doubted, transport: http, bind: '${url}/500' }
  - { name: work, transport: pull, task: { effect: once } }
  - { name: chore, transport: pull }`,
  ...Object.fromEntries(
    ['once', 'keyed', 'doubted', 'work', 'chore'].map((name) => [
      `flows/${name}.yaml`,
      `steps: [{ call: ${name}, output: payment }]`,
    ]),
  ),
  'flows/renewed.yaml': 'steps: [{ call: plain }]',
  'flows/failed.yaml': 'steps: [{ parallel: [[{ call: doubted }], [{ call: chore, timeout: PT0.01S }]] }]',
  'flows/tell.yaml': 'steps: [{ send: once }]',
  'flows/note.yaml': 'steps: [{ send: plain }]',
});

const bank = createServer((request, response) =>
  response.writeHead(Number(request.resume().url.slice(1))).end(),
);
const ids = {};
let store;
let locked;
let jobs;
let held;
const deliveryOf = async (flow) =>
  (await held.get(`/sutra/deliveries?instanceId=${ids[flow]}`)).body.deliveries[0];
const repair = async (flow, verb, body) =>
  (await held.post(`/admin/deliveries/${(await deliveryOf(flow)).id}/${verb}`, body)).body;
const run = (...words) => sutra([...words, '--url', held.url], { ENGINE_API_KEY: ADMIN_KEY });

before(async () => {
  await once(bank.listen(0, '127.0.0.1'), 'listening');
  store = await anyDatabase()[0].createInProcess();
  const env = { SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT5M' };
  const first = await TestEngine.start({ database: await store.open(), env });
  await first.deploy(files(`http://127.0.0.1:${bank.address().port}`));
  await first.post('/sutra/processes/work/start', {});
  locked = await first.fetchTask('work');
  const mails = await TestRun.create(first);
  const jobIds = [await mails.add('mail')];
  while (jobIds.length < 3) jobIds.push(await mails.add('mail', { after: jobIds.at(-1) }));
  jobs = { runId: mails.id, ids: jobIds };
  for (const flow of ['renewed', 'keyed', 'once', 'tell', 'work', 'doubted', 'note', 'chore', 'failed'])
    ids[flow] = (await first.post(`/sutra/processes/${flow}/start`, {})).body.instanceId;
  await eventually(async () => (await first.get('/sutra/deliveries?failing=true')).body.deliveries[6]);
  await first.ended(ids.failed);
  await first.stop();
  held = await startSecured({ database: await store.open(), isHeld: true });
});
after(async () => {
  bank.close();
  await held.stop();
  await store.drop();
});

test('the hold lists the work that its receiver may not recognise as a repetition, to its own tenant', async () => {
  const seenBy = async (tenant) =>
    (await (await principalWith(held, [{ role: 'viewer', tenant }])).get('/sutra/hold')).body.repeats;
  const { count, items } = await seenBy('t');
  const flowOf = (id) => Object.keys(ids).find((flow) => ids[flow] === id);
  const hoursTo = (at) => at && Math.round((Date.parse(at) - Date.now()) / 3_600_000);
  assert.deepEqual(
    items.map((each) => [flowOf(each.instanceId), each.kind, hoursTo(each.keyExpiresAt)]),
    [
      ['once', 'delivery', null],
      ['tell', 'delivery', null],
      ['work', 'task', null],
      ['keyed', 'delivery', 1],
      ['renewed', 'delivery', 24],
    ],
  );
  const { id, idempotencyKey } = await deliveryOf('once');
  assert.deepEqual([count, items[0].id, items[0].idempotencyKey], [5, id, idempotencyKey]);
  assert.deepEqual(await seenBy('other'), { count: 0, items: [] });
  assert.match(held.log.lines.join('\n'), /warn hold\.repeats.*effect: once/);
});

test('the command shows that work with its keys, and how to record it', async () => {
  const { code, stdout, stderr } = await run('hold', 'show');
  const { id, idempotencyKey } = await deliveryOf('once');
  assert.equal(code, 0, stderr);
  assert.match(
    stdout,
    new RegExp(`\\(5 of 5\\):\\nKIND .*\\ndelivery +${id} +once +${idempotencyKey} +effect: once\\n`),
  );
  const { items } = (await held.get('/sutra/hold')).body.repeats;
  const { keyExpiresAt } = items.find(({ channel }) => channel === 'keyed');
  assert.match(stdout, new RegExp(` keyed .* ${keyExpiresAt} \\(in \\d+ min\\)\\n`));
  assert.match(stderr, /sutra task\|delivery resolve <id>/);
});

test('under the hold, a person resolves a task that waits, but not one that a worker has locked', async () => {
  const { items } = (await held.get('/sutra/hold')).body.repeats;
  const resolved = await run(
    'task',
    'resolve',
    items.find(({ kind }) => kind === 'task').id,
    '--result',
    '{"id":"P-8"}',
  );
  assert.equal(resolved.code, 0, resolved.stderr);
  const { status, variables } = await held.instance(ids.work);
  assert.deepEqual([status, variables.payment], ['completed', { id: 'P-8' }]);
  const refused = await held.post(`/admin/external-tasks/${locked.id}/resolve`, { result: {} });
  assert.equal(refused.body.code, 'SUTRA.EXTERNAL_TASK.NOT_TERMINAL');
  assert.match(refused.body.detail, /locked by a worker.*move its instance/);
});

test('the jobs of a run can be resolved in any order, and none comes back', async () => {
  for (const id of [jobs.ids[1], jobs.ids[0]])
    assert.equal((await held.post(`/admin/external-tasks/${id}/resolve`, { result: {} })).status, 200);
  assert.equal(await new TestRun(held, jobs.runId).statuses(), 'RUNNING SUCCEEDED SUCCEEDED QUEUED');
});

test('under the hold, a person resolves a call or a send that still waits', async () => {
  assert.equal((await repair('once', 'resolve', { result: { id: 'P-7' } })).status, 'RESOLVED');
  assert.equal((await repair('tell', 'resolve', {})).status, 'RESOLVED');
  const { status, variables } = await held.instance(ids.once);
  assert.deepEqual([status, variables.payment], ['completed', { id: 'P-7' }]);
  assert.deepEqual([await deliveryOf('once'), await deliveryOf('tell')], [undefined, undefined]);
});

test('a failed instance keeps such a resolution, and its request is not sent', async () => {
  assert.equal((await repair('failed', 'resolve', { result: {} })).status, 'RESOLVED');
  assert.deepEqual(
    [(await held.instance(ids.failed)).status, await deliveryOf('failed')],
    ['failed', undefined],
  );
});

test('under the hold, a new key for a request gets a warning', async () => {
  assert.match((await repair('renewed', 'renew')).warnings[0], /after the backup/);
});
