/** A response from which the channel cannot compute its result says nothing about the call's outcome. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { CALL, startShop } from './bank.ts';

const flow = `steps:
  - try: [{ call: bank, ${CALL}, retry: { attempts: 3, delay: PT0.01S } }]
    on-error:
      - { code: SUTRA.EXTERNAL_TASK.TERMINAL, steps: [{ end: unpaid }] }
      - { steps: [{ end: declined }] }
  - end: paid`;
const bank = `response: { result: '={ id: body.id, note: body.note }', statuses: { 402: { error: NO, variables: '={ why: body.why }' } } }`;
const page = (status) => [status, '<html>hush</html>', { 'content-type': 'text/html' }];

let shop;
before(async () => {
  shop = await startShop();
  await shop.deploy({ bank }, { pay: flow });
});
after(() => shop.stop());

for (const [name, answer, cause] of [
  [
    'an HTML page',
    page(200),
    /a 200 that is not labelled as JSON: body.id cannot be computed: a string has no/,
  ],
  ['an empty body', [200, ''], /a 200 without a body: body.id cannot be computed, because body is null/],
  ['the page of a mapped status', page(402), /variables of status 402 .* body.why cannot be computed/],
] as const) {
  test(`a field of ${name} raises an incident that no handler takes, and a retry keeps the key`, async () => {
    const { id, state, sent, incident } = await shop.order('pay', [answer, 200]);
    assert.deepEqual([state, sent], ['EXPRESSION_FAILED', 1]);
    assert.match(incident.message, cause);
    assert.doesNotMatch(incident.message, /hush/);
    const [delivery] = (await shop.engine.get(`/sutra/deliveries?instanceId=${id}`)).body.deliveries;
    await shop.engine.post(`/admin/deliveries/${delivery.id}/requeue`, {});
    const repaired = await shop.settled(id);
    assert.deepEqual([repaired.state, repaired.payment], ['paid', { id: 'P-1', note: null }]);
    assert.deepEqual([repaired.sent, new Set(shop.keysOf(id)).size], [2, 1]);
  });
}
