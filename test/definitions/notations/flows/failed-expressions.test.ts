/** A value that cannot be computed stops its step, and a plain null goes on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decisionModel, inputData, literal, table } from '../../../support/decisions.ts';
import { callsOf, instanceOf, LENIENT } from './flow-package.ts';

const CODE = 'SUTRA.CORE.EXPRESSION_FAILED';
const VARIABLES = {
  order: { amount: 90000, note: 'hush', lines: [{ price: 3 }, { sku: 'hush' }], tags: ['hush'] },
  nothing: null,
  local: '2030-01-31T17:00:00',
};
const start = (steps, more = {}, variables = VARIABLES) =>
  instanceOf({ 'flows/p.yaml': `steps: [${steps}]`, ...more }).start({ variables });
const setting = (text) => start(`{ set: { x: '=${text}' } }, { call: pay }`);
const messageOf = (instance) => instance.snapshot.failure?.message;

for (const [text, cause] of [
  ['gone.x = false', "gone is null: there is no variable 'gone'; if it may be missing, test gone != null"],
  ['order.note.x', "order.note.x cannot be computed: a string has no property 'x' ("],
  ['order.tags.x', "a string has no property 'x'"],
  ['nothing.x', 'because nothing is null'],
  ['"A-" + order.address.zip', 'because order.address.zip is null'],
  [
    'order.amount - order.discount',
    "because order.discount is null: '-' does not take a number and null; if",
  ],
  ['order.discount between 1 and 5', 'because order.discount is null'],
  ['order.discount in [1..5]', 'because order.discount is null'],
  ['order.note in order.blocked', 'because order.blocked is null: a value cannot be looked up in null; if'],
  ['order.note in order.blocked[item != null]', 'order.blocked is null'],
  ['gone in (if order.blocked = null then [] else order.blocked)', "there is no variable 'gone'"],
  ['any([false, order.express])', 'one of its items is null'],
  ['all(true, order.express)', 'because order.express is null'],
  ['order.discount in order.allowed', 'because order.allowed is null'],
  ['not(order.note in (order.blocked, "a"))', 'because order.blocked is null'],
  ['order.lines[sku in order.blocked]', 'because order.blocked is null'],
  [
    'order.note in (12, 13)',
    'order.note in (12, 13) cannot be computed: a string cannot be equal to any of these',
  ],
  ['order.amount in order.tags', 'a number cannot be equal to any of these'],
  ['order.note in (true, [1], @"2030-01-31")', 'a string cannot be equal to any of these'],
  ['order.note in [(!= 12)]', 'a string and a number cannot be equal'],
  ['order.lines[sku in (1, 2)]', 'a string cannot be equal to any of these'],
  ['-order.discount', 'because order.discount is null'],
  ['[1, order.amount / (order.amount - order.amount)]', 'it divides by zero'],
  ['if order.express then 1 else 2', 'because order.express is null'],
  ['(order.discount > 1) = true', 'because order.discount is null'],
  ['order.express and true', 'because order.express is null'],
  ['not(order.express)', 'because order.express is null'],
  ['string(order.reference)', 'because order.reference is null'],
  ['substring(order.note, order.from)', 'because order.from is null'],
  ['date and time(order.note)', 'not a valid date and time, such as "2030-01-31T17:00:00+01:00"'],
  [
    'number(order.note, order.grouping, null)',
    'null) cannot be computed: the argument is not a valid number',
  ],
  ['upper case(order.amount)', 'the argument "string" of upper case() must be a string'],
  ['sum(order.lines.price)', 'the items of sum() must be numbers, but one is null'],
  ['max(order.lines.price)', 'the items of max() must have an order, but one is null'],
  ['date and time(local) < now()', 'one of the two has a time zone, and the other has none'],
  ['now() - date and time(local)', 'one of the two has a time zone, and the other has none'],
  ['order.note in [1..5]', 'order.note in [1..5] cannot be computed: a string and a number'],
  ['order.amount in [1..order.limit]', 'because order.limit is null'],
  ['order.amount between 1 and order.limit', 'because order.limit is null'],
  ['for i in 1..order.limit return i', 'because order.limit is null'],
  ['order.lines[order.note]', 'order.lines[order.note] cannot be computed: brackets take an index'],
  ['for line in order.lines return line.price * 2', 'because line.price is null'],
  ['every line in order.lines satisfies line.price > 1', 'because line.price is null'],
  ['order.lines[sku > 1]', 'a string and a number have no order'],
  [
    'order.lines[0]',
    'order.lines[0] cannot be computed: an index must be a whole number; the first item is [1]',
  ],
  ['order.lines[order.position]', 'because order.position is null: brackets take an index or a condition'],
  ['order.lines[nothing].price', 'because nothing is null'],
  ['order.lines[index of(order.tags, "a")[1]]', 'because index of(order.tags, "a")[1] is null'],
  ['order.lines[gone + 1]', "there is no variable 'gone'"],
  ['order.lines[if gone then 1 else 2]', "there is no variable 'gone'"],
  ['for i in [order.position] return order.lines[i]', 'because i is null'],
  ['reverse(order.lines)[price > order.limit]', 'because order.limit is null'],
  ['order.lines[price in [1..order.limit]]', 'because order.limit is null'],
  ['[order][count(lines[price > order.limit]) > 0]', 'because order.limit is null'],
  ['order.lines[1 in [0..sku]]', 'a number and a string cannot limit a range'],
  ['order.lines[sku > 1 and count > 1]', 'a string and a number have no order'],
  ['order.lines[number(sku, item.grouping, null) > 1]', 'not a valid number'],
  [
    'order.lines[number(decimal separator: item.point, grouping separator: null, from: sku) > 1]',
    'not a valid number',
  ],
  ['gone != 1 or false', "there is no variable 'gone'"],
  ['[gone, gone = null, false and gone]', "there is no variable 'gone'"],
] as const) {
  test(`${text} stops its step without showing data`, () => {
    const instance = setting(text);
    const message = messageOf(instance);
    assert.deepEqual([instance.failureCode, callsOf(instance)], [CODE, []]);
    assert.ok(message.includes(cause) && message.endsWith(`(expression: ${text})`), message);
    assert.doesNotMatch(message, /90000|hush/);
  });
}

for (const [text, value] of [
  ['order.discount', null],
  ['{d: order.discount}', { d: null }],
  ['order.express = true', false],
  ['order.tool.name = "refund"', false],
  ['gone = null', true],
  ['null != gone.x.y + 1', false],
  ['gone instance of number', false],
  ['gone in (null, 1)', true],
  ['order.note in (null, 1)', false],
  ['order.note in null', false],
  ['gone in [null, 1]', true],
  ['gone in (if ? = null then false else ? > 1)', false],
  ['order.note in (if order.blocked = null then [] else order.blocked)', false],
  ['any([true, order.express])', true],
  ['order.lines[all([true, item.express])]', []],
  ['order.discount in (12, 13)', false],
  ['"12" in (12, "none")', false],
  ['"12" in ["none", 12]', false],
  ['0.1 in (1, 2)', false],
  ['order.note in []', false],
  ['order.note in [order.owner, order.deputy]', false],
  ['order.note in (order.blocked, order.tags)', true],
  ['order.blocked != null and order.note in order.blocked', false],
  ['order.note instance of number and order.note in (1, 2)', false],
  ['order.lines["a" in tags or "a" in item.tags or date in ("a", "b")]', []],
  ['if gone != null then gone.x else 0', 0],
  ['gone.x > 1 or order.amount > 1', true],
  ['order.discount > 1 and false', false],
  ['order.lines[price > 5][1]', null],
  ['order.lines[item.price > 1 and count(tags) > 0]', []],
  ['order.lines[express]', []],
  ['order.lines[item.express]', []],
  ['order.lines[product.isFragile]', []],
  ['order.lines[order.isExpress and price > 1]', []],
  ['order.lines[order.limit = null or price > order.limit].price', [3, null]],
  ['order.lines[price * 2 > order.amount]', []],
  ['order.lines[contains(sku, order.note)].sku', ['hush']],
  ['{r: [1..5], found: order.lines[item.price in r].price}.found', [3]],
  ['order.lines[some line in [item] satisfies line.price > 1].price', [3]],
  ['[{}, {nothing: true}][nothing]', [{ nothing: true }]],
  ['[{}, {nothing: 2}][nothing > 1]', [{ nothing: 2 }]],
  ['[{tags: [{}]}, {tags: [{}], nothing: 1}][count(tags[1 > nothing]) > 0]', []],
  ['order.lines[2 in [1..item.price]].price', [3]],
  ['order.lines[2 between 1 and item.price].price', [3]],
  ['order.lines[number(item.text, item.grouping, null) = 1]', []],
  ['order.lines[count > 1 or date < today()]', []],
  ['order.lines[max(item.price, 1) > 2].price', [3]],
  ['order.lines[before(item.price, 5)].price', [3]],
  ['order.lines[date(2030, 1, item.price) != @"2030-01-03" and price > 0]', []],
  ['order.lines[list contains(item.tags, item.sku)]', []],
  ['order.lines[substring(string: item.sku, start position: 2) > "a"].sku', ['hush']],
  ['order.lines.price', [3, null]],
  ['some line in reverse(order.lines) satisfies line.price > 1', true],
  ['number("1", null, null)', 1],
  ['get value(order, "discount")', null],
  ['max(order.lines[price > 5].price)', null],
] as const) {
  test(`${text} goes on, and is not logged`, () => {
    const instance = setting(text);
    assert.deepEqual(
      [messageOf(instance), instance.variables.x, instance.ofKind('warning')],
      [undefined, value, []],
    );
  });
}

for (const [condition, cause] of [
  ['gone.n > 1', "gone is null: there is no variable 'gone'; if it may be missing, test gone != null first"],
  [
    'order.limit > 1',
    'order.limit is null: null and a number have no order; if it may be missing, test order.limit != null first',
  ],
  [
    'order.lines[0].price > 1',
    'order.lines[0] is null: an index must be a whole number; the first item is [1], and the last is [-1]',
  ],
  ['order.note in [1..5]', 'order.note in [1..5] is null: a string and a number have no order'],
  ['order.express', 'order.express is null'],
]) {
  test(`the condition ${condition} names its reason`, () => {
    const message = messageOf(start(`{ choose: [{ when: '=${condition}', steps: [end] }] }`));
    assert.equal(/neither true nor false, because (.*) \(expression/.exec(message)[1], cause);
  });
}

test('an operand that decides forgives a failed one before it', () => {
  assert.equal(setting('gone.x = true and order.amount < 1').variables.x, false);
});

const WORK = '{ call: work, id: work, output: done }';
for (const [name, step] of Object.entries({
  'an input': '{ call: pay, input: { a: =late.a } }',
  'a header': '{ call: pay, headers: { x-a: =late.a } }',
  'a body': '{ send: pay, body: =late.a }',
  'a condition': '{ choose: [{ when: =late.a = 2, steps: [end] }] }',
  'a collection': "{ for-each: i, in: '=[late.a]', steps: [{ set: { x: =i } }] }",
  'a timer': `{ wait: { timer: { after: '=if late.a = 1 then "PT1S" else "PT2S"' } } }`,
  'a deadline': `{ try: [{ call: pay }], on-timeout: { after: '=if late.a = 1 then "PT1S" else "PT2S"', steps: [] } }`,
  'a reply': '{ reply: =late.a }',
  'a signal': '{ signal: news, body: =late.a }',
  'a user task': '{ user-task: Look, priority: =late.a }',
  'a step with a handler for all errors':
    '{ try: [{ set: { x: =late.a } }], on-error: { steps: [{ call: more }] } }',
})) {
  test(`a missing variable in ${name} stops the step, and the repair repeats no call`, () => {
    const channels = ['{ name: pay, transport: pull }'];
    const instance = start(`${WORK}, ${step}, { wait: { timer: P1D } }`, { channels }).answer('work');
    assert.deepEqual([instance.failureCode, callsOf(instance)], [CODE, ['work']]);
    instance.set({ late: { a: 1 } }).retry();
    assert.deepEqual(
      [instance.status, callsOf(instance)],
      ['running', step.includes('pay') ? ['work', 'pay'] : ['work']],
    );
  });
}

test('an answer stays when the step cannot judge it, and the repair takes it', () => {
  const call = '{ call: work, id: work, output: done, throws: [{ code: NO, when: =done.state = refusal }] }';
  const instance = start(`${call}, { call: pay, input: { id: =done.id } }`).answer('work', { id: 7 });
  assert.equal(instance.failureCode, CODE);
  instance.set({ refusal: 'no' }).retry();
  assert.deepEqual([callsOf(instance), instance.sends[1].body], [['work', 'pay'], { id: 7 }]);
});

test('the repair of a step that reads a called flow does not run that flow again', () => {
  const steps = '{ flow: inner, output: { id: =done.id, sum: =done.id + 1 } }, { call: pay }';
  const instance = start(steps, { 'flows/inner.yaml': `steps: [${WORK}]` }).answer('work');
  assert.equal(instance.failureCode, CODE);
  instance.set({ done: 'own' });
  assert.match(instance.ofKind('warning')[0].detail.message, /--seen-from flow-inner done=/);
  assert.deepEqual(callsOf(instance.retry()), ['work']);
  instance.set({ done: { id: 1 } }, 'flow-inner').retry();
  assert.deepEqual([messageOf(instance), callsOf(instance)], [undefined, ['work', 'pay']]);
  assert.deepEqual([instance.variables.sum, instance.variables.done], [2, 'own']);
});

const bpmnOf = (
  inside,
) => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:t">
  <process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/>${inside}</process></definitions>`;

test('an event that replies and sends does neither until it can do both', () => {
  const bpmn = bpmnOf(
    `<intermediateThrowEvent id="t"><extensionElements><q:reply body="1"/><q:send channel="pay" body="late"/></extensionElements><messageEventDefinition/></intermediateThrowEvent>`,
  );
  const instance = instanceOf({
    'bpmn/p.bpmn': bpmn,
    channels: ['{ name: pay, transport: pull }'],
  }).start();
  assert.deepEqual([instance.failureCode, instance.ofKind('reply')], [CODE, []]);
  instance.set({ late: 1 }).retry();
  assert.deepEqual([instance.ofKind('reply').length, callsOf(instance)], [1, ['pay']]);
});

test('the repair of a set counts once', () => {
  const instance = start('{ set: { n: =n + 1, x: =late } }, { call: pay }', {}, { n: 0 });
  assert.deepEqual(instance.set({ late: 5 }).retry().variables, { n: 1, late: 5, x: 5 });
});

test('the repair of a call runs its input mapping once', () => {
  const bpmn = bpmnOf(
    `<serviceTask id="t" implementation="channel:pay"><extensionElements><q:param name="a" expression="late"/></extensionElements>
      <dataInputAssociation><assignment><from>=n + 1</from><to>n</to></assignment></dataInputAssociation></serviceTask>`,
  );
  const instance = instanceOf({ 'bpmn/p.bpmn': bpmn }).start({ variables: { n: 0 } });
  assert.deepEqual(instance.set({ late: 5 }).retry().variables, { n: 1, late: 5 });
});

test('a result that cannot be computed keeps the instance until its repair', () => {
  const instance = start(
    '',
    { 'flows/p.yaml': `{ inputs: {}, result: { id: =done.charge.id + 1 }, steps: [${WORK}] }` },
    {},
  ).answer('work');
  assert.equal(instance.failureCode, CODE);
  assert.deepEqual(
    [instance.set({ done: { charge: { id: 1 } } }).retry().status, callsOf(instance)],
    ['completed', ['work']],
  );
});

test('an undo step that lacks a value is sent after its repair', () => {
  const call =
    '{ call: work, id: work, output: done, compensate: [{ call: undo, id: undo, input: { id: =abs(done.charge.id) } }] }';
  const instance = start(`${call}, { compensate: all }`).answer('work');
  assert.equal(instance.failureCode, CODE);
  instance.set({ done: { charge: { id: 7 } } }, 'undo').retry();
  assert.deepEqual([callsOf(instance), instance.sends[1].body], [['work', 'undo'], { id: 7 }]);
});

test('a wait for a condition goes on, and so does a condition under strict-conditions: false', () => {
  assert.equal(start('{ wait: { condition: =gone.x = true } }').status, 'running');
  const choice =
    '{ choose: [{ when: =gone.x > 1, steps: [end] }, { when: =gone.x = 1, steps: [end] }] }, { call: pay }';
  assert.deepEqual(callsOf(start(choice, LENIENT)), ['pay']);
});

const rulesOf = (rules, hitPolicy = 'FIRST') =>
  table('Fee', rules, { inputs: ['amount', 'kind'], hitPolicy });
const decided = (logic, variables) => {
  const more = { 'rules/fee.dmn': decisionModel(inputData('amount', 'kind') + logic) };
  return start('{ decide: Fee, output: fee }, { call: pay }', more, variables);
};
const CAR = { amount: null, kind: 'car' };

for (const [name, logic, variables, cause] of [
  ['no matching rule', rulesOf(['- | "van" -> 1']), CAR, /no rule matches.* in rules\/fee.dmn:\d+/],
  [
    'a null before a last rule',
    rulesOf(['> 5 | - -> 1', '- | - -> 2']),
    CAR,
    /null and a number have no order/,
  ],
  [
    'a string for a range in a column without strings',
    rulesOf(['- | < 5 -> 1', '- | = amount -> 2', '- | - -> 3']),
    CAR,
    /a string and a number have no order/,
  ],
  [
    'a computed cell that fails in a column of mixed types',
    rulesOf(['- | < amount -> 1', '- | 5, "car" -> 2']),
    { amount: 5, kind: 'car' },
    /a string and a number have no order/,
  ],
  [
    'a missing input',
    rulesOf(['- | "van" -> 1', '- | - -> 2']),
    { amount: 1 },
    /no variable for the input "kind"/,
  ],
  [
    'a missing list in a cell',
    rulesOf(['- | not(amount.blocked) -> 1']),
    { amount: {}, kind: 'car' },
    /amount.blocked is null/,
  ],
  [
    'a missing list in a cell that filters it',
    rulesOf(['- | not(amount.blocked[item != null]) -> 1']),
    { amount: {}, kind: null },
    /amount.blocked is null/,
  ],
  [
    'an output that fails',
    rulesOf(['- | - -> amount * 2']),
    CAR,
    /amount \* 2 cannot be computed, because amount is/,
  ],
  [
    'a literal expression that fails',
    literal('Fee', '{a: kind.x}', { inputs: ['kind'] }),
    CAR,
    /kind.x cannot be/,
  ],
] as const) {
  test(`a decision with ${name} stops its step`, () => {
    const instance = decided(logic, variables);
    assert.equal(instance.failureCode, 'SUTRA.CORE.DECISION_FAILED');
    assert.match(messageOf(instance), cause);
  });
}

for (const [name, logic, variables, fee] of [
  ['a collecting table without a match', rulesOf(['- | "van" -> 1'], 'COLLECT'), CAR, []],
  ['a last rule that gives null', rulesOf(['- | "van" -> 1', '- | - -> null']), CAR, null],
  ['a rule that another cell rules out', rulesOf(['> 5 | "van" -> 1', '- | "car" -> 2'], 'UNIQUE'), CAR, 2],
  ['a column of mixed types', rulesOf(['- | 12 -> 1', '- | "van" -> 2', '- | - -> 3']), CAR, 3],
  ['a range beside a string', rulesOf(['- | < 5 -> 1', '- | "car" -> 2'], 'UNIQUE'), CAR, 2],
  ['a range beside a string in one cell', rulesOf(['- | [1..5], "van" -> 1', '- | - -> 2']), CAR, 2],
  ['a column with a computed cell', rulesOf(['- | 12 -> 1', '- | ? instance of string -> 2']), CAR, 2],
  [
    'a cell of another type in a rule that is ruled out',
    rulesOf(['1 | 12 -> 1', '- | not(null) -> 2']),
    CAR,
    2,
  ],
  [
    'a cell that compares with an absent field',
    rulesOf(['- | = amount.x -> 1', '- | - -> 2']),
    { amount: {}, kind: 'car' },
    2,
  ],
  ['a column with a rule for null', rulesOf(['> 5 | - -> 1', 'null | - -> 2'], 'UNIQUE'), { kind: 'car' }, 2],
] as const) {
  test(`${name} goes on`, () => {
    const instance = decided(logic, variables);
    assert.deepEqual([messageOf(instance), instance.variables.fee], [undefined, fee]);
  });
}

for (const cell of ['12, 13', 'not(12)', '[12, 13]', 'true']) {
  test(`a string for the cell ${cell} stops its step`, () => {
    const logic = rulesOf([`- | ${cell} -> 1`, '- | - -> 2']);
    const message = messageOf(decided(logic, CAR));
    assert.match(
      message,
      /the input is a string, and no cell of its column has that type, in rules\/fee.dmn:/,
    );
  });
}

test('a table with an index also stops at an input of another type', () => {
  const logic = rulesOf([...Array.from({ length: 20 }, (_, at) => `${at} | - -> ${at}`), '- | - -> -1']);
  const feeOf = (amount) => decided(logic, { amount, kind: 'car' }).variables.fee;
  assert.deepEqual([feeOf('12'), feeOf(12), feeOf(99)], [undefined, 12, -1]);
});

for (const text of ['get or else(amount, 0)', 'if is defined(amount) then amount else 0']) {
  test(`${text} guards a decision that was made for Camunda`, () => {
    const zeebe = '<definitions xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" ';
    const more = { 'rules/fee.dmn': decisionModel(literal('Fee', text)).replace('<definitions ', zeebe) };
    assert.equal(start('{ decide: Fee, output: fee }', more).variables.fee, 0);
  });
}

test('a file of another engine goes on, and is not logged', () => {
  const bpmn = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="urn:t">
    <process id="p" isExecutable="true"><startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/>
    <scriptTask id="t"><extensionElements><zeebe:script expression="=gone.x" resultVariable="x"/></extensionElements></scriptTask>
    </process></definitions>`;
  const instance = instanceOf({ 'bpmn/p.bpmn': bpmn }).start();
  assert.deepEqual([instance.status, instance.ofKind('warning')], ['completed', []]);
});
