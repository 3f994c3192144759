/** Lint names a condition exactly if some valid message makes it null. The core is the judge, and runs each remedy too. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inbound, Instance } from '../../../engine/core/instance.ts';
import { callsOf, lint, modelOf } from '../../notations/flows/flow-package.ts';

const number = { type: 'number' };
const objectOf = (properties, ...required) => ({ type: 'object', properties, required });
const SCHEMA = objectOf(
  {
    amount: number,
    excess: number,
    limit: { type: ['number', 'null'] },
    urgent: { type: 'boolean' },
    paid: { type: 'array', items: number },
    fees: { type: 'array', items: number },
    lines: { type: 'array', minItems: 1, items: objectOf({ price: number, rebate: number }, 'price') },
    car: objectOf({ age: number, value: number }, 'age'),
  },
  'amount',
  'limit',
  'paid',
  'lines',
);
const LEAST = { amount: 90000, limit: null, paid: [], lines: [{ price: 1 }, { price: 2 }] };
const CLAIMS = [
  LEAST,
  { ...LEAST, car: { age: 1 }, fees: [], limit: 1 },
  { ...LEAST, excess: 5, urgent: true, paid: [5], lines: [{ price: 9, rebate: 2 }] },
];

const packageOf = (steps, more = {}) => ({
  channels: ['{ name: claims, transport: http, schema: claim }'],
  'schemas/claim/default.json': JSON.stringify(SCHEMA),
  'flows/p.yaml': `steps: [{ start: claims, variable: c }, ${steps}]`,
  ...more,
});
const findingsOf = (files) =>
  lint(files).filter(
    ({ code, severity }) => severity === 'error' || code === 'SUTRA.LINT.CONDITION_MAY_BE_NULL',
  );

function runsOf(files) {
  const { processes } = modelOf(files);
  return CLAIMS.map((claim) =>
    new Instance(processes.get('p'), { callable: [...processes.values()] }).start({
      at: 'start',
      message: inbound(claim),
    }),
  );
}
const failuresOf = (files) => [...new Set(runsOf(files).flatMap(({ failureCode }) => failureCode ?? []))];

function withRemedy(files, { message }) {
  const [, operand, , remedy] = message.split('`');
  const fixed = remedy.replace('<default>', { 'c.urgent': 'false', 'c.fees': '[]' }[operand] ?? '0');
  return { ...files, 'flows/p.yaml': files['flows/p.yaml'].replaceAll(operand, fixed) };
}

let count = 0;
const when = (condition, steps = '{ call: review }') =>
  `{ id: w${(count += 1)}, choose: [{ when: '=${condition}', steps: [${steps}] }] }`;
const set = (name, value) => `{ set: { ${name}: '=${value}' } }`;
const each = (list, steps, more = '') =>
  `{ for-each: i, in: =${list}, one-by-one: true, steps: [${steps}], ${more} }`;
const CALLED = {
  'flows/check.yaml': `steps: [${when('n > 1', 'end')}]`,
  'flows/double.yaml': `steps: [${set('m', 'n * 2')}]`,
};

/** In these flows, a step before the condition computes with the null. */
const FAILING_EARLIER = [
  [set('net', 'c.amount - c.excess'), set('o', '{net: net}'), when('o.net > 1')],
  ["{ flow: double, input: { n: '=c.excess' }, output: { m: =m } }", when('m > 1')],
];

for (const steps of [
  ...FAILING_EARLIER,
  when('c.amount - c.excess > 1000'),
  when('c.amount - sum(c.paid) > 1000'),
  when('c.amount > c.limit'),
  when('not(c.urgent)'),
  when('max(c.paid) > 1'),
  when('c.paid[1] > 1'),
  when('sum(c.fees) > 1'),
  when('count(c.fees) > 1'),
  when('sum(c.lines.rebate) > 1'),
  when('sum(c.lines[price > 5].price) > 1'),
  when('sum(for l in c.lines return l.price - l.rebate) > 1'),
  when('some l in c.lines satisfies l.rebate > 1'),
  when('c.car.age > 1'),
  when('c.car != null and c.car.value > 1'),
  when('c.excess > 1 and c.excess < 9'),
  when('c.excess != null or c.excess > 1'),
  when('abs(c.excess) in [1..5]'),
  when('count(c.paid) >= 0 and min(c.paid) > 1'),
  [when('c.excess = null', set('note', '1')), when('c.excess > 1')],
  [set('l', '[]'), each('c.paid', set('l', 'append(l, i)')), when('sum(l) > 1')],
  [each('c.paid', set('x', 'i'), 'collect: { xs: x }'), when('mean(xs) > 1')],
  [`{ parallel: [[${set('x', '1')}], [${set('y', '1')}]] }`, when('c.excess > 1')],
  each('c.lines', when('i.rebate > 1')),
  each('c.lines', set('x', '1'), "until: '=c.excess > 1'"),
  `{ repeat: { until: '=c.excess >= 0' }, steps: [${set('x', '1')}] }`,
  "{ flow: check, input: { n: '=c.excess' } }",
]) {
  test(`lint names the null in ${steps}, and its remedy removes it`, () => {
    const files = packageOf(steps, CALLED);
    const code = FAILING_EARLIER.includes(steps)
      ? 'SUTRA.CORE.EXPRESSION_FAILED'
      : 'SUTRA.CORE.CONDITION_NOT_BOOLEAN';
    assert.deepEqual(failuresOf(files), [code]);
    const findings = findingsOf(files);
    assert.deepEqual(
      findings.map(({ isAdvice }) => isAdvice),
      [true],
    );
    const fixed = withRemedy(files, findings[0]);
    assert.deepEqual([findingsOf(fixed), failuresOf(fixed)], [[], []]);
  });
}

