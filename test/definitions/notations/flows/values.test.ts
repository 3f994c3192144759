/** In the values of a flow, only `=` begins an expression. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { instanceOf, lint } from './flow-package.ts';
import { file } from './program-steps.ts';

const CLOSED = 'inputs: { net: number, tax: number, order: context }\n';
const GIVEN = { variables: { net: 10, tax: 2, order: {} } };

const flowWith = (text, head = CLOSED) => ({
  'flows/p.yaml': `${head}steps:\n  - call: book\n    input:\n      value: ${JSON.stringify(text)}\n`,
});
const errorsOf = (files) => lint(files).filter(({ severity }) => severity === 'error');

const ALWAYS_TEXT = [
  ...['2027-10-15', '4400-100', '01067', '10115', '-5', '1.50', '12/2030', 'true', 'null', '', ' '],
  ...['eu-west-1', 'text/csv', 'order-confirmed', 'Thank you', 'a@example.com', 'https://example.com/a?b=c'],
  ...['He said "no", twice!', 'back\\slash\b\f\t', 'two\nlines\n', 'größer 😀'],
  ...[
    'Thanks for your order. It ships today.',
    'https://order.example.com/?net=1&tax=2',
    'order@example.com',
  ],
];

for (const text of [...ALWAYS_TEXT, 'paid', 'Paid in full', 'black and white'])
  test(`a worker gets ${JSON.stringify(text)} as it is written`, () => {
    assert.deepEqual(instanceOf(flowWith(text)).start(GIVEN).sends[0].body, { value: text });
  });

test('a flow that may be given any variable takes those texts too', () => {
  for (const text of ALWAYS_TEXT) assert.deepEqual(errorsOf(flowWith(text, '')), [], text);
});

const FORGOTTEN = [
  ...[
    'net',
    'payload',
    'net + tax',
    'net-tax',
    'net * rate',
    'if net > 1 then 2 else 3',
    '60 * 60',
    'price * 0.19',
  ],
  ...['"EUR"', '"Dear " + name', '@"2027-10-15"', 'invoice.id', 'now()', 'lines[1]', '[1, 2]', '{a: 1}'],
];

for (const text of FORGOTTEN)
  test(`${text} is refused with both edits, and each of them is accepted`, () => {
    const [{ code, message, place }, ...others] = errorsOf(flowWith(text));
    assert.deepEqual([code, place.line, place.column, others], ['SUTRA.FLOWS.EQUALS_MISSING', 5, 15, []]);
    const [expression, quoted] = [`=${text}`, `=${JSON.stringify(text)}`];
    assert.ok(
      message.endsWith(`write ${expression} for the expression, or ${quoted} for the text.`),
      message,
    );
    assert.deepEqual(errorsOf(flowWith(expression)), []);
    assert.deepEqual(instanceOf(flowWith(quoted)).start(GIVEN).sends[0].body, { value: text });
  });

test('an expression with a slip does not pass for a text', () => {
  const slips = [
    ...[
      'order.id == 5',
      'net > 5 && tax > 1',
      'net > 5 ? 1 : 2',
      'order.total * 1,19',
      'sum(order.lines.price',
    ],
    ...['Hello ${order.name}', 'Total: {{net}}', 'net!=='],
  ];
  for (const text of slips) {
    assert.deepEqual(
      errorsOf(flowWith(text)).map(({ code }) => code),
      ['SUTRA.FLOWS.EQUALS_MISSING'],
      text,
    );
    const quoted = flowWith(`=${JSON.stringify(text)}`);
    assert.deepEqual(instanceOf(quoted).start(GIVEN).sends[0].body, { value: text });
  }
});

test('a word with a hyphen is refused if the flow has one of its names and may be given the others', () => {
  const codes = (head) => errorsOf(flowWith('net-rebate', head)).map(({ code }) => code);
  assert.deepEqual(
    [codes(CLOSED), codes('variables: { net: { shared: true } }\n')],
    [[], ['SUTRA.FLOWS.EQUALS_MISSING']],
  );
});

test('a name is refused wherever the flow has it, or may be given it', () => {
  const sent = '{ call: book, input: { value: total } }';
  const flows = [
    `steps: [${sent}]`,
    `inputs: {}\nsteps: [{ call: price, merge: true }, ${sent}]`,
    `inputs: {}\nsteps: [{ user-task: review, form-key: =string(1) }, ${sent}]`,
    `inputs: {}\nsteps: [{ call: price, output: total }, ${sent}]`,
    `inputs: {}\nvariables: { total: { shared: true } }\nsteps: [${sent}]`,
    `inputs: {}\nsteps: [{ for-each: total, in: '[1]', steps: [${sent}] }]`,
    `inputs: {}\nsteps: [{ set: { twice: =total * 2 } }, ${sent}]`,
    'inputs: {}\nsteps: [{ flow: elsewhere, output: { receipt: paymentId } }]',
  ];
  for (const flow of flows)
    assert.deepEqual(
      errorsOf({ 'flows/p.yaml': flow }).map(({ code }) => code),
      ['SUTRA.FLOWS.EQUALS_MISSING'],
      flow,
    );
});

const EVERY_VALUE = `inputs: { items: list<number> }
result: { state: done }
steps:
  - set: { state: paid }
  - send: { channel: out, body: Thank you, headers: { x-day: '2027-10-15' } }
  - id: letter
    send:
      channel: out
      body: |
        Dear customer,
        thank you.
  - for-each: item
    in: items
    steps:
      - choose:
          - when: item > 1
            steps: [{ call: book, input: { item: =item, account: 4400-100 } }]
`;

test('text is text in every kind of value, also after a conversion, and a key for an expression needs no =', () => {
  const bpmn = flowToBpmn(file(EVERY_VALUE)).text;
  const [{ text }] = bpmnToFlows(file(bpmn, 'p.bpmn')).flows;
  const channels = ['{ name: out, transport: pull }'];
  for (const files of [{ 'flows/p.yaml': EVERY_VALUE }, { 'bpmn/p.bpmn': bpmn }, { 'flows/p.yaml': text }]) {
    const { variables, sends } = instanceOf({ ...files, channels }).start({ variables: { items: [1, 2] } });
    assert.equal(variables.state, 'paid');
    assert.deepEqual(
      sends.map(({ body }) => body),
      ['Thank you', 'Dear customer,\nthank you.\n', { item: 2, account: '4400-100' }],
    );
    assert.equal(sends[0].headers['x-day'], '2027-10-15');
  }
});

test('every kind of value is checked', () => {
  const steps = [
    '{ set: { a: order.id } }',
    '{ send: { channel: out, body: order.id } }',
    '{ send: { channel: out, headers: { a: order.id } } }',
    '{ signal: go, body: order.id }',
    '{ reply: order.id }',
    '{ end: { reply: order.id } }',
    '{ flow: p, input: { a: order.id } }',
    '{ flow: p, output: { a: order.id } }',
  ];
  for (const step of steps) {
    const files = { 'flows/p.yaml': `steps: [${step}]`, channels: ['{ name: out, transport: pull }'] };
    const found = errorsOf(files).filter(({ code }) => code === 'SUTRA.FLOWS.EQUALS_MISSING');
    assert.equal(found.length, 1, step);
  }
});
