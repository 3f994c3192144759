/** Each mistake gets the same advice in a flow and in its BPMN, and names that are only alike get none. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isLikelyTypo } from '../../../../definitions/checks/names/typos.ts';
import { flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { filesOf, lint as lintTexts } from '../../notations/flows/flow-package.ts';

function findingsInBoth(steps, more = {}) {
  const flow = `steps: [{ start: in, variable: order, id: start }, ${steps}]`;
  const files = filesOf({ 'flows/p.yaml': flow, channels: ['{ name: in, transport: http }'], ...more });
  const converted = files.map((file) =>
    file.path === 'flows/p.yaml'
      ? { path: 'bpmn/p.bpmn', content: Buffer.from(flowToBpmn(file).text) }
      : file,
  );
  return [lintFiles(files), lintFiles(converted)];
}

function mistake(name, code, steps, [right, wrong], more = {}) {
  test(`${name} gets ${code}, and the right model nothing`, () => {
    assert.deepEqual(findingsInBoth(steps, more), [[], []]);
    for (const findings of findingsInBoth(steps.replace(right, wrong), more)) {
      assert.ok(
        findings.some((each) => each.code.endsWith(code)),
        JSON.stringify(findings),
      );
      assert.ok(
        findings.every(({ isAdvice }) => isAdvice),
        JSON.stringify(findings),
      );
    }
  });
}

const scenario = (body, expect = 'status: running') => ({
  'scenarios/s.yaml': `{ name: s, send: { channel: in, body: { ${body} } }, expect: { ${expect} } }`,
});
const pay = (input) => `{ call: pay, input: { ${input} } }`;
const choose = (condition, steps = pay('n: 1')) =>
  `{ choose: [{ when: '=${condition}', steps: [${steps}] }] }`;

for (const [name, steps, edit, more] of [
  ['a key unlike its value', pay('orderId: =order.id'), ['orderId', 'odrerId']],
  ['a field unlike another read', choose('order.total > 5', pay('sum: =order.total')), ['total', 'totl']],
  ['a field unlike the scenario', pay('tax: =order.vat'), ['vat', 'vst'], scenario('vat: 7')],
  [
    'a field of an item unlike the scenario',
    `{ for-each: line, in: =order.lines, steps: [${pay('n: =line.quantity')}] }`,
    ['quantity', 'quantiy'],
    scenario('lines: [{ quantity: 1 }]'),
  ],
  ['a word unlike the scenario', choose('order.tier in ["gold"]'), ['gold', 'GOLD'], scenario('tier: gold')],
  [
    'a word unlike the one that is set',
    `{ set: { state: ="open" } }, ${choose('state = "open"')}`,
    [' "open"', ' "opne"'],
  ],
  [
    'a second write under another name',
    `{ set: { total: 1 } }, { id: again, set: { total: 2 } }, ${pay('n: =total')}`,
    ['total: 2', 'totla: 2'],
  ],
  [
    'a group unlike another',
    '{ user-task: A, candidate-groups: finance }, { user-task: B, candidate-groups: finance }',
    ['finance', 'finanse'],
  ],
])
  mistake(name, 'NAME_MISSPELT', steps, edit, more);

mistake(
  'a word without quotes in a handler for all errors',
  'NAME_UNKNOWN',
  `{ try: [{ call: ship, output: parcel }], on-error: { steps: [${pay('why: ="failed"')}] } }`,
  ['="failed"', '=failed'],
);
mistake(
  'a misspelt variable after a merged result',
  'NAME_UNKNOWN',
  `{ call: ship, merge: true }, ${pay('n: =order.n, m: =weight')}`,
  ['order.n', 'ordr.n'],
);
mistake(
  'a dropped input that a scenario expects',
  'FIELD_NOT_SENT',
  pay('a: 1, b: 2'),
  [', b: 2', ''],
  scenario('', 'sent: [{ channel: pay, body: { b: 2 } }]'),
);
mistake(
  'a dropped input that three other steps give',
  'FIELD_NOT_SENT',
  [1, 2, 3, 4].map((n) => `{ id: pay${n}, call: pay, input: { a: 1, b: 2 } }`).join(),
  [', b: 2', ''],
);

mistake(
  'a typo beside two real words that are alike',
  'NAME_MISSPELT',
  choose('order.weight > 5 or order.height > 9', pay('rate: =order.rate, n: =order.weight')),
  ['weight', 'wieght'],
  scenario('weight: 1'),
);
mistake(
  'a wrong variable after a handler for a code of the flow',
  'NAME_UNKNOWN',
  `{ try: [{ call: ship, output: parcel, throws: [{ code: LATE, when: =parcel.isLate }] }],
     on-error: { code: LATE, steps: [${pay('n: =order.n')}] } }`,
  ['order.n', 'purchase.n'],
);

const string = { type: 'string' };
const list = { type: 'array', items: string };
const TYPED = {
  channels: [
    '{ name: in, transport: http, schema: order }',
    "{ name: pay, transport: pull, task: { input: 'urn:pay' } }",
  ],
  'schemas/order/default.json': JSON.stringify({
    type: 'object',
    required: ['id', 'lines'],
    properties: { id: string, note: string, lines: list, gifts: list },
  }),
  'schemas/pay/default.json': JSON.stringify({
    type: 'object',
    required: ['to'],
    properties: { to: string, memo: { type: ['string', 'null'] } },
  }),
};
const PAY = pay('to: =order.id, memo: =order.note');

for (const [name, steps, edit = ['order.id', 'order.note']] of [
  ['a required input', PAY],
  [
    'the test of an if',
    pay(
      `to: '=if order.id > "M" then "x" else "y"', memo: '=if order.note != null then order.note else "-"'`,
    ),
  ],
  [
    'an input that is named after a required field',
    `{ call: log, input: { orderId: =order.id, text: =order.note } }, ${PAY}`,
  ],
  ['a variable that becomes a required input', `{ set: { who: =order.id } }, ${pay('to: =who')}`],
  [
    'a required input, without its guard,',
    choose('order.note != null', pay('to: =order.note')),
    ['note != null', 'id != "A"'],
  ],
  ['a timer', `{ wait: { timer: { at: =date and time(order.id) } } }, ${PAY}`],
  ['a loop', `{ for-each: _line, in: =order.lines, steps: [${PAY}] }`, ['lines', 'gifts']],
  ['the excluded users', `{ user-task: A, candidate-groups: g, excluded-users: '=[order.id]' }, ${PAY}`],
])
  mistake(`an optional field in ${name}`, 'VALUE_MAY_BE_NULL', steps, edit, TYPED);

test('a scenario may leave fields out, and may confirm two names that are alike', () => {
  const steps = pay('a: =order.county, b: =order.country, c: =order.street');
  assert.deepEqual(findingsInBoth(steps, scenario('county: Kent, country: GB')), [[], []]);
});

test('a handler for one code may read the variables that come with the error', () => {
  assert.deepEqual(
    findingsInBoth(
      `{ try: [{ call: ship, output: parcel }], on-error: { code: LATE, steps: [${pay('n: =delay')}] } }`,
    ),
    [[], []],
  );
});

test('real words that are one letter apart are no typos', () => {
  for (const pair of [
    'payer payee',
    'manager managers',
    'approved approver',
    'approve approved',
    'date rate',
    'line1 line2',
    'planA planB',
    'xOffset yOffset',
    'Amount amount',
    'orderID orderId',
    'order-id order_id',
    'ACCP ACSP',
    'USD USDT',
    'height weight',
    'contactId contractId',
    'sales-de sales-dk',
  ])
    assert.equal(isLikelyTypo(...pair.split(' ')), false, pair);
});

test('the advice on an unused item does not hide its misspelt name', () => {
  const steps = '[{ for-each: lnie, in: =o.lines, steps: [{ call: a, input: { id: =line.id } }] }]';
  const findings = lintTexts({ 'flows/p.yaml': `steps: ${steps}` });
  assert.deepEqual(
    findings.map(({ code }) => code),
    ['SUTRA.LINT.ITEM_UNUSED', 'SUTRA.LINT.NAME_MISSPELT', 'SUTRA.FEEL.NAME_UNKNOWN'],
  );
});
