/** When a request over HTTP is not repeated, and how a person then decides. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { sutra } from '../../support/command.ts';
import { eventually } from '../../support/eventually.ts';
import { CALL, startShop } from './bank.ts';

const handled = (channel, more) => `steps:
  - try: [{ call: ${channel}, ${CALL}, ${more} }]
    on-error:
      - { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ end: unpaid }] }
      - { code: SUTRA.CALL.TIMEOUT, steps: [{ end: late }] }
      - { code: DECLINED, steps: [{ end: declined }] }
  - end: paid`;
const plain = (channel, more = '') => `steps: [{ call: ${channel}, ${CALL}, ${more} }, { end: paid }]`;
const QUICK = 'retry: { attempts: 2, delay: PT0.01S }';
const SLOW = 'retry: { attempts: 9, delay: PT30M }';

const channels = {
  plain: '',
  look: 'effect: harmless',
  once: 'effect: once',
  mapped: `effect: once, response: { result: '={reference: body.id}' }`,
  brief: 'key-lifetime: PT1H',
  hasty: 'key-lifetime: PT0.2S',
  token: `effect: once, auth: { kind: oauth2, token-url: 'BANK/?script=%5B504%5D', client-id: shop, reference: 'env:CLIENT' }`,
  secret: `auth: { kind: bearer, reference: 'env:BANK_TOKEN' }, service: bank`,
};
const flows = {
  once: handled('once', QUICK),
  mapped: handled('mapped', QUICK),
  send: 'steps: [{ send: once, body: "={script: script}" }, { end: sent }]',
  slow: plain('plain', SLOW),
  slowOnce: plain('once', SLOW),
  brief: plain('brief', SLOW),
  hasty: plain('hasty', SLOW),
  hastyAnew: plain('hasty', 'retry: { max-attempts: 2, initial-delay: PT0.01S }'),
  short: plain('plain', QUICK),
  anew: plain('plain', 'retry: { max-attempts: 2, initial-delay: PT0.01S }'),
  timed: plain('plain', 'timeout: PT1H, retry: { max-attempts: 2, initial-delay: PT0.01S }'),
  limited: plain('plain', `timeout: P1D, ${SLOW}`),
  limitedOnce: plain('once', 'timeout: P1D'),
  beside: `steps:
  - parallel: [[{ call: once, ${CALL} }], [{ call: look, input: { script: '=["hold", "hold", 200]' }, timeout: PT2S }]]
  - end: paid`,
  token: handled('token', QUICK),
  secret: handled('secret', QUICK),
};

let shop;
before(async () => {
  shop = await startShop({
    CLIENT: 'client-secret',
    SUTRA_COMPAT_CAMUNDA7: 'true',
    SUTRA_OUTBOX_RETRY_MAX_ATTEMPTS: '4',
    SUTRA_OUTBOX_TICK_INTERVAL: 'PT0.05S',
  });
  await shop.deploy(channels, flows, 'services: { bank: { circuit: { failures: 1, open-for: PT1H } } }');
});
after(() => shop.stop());

const run = (...args) => sutra([...args, '--url', shop.engine.url]);
const stateOf = async (id) => {
  const { state, sent } = await shop.settled(id);
  return `${state} ${sent}`;
};
const outcomeOf = async (flow, script) => stateOf(await shop.start(flow, script));
const deliveryOf = async (id) =>
  (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries[0];
const failedOnce = (id) => eventually(async () => (await deliveryOf(id))?.lastError ?? undefined);
const waitOf = async (id, kind) => (await shop.engine.instance(id)).waits.find((wait) => wait.kind === kind);
const fireTimer = async (id) =>
  shop.engine.post(`/sutra/instances/${id}/timers/${(await waitOf(id, 'timer')).id}/fire`, {});

/** Ends the call's timeout once the first request has got its answer, or is being held. */
async function timeOut(id, answer) {
  if (answer === 'hold') await eventually(() => shop.keysOf(id)[0]);
  else if (answer === 202) await eventually(async () => (await waitOf(id, 'call')).acceptedWith);
  else await failedOnce(id);
  await fireTimer(id);
}

const resolve = ({ incident }, body) =>
  shop.engine.post(`/admin/deliveries/${incident.subjectId}/resolve`, body);