for (const steps of [
  when('c.amount > sum(c.lines.price) and c.lines[1].price > 0'),
  when('c.urgent = true or c.excess in (1, 2)'),
  when('c.excess != null and c.excess > 1'),
  when('c.excess > 1 and not(c.excess = null)'),
  when('c.excess = null or c.excess > 1'),
  when('c.excess instance of number and c.excess > 1'),
  when('c.car != null and c.car.age > 1'),
  when('c.car.value != null and c.car.value > c.car.age'),
  when('count(c.paid) > 0 and max(c.paid) > c.paid[1]'),
  when('c.paid = [] or sum(c.paid) > 1'),
  when('(if count(c.paid) = 0 then 0 else sum(c.paid)) > 1'),
  when('sum(concatenate([0], c.paid)) > 1'),
  when('every l in c.lines satisfies l.rebate = null or l.rebate > 1'),
  when('c.excess != null', when('c.excess > 1')),
  '{ choose: [{ when: =c.excess = null }, { when: =c.excess > 1, steps: [end] }] }',
  [when('c.excess = null', 'end'), when('c.excess > 1')],
  [`{ try: [${when('c.excess = null', '{ fail: X }')}], on-error: { steps: [end] } }`, when('c.excess > 1')],
  [when('c.excess = null', set('c.excess', '0')), when('c.excess > 1')],
  [set('e', 'c.excess'), when('e = null', set('e', '0')), when('e > 1')],
  [set('e', 'c.excess'), when('c.excess = null', set('e', '0')), when('e > 1')],
  [set('e', '0'), when('c.excess != null', set('e', 'c.excess')), when('e > 1')],
  [set('has', 'c.excess != null'), when('has and c.excess > 1')],
  [set('n', 'count(c.paid)'), when('n > 0', when('sum(c.paid) > 1'))],
  [set('l', '[]'), each('c.lines', set('l', 'append(l, i.price)')), when('sum(l) > 1')],
  [
    set('l', '[]'),
    `{ repeat: { until: =sum(l) > 1 }, steps: [${set('l', 'append(l, 1)')}] }`,
    when('max(l) > 1'),
  ],
  [
    `{ parallel: [[${when('c.excess = null', set('c.excess', '0'))}], [${set('x', '1')}]] }`,
    when('c.excess > 1'),
  ],
  each('c.paid', when('i >= max(c.paid)')),
  ['{ wait: { condition: =c.excess > 1 } }', when('c.excess > 2')],
  when('c.excess != null', '{ flow: check, input: { n: =c.excess } }'),
]) {
  test(`lint is quiet about ${steps}`, () => {
    const files = packageOf(steps, CALLED);
    assert.deepEqual([findingsOf(files), failuresOf(files)], [[], []]);
  });
}

test('lint names no condition where only the operand of another value is null', () => {
  for (const steps of [
    when('(c.excess > 1) = true'),
    [set('net', 'c.amount - c.excess'), when('c.excess != null', when('net > 1'))],
  ]) {
    const files = packageOf(steps);
    assert.deepEqual([findingsOf(files), failuresOf(files)], [[], ['SUTRA.CORE.EXPRESSION_FAILED']]);
  }
});

test('after the remedy, a large claim without advances is reviewed', () => {
  const files = packageOf([set('net', 'c.amount - sum(c.paid)'), when('net > 1000')]);
  const [finding] = findingsOf(files);
  assert.equal(
    finding.message,
    'This condition may be null, which raises an incident: `sum(c.paid)` in "set" at line 1 is null if the list is empty; write `sum(append(c.paid, 0))` in its place.',
  );
  assert.deepEqual(callsOf(runsOf(withRemedy(files, finding))[0]), ['review']);
});

test('an answer and a form have optional fields too, and a value without a schema has none', () => {
  const components = [
    { type: 'number', key: 'offer' },
    { type: 'number', key: 'grade', validate: { required: true } },
  ];
  const findings = findingsOf({
    channels: ['{ name: assess, transport: pull, schema: claim }'],
    'schemas/claim/default.json': JSON.stringify(SCHEMA),
    'forms/f.form': JSON.stringify({ id: 'f', type: 'default', components }),
    'flows/p.yaml': `steps:
      - { call: assess, output: a, throws: [{ code: X, when: =a.excess > 1 }] }
      - { user-task: Decide, form: f }
      - ${when('sum(given.list) > 1 and grade > 1 and offer > 1')}`,
  });
  assert.deepEqual(
    findings.map(({ message, place }) => [place.line, message.split('`')[1]]),
    [
      [2, 'a.excess'],
      [4, 'offer'],
    ],
  );
});

test('lint follows optional inputs, their schemas, and results', () => {
  const findings = findingsOf(
    packageOf(['{ flow: q, input: { c: =c }, output: r }', when('r.amount > 1 and r.most > 1')], {
      'flows/q.yaml': `inputs: { c: 'urn:claim', cap: { type: number, optional: true } }
result: { amount: =c.amount, most: =max(c.paid) }
steps: [${when('c.amount > cap', 'end')}, ${when('c.excess > 1', 'end')}]`,
    }),
  );
  assert.deepEqual(
    findings.map(({ message }) => message.split('`')[1]),
    ['max(c.paid)', 'cap', 'c.excess'],
  );
});
