/** A fallback to a second bank over HTTP never charges while the first may have done so. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from '../perimeter/packages.ts';
import { startShop } from './bank.ts';

const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const call = (id, more = '') => `{ call: ${id}, id: ${id}, input: { script: =script }, ${more} }`;
const SECOND = `${call('second')}, { end: second }`;
const flow = (step) => `steps: [${step}, { end: first }]`;
const tried = (step, code) => flow(`{ try: [${step}], on-error: { code: ${code}, steps: [${SECOND}] } }`);
const inTime = (step) => flow(`{ try: [${step}], on-timeout: { after: P1D, steps: [${SECOND}] } }`);
const PATIENT = 'timeout: P1D, retry: { attempts: 2, delay: PT1H }';

const flows = {
  exhausted: tried(call('first', 'retry: 1'), TERMINAL),
  named: tried(call('first', 'retry: 1'), 'SUTRA.CALL.OUTCOME_UNKNOWN'),
  timed: tried(call('first', PATIENT), 'SUTRA.CALL.TIMEOUT'),
  hurried: inTime(call('first')),
  undone: inTime(call('first', `compensate: [${call('refund')}]`)),
  child: `steps: [${call('first')}]`,
};

let shop;
before(async () => {
  shop = await startShop({ SUTRA_OUTBOX_TICK_INTERVAL: 'PT0.05S' });
  await shop.deploy({ first: '', second: '', refund: '' }, flows);
});
after(() => shop.stop());

const stateOf = async (id) => {
  const { state, sent } = await shop.settled(id);
  return `${state} ${sent}`;
};
const deliveryOf = async (id) =>
  (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries[0];
const endOf = (id) => eventually(async () => (await shop.engine.instance(id)).ends?.[0]);

async function fireTimer(id) {
  const { id: waitId } = (await shop.engine.instance(id)).waits.find(({ kind }) => kind === 'timer');
  const { status } = await shop.engine.post(`/sutra/instances/${id}/timers/${waitId}/fire`, {});
  assert.equal(status, 200);
}

/** Lets the time run out while the first bank holds its request, and then lets it answer. */
async function answeredLate(name, status) {
  const id = await shop.start(name, ['hold', 200]);
  const key = await eventually(() => shop.keysOf(id)[0]);
  await fireTimer(id);
  assert.equal(shop.keysOf(id).length, 1);
  shop.release(key, status);
  return id;
}

/** Lets the call time out between two attempts. */
async function timedOutAfter(status) {
  const id = await shop.start('timed', [status, 200]);
  await eventually(async () => (await deliveryOf(id))?.lastError ?? undefined);
  await fireTimer(id);
  return id;
}

test('after the last attempt, the handler runs only if the first bank has done nothing', async () => {
  for (const [name, status, expected] of [
    ['exhausted', 503, 'second 2'],
    ['exhausted', 504, 'ATTEMPTS_EXHAUSTED 1'],
    ['named', 504, 'second 2'],
    ['named', 503, 'ATTEMPTS_EXHAUSTED 1'],
  ])
    assert.equal(await stateOf(await shop.start(name, [status, 200])), expected, `${name} ${status}`);
});

test("the request that is in flight at the call's timeout decides", async () => {
  assert.equal(await endOf(await answeredLate('timed', 200)), 'end-first');
  assert.equal(await endOf(await answeredLate('timed', 503)), 'end-second');
  assert.equal(await endOf(await answeredLate('timed', 400)), 'end-second');
  assert.equal(await stateOf(await answeredLate('timed', 504)), 'OUTCOME_UNKNOWN 1');
});

test('a request in doubt at the timeout is retried under its key, or resolved', async () => {
  assert.equal(await endOf(await timedOutAfter(503)), 'end-second');
  for (const [command, body, count] of [
    ['requeue', {}, 2],
    ['resolve', { result: {} }, 1],
  ] as const) {
    const id = await timedOutAfter(504);
    assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
    const answer = await shop.engine.post(`/admin/deliveries/${(await deliveryOf(id)).id}/${command}`, body);
    assert.equal(answer.status, 200, JSON.stringify(answer.body));
    assert.equal(await endOf(id), 'end-first');
    assert.deepEqual(shop.keysOf(id), Array(count).fill(shop.keysOf(id)[0]));
    assert.deepEqual(await shop.incidentsOf(id), []);
  }
});

test('after a deadline, the fallback waits for the response, and for a person unless that says no', async () => {
  assert.equal(await endOf(await answeredLate('hurried', 503)), 'end-second');
  for (const status of [200, 504]) {
    const id = await answeredLate('hurried', status);
    assert.equal(await stateOf(id), 'OUTCOME_UNKNOWN 1');
    const [{ number }] = (await shop.engine.instance(id)).interruptedCalls;
    await shop.engine.post(`/admin/instances/${id}/interrupted-calls/${number}/resolve`, {
      action: 'let-go',
    });
    assert.equal(await endOf(id), 'end-second');
    assert.deepEqual(await shop.incidentsOf(id), []);
  }
});

test('a late success is refunded before the fallback charges', async () => {
  const id = await answeredLate('undone', 200);
  assert.equal(await endOf(id), 'end-second');
  const { entries } = (await shop.engine.get(`/sutra/instances/${id}/history`)).body;
  const sent = entries.filter(({ event }) => event === 'sent').map(({ elementId }) => elementId);
  assert.deepEqual([sent, await shop.incidentsOf(id)], [['first', 'refund', 'second'], []]);
});

test("the call of another package's flow holds its caller", async () => {
  const handler = '{ after: P1D, steps: [{ id: again, flow: child }, { end: second }] }';
  const caller = flow(`{ try: [{ flow: child }], on-timeout: ${handler} }`);
  await shop.engine.deploy(flowPackage(['name: idle, transport: pull'], { caller }, 'caller'));
  assert.equal(await endOf(await answeredLate('caller', 503)), 'end-second');
  assert.equal(await stateOf(await answeredLate('caller', 200)), 'OUTCOME_UNKNOWN 1');
});

test('a 202 whose response cannot come raises an incident, which takes the result', async () => {
  const { id, state } = await shop.order('hurried', [202]);
  assert.equal(state, 'OUTCOME_UNKNOWN');
  const { id: number } = (await shop.engine.instance(id)).waits.find(({ kind }) => kind === 'call');
  await shop.engine.post(`/admin/instances/${id}/interrupted-calls/${number}/resolve`, {
    action: 'done',
    result: {},
  });
  assert.equal(await stateOf(id), 'first 1');
});
