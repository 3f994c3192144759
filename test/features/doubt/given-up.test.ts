/** What a request that was given up remembers, when a replica of 0.7.0 retries it or its answer comes after all. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { CALL, startShop } from './bank.ts';

const UNDO = `compensate: [{ call: plain, input: { script: '=[200]' } }]`;
const flows = {
  plain: `steps: [{ call: plain, ${CALL} }, { end: paid }]`,
  saga: `steps: [{ call: once, ${CALL}, ${UNDO} }, { end: paid }]`,
};

let shop;
before(async () => {
  shop = await startShop({ SUTRA_OUTBOX_TICK_INTERVAL: 'PT0.05S' });
  await shop.deploy(5, { plain: '', once: 'effect: once' }, flows);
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

/** Starts an order that the bank refuses, and changes its row as 0.7.0 would. */
async function refusedOrder(changes) {
  const { id } = await shop.order('plain5', [400]);
  for (const change of changes)
    await shop.database.knex.raw(`UPDATE outbox SET ${change} WHERE instance_id = ?`, [id]);
  return id;
}

test('every attempt of 0.7.0 stays in doubt through its retries, and a retry alone makes no doubt', async () => {
  const rows = [
    [[REQUEUE], false],
    [[REQUEUE, CLAIM, POISON], true],
    [[REQUEUE, CLAIM, POISON, REQUEUE], true],
    [[UPGRADE, REQUEUE], true],
    [[REQUEUE, UPGRADE], true],
  ];
  const found = rows.map(async ([changes]) => {
    const id = await refusedOrder(changes);
    if (changes.at(-1) === POISON)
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
  const id = await shop.start('saga5', ['hold']);
  const key = await eventually(() => shop.keysOf(id)[0]);
  await shop.passTime(id, 'PT1M');
  const { incident } = await shop.settled(id);
  shop.release(key, 200);
  const { detail } = await eventually(async () => {
    const { entries } = (await engine.get(`/sutra/instances/${id}/history`)).body;
    return entries.find(({ event }) => event === 'resultDropped');
  });
  assert.deepEqual(
    (await shop.incidentsOf(id)).map(({ code }) => code),
    ['SUTRA.OUTBOX.OUTCOME_UNKNOWN'],
  );
  assert.match(detail.why, /has succeeded/);
  await engine.post(`/admin/deliveries/${incident.subjectId}/resolve`, { result: {} });
  assert.equal((await shop.settled(id)).state, 'paid');
});

test('a late success of a cancelled call still raises the incident for its undo steps', async () => {
  const id = await shop.start('saga5', ['hold']);
  const key = await eventually(() => shop.keysOf(id)[0]);
  await shop.passTime(id, 'PT1M');
  await shop.settled(id);
  await shop.engine.post(`/sutra/instances/${id}/cancel`, {});
  shop.release(key, 200);
  await eventually(async () => (await shop.incidentsOf(id)).find(({ kind }) => kind !== 'delivery-poisoned'));
});
