/** What a request that was given up remembers, when release 0.7.0 has retried it or its answer comes after all. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { CALL, startShop } from './bank.ts';

const UNDO = `compensate: [{ call: plain, input: { script: '=[200]' } }]`;
const JUDGED = `{ try: [{ call: once, ${CALL}, throws: [{ when: '=payment.id = "no"', code: NO }], ${UNDO} }], on-error: { code: NO, steps: [{ set: { isRefused: true } }] } }`;
const flows = {
  judged: `steps: [${JUDGED}, { end: done }]`,
  looped: `steps: [{ for-each: item, in: '=[1]', steps: [${JUDGED}] }, { end: done }]`,
  beside: `steps: [{ parallel: [[${JUDGED}], [{ wait: { timer: { after: '=duration(script[2])' } } }]] }, { end: done }]`,
  caught: `steps: [{ try: [{ call: once, ${CALL}, response: { channel: answers } }], on-error: { steps: [{ end: no }] } }, { end: done }]`,
  echoed: `steps: [${JUDGED.replace('throws:', 'response: { channel: answers }, throws:')}, { end: done }]`,
  plain: `steps: [{ call: plain, ${CALL} }, { end: paid }]`,
  saga: `steps: [{ call: once, ${CALL}, ${UNDO} }, { end: paid }]`,
  named: `steps: [{ call: named, ${CALL}, ${UNDO} }, { end: paid }]`,
  handled: `steps: [{ try: [{ call: once, ${CALL}, ${UNDO} }], on-error: { code: NO, steps: [{ end: refused }] } }, { end: paid }]`,
  send: `steps: [{ send: once, body: '={ script: script }' }, { end: paid }]`,
};

let shop;
before(async () => {
  shop = await startShop({ SUTRA_OUTBOX_TICK_INTERVAL: 'PT0.05S' });
  const channels = { plain: '', once: 'effect: once', named: 'response: { statuses: { 403: fail } }' };
  const answers = '  - { name: answers, transport: http, bind: POST /answers, ack-mode: on-persist }\n';
  await shop.deploy(channels, flows, answers);
});
after(() => shop.stop());

// These are the assignments of 0.7.0. Its retry is not due here, so that this engine does not claim it.
const REQUEUE = `state = 'open', visible_at = now() + interval '1 hour', attempts = 0, failed_attempt = NULL`;
const CLAIM = 'attempts = attempts + 1';
const POISON = `state = 'poisoned', last_error = 'the peer did not answer in time'`;
/** The upgrade gives a row these values. */
const UPGRADE = 'claimed_at = NULL, judged_attempt = 0, doubt_since = NULL';