test('a request that this replica cannot make uses no attempt, and shows as failing', async () => {
  const { engine } = shop;
  const id = await shop.start('secret', [200]);
  const times = new Set();
  await eventually(async () => times.add((await deliveryOf(id)).visibleAt).size > 14 || undefined);
  const { state, failingSince, lastError, doubtSince, heldBy, attempts } = await deliveryOf(id);
  assert.deepEqual([state, failingSince !== null, doubtSince, heldBy], ['open', true, null, undefined]);
  assert.ok(attempts <= 1, 'only an attempt under way is counted');
  assert.match(lastError, /secret .* is not set/);
  await engine.post(`/sutra/instances/${id}/cancel`, {});
});

test('with effect: once, only an attempt without an effect is repeated', async () => {
  const scripts = [[503, 200], [429], [402], [500, 200], ['cut', 200], [303], [[200, '{']]];
  assert.deepEqual(await Promise.all(scripts.map((script) => outcomeOf('once', script))), [
    'paid 2',
    'unpaid 2',
    'unpaid 1',
    ...Array(4).fill('OUTCOME_UNKNOWN 1'),
  ]);
});

test('a failure of the token endpoint raises no doubt', async () => {
  assert.equal(await outcomeOf('token', [200]), 'unpaid 0');
});

test('a claim that runs out while its request is in flight is doubt', async () => {
  for (const [flow, script, expected] of [
    ['once', ['hold', 200], 'OUTCOME_UNKNOWN 1'],
    ['slow', ['hold', 401], 'OUTCOME_UNKNOWN 2'],
  ]) {
    const id = await shop.start(flow, script);
    await eventually(() => shop.keysOf(id)[0]);
    await shop.passTime(id, 'PT1M');
    assert.equal(await stateOf(id), expected);
    const { doubtSince, attempts } = await deliveryOf(id);
    assert.deepEqual([doubtSince !== null, attempts], [true, shop.keysOf(id).length]);
  }
});

test('a person resolves a call with a response or an error, and a send with nothing', async () => {
  const [paid, declined, send] = await Promise.all(
    ['mapped', 'once', 'send'].map((flow) => shop.order(flow, [500])),
  );
  const unreadable = await resolve(paid, { contentType: 'application/json', resultBase64: btoa('{') });
  assert.equal(unreadable.body.code, 'SUTRA.DELIVERY.RESULT_REFUSED');
  assert.equal((await resolve(paid, {})).status, 400);
  assert.equal((await resolve(send, { errorCode: 'DECLINED' })).status, 400);
  const { code, stderr } = await run(
    'delivery',
    'resolve',
    paid.incident.subjectId,
    '--result',
    '{"id":"P-7"}',
    '--reason',
    'seen',
  );
  assert.equal(code, 0, stderr);
  assert.equal((await resolve(declined, { errorCode: 'DECLINED' })).status, 200);
  assert.equal((await resolve(send, {})).status, 200);
  const states = await Promise.all([paid, declined, send].map(({ id }) => stateOf(id)));
  assert.deepEqual(states, ['paid 1', 'declined 1', 'sent 1']);
  assert.deepEqual((await shop.engine.instance(paid.id)).variables.payment, { reference: 'P-7' });
  for (const each of [paid, declined, send]) {
    assert.equal((await resolve(each, { result: {} })).body.code, 'SUTRA.DELIVERY.NOT_FOUND');
    const { entries } = (await shop.engine.get(`/sutra/instances/${each.id}/history`)).body;
    assert.ok(entries.some(({ detail }) => detail.command === 'resolveDelivery'));
  }
});

test('a failed instance keeps a resolution until its repair', async () => {
  const order = await shop.order('beside', [500]);
  await shop.engine.until(order.id, ({ status }) => status === 'failed');
  const { body } = await resolve(order, { result: { id: 'P-7' } });
  assert.equal(body.status, 'RESOLVED');
  assert.deepEqual(
    (await shop.incidentsOf(order.id)).map(({ kind }) => kind),
    ['instance-failed'],
  );
  await shop.engine.post(`/admin/instances/${order.id}/retry`, {});
  const { state, payment } = await shop.settled(order.id);
  assert.deepEqual([state, payment], ['paid', { id: 'P-7' }]);
});

test('a delivery that is still being tried cannot be resolved', async () => {
  const id = await shop.start('slow', [500]);
  await failedOnce(id);
  const { body } = await resolve({ incident: { subjectId: (await deliveryOf(id)).id } }, { result: {} });
  assert.equal(body.code, 'SUTRA.DELIVERY.NOT_POISONED');
});

