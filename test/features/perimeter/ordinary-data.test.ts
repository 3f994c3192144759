/** Data that only resembles a secret, or that stood beside one, is shown. Copies and quotations are not. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Readers } from './readers.ts';

const order = { id: 'ORD-2027-0042', deliverOn: '2027-01-15', item: 'Calendar 2027', total: 12027.5 };
const card = { number: '4111111111111111', year: 2027, pin: 'QZXW', holder: 'Meier' };
const SECRETS = /4111111111111111|QZXW|Meier/i;
const variables = { card: { sensitive: true } };

const payment = (call) => [
  { call, id: 'look-up', input: 'none', output: 'card' },
  { set: { request: '={paying: card, reference: order.id, state: "open order"}', expiry: '=card.year' } },
  { call, id: 'charge', input: { request: '=request' }, output: 'receipt' },
];
const packing = [
  { set: { invoice: '="INV-" + order.id', state: '="open order"' } },
  { 'user-task': 'Pack', title: '="Pack " + order.item + " of " + order.id' },
];

const WAYS_TO_GO = {
  called: {
    called: {
      steps: [{ flow: 'pay', input: { order: '=order' }, output: { receipt: '=receipt' } }, ...packing],
    },
    pay: { variables, steps: payment('called') },
  },
  cleared: {
    cleared: {
      variables,
      steps: [
        ...payment('cleared'),
        { set: { card: '=null', request: '=null', expiry: '=null' } },
        ...packing,
      ],
    },
  },
  looped: {
    looped: {
      variables: { card: { sensitive: true, 'per-run': true } },
      steps: [
        { 'for-each': 'n', in: '=[1]', steps: payment('looped'), collect: { receipts: 'receipt' } },
        ...packing,
      ],
    },
  },
};

describe('ordinary data', () => {
  const readers = new Readers();

  for (const [name, flows] of Object.entries(WAYS_TO_GO)) {
    test(`is shown once the card has gone, and its quotations are not: ${name}`, async () => {
      await readers.deploy(name, flows);
      const id = await readers.start(name, { order });
      await readers.answer(name, card);
      await readers.retry(await readers.complain(name, `${order.id}: ${card.number} of Meier has not QZXW.`));
      assert.doesNotMatch(await readers.read(id), SECRETS);
      const quotations = [2027, 'the card ends in 2027', 'Mr Meier paid', 'pin-QZXW', `x${card.number}x`];
      await readers.answer(name, { quotations, text: `paid ${order.id}` });

      const shown = await readers.read(id);
      assert.doesNotMatch(shown, SECRETS);
      assert.doesNotMatch(shown, /ends in/);
      // The task has got the card's year, so its own error hides that anywhere.
      assert.doesNotMatch(shown, /ORD-\[withheld\]-0042(?!: )/);
      const prefix = name === 'looped' ? '[withheld]' : 'ORD';
      assert.ok(shown.includes(`${prefix}-[withheld]-0042: [withheld] of [withheld] has not [withheld].`));
      const [{ id: taskId }] = (await readers.get(`/sutra/user-tasks?instanceId=${id}`)).userTasks;
      const task = await readers.get(`/sutra/user-tasks/${taskId}`);
      assert.deepEqual([task.name, task.variables.order], [`Pack Calendar 2027 of ${order.id}`, order]);

      await readers.post(`/sutra/user-tasks/${taskId}/complete`, { user: 'bob' });
      const result = (await readers.engine.instance(id)).variables;
      const receipt = result.receipt ?? result.receipts[0];
      assert.deepEqual(
        [result.order, result.invoice, result.state, receipt.text],
        [order, `INV-${order.id}`, 'open order', `paid ${order.id}`],
      );
      assert.deepEqual(
        receipt.quotations.filter(({ withheld }) => withheld === undefined),
        [],
      );
      assert.ok(await readers.finds(id, `variable=order.id&value=${order.id}`));
    });
  }

  test('does not include a short field in an expiry date, an amount, a path or an escaped text', async () => {
    await readers.deploy('forms', {
      forms: { steps: [{ flow: 'ask', input: { n: 1 }, output: { said: '=said' } }] },
      ask: {
        variables,
        steps: [
          { call: 'forms', id: 'look-up', output: 'card' },
          { call: 'forms', id: 'charge', output: 'said' },
        ],
      },
    });
    const quotations = ['expired 06/2027', 'over 85000.00', 'GET /verify/QZXW', 'p%3DQZXW', 'bad\\nQZXW'];
    quotations.push('85000EUR', 'over 85000kr.', 'USD85000', 'CHF85000.00');
    const others = ['15/06/2027', '01/06/2027', 'RE/2027/17', '0042/2027', 'files/2027/a.pdf', '85000.05'];
    others.push('ORD2027', '2027abcd', '2027Q1', '2027ab-17', 'A-85000EUR', 'EUR-2027', 'AMATEUR2027');
    const resultOf = async (input) => {
      const id = await readers.start('forms', input);
      await readers.answer('forms', { ...card, limit: 85000, country: 'Germany' });
      await readers.answer('forms', { quotations, others });
      return (await readers.engine.instance(id)).variables;
    };
    assert.deepEqual((await resultOf({})).said, {
      quotations: quotations.map(() => ({ withheld: 'card' })),
      others,
    });
    assert.equal((await resultOf({ period: '03/2027' })).period, '03/2027');
    const given = { address: '5 Hauptstrasse, Berlin, Germany', budget: '85000EUR', year: 2027 };
    // Nothing but its origin would tell an equal value from a copy.
    const { address, budget, year } = await resultOf(given);
    assert.deepEqual([address, budget, year], [given.address, given.budget, undefined]);
  });

  test('does not include the source of a secret, or a text around a short secret that is no field', async () => {
    await readers.deploy('source', {
      source: {
        steps: [{ flow: 'check', input: { card: '=wallet', code: '="WXYZ"' }, output: { said: '=said' } }],
      },
      check: {
        variables: { ...variables, code: { sensitive: true } },
        steps: [{ call: 'source', output: 'said' }],
      },
    });
    const id = await readers.start('source', { order, wallet: card });
    await readers.answer('source', { text: 'A-WXYZ-1' });
    const shown = await readers.read(id);
    assert.doesNotMatch(shown, SECRETS);
    assert.doesNotMatch(shown, /WXYZ/);
    assert.deepEqual((await readers.engine.instance(id)).variables.order, order);
  });

  const text = '"Please charge " + order.id + " to " + card + " with " + substring(card, 3)';
  for (const [name, step] of Object.entries({
    send: { body: `={text: ${text}, item: order.item}` },
    call: {
      input: { all: '={to: card, rest: substring(card, 3), id: order.id, item: order.item, verb: "charge"}' },
    },
  })) {
    test(`is shown in the error of a ${name} in which it stood beside a secret`, async () => {
      await readers.deploy(name, {
        [name]: { variables, steps: [{ [name]: name, ...step }, { 'user-task': 'Look' }] },
      });
      const id = await readers.start(name, { order, card: 'DE89370400' });
      await readers.complain(name, `cannot charge ${order.id} (${order.item}) to DE89370400 with 89370400`);
      const { incidents } = await readers.get(`/sutra/incidents?instanceId=${id}`);
      assert.equal(
        incidents[0].message,
        `cannot charge ${order.id} (${order.item}) to [withheld] with [withheld]`,
      );
      assert.doesNotMatch(await readers.read(id), /89370400/);
    });
  }
});
