/** An answer repeats a secret, as a value or as a key, and the flow goes on with that copy. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { eventually } from '../../support/eventually.ts';
import { cardFlows } from './card-flows.ts';

const CARDS = [
  { number: '4929718355260418', limit: 84_317, cvc: 737, year: 2031, country: 'Germany' },
  { number: '5500005555555559', limit: 12_093, cvc: 737, year: 2031, country: 'Germany' },
];
const PLANS = ['premium', 'basic'];
const KEPT = { card: { sensitive: true } };
const INPUT = { card: '=card', plan: '=if card.limit > 50000 then "premium" else "basic"' };
const REF = 'ORD-2027-0042';

const pay = (call, more = { output: 'paid' }) => ({ call, input: INPUT, ...more });
const compute = (v) => ({ set: { out: `=${v}` }, id: 'here' });
const echoOf = (index) => {
  const { number, limit, cvc, year, country } = CARDS[index];
  const lines = [{ price: limit, pan: number, qty: 300 }];
  const texts = { pan: number, text: String(limit), plan: PLANS[index], note: `card ${number} declined` };
  return { fee: limit, tax: 450, code: cvc, until: year, land: country, lines, ref: REF, ...texts };
};

describe('a copy of a secret in an answer', () => {
  const { readers, begin, variablesOf } = cardFlows();
  const warningsOf = (id) =>
    readers.engine.log.lines
      .filter((line) => line.includes('secret.result-shown') && line.includes(id))
      .map((line) => JSON.parse(line.slice(line.indexOf('{'))).elementId);

  /** Answers the flow's calls, and returns what a reader sees once it waits for a person. */
  async function run(stepsOf, answers, options = {}) {
    const { name, id } = await begin(stepsOf, { card: CARDS[0], declared: KEPT, ...options });
    for (const answer of answers) await readers.answer(name, answer);
    await eventually(async () => (await readers.get(`/sutra/user-tasks?instanceId=${id}`)).userTasks[0]);
    const { variables, hiddenVariables } = await readers.get(`/sutra/instances/${id}`);
    return { id, variables, hiddenVariables, warnings: warningsOf(id) };
  }

  /** Runs the flow for each card. The two instances must look the same. */
  async function runBoth(stepsOf, answersOf, options = {}) {
    const [{ id, ...one }, { id: otherId, ...other }] = [
      await run(stepsOf, answersOf(0), options),
      await run(stepsOf, answersOf(1), { ...options, card: CARDS[1] }),
    ];
    assert.deepEqual(one, other);
    return { ...one, views: (await readers.read(id)) + (await readers.read(otherId)) };
  }

  for (const [index, v] of [
    'paid.fee + 1000',
    'floor(paid.fee / 1000)',
    'paid.fee > 50000',
    '"total " + string(paid.fee + 1000)',
    'number(paid.text, null, null) + 1000',
    'if paid.fee > 50000 then "upper" else "lower"',
    '{all: [{twice: paid.fee * 2}]}',
    '{own: paid.fee, twice: own * 2}.twice',
    '(function(x) x * 2)(paid.fee)',
    'get value(paid, "fee") * 2',
    'sum(paid.lines.price) + 1',
    'for line in paid.lines return line.price * line.qty',
    'count(paid.lines[price > 50000])',
    'some line in paid.lines satisfies line.price > 50000',
    'starts with(paid.pan, "4")',
    'substring(paid.pan, 1, 1)',
    'paid.plan = "premium"',
    'string length(paid.plan)',
    'substring(paid.plan, 1, 4)',
    'replace(paid.plan, "i", "")',
    'get value({premium: 700, basic: 900}, paid.plan)',
  ].entries()) {
    const isLater = index % 2 === 1;
    test(`hides ${v}, which ${isLater ? 'a later' : 'the same'} turn computes`, async () => {
      const idle = (call) => (isLater ? [{ call, id: 'idle', input: 'none' }] : []);
      const seen = await runBoth(
        (call) => [pay(call), ...idle(call), compute(v), { set: { next: '=[out]' } }],
        (at) => [echoOf(at), ...(isLater ? [{}] : [])],
      );
      assert.deepEqual(seen.hiddenVariables, ['card', 'out', 'next']);
      assert.deepEqual([seen.variables.paid.ref, seen.warnings], [REF, []]);
      assert.doesNotMatch(seen.views, /85317|13093|168634/);
    });
  }

  const BIG = 'if limit > 50000 then "upper" else "lower"';
  const files = {
    'rules/pick.dmn': decisionModel(inputData('limit') + literal('pick', BIG, { inputs: ['limit'] }), 'pick'),
    'rules/whole.dmn': decisionModel(
      inputData('paid') + literal('whole', 'paid.fee + 1000', { inputs: ['paid'] }),
      'whole',
    ),
    'templates/if.txt.hbs': '{{#if (gt paid.fee 50000)}}upper{{else}}lower{{/if}}',
    'templates/gt.txt.hbs': 'big={{gt paid.fee 50000}}',
    'flows/inner.yaml': JSON.stringify({ steps: [compute('given + 1000')] }),
  };
  for (const step of [
    { decide: 'pick', input: { limit: '=paid.fee' }, output: 'out' },
    { decide: 'whole', output: 'out' },
    { render: 'if.txt.hbs', output: 'out' },
    { render: 'gt.txt.hbs', output: 'out' },
    { flow: 'inner', input: { given: '=paid.fee' } },
    {
      'for-each': 'line',
      in: '=paid.lines',
      steps: [compute('line.price > 50000')],
      collect: { all: 'out' },
    },
    { 'user-task': 'Check', title: '="Pay " + string(paid.fee + 1000)' },
  ])
    test(`hides what ${JSON.stringify(step)} computes from it`, async () => {
      const seen = await runBoth(
        (call) => [pay(call), step],
        (at) => [echoOf(at)],
        { files },
      );
      assert.doesNotMatch(seen.views, /85317|13093|upper|lower|big=/);
    });

  for (const transient of [true, false])
    test(`hides what is computed from a merged variable, with transient: ${transient}`, async () => {
      const seen = await runBoth(
        (call) => [pay(call, { merge: true }), compute('fee + 1000')],
        (at) => [{ fee: CARDS[at].limit }],
        { declared: { card: { sensitive: true, transient } } },
      );
      assert.deepEqual(seen.hiddenVariables.slice(-2), ['fee', 'out']);
    });

  test('withholds the answer to a request that is computed from it', async () => {
    const { variables, views } = await runBoth(
      (call) => [pay(call), { call, id: 'again', input: { v: '=paid.fee + 1000' }, output: 'second' }],
      (at) => [echoOf(at), { total: CARDS[at].limit + 1000, ref: REF }],
    );
    assert.equal(variables.second.ref, REF);
    assert.doesNotMatch(views, /85317|13093/);
  });

  test('hides its whole variable, and not other data with its key', async () => {
    const { variables, hiddenVariables } = await runBoth(
      (call) => [pay(call), compute('paid.amount + 1000')],
      (at) => [{ amount: CARDS[at].limit }],
    );
    assert.deepEqual([variables.order, hiddenVariables], [{ id: REF, amount: 250 }, ['card', 'paid', 'out']]);
  });

  for (const [v, result, declared = {}] of [
    ['paid.tax + 1000', 1450],
    ['paid.fee != null', true],
    ['count(paid.lines)', 1],
    ['count(append([], paid.pan))', 1],
    ['{pan: paid.pan, twice: paid.tax * 2}.twice', 900],
    ['for line in paid.lines return line.qty * 2', [600]],
    ['paid.lines[qty > 100].qty', [300]],
    ['substring(paid.note, 1, 4)', 'card'],
    ['if usual = "basic" then 100 else 200', 100],
    ['paid.fee + 1000', 85_317, { out: { sensitive: false } }],
  ] as const)
    test(`shows ${v} with ${JSON.stringify(declared)}, without a warning`, async () => {
      const { variables, warnings } = await run((call) => [pay(call), compute(v)], [echoOf(0)], {
        declared: { ...KEPT, ...declared },
        given: { usual: 'basic' },
      });
      assert.deepEqual([variables.out, variables.paid.fee, warnings], [result, { withheld: 'card' }, []]);
    });

  for (const [v, result, edition = 6] of [
    ['contains(paid.note, "declined")', true],
    ['paid.code + 1000', 1737],
    ['paid.until + 1000', 3031],
    ['if land = "Germany" then 19 else 0', 19],
    ['paid.fee + 1000', 85_317, 5],
    ['paid.fee > 50000', true, 3],
  ] as const)
    test(`shows ${v} in edition ${edition}, and names the element in the log until the result is declared`, async () => {
      for (const out of [undefined, { sensitive: true }, { sensitive: false }]) {
        const { variables, warnings } = await run((call) => [pay(call), compute(v)], [echoOf(0)], {
          declared: { ...KEPT, out },
          given: { land: 'Germany' },
          edition,
        });
        assert.deepEqual(
          [variables.out, warnings],
          [out?.sensitive ? undefined : result, out ? [] : ['here']],
        );
      }
    });

  test('is not taken for a counter that passes the value of a secret', async () => {
    const counting = [
      { set: { n: 84_315 } },
      { repeat: { until: '=n = 84320', 'at-most': 10 }, steps: [{ set: { n: '=n + 1' } }] },
    ];
    const { variables } = await run((call) => [pay(call), ...counting], [{}]);
    assert.equal(variables.n, 84_320);
  });

  const KEYS = [
    PLANS,
    ['premium_price', 'basic_price'],
    ['priceOfPremium', 'priceOfBasic'],
    CARDS.map(({ number }) => number),
    CARDS.map(({ number }) => `limit_${number}`),
  ];
  for (const keys of KEYS)
    for (const where of [{ merge: true }, { output: 'paid' }])
      test(`is hidden in the key ${keys[0]} of an answer with ${JSON.stringify(where)}`, async () => {
        const { views } = await runBoth(
          (call) => [pay(call, { ...where, audit: true })],
          (at) => [{ [keys[at]]: 300, ref: REF }],
        );
        assert.doesNotMatch(views, new RegExp(keys.join('|'), 'i'));
      });

  for (const keys of [
    ['low', 'top'],
    ['H', 'L'],
  ])
    for (const where of [{ merge: true }, { output: 'paid' }])
      test(`is hidden in the short key ${keys[0]} of an answer with ${JSON.stringify(where)}`, async () => {
        const input = { plan: `=if card.limit > 50000 then "${keys[0]}" else "${keys[1]}"` };
        const prefix = keys[0].length > 1 ? 'is_' : '';
        await runBoth(
          (call) => [{ call, input, ...where }],
          (at) => [{ [prefix + keys[at]]: 300 }],
        );
      });

  test('is hidden in the name of a variable that somebody sets, also in edition 5', async () => {
    const { id } = await run(() => [], [], { edition: 5 });
    await readers.post(`/sutra/instances/${id}/variables`, {
      variables: { [CARDS[0].number]: 300, ok: 'yes' },
    });
    assert.doesNotMatch(await readers.read(id), /4929/);
    assert.equal((await variablesOf(id)).ok, 'yes');
  });

  test('leaves a variable its name if the model has it, or if edition 5 finds a secret in it by chance', async () => {
    const input = { plan: '=if card.limit > 50000 then "paid" else "order"' };
    const named = await run(
      (call) => [{ call, input, output: 'paid' }, compute('order.amount')],
      [{ echo: 'paid' }],
    );
    assert.deepEqual(Object.keys(named.variables), ['order', 'paid', 'out']);
    const card = { role: 'customer' };
    const { variables } = await run(() => [], [], { card, edition: 5, given: { customerId: 7 } });
    assert.equal(variables.customerId, 7);
  });
});
