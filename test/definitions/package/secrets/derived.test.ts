/** Which variables and stores a model derives from a secret. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  bpmn,
  channels,
  flow,
  modelOf,
  PAY,
  recordWrite,
  resultSchema,
  type Texts,
} from './secret-package.ts';

/** Lists the derived names of `p`, and those of `q` after a slash. */
function derived(...texts: readonly Texts[]): string {
  const { processes } = modelOf(...texts);
  const ofEach = [processes.get('p'), processes.get('q')].flatMap(
    (process) => process?.secrets?.derived ?? [],
  );
  return ofEach.map((each) => [...each.keys()].toSorted().join(' ')).join(' / ');
}

const q = (text: string): Texts => ({ 'flows/q.yaml': text });
const template = (text: string): Texts => ({ 'templates/t.txt.hbs': text });
const RENDER = flow('{ set: { copy: =card } }, { render: t.txt.hbs, output: text }');
const CAUGHT = flow(`{ try: [${PAY}], on-error: { code-variable: code, message-variable: why } }`);
const PARTS = '{ set: { id: =paid.id, echo: =paid.echo } }';

const rows: Readonly<Record<string, readonly [expected: string, ...texts: Texts[]]>> = {
  'assignments in any order': [
    'a b',
    flow('{ set: { a: =b, c: =order.id } }, { set: { b: =upper case(card) } }'),
  ],
  'a field with the declared name': [
    'a b',
    flow(`{ set: { a: =order.card, b: '=get value(order, "card")' } }`),
  ],
  'the parts of a context': [
    'a both',
    flow(`{ set: { both: '={x: card, y: 1}' } }, { set: { a: =both.x, b: =both.y } }`),
  ],
  'a written field': ['a order', flow('{ set: { order.x: =card } }, { set: { a: =order.x, b: =order.y } }')],
  'a context whose key tells the secret': ['', flow(`{ set: { kept: '={card: card}' } }`)],
  'a text of what may be a context': ['a', flow('{ set: { a: =string(order), b: =string(count + 1) } }')],
  'a value that is nested in itself': ['a', flow(`{ set: { a: '={x: a, y: a, z: [a, card]}' } }`)],
  'an open variable': ['', flow('{ set: { a: =card } }, { set: { b: =a } }', 'a: { sensitive: false }')],
  'a loop': [
    'all one part',
    flow('{ for-each: part, in: =card, collect: { all: one }, steps: [{ set: { one: =part } }] }'),
  ],
  'the answer of a call': ['paid', flow(`${PAY}, { call: pay, input: { id: =order.id }, output: shipped }`)],
  'a call that sends all variables': ['paid', flow('{ call: pay, output: paid }')],
  'a call that gets an open copy': [
    'paid',
    flow('{ set: { a: =card } }, { call: pay, input: { a: =a }, output: paid }', 'a: { sensitive: false }'),
  ],
  'the fields that a variable shows': ['echo paid', flow(`${PAY}, ${PARTS}`, 'paid: { shows: [id] }')],
  'the fields that a schema shows': [
    'echo paid',
    flow(`${PAY}, ${PARTS}`),
    resultSchema({ properties: { id: { 'x-sensitive': false } } }),
  ],
  "a call's error": ['paid why', CAUGHT],
  'the error of an open channel': ['paid', CAUGHT, channels('sensitive: false')],
  'a called flow': [
    'net / gross rest',
    flow('{ flow: q, input: { gross: =card, rate: 1 }, output: { net: =rest, same: =rate } }'),
    q('steps: [{ set: { rest: =gross * rate } }]'),
  ],
  'a message to another process': [
    ' / a got',
    flow(`{ send: near, body: '={x: card, y: 1}' }`),
    q('steps: [{ start: near, variable: got }, { set: { a: =got.x, b: =got.y } }]'),
  ],
  'a template that names a copy': ['copy responseBody text', RENDER, template('{{copy}}')],
  'a template that names a field': ['copy responseBody text', RENDER, template('{{order.card}}')],
  'a template that reads a copy through vars': [
    'copy responseBody text',
    RENDER,
    template('{{#with vars}}{{copy}}{{/with}}'),
  ],
  'a template of other values': ['copy', RENDER, template('{{order.id}} {{vars.name}}')],
};

for (const [name, [expected, ...texts]] of Object.entries(rows))
  test(`what is derived: ${name}`, () => assert.equal(derived(...texts), expected));

test('each derived name has the declaration that causes it', () => {
  const { processes } = modelOf(flow('{ set: { a: =card, b: =pin } }', 'pin: { sensitive: true }'));
  const secrets = processes.get('p')?.secrets;
  assert.deepEqual(secrets?.names, ['card', 'pin']);
  assert.deepEqual(Object.fromEntries(secrets.derived), { a: 'card', b: 'pin' });
});

test('a package without a declaration has no secrets', () => {
  const { processes } = modelOf({ 'flows/p.yaml': 'steps: [{ set: { a: =string(order) } }]' });
  assert.equal(processes.get('p')?.secrets, undefined);
});

test('a store is marked if its records may hold a secret under another name', () => {
  const isMarked = (elements: string): boolean => derived(bpmn(elements)).includes('store:uses');
  for (const value of ['=card', '=order.card', '=string(order)', '={a: card}'])
    assert.ok(isMarked(recordWrite(value)), value);
  for (const value of ['=count + 1', '=order', '=order.id', '={card: card}'])
    assert.ok(!isMarked(recordWrite(value)), value);
  const call = (param: string): string =>
    `<serviceTask id="a" implementation="channel:pay"><extensionElements><q:param name="x" expression="${param}"/></extensionElements></serviceTask>`;
  assert.ok(isMarked(call('order') + recordWrite('=merged')));
  assert.ok(!isMarked(call('count + 1') + recordWrite('=merged')));
});