test('bulk retries leave a request with effect: once, and a retry by a person sends it one more time', async () => {
  const { id, incident } = await shop.order('once', [500, 500, 200]);
  assert.equal((await shop.engine.post(`/admin/instances/${id}/retry`, {})).body.code, incident.code);
  const many = await run('delivery', 'retry', '--instance', id);
  assert.deepEqual([many.code, many.stdout], [1, '1 delivery: 0 done, 1 refused\n']);
  assert.match(many.stderr, /may have had its effect/);
  assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
  const inBody = await shop.engine.post(`/admin/deliveries/${incident.subjectId}/requeue`, {
    keepDoubt: true,
  });
  assert.equal(inBody.body.code, 'SUTRA.HTTP.QUERY_INVALID');
  const kept = await shop.engine.post(`/admin/deliveries/${incident.subjectId}/requeue?keepDoubt=true`, {});
  assert.deepEqual([kept.status, kept.body.code], [409, incident.code]);
  assert.deepEqual((await shop.settled(id)).incident, incident);
  assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
  await run('delivery', 'retry', '--instance', id, '--include-once');
  assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
  await run('delivery', 'retry', incident.subjectId);
  assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 2');
  await shop.engine.post(`/admin/deliveries/${incident.subjectId}/requeue`, {});
  assert.equal(await stateOf(id), 'paid 3');
  assert.equal(new Set(shop.keysOf(id)).size, 1);
});

test('--failing has a request with effect: once tried now, since that ends no doubt', async () => {
  const id = await shop.start('slowOnce', [503, 200]);
  await failedOnce(id);
  const byId = await shop.engine.post(`/admin/deliveries/${(await deliveryOf(id)).id}/requeue`, {});
  assert.equal(byId.body.code, 'SUTRA.DELIVERY.NOT_POISONED');
  assert.match(JSON.stringify(await run('instance', 'show', id)), /delivery retry --failing --instance/);
  await run('delivery', 'retry', '--failing', '--instance', id);
  assert.equal(await stateOf(id), 'paid 2');
});

test('a request in doubt is not sent after the lifetime of its key', async () => {
  const rows = [
    ['slow', 500, 'PT24H', 'KEY_EXPIRED 1'],
    ['slow', 500, 'PT23H', 'paid 2'],
    ['slow', 503, 'P9D', 'paid 2'],
    ['brief', 500, 'PT1H', 'KEY_EXPIRED 1'],
    ['brief', 'cut', 'PT1H', 'KEY_EXPIRED 1'],
  ];
  const found = rows.map(async ([flow, first, duration]) => {
    const id = await shop.start(flow, [first, 200]);
    await failedOnce(id);
    await shop.passTime(id, duration);
    return [flow, first, duration, await stateOf(id)];
  });
  assert.deepEqual(await Promise.all(found), rows);
  assert.equal(
    await outcomeOf('hasty', [500]),
    'KEY_EXPIRED 1',
    'the incident does not wait for the backoff',
  );
});

test('max-attempts does not take an expired key for a failure', async () => {
  const id = await shop.start('hastyAnew', ['hold', 200]);
  await eventually(() => shop.keysOf(id)[0]);
  await shop.passTime(id, 'PT1H');
  assert.equal(await stateOf(id), 'KEY_EXPIRED 1');
  const refusedId = await shop.start('hastyAnew', [400, 200]);
  await eventually(async () => (await shop.engine.instance(refusedId)).status === 'completed');
  assert.equal(new Set(shop.keysOf(refusedId)).size, 2);
});

