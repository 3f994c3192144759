/** Rule 4: the author chooses what to show. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CARD, charge, QUOTE, REST, Shop, SPELLINGS, TOLD } from './shop.ts';

const shop = new Shop();
const OPEN = { sensitive: false };
const PAYMENT = { id: 'pi_81', status: 'paid', ...SPELLINGS };

test('sensitive: false shows a variable and what is computed from it, but no declared name inside it', async () => {
  const set = {
    last: '=substring(card.number, 13)',
    label: '="ends in " + last',
    kept: '={n: 1, card: card}',
  };
  const { id } = await shop.begin(() => [{ set }], { declared: { last: OPEN, kept: OPEN } });
  const { last, label, kept } = await shop.variablesOf(id);
  assert.deepEqual([last, label, kept], ['5556', 'ends in 5556', { n: 1, card: { withheld: 'card' } }]);
  await shop.assertUntold(id);
});

test('shows lists the fields of a result that readers get', async () => {
  const declared = { payment: { shows: ['id', 'status'] } };
  const { name, id } = await shop.begin(
    (call) => [
      charge(call, { output: 'payment' }),
      { set: { state: '=payment.status', who: '=payment.name' } },
    ],
    { declared },
  );
  await shop.answer(name, PAYMENT);
  const { variables, hiddenBy } = await shop.viewer.instance(id);
  assert.deepEqual(variables.payment, { id: 'pi_81', status: 'paid', withheld: 'card' });
  assert.deepEqual([variables.state, hiddenBy.who], ['paid', 'card']);
  await shop.assertUntold(id);
});

test("a result's schema shows a field", async () => {
  const schema = { type: 'object', properties: { id: { type: 'string', 'x-sensitive': false } } };
  const { name, id } = await shop.begin((call) => [charge(call, { output: 'payment' })], {
    channel: { codec: 'urn:payment' },
    files: { 'schemas/payment/payment.json': JSON.stringify(schema) },
  });
  await shop.answer(name, PAYMENT);
  assert.deepEqual((await shop.variablesOf(id)).payment, { id: 'pi_81', withheld: 'card' });
  await shop.assertUntold(id);
});

test('a shown value still hides what comes back from a worker that gets it', async () => {
  const { name } = await shop.begin(
    (call) => [charge(call, { output: 'payment' }), { call, id: 'refund', input: { of: '=payment.id' } }],
    { declared: { payment: { shows: ['id'] } } },
  );
  await shop.answer(name, PAYMENT);
  const { task, shown } = await shop.complain(name, QUOTE);
  assert.deepEqual((await shop.get(`/sutra/external-tasks/${task.id}`)).body, { of: 'pi_81' });
  assert.doesNotMatch(shown, TOLD);
});

test('a channel with sensitive: false shows its errors, notes and published values, but no request or result', async () => {
  const { name, id } = await shop.begin(
    (call) => [charge(call, { output: 'payment' }), charge(call, { id: 'again' }), REST],
    { channel: OPEN },
  );
  await shop.answer(name, { copy: CARD.number });
  const { shown } = await shop.complain(name, 'no funds');
  for (const kind of ['note', 'value', 'error', 'details'])
    assert.match(shown, new RegExp(`${kind} no funds`));
  await shop.assertUntold(id);
});
