/** An answer repeats a secret, as a value or as a key, and the flow goes on with that copy. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { eventually } from '../../support/eventually.ts';
import { cardFlows } from './card-flows.ts';

const SINCE = '2020-02-03T10:00:00+01:00';
const COMMON = { cvc: 737, born: '1987-03-14', since: SINCE, rate: 5249.75, country: 'Germany' };
const CARDS = [
  { number: '4929718355260418', limit: 84_317, ...COMMON },
  { number: '5500005555555559', limit: 12_093, ...COMMON },
];
const PLANS = ['premium', 'basic'];
const KEPT = { card: { sensitive: true } };
const INPUT = { card: '=card', plan: '=if card.limit > 50000 then "premium" else "basic"' };
const REF = 'ORD-2027-0042';

const pay = (call, more = { output: 'paid' }) => ({ call, input: INPUT, ...more });
const compute = (v) => ({ set: { out: `=${v}` }, id: 'here' });
const ECHO = {
  ...{ fee: 84_317, text: '84317', rate: 5249.75, code: 737, born: '1987-03-14', plan: 'premium' },
  ...{ pan: CARDS[0].number, note: `card ${CARDS[0].number} declined`, tax: 450, ref: REF },
  lines: [{ price: 84_317, qty: 300 }],
  parts: { base: 84_317, bonus: 1000 },
  row: ['Sales', 84_317],
  byCard: { [CARDS[0].number]: 300 },
  since: SINCE,
};

describe('a copy of a secret in an answer', () => {
  const { readers, begin, variablesOf } = cardFlows();
  const warningsOf = (id, event = 'secret.result-shown') =>
    readers.engine.log.lines
      .filter((line) => line.includes(event) && line.includes(id))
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
    'paid.fee > 50000',
    '"total " + string(paid.fee + 1000)',
    'number(paid.text, null, null) + 1000',
    'if paid.fee > 50000 then "upper" else "lower"',
    '{all: [{twice: paid.fee * 2}]}',
    '{own: paid.fee, twice: own * 2}',
    '{paid: paid.lines[1], twice: paid.price * 2}',
    '(function(x) x * 2)(paid.fee)',
    'get value(paid, "fee") * 2',
    'sum(get entries(paid.parts).value)',
    'paid.row[2] + 1000',
    'for each in get entries(paid.byCard) return substring(each.key, 5)',
    'for line in paid.lines return line.price * line.qty',
    'for x in [paid.fee, 500] return if count(partial) = 0 then x else partial[-1] + 1000',
    'count(paid.lines[price > 50000])',
    'paid.lines[price > 90000]',
    'count(distinct values([paid.fee, 84317]))',
    'some line in paid.lines satisfies line.price > 50000',
    'starts with(paid.pan, "4")',
    'substring(paid.pan, 1, 1)',
    'contains(paid.note, "declined")',
    'paid.code + 1000',
    'date(paid.born).year',
    'day.year',
    'paid.plan = "premium"',
    'string length(paid.plan)',
    'get value({premium: 700, basic: 900}, paid.plan)',
    'if land = "Germany" then 19 else 0',
  ].entries()) {
    const isLater = index % 2 === 1;
    test(`names the element that computes ${v} in ${isLater ? 'a later' : 'the same'} turn`, async () => {
      const idle = (call) => (isLater ? [{ call, id: 'idle', input: 'none' }] : []);
      const { warnings } = await run(
        (call) => [pay(call), { set: { day: '=date(paid.born)' } }, ...idle(call), compute(v)],
        [ECHO, ...(isLater ? [{}] : [])],
        { given: { land: 'Germany' } },
      );
      assert.deepEqual(warnings, ['here']);
    });
  }

  const decision = (id, input, text) =>
    decisionModel(inputData(input) + literal(id, text, { inputs: [input] }), id);
  const files = {
    'rules/pick.dmn': decision('pick', 'limit', '{next: limit + 1000}'),
    'rules/whole.dmn': decision('whole', 'paid', 'get value(paid, "fee") + 1000'),
    'templates/if.txt.hbs': '{{#if (gt paid.fee 50000)}}upper{{else}}lower{{/if}}',
    'templates/each.txt.hbs': '{{#each paid.lines}}big={{gt price 50000}}{{/each}}',
    'templates/fixed.txt.hbs': 'Pay {{fixed paid.rate 0}}',
    'templates/lookup.txt.hbs': '{{lookup prices paid.plan}}',
    'templates/plain.txt.hbs': '{{#if paid.pan}}{{paid.pan}}{{/if}} {{json paid}} {{fixed paid.tax 2}}',
    'flows/inner.yaml': JSON.stringify({ steps: [compute('given + 1000')] }),
  };
  const here = (step) => ({ ...step, id: 'here' });
  for (const step of [
    here({ decide: 'pick', input: { limit: '=paid.fee' }, output: 'out' }),
    here({ decide: 'pick', input: { limit: '=paid.fee' }, merge: true }),
    here({ decide: 'whole', output: 'out' }),
    ...['if', 'each', 'fixed'].map((name) => here({ render: `${name}.txt.hbs`, output: 'out' })),
    compute('substring(paid.plan, 1, 4)'),
    { flow: 'inner', input: { given: '=paid.fee' } },
    { 'for-each': 'line', in: '=paid.lines', steps: [compute('line.price > 50000')] },
    here({ 'user-task': 'Check', title: '="Pay " + string(paid.fee + 1000)' }),
    here({ 'user-task': 'Check', priority: '=floor(paid.fee / 1000)' }),
    here({ 'user-task': 'Check', priority: '=paid.fee' }),
    here({ wait: { timer: { at: '=paid.since' } } }),
  ])
    test(`names the step ${JSON.stringify(step)}`, async () => {
      const given = { prices: { premium: 700 } };
      const { warnings } = await run((call) => [pay(call), step], [ECHO], { files, given });
      assert.deepEqual(warnings, ['here']);
    });

  test('names the call whose input is computed from it', async () => {
    const again = (call) => here({ call, input: { fee: '=card.limit', next: '=paid.fee + 1000' } });
    const { warnings } = await run((call) => [pay(call), again(call)], [ECHO, {}]);
    assert.deepEqual(warnings, ['here']);
  });

  for (const v of ['substring(paid.pan, 13, 4)', 'substring(paid.plan, 1, 4)'])
    test(`does not warn of the cut ${v}, which views withhold`, async () => {
      const idle = (call) => ({ call, id: 'idle', input: 'none' });
      const { variables, warnings } = await run((call) => [pay(call), idle(call), compute(v)], [ECHO, {}]);
      assert.deepEqual([variables.out, warnings], [undefined, []]);
    });

  const mapped = (value) =>
    `<extensionElements><camunda:inputOutput><camunda:outputParameter name="more">${value}</camunda:outputParameter></camunda:inputOutput></extensionElements>`;
  const computing = (text) =>
    `<serviceTask id="here" camunda:expression="${text}" camunda:resultVariable="out"/>`;
  for (const [element, warned] of [
    [computing('${paid.fee + 1000}'), ['here']],
    [computing("${execution.getVariable('paid').fee + 1000}"), ['here']],
    [computing('${paid.tax * 2}'), []],
    [computing("${paid.ref == 'ok'}"), []],
    [
      `<businessRuleTask id="here" camunda:decisionRef="whole" camunda:resultVariable="out">${mapped('${card.number}')}</businessRuleTask>`,
      ['here'],
    ],
  ] as const)
    test(`warns of ${warned.length} element in ${element}`, async () => {
      const bpmn = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="d" targetNamespace="t">
        <process id="drawn" isExecutable="true"><startEvent id="s"/>${element}<endEvent id="e"/>
        <sequenceFlow id="a" sourceRef="s" targetRef="here"/><sequenceFlow id="b" sourceRef="here" targetRef="e"/></process></definitions>`;
      const called = { flow: 'drawn', input: { paid: '=paid', card: '=card' } };
      const { warnings } = await run((call) => [pay(call), called], [ECHO], {
        files: { ...files, 'bpmn/drawn.bpmn': bpmn },
      });
      assert.deepEqual(warnings, warned);
    });

  test('names the element if the answer is large, and the copy comes late in a loop', async () => {
    const lines = Array.from({ length: 20 }, (_, at) => ({
      price: 84_300 + at,
      pdf: 'x'.repeat(70_000 * +(at === 17)),
    }));
    const loop = { 'for-each': 'line', in: '=paid.lines', steps: [compute('line.price + 1000')] };
    const { warnings } = await run((call) => [pay(call), loop], [{ lines }]);
    assert.deepEqual(warnings, ['here']);
  });

  for (const [input, warned] of [
    [{ rank: '=card.limit' }, ['here']],
    [{ rank: '=if card.limit > 50000 then 9 else 0' }, ['here']],
    [{ rank: '=paid.fee' }, ['here']],
    [{ rank: '=paid.tax', card: '=card' }, []],
  ] as const)
    test(`warns of ${warned.length} call whose task takes its priority from ${JSON.stringify(input)}`, async () => {
      const channels = [{ name: 'ranked', transport: 'pull', task: { priority: '=payload.rank' } }];
      const { name, id } = await begin((call) => [pay(call), here({ call: 'ranked', input })], {
        card: CARDS[0],
        declared: KEPT,
        channels,
      });
      await readers.answer(name, ECHO);
      await readers.answer('ranked', {});
      assert.deepEqual(warningsOf(id), warned);
    });

  for (const step of [
    { 'user-task': 'Check', priority: '=paid.days' },
    { decide: 'pick', input: { limit: '=paid.days' }, merge: true },
  ])
    test(`names the step ${JSON.stringify(step)}, which shows a very short copy`, async () => {
      const { warnings } = await run((call) => [{ call, output: 'paid' }, here(step)], [{ days: 17 }], {
        card: 17,
        files,
      });
      assert.deepEqual(warnings, ['here']);
    });

  test('does not warn of a timer whose variable is declared open', async () => {
    const steps = [{ set: { due: '=paid.since' } }, { wait: { timer: { at: '=due' } } }];
    const { warnings } = await run((call) => [pay(call), ...steps], [ECHO], {
      declared: { ...KEPT, due: { sensitive: false } },
    });
    assert.deepEqual(warnings, []);
  });

  for (const [result, fee, declared, warned] of [
    ['{total: body.fee + 1000}', 'card.limit', {}, ['here']],
    ['{total: body.fee + 1000}', 'card.limit', { card: { sensitive: true, transient: true } }, ['here']],
    ['{total: body.fee + 1000}', 'card.limit', { paid: { sensitive: true } }, []],
    ['{total: body.fee + 1000}', 'order.amount', {}, []],
    ['{total: body.fee, isNew: status = 201}', 'card.limit', {}, []],
  ] as const)
    test(`warns of ${warned.length} call that sends ${fee} to a channel with the result ${result}, with ${JSON.stringify(declared)}`, async (t) => {
      const echo = createServer((request, response) =>
        request.pipe(response.writeHead(200, { 'content-type': 'application/json' })),
      );
      t.after(() => echo.close().closeAllConnections());
      await once(echo.listen(0, '127.0.0.1'), 'listening');
      const bind = `http://127.0.0.1:${echo.address().port}/`;
      const { warnings } = await run(
        () => [here({ call: 'api', input: { fee: `=${fee}` }, output: 'paid' })],
        [],
        {
          declared: { ...KEPT, ...declared },
          channels: [{ name: 'api', transport: 'http', bind, response: { result: `=${result}` } }],
        },
      );
      assert.deepEqual(warnings, warned);
    });

  test('keeps no copy of a long text that each run of a loop reads, which would fill the heap', async () => {
    const given = { doc: 'Row;450\n'.repeat(90_000), items: Array.from({ length: 9000 }, (_, at) => at) };
    const loop = { 'for-each': 'item', in: '=items', 'one-by-one': true, steps: [compute('doc != ""')] };
    const { warnings } = await run(() => [loop], [], { given });
    assert.deepEqual(warnings, []);
  });

  for (const transient of [true, false])
    test(`names the element that computes with a merged variable, with transient: ${transient}`, async () => {
      const { warnings } = await run(
        (call) => [pay(call, { merge: true }), compute('fee + 1000')],
        [{ fee: CARDS[0].limit }],
        { declared: { card: { sensitive: true, transient } } },
      );
      assert.deepEqual(warnings, ['here']);
    });

  for (const step of [
    ...[
      'paid.tax + 1000',
      'paid',
      'paid.lines[1].qty * 2',
      'get value(paid, "ref")',
      'paid.fee != null and paid.tax > 100',
      'count(append(paid.lines, paid.pan))',
      '{pan: paid.pan, twice: paid.tax * 2}',
      'if paid.tax > 100 then paid.pan else null',
      '"Card " + paid.pan + ", " + string(paid.tax * 2)',
      'card.limit + paid.fee',
    ].map(compute),
    { render: 'plain.txt.hbs', output: 'out' },
    { 'user-task': 'Check', priority: '=paid.tax', title: '="Card " + paid.pan' },
    { decide: 'pick', input: { limit: '=card.limit' }, output: 'out' },
    { decide: 'pick', input: { limit: '=paid.tax' }, output: 'out' },
  ])
    test(`does not warn of ${JSON.stringify(step)}`, async () => {
      const { warnings } = await run((call) => [pay(call), step], [ECHO], { files });
      assert.deepEqual(warnings, []);
    });

  for (const [declared, result, warned] of [
    [{}, 85_317, ['here']],
    [{ out: { sensitive: true } }, undefined, []],
    [{ out: { sensitive: false } }, 85_317, []],
  ] as const)
    test(`lets the author settle it with ${JSON.stringify(declared)}`, async () => {
      const { variables, warnings } = await run((call) => [pay(call), compute('paid.fee + 1000')], [ECHO], {
        declared: { ...KEPT, ...declared },
      });
      assert.deepEqual([variables.out, warnings], [result, warned]);
    });

  for (const [step, sensitive] of [
    [{ render: 'if.txt.hbs', output: 'out' }, true],
    [{ render: 'if.txt.hbs', output: 'out' }, false],
    [{ set: { 'out.next': '=paid.fee + 1000' } }, false],
  ] as const)
    test(`lets the author settle ${JSON.stringify(step)} with sensitive: ${sensitive}`, async () => {
      const declared = { ...KEPT, out: { sensitive } };
      const { id, warnings } = await run((call) => [pay(call), step], [ECHO], { declared, files });
      assert.deepEqual([warnings, /upper|85317/.test(await readers.read(id))], [[], !sensitive]);
    });

  test("needs no warning for a template's look-up, whose text is hidden", async () => {
    const steps = (call) => [pay(call), { render: 'lookup.txt.hbs', output: 'out' }];
    const given = { prices: { premium: 700 } };
    const { hiddenVariables, warnings } = await run(steps, [ECHO], { files, given });
    assert.deepEqual([hiddenVariables, warnings], [['card', 'responseBody', 'out'], []]);
  });

  test('hides the result once its key is declared sensitive', async () => {
    const { hiddenVariables, warnings } = await run(
      (call) => [pay(call), compute('paid.fee + 1000')],
      [ECHO],
      {
        declared: { ...KEPT, fee: { sensitive: true } },
      },
    );
    assert.deepEqual([hiddenVariables, warnings], [['card', 'fee', 'out'], []]);
  });

  test('leaves a form the options that stand beside it', async () => {
    const select = { type: 'select', key: 'pick', valuesKey: 'choices', validate: { required: true } };
    const form = JSON.stringify({ id: 'pick', type: 'default', components: [select] });
    const steps = [
      { set: { big: '=paid.amount > 50000', choices: '=paid.plans' } },
      { 'user-task': 'Pick', form: 'pick' },
    ];
    const { id } = await run((call) => [pay(call), ...steps], [{ amount: 84_317, plans: ['monthly'] }], {
      files: { 'forms/pick.form': form },
    });
    const { userTasks } = await readers.get(`/sutra/user-tasks?instanceId=${id}`);
    await readers.post(`/sutra/user-tasks/${userTasks[0].id}/complete`, { variables: { pick: 'monthly' } });
    assert.equal((await variablesOf(id)).pick, 'monthly');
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

  test('is hidden in the name of a variable that somebody sets', async () => {
    const { id } = await run(() => [], []);
    await readers.post(`/sutra/instances/${id}/variables`, {
      variables: { [CARDS[0].number]: 300, ok: 'yes' },
    });
    assert.doesNotMatch(await readers.read(id), /4929/);
    assert.equal((await variablesOf(id)).ok, 'yes');
  });

  test('is hidden in a name that has a comma', async () => {
    const card = 'Okafor, Annabel';
    const { id } = await run(() => [], [], { card });
    await readers.post(`/sutra/instances/${id}/variables`, { variables: { ok: 'yes', [card]: 300 } });
    assert.doesNotMatch(await readers.read(id), /Okafor|Annabel/);
  });

  test('leaves a variable its name if the model has it', async () => {
    const input = { plan: '=if card.limit > 50000 then "paid" else "order"' };
    const { id, variables } = await run(
      (call) => [{ call, input, output: 'paid' }, compute('order.amount')],
      [{ echo: 'paid' }],
    );
    assert.deepEqual(Object.keys(variables), ['order', 'paid', 'out']);
    assert.deepEqual(warningsOf(id, 'secret.name-shown'), []);
  });

  for (const [card, name, outcome] of [
    ['email', 'email', 'warned of'],
    [{ role: 'customer' }, 'customerId', 'warned of'],
    ['Mark', 'remarks', 'warned of'],
    ['mortgage', 'mortgageOffers', 'warned of'],
    ['customer', 'customer', 'warned of'],
    ['Okafor', 'Okafor', 'hidden'],
    ['Okafor', 'limit', 'shown'],
  ] as const)
    test(`has the name ${name} ${outcome} beside ${JSON.stringify(card)}`, async () => {
      const merged = await run(
        (call) => [{ call, input: { card: '=card' }, merge: true }],
        [{ [name]: 300 }],
        {
          card,
        },
      );
      const given = await run(() => [], [], { card, given: { [name]: 300 } });
      for (const { id, variables } of [merged, given])
        assert.deepEqual(
          [variables[name], warningsOf(id, 'secret.name-shown').length],
          [outcome === 'hidden' ? undefined : 300, outcome === 'warned of' ? 1 : 0],
        );
    });
});
