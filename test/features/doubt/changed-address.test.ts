/** An engine starts again with another address in the environment, while requests are pending. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { accept } from '../../support/accept.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const STEPS = {
  call: 'call: plain',
  send: 'send: plain',
  connector: 'call: connector',
  fixed: 'call: fixed',
  read: 'call: read',
};
const files = (url) => ({
  'package.yaml': `environment: [BANK]\nlabels: { tenant: t, module: m, version: '1' }`,
  'channels.yaml': `channels:
  - { name: plain, transport: http, bind: '\${BANK}' }
  - { name: connector, transport: http, bind: '\${BANK}', request: { path: /charges } }
  - { name: read, transport: http, bind: '\${BANK}', request: { method: GET } }
  - { name: fixed, transport: http, bind: '${url}/fixed' }`,
  ...Object.fromEntries(
    Object.entries(STEPS).map(([name, step]) => [`flows/${name}.yaml`, `steps: [{ ${step} }]`]),
  ),
});

const requests = [];
let status;
const bank = createServer((request, response) => {
  requests.push({ key: request.headers['idempotency-key'], place: request.resume().url.split('/')[1] });
  response.writeHead(status, { 'content-type': 'application/json' }).end('{}');
});
let url, store, database, engine;
const sql = (name, text, id) => database.run({ name, text: `${text} WHERE instance_id = $1::uuid` }, [id]);
const deliveryOf = async (id) => (await engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries[0];
const placesOf = (id) => requests.filter(({ key }) => key.startsWith(id)).map(({ place }) => place);

async function restartWith(place, answer) {
  await engine?.stop();
  status = answer;
  database = await store.open();
  const env = { SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT5M', BANK: `${url}/${place}` };
  engine = await TestEngine.start({ database, env });
}

async function failedOnce(flow, answer) {
  status = answer;
  const id = (await engine.post(`/sutra/processes/${flow}/start`, {})).body.instanceId;
  await eventually(async () => (await deliveryOf(id)).lastError ?? undefined);
  return id;
}

const retry = async (id, query = '') =>
  (await engine.post(`/admin/deliveries/${(await deliveryOf(id)).id}/requeue${query}`, {})).body;

/** Says where the requests went, and which incident is open. */
async function outcomeOf(id) {
  await eventually(async () => (await deliveryOf(id))?.state !== 'open');
  const { incidents } = (await engine.get(`/sutra/incidents?instanceId=${id}`)).body;
  return [...placesOf(id), ...incidents.map(({ code }) => code.split('.').at(-1))].join(' ');
}

before(async () => {
  await once(bank.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${bank.address().port}`;
  store = await anyDatabase()[0].createInProcess();
  await restartWith('old', 200);
  await engine.deploy(files(url));
});
after(async () => {
  bank.close().closeAllConnections();
  await engine.stop();
});

test('only a request in doubt stays behind, until a person names it', async () => {
  const rows = [
    ['call', 500, 'old ADDRESS_CHANGED'],
    ['send', 500, 'old ADDRESS_CHANGED'],
    ['connector', 500, 'old ADDRESS_CHANGED'],
    ['call', 503, 'old new'],
    ['connector', 503, 'old new'],
    ['read', 500, 'old new'],
    ['fixed', 500, 'fixed fixed'],
  ];
  const ids = [];
  for (const [flow, answer] of rows) ids.push(await failedOnce(flow, answer));
  await restartWith('new', 200);
  for (const id of ids) await retry(id);
  const expected = rows.map((row) => row[2]);
  assert.deepEqual(await Promise.all(ids.map(outcomeOf)), expected);

  const result = await sutra(['delivery', 'retry', '--all', '--url', engine.url]);
  assert.equal(result.code, 0, result.stderr);
  assert.deepEqual(await Promise.all(ids.map(outcomeOf)), expected);
  await engine.post(`/admin/instances/${ids[0]}/retry?keepDoubt=true`, {});
  assert.equal(await outcomeOf(ids[0]), 'old ADDRESS_CHANGED');
  assert.match(String((await retry(ids[0])).warnings), /may do the work again/);
  assert.equal(await outcomeOf(ids[0]), 'old new');

  await restartWith('old', 200);
  await retry(ids[2], '?keepDoubt=true');
  assert.equal(await outcomeOf(ids[2]), 'old old');
});

test('the address that counts is that of the attempt in doubt, not that of the first one', async () => {
  await restartWith('old', 503);
  const ids = [];
  for (const flow of ['call', 'call', 'connector']) ids.push(await failedOnce(flow, 503));
  await restartWith('new', 500);
  for (const id of ids) {
    await retry(id);
    await eventually(async () => (await deliveryOf(id)).doubtSince ?? undefined);
  }
  status = 200;
  await retry(ids[0]);
  assert.equal(await outcomeOf(ids[0]), 'old new new');
  await restartWith('old', 200);
  for (const id of ids.slice(1)) {
    await retry(id);
    assert.equal(await outcomeOf(id), 'old new ADDRESS_CHANGED');
  }
});

test('an attempt whose address was not stored counts as changed only if the channel has variables', async () => {
  for (const [flow, expected] of [
    ['call', 'old ADDRESS_CHANGED'],
    ['fixed', 'fixed fixed'],
  ]) {
    const id = await failedOnce(flow, 500);
    await sql('test_forget_terms', `UPDATE outbox SET policy = policy - 'terms'`, id);
    status = 200;
    await retry(id);
    assert.equal(await outcomeOf(id), expected);
    if (flow === 'fixed') continue;
    await retry(id);
    assert.equal(await outcomeOf(id), 'old old');
  }
});

test('a send in doubt stays behind if a migration drops its channel, or only reads with it', async () => {
  const deploy = (version, channels, steps = '') =>
    engine.deploy({
      'package.yaml': `environment: [BANK]\nlabels: { tenant: t, module: left, version: '${version}' }`,
      'channels.yaml': `channels: [${channels}]`,
      'flows/left.yaml': `steps: [${steps}{ wait: { timer: P1D } }]`,
    });
  const plain = "name: plain, transport: http, bind: '${BANK}'";
  const rows = [
    ['{ name: other, transport: pull }', 500, 'old ADDRESS_CHANGED'],
    [`{ ${plain}, request: { method: GET } }`, 500, 'old ADDRESS_CHANGED'],
    ['{ name: other, transport: pull }', 503, 'old new'],
  ];
  await restartWith('old', 200);
  await deploy(1, `{ ${plain} }`, '{ send: plain }, ');
  const ids = [];
  for (const [, answer] of rows) ids.push(await failedOnce('left', answer));
  for (const [index, id] of ids.entries()) {
    const deploymentId = await deploy(index + 2, rows[index][0]);
    assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId, accept })).status, 200);
  }
  await restartWith('new', 200);
  for (const [index, id] of ids.entries()) {
    await retry(id);
    assert.equal(await outcomeOf(id), rows[index][2]);
  }
});