const deliveryOf = async (id) =>
  (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries[0];

const droppedResultOf = async (id) =>
  (await shop.engine.get(`/sutra/instances/${id}/history`)).body.entries.find(
    ({ event }) => event === 'resultDropped',
  );

/** Answers an order's first request after another claim has given it up, and waits until that is noted. */
async function answeredLate(flow, script, status) {
  const id = await shop.start(flow, script);
  const key = await eventually(() => shop.keysOf(id)[0]);
  await shop.passTime(id, 'PT1M');
  const { incident } = await shop.settled(id);
  shop.release(key, status);
  const { detail } = await eventually(() => droppedResultOf(id));
  return { id, incident, detail };
}

/** Starts an order that the bank refuses, and changes its row as 0.7.0 would. */
async function refusedOrder(changes) {
  const { id } = await shop.order('plain', [400]);
  for (const change of changes) await shop.changeRow(id, change);
  return id;
}

test('every attempt of 0.7.0 stays in doubt through its retries, and a retry alone makes no doubt', async () => {
  const rows = [
    [[], false],
    [[UPGRADE], true],
    [[REQUEUE, UPGRADE], true],
    [[REQUEUE, CLAIM, POISON, UPGRADE], true],
  ];
  const found = rows.map(async ([changes]) => {
    const id = await refusedOrder(changes);
    if (changes.at(-2) !== REQUEUE)
      await shop.engine.post(`/admin/deliveries/${(await deliveryOf(id)).id}/requeue`, {});
    else await shop.passTime(id, 'PT1M');
    await eventually(() => shop.keysOf(id)[1]);
    return [changes, (await deliveryOf(id)).doubtSince !== null];
  });
  assert.deepEqual(await Promise.all(found), rows);
});

test('a request that 0.7.0 has given up shows its doubt', async () => {
  const [old, current] = await Promise.all([refusedOrder([UPGRADE]), refusedOrder([])]);
  assert.notEqual((await deliveryOf(old)).doubtSince, null);
  assert.equal((await deliveryOf(current)).doubtSince, null);
});

test('a late success is noted, and does not count as lost to the undo steps of a call that still waits', async () => {
  const { engine } = shop;
  const { id, incident, detail } = await answeredLate('saga', ['hold'], 200);
  assert.deepEqual(
    (await shop.incidentsOf(id)).map(({ code }) => code),
    ['SUTRA.OUTBOX.OUTCOME_UNKNOWN'],
  );
  assert.match(detail.why, /has succeeded/);
  await engine.post(`/admin/deliveries/${incident.subjectId}/resolve`, { result: {} });
  assert.equal((await shop.settled(id)).state, 'paid');
});

test('a late success of a cancelled call still raises the incident for its undo steps', async () => {
  const id = await shop.start('saga', ['hold']);
  const key = await eventually(() => shop.keysOf(id)[0]);
  await shop.passTime(id, 'PT1M');
  await shop.settled(id);
  await shop.engine.post(`/sutra/instances/${id}/cancel`, {});
  shop.release(key, 200);
  await eventually(async () => (await shop.incidentsOf(id)).find(({ kind }) => kind !== 'delivery-poisoned'));
});

test('a late success of a send and a late 202 are noted too, and a timely one is not', async () => {
  const late = await Promise.all([answeredLate('send', ['hold'], 200), answeredLate('saga', ['hold'], 202)]);
  for (const { id, detail } of late) {
    assert.match(detail.why, /has accepted it/);
    assert.equal((await deliveryOf(id)).state, 'poisoned');
  }
  const timely = await Promise.all([shop.order('send', [200]), shop.order('saga', [202])]);
  for (const { id } of timely) assert.equal(await droppedResultOf(id), undefined);
});

test('a late success outweighs the refusal of a later attempt, when a saga asks whether the work was done', async () => {
  const orders = await Promise.all([
    answeredLate('named', ['hold', 403], 200),
    shop.order('named', [500, 403]),
  ]);
  const found = orders.map(async ({ id }) => {
    await shop.engine.post(`/sutra/instances/${id}/cancel`, { compensate: true });
    return (await shop.incidentsOf(id)).map(({ kind }) => kind);
  });
  assert.deepEqual(await Promise.all(found), [['outcome-unknown'], []]);
});

test('a success that contradicts a resolution is noted, and one that agrees is not', async () => {
  const resolutions = [{ errorCode: 'NO' }, { result: {} }];
  const [wrong, right] = await Promise.all(
    resolutions.map(async (resolution) => {
      const id = await shop.start('handled', ['hold']);
      const key = await eventually(() => shop.keysOf(id)[0]);
      await shop.passTime(id, 'PT1M');
      const { incident } = await shop.settled(id);
      const path = `/admin/deliveries/${incident.subjectId}/resolve`;
      const answers = await Promise.all([
        shop.engine.post(path, resolution),
        shop.engine.post(path, resolution),
      ]);
      assert.equal(answers.filter(({ status }) => status === 200).length, 1);
      assert.deepEqual(await shop.incidentsOf(id), []);
      return { id, key };
    }),
  );
  for (const { key } of [right, wrong]) shop.release(key, 200);
  await eventually(() => droppedResultOf(wrong.id));
  const [incident] = await shop.incidentsOf(wrong.id);
  assert.match(incident.message, /succeeded .* undo its effect there/);
  assert.equal(await droppedResultOf(right.id), undefined);
  assert.deepEqual(await shop.incidentsOf(right.id), []);
});

const historyOf = async (id) => (await shop.engine.get(`/sutra/instances/${id}/history`)).body.entries;
const countOf = async (id, name) => (await historyOf(id)).filter(({ event }) => event === name).length;

/** Resolves an order's held request with a result, twice. */
async function resolvedWith(flow, result, body: object = { result }) {
  const id = await shop.start(flow, ['hold']);
  const key = await eventually(() => shop.keysOf(id)[0]);
  if (flow === 'beside') await eventually(async () => (await shop.engine.instance(id)).status === 'failed');
  const delivery = await deliveryOf(id);
  await shop.passTime(id, 'PT1M');
  await eventually(async () => (await deliveryOf(id)).state === 'poisoned');
  const resolve = () => shop.engine.post(`/admin/deliveries/${delivery.id}/resolve`, body);
  assert.deepEqual([(await resolve()).status, (await resolve()).status], [200, 404]);
  return { id, answer: () => shop.release(key, 200), resolve };
}

for (const flow of ['judged', 'looped'])
  test(`a success contradicts a resolution's result only if the call has thrown for it: ${flow}`, async () => {
    const [right, wrong] = await Promise.all(['yes', 'no'].map((id) => resolvedWith(flow, { id })));
    const before = await historyOf(right.id);
    for (const { answer } of [right, wrong]) answer();
    await eventually(() => droppedResultOf(wrong.id));
    const [incident, other] = await shop.incidentsOf(wrong.id);
    assert.match(incident.message, /succeeded .* undo its effect there/);
    assert.equal(other, undefined);
    assert.equal(await countOf(wrong.id, 'messageReceived'), await countOf(right.id, 'messageReceived'));
    for (const { resolve } of [right, wrong]) assert.equal((await resolve()).status, 404);
    assert.deepEqual([await historyOf(right.id), await shop.incidentsOf(right.id)], [before, []]);
  });

test("a success is noted if a failed instance has kept the resolution's result", async () => {
  const [early, right, wrong] = await Promise.all(
    ['no', 'yes', 'no'].map((id) => resolvedWith('beside', { id })),
  );
  for (const { id } of [right, wrong]) {
    assert.equal(await countOf(id, 'outcomeKept'), 1);
    await shop.engine.post(`/sutra/instances/${id}/variables`, {
      variables: { script: ['hold', 'PT0.01S'] },
    });
    await shop.engine.post(`/admin/instances/${id}/retry`, {});
    await eventually(async () => (await shop.engine.instance(id)).status === 'completed');
  }
  for (const { answer } of [right, early, wrong]) answer();
  for (const { id } of [early, wrong]) await eventually(() => droppedResultOf(id));
  const kindsOf = async ({ id }) => (await shop.incidentsOf(id)).map(({ kind }) => kind);
  assert.deepEqual(await Promise.all([early, right, wrong].map(kindsOf)), [
    ['instance-failed'],
    [],
    ['outcome-unknown'],
  ]);
  assert.equal(await droppedResultOf(right.id), undefined);
});

for (const header of ['idempotency-key', 'correlation-id'])
  test(`a callback is noted once if a resolution has made the call throw, and is an incident: ${header}`, async () => {
    for (const [flow, body, droppedCount, incidentCount] of [
      ['echoed', { result: { id: 'no' } }, 1, 1],
      ['echoed', { errorCode: 'DECLINED' }, 1, 1],
      ['echoed', { result: { id: 'yes' } }, 0, 0],
      ['caught', { errorCode: 'DECLINED' }, 1, 1],
    ] as const) {
      const { id } = await resolvedWith(flow, null, body);
      for (const _try of [1, 2]) {
        const { status } = await shop.engine.post(
          '/answers',
          { id: 'P-1' },
          { [header]: shop.keysOf(id)[0] },
        );
        assert.equal(status, 422);
      }
      assert.deepEqual([await countOf(id, 'resultDropped'), shop.keysOf(id).length], [droppedCount, 1]);
      // An error code that nothing catches fails the instance, which is an incident of another kind.
      const incidents = (await shop.incidentsOf(id)).filter(({ kind }) => kind === 'outcome-unknown');
      assert.equal(incidents.length, incidentCount);
      for (const { message } of incidents)
        assert.match(message, /^call \d+ on once succeeded .* undo its effect there/);
    }
  });