test('after that lifetime, only a warned retry of that incident sends the request', async () => {
  const { id, state, incident } = await shop.order('short', [500, 500, 200]);
  assert.equal(state, 'ATTEMPTS_EXHAUSTED');
  await shop.passTime(id, 'P2D');
  assert.equal((await shop.engine.post(`/admin/instances/${id}/retry`, {})).status, 409);
  await run('delivery', 'retry', '--instance', id);
  const kept = await shop.engine.post(`/admin/deliveries/${incident.subjectId}/requeue?keepDoubt=true`, {});
  assert.equal(kept.body.code, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN');
  assert.equal(await stateOf(id), 'ATTEMPTS_EXHAUSTED 2');
  const { stderr } = await run('delivery', 'retry', incident.subjectId);
  assert.match(stderr, /^warning: .* so it is not sent.*\n$/);
  assert.equal(await stateOf(id), 'KEY_EXPIRED 2');
  assert.match(
    (await run('delivery', 'retry', incident.subjectId)).stderr,
    /warning: .* may do the work again/,
  );
  assert.equal(await stateOf(id), 'paid 3');
});

test('max-attempts gives a call in doubt no new key', async () => {
  const rows = [
    ['anew', [400, 200], 'completed', 2],
    ['anew', [500, 400, 200], 'running', 1],
    ['anew', [500], 'running', 1],
    ['anew', [[200, '{'], 200], 'running', 1],
    ['timed', [202, 200], 'running', 1],
  ];
  const found = rows.map(async ([flow, script]) => {
    const id = await shop.start(flow, script);
    if (flow.startsWith('timed')) await timeOut(id, script[0]);
    const isOver = async () =>
      (await shop.incidentsOf(id)).length > 0 || (await shop.engine.instance(id)).status !== 'running';
    await eventually(async () => (await isOver()) || undefined);
    return [flow, script, (await shop.engine.instance(id)).status, new Set(shop.keysOf(id)).size];
  });
  assert.deepEqual(await Promise.all(found), rows);
});

test('the end of the attempts says whether the request is in doubt', async () => {
  const [doubted, refused] = await Promise.all([shop.order('short', [500, 503]), shop.order('short', [503])]);
  assert.match(doubted.incident.message, /may have had its effect/);
  assert.doesNotMatch(refused.incident.message, /may have had its effect/);
});

/** Returns `retried`, or the message of the refusal. */
async function retryByCamunda(id) {
  const [job] = (await shop.engine.get(`/engine-rest/job?processInstanceId=${id}&withException=true`)).body;
  const { status, body } = await shop.engine.call('PUT', `/engine-rest/job/${job.id}/retries`, {
    retries: 1,
  });
  return status === 204 ? 'retried' : body.message;
}

test('after a timeout, no retry makes a new key, and none of many repeats effect: once', async () => {
  const rows = [
    ['limited', 500, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN', 'paid 2'],
    ['limitedOnce', 500, 'SUTRA.OUTBOX.OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN 1'],
    ['limited', 503, 'SUTRA.CALL.TIMEOUT', 'paid 2'],
  ];
  const ids = await Promise.all(rows.map(([flow, first]) => shop.start(flow, [first, 200])));
  await Promise.all(ids.map((id, at) => timeOut(id, rows[at][1])));
  const codes = await Promise.all(ids.map(async (id) => (await shop.settled(id)).incident.code));
  for (const process of ['limited', 'limitedOnce'])
    await run('instance', 'retry', '--process', process, '--stuck');
  const found = rows.map(async ([flow, first], at) => [flow, first, codes[at], await stateOf(ids[at])]);
  assert.deepEqual(await Promise.all(found), rows);
  for (const id of ids) assert.equal(new Set(shop.keysOf(id)).size, 1);
});

test('the request of a call cannot be discarded, because the call would wait with no incident', async () => {
  const { id, incident } = await shop.order('timed', [500, 400, 200]);
  const { body } = await shop.engine.call('DELETE', `/admin/deliveries/${incident.subjectId}`);
  assert.deepEqual([body.code, await stateOf(id)], ['SUTRA.DELIVERY.CALL_WAITS', 'OUTCOME_UNKNOWN 2']);
});

test('the Camunda APIs retry a delivery only if that cannot do its work twice', async () => {
  const [once, keyed] = await Promise.all([
    shop.order('once', [500, 200]),
    shop.order('short', [500, 500, 200]),
  ]);
  assert.match(await retryByCamunda(once.id), /may have had its effect/);
  assert.equal(await retryByCamunda(keyed.id), 'retried');
  assert.deepEqual([await stateOf(once.id), await stateOf(keyed.id)], ['OUTCOME_UNKNOWN 1', 'paid 3']);
});

test('a resolution that a retry has overtaken is refused', async (t) => {
  const order = await shop.order('once', [500, 'hold']);
  const { database, engine } = shop;
  const original = database.run.bind(database);
  const { mock } = t.mock.method(database, 'run', async (statement, values) => {
    const rows = await original(statement, values);
    if (statement.name !== 'read_delivery_state') return rows;
    mock.restore();
    await engine.post(`/admin/deliveries/${order.incident.subjectId}/requeue`, {});
    return rows;
  });
  assert.equal((await resolve(order, { errorCode: 'DECLINED' })).body.code, 'SUTRA.CORE.REQUEST_IN_FLIGHT');
  assert.equal((await engine.instance(order.id)).status, 'running');
});
