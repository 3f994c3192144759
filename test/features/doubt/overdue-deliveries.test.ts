/** The outbox row of a guarded call outlasts the call's timeout, and then waits for a person if it is in doubt. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { CALL, startShop } from './bank.ts';

const flow = (channel, more = '') => `steps:
  - try: [{ call: ${channel}, ${CALL}, ${more} timeout: PT1H }]
    on-error: { code: SUTRA.CALL.TIMEOUT, steps: [{ end: late }] }
  - end: paid`;

let shop;
before(async () => {
  shop = await startShop();
  await shop.deploy(
    { bank: '', free: 'effect: harmless' },
    { pay: flow('bank'), last: flow('bank', 'retry: { attempts: 2, delay: PT0.01S },'), free: flow('free') },
  );
});
after(() => shop.stop());

/** Fires the timeout while the bank holds the request, and then answers it. */
async function answerLate(name, answer) {
  const earlier = name === 'last' ? [503] : [];
  const id = await shop.start(name, [...earlier, 'hold', 200]);
  const key = await eventually(() => shop.keysOf(id)[earlier.length]);
  const timers = () => shop.database.knex('timer').where({ instance_id: id });
  await timers().update({ due_at: new Date(0) });
  await eventually(async () => (await timers().where({ due_at: new Date(0) })).length === 0);
  shop.release(key, answer);
  return shop.settled(id);
}

for (const [name, attempts] of Object.entries({ pay: 1, last: 2 })) {
  for (const [answer, expected] of [
    [200, 'paid'],
    [503, 'late'],
  ])
    it(`ends ${name} as ${expected} after a late ${answer}, without an incident`, async () => {
      const { id, state, sent } = await answerLate(name, answer);
      assert.deepEqual([state, sent], [expected, attempts]);
      assert.deepEqual(await shop.database.knex('incident').where({ instance_id: id }), []);
    });

  it(`asks a person about ${name} after a lost connection, and retries it under its key`, async () => {
    const { id, state, sent, incident } = await answerLate(name, 'cut');
    const [key] = shop.keysOf(id);
    assert.deepEqual([state, sent], ['OUTCOME_UNKNOWN', attempts]);
    assert.ok(incident.message.includes(key), incident.message);
    await shop.engine.post(`/admin/deliveries/${incident.subjectId}/requeue`, {});
    assert.deepEqual(
      [(await shop.settled(id)).state, shop.keysOf(id)],
      ['paid', Array(attempts + 1).fill(key)],
    );
  });
}

it('takes the response that a person has found', async () => {
  const { id, incident } = await answerLate('pay', 500);
  await shop.engine.post(`/admin/deliveries/${incident.subjectId}/resolve`, { result: { id: 'seen' } });
  const { state, payment } = await shop.settled(id);
  assert.deepEqual([state, payment], ['paid', { id: 'seen' }]);
});

it('never doubts a harmless request', async () => {
  assert.equal((await answerLate('free', 'cut')).state, 'late');
});
