/** Marks follow a secret through the core by names and keys. The flows here declare `card` sensitive. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ALL_MARKED, MAX_MARKED_VARIABLES } from '../../../engine/core/secrets/instance-marks.ts';
import { maskedBody } from '../../../engine/core/secrets/masking.ts';
import { marksOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import { modelOf } from '../../definitions/notations/flows/flow-package.ts';
import { DEPLOYMENT_ID, directory, Instance } from './instance.ts';

const CARD = '4000056655665556';
const ORDER = { id: 'o-1', card: CARD, lines: [{ sku: 'a' }, { sku: 'b' }] };
const PAUSE = '{ user-task: Pause, id: pause }';
const WITHHELD = { withheld: 'card' };

function started(steps, { variables = '', flows = {}, declaration = '{ sensitive: true }' } = {}) {
  const model = modelOf({
    ...flows,
    'flows/p.yaml': `variables: { card: ${declaration}, order: {}, ${variables} }\nsteps: [${steps}, ${PAUSE}]`,
  });
  const channels = { has: () => true, definitionOf: (name) => model.channels.get(name) };
  const calls = { ...directory({ [DEPLOYMENT_ID]: [...model.processes.values()] }), packageOf: () => model };
  const process = model.processes.get('p');
  const instance = new Instance(process, { channels, calls }).start({ variables: { order: ORDER } });
  const marks = () => marksOf(instance.snapshot, (_, id) => model.processes.get(id));
  return Object.assign(instance, { shown: () => marks().show(process, instance.variables) });
}

/** Returns what a reader gets of one variable. */
function seen(instance, name) {
  const { variables, hiddenBy } = instance.shown();
  return Object.hasOwn(hiddenBy, name) ? 'hidden' : variables[name];
}

describe('an expression', () => {
  for (const [expression, expected] of [
    ['order.id', 'o-1'],
    ['string(order.id) + "!"', 'o-1!'],
    ['get value(order, "id")', 'o-1'],
    ['count(order.lines)', 2],
    ['order.lines[1].sku', 'a'],
    [`"${CARD}"`, CARD],
    ['order', { ...ORDER, card: WITHHELD }],
    ['{id: order.id, pan: order.card}', { id: 'o-1', pan: WITHHELD }],
    ['[{pan: order.card}, {id: 1}]', [{ pan: WITHHELD }, { id: 1 }]],
    ['{pan: order.card, id: order.id}.id', 'o-1'],
    ['count([order])', 1],
    ['order != null', true],
    ['null != order', true],
    ['for each in [order] return each.id', ['o-1']],
    ['for each in [order] return {id: each.id, pan: each.card}', [{ id: 'o-1', pan: WITHHELD }]],
    ['some each in [order] satisfies each.id = "o-1"', true],
    ['[order][id = "o-1"]', [{ ...ORDER, card: WITHHELD }]],
    ['[order][item.id = "o-1"].id', ['o-1']],
    ['order.card = null', 'hidden'],
    ['count([order][card = "1"])', 'hidden'],
    ['[order][string(item) = "1"].id', 'hidden'],
    ['[{a: order.card, b: 1}][a = "1"].b', 'hidden'],
    ['[{a: order}][string(a) = "1"]', 'hidden'],
    ['for each in [order] return string(each)', 'hidden'],
    ['for each in split(order.card, "5") return 1', 'hidden'],
    ['for n in 1..string length(order.card) return 1', 'hidden'],
    ['for each in [order, order] return {a: each, b: string(partial)}', 'hidden'],
    ['every each in [order] satisfies each.card = "1"', 'hidden'],
    ['order.card', 'hidden'],
    ['substring(order.card, 13)', 'hidden'],
    ['string(order)', 'hidden'],
    ['get entries(order)', 'hidden'],
    ['get value(order, "ca" + "rd")', 'hidden'],
    ['if order.card = "1" then "a" else "b"', 'hidden'],
    ['for each in [order] return each.card', 'hidden'],
    ['[order][card = "1"]', 'hidden'],
    ['{a: order.card, b: a}.b', 'hidden'],
    ['{a: order, b: string(a)}.b', 'hidden'],
    ['string({a: [order]})', 'hidden'],
  ] as [string, unknown][])
    test(`${expression} is ${expected === 'hidden' ? expected : 'shown'}`, () => {
      assert.deepEqual(seen(started(`{ set: { x: '=${expression}' } }`), 'x'), expected);
    });
});

const CHARGE = '{ call: bank, id: charge, input: { amount: 5, pan: =order.card }, output: payment }';

test('a request is masked by its parts, and its answer is hidden whole', () => {
  const instance = started(CHARGE);
  const [{ body, secrets }] = instance.sends;
  assert.deepEqual(
    [body.pan, maskedBody(body, secrets), secrets.texts],
    [CARD, { amount: 5, pan: WITHHELD }, 'card'],
  );
  assert.equal(seen(instance.answer('charge', { id: 1 }), 'payment'), 'hidden');
});

test('the answer to a request without a secret is shown, whatever it resembles', () => {
  const instance = started('{ call: post, id: ship, input: { id: =order.id }, output: parcel }');
  assert.deepEqual(instance.sends[0].secrets, { names: [] });
  assert.equal(seen(instance.answer('ship', CARD), 'parcel'), CARD);
});

test('a value that is shown still hides the answer to a request that holds it', () => {
  const steps = `${CHARGE}, { set: { label: '="#" + id' } }, { call: bank, id: refund, input: { id: =label }, output: back }`;
  const instance = started(steps.replace('payment', 'id'), { variables: 'id: { sensitive: false }' });
  instance.answer('charge', 'pi_1');
  assert.deepEqual(maskedBody(instance.sends[1].body, instance.sends[1].secrets), { id: '#pi_1' });
  instance.answer('refund', CARD);
  assert.deepEqual(
    ['id', 'label', 'back'].map((name) => seen(instance, name)),
    ['pi_1', '#pi_1', 'hidden'],
  );
});

test('shows lists the fields that are shown, and no other key is', () => {
  const instance = started(`${CHARGE}, { set: { copy: =payment, id: =payment.id, more: =payment.more } }`, {
    variables: 'payment: { shows: [id, bank.name] }',
  }).answer('charge', { id: 1, bank: { name: 'b', pan: CARD }, [CARD]: true });
  const expected = { id: 1, bank: { name: 'b', ...WITHHELD }, ...WITHHELD };
  assert.deepEqual(
    ['payment', 'copy', 'id', 'more'].map((name) => seen(instance, name)),
    [expected, expected, 1, 'hidden'],
  );
});

test('a merged name that the model does not mention is not listed, not even in a later request', () => {
  const steps =
    '{ call: bank, id: charge, input: { pan: =order.card }, merge: true }, { set: { x: =state } }, { call: post }';
  const instance = started(steps).answer('charge', { state: 'paid', [CARD]: true });
  const { body, secrets } = instance.sends[1];
  assert.deepEqual(
    [seen(instance, 'state'), instance.shown().unlistedBy, body[CARD]],
    ['hidden', 'card', true],
  );
  assert.doesNotMatch(JSON.stringify([instance.shown(), secrets, maskedBody(body, secrets)]), /4000/);
  assert.equal(maskedBody(body, secrets).order.id, 'o-1');
});

test('too many marks hide everything, and the flow goes on', () => {
  const answer = Object.fromEntries(Array.from({ length: MAX_MARKED_VARIABLES + 1 }, (_, n) => [`k${n}`, n]));
  const instance = started('{ call: bank, id: charge, merge: true }').answer('charge', answer);
  assert.deepEqual(
    [instance.snapshot.marks, instance.shown().variables, instance.variables.k1],
    [ALL_MARKED, {}, 1],
  );
});

test('a value that a loop nests ever deeper has a mark of bounded size', () => {
  const steps = `{ set: { x: =order.card } }, { repeat: { at-most: 50 }, steps: [{ set: { y: '={a: y, b: x}' } }] }`;
  const instance = started(steps, { variables: 'y: {}' });
  assert.ok(JSON.stringify(instance.snapshot.marks).length < 1_500);
  assert.doesNotMatch(JSON.stringify(instance.shown()), /4000/);
});

test('a loop marks its item and what it collects', () => {
  const loop = `{ for-each: item, in: '=[{pan: order.card, n: 1}]', steps: [{ set: { a: =item.pan, b: =item.n } }], collect: { pans: a, numbers: b } }`;
  const instance = started(loop);
  assert.deepEqual([seen(instance, 'pans'), seen(instance, 'numbers')], ['hidden', [1]]);
});

test('marks cross with each input and each result of a called flow', () => {
  const flows = {
    'flows/sub.yaml': 'inputs: { a: Any, b: Any }\nresult: { c: =a, d: =b }\nsteps: [{ set: { e: 1 } }]',
  };
  const instance = started('{ flow: sub, input: { a: =order.card, b: =order.id }, output: got }', { flows });
  assert.deepEqual(seen(instance, 'got'), { c: WITHHELD, d: 'o-1' });
});

describe('an error of a request that held a secret', () => {
  const error = (instance, code) => {
    const key = instance.sends[0].idempotencyKey;
    return instance.mustAdvance({
      kind: 'callError',
      key,
      code,
      message: `no ${CARD}`,
      variables: { [CARD]: 1 },
    });
  };
  const caught = (code) =>
    started(
      `{ try: [${CHARGE}], on-error: { ${code} code-variable: code, message-variable: why, steps: [] } }`,
    );

  test('reaches its handler whole, and readers get only a code that the model names', () => {
    const named = error(caught('code: DECLINED,'), 'DECLINED');
    assert.deepEqual(
      [named.variables.why, seen(named, 'why'), seen(named, 'code')],
      [`no ${CARD}`, 'hidden', 'DECLINED'],
    );
    const other = error(caught(''), `E${CARD}`);
    assert.deepEqual([other.variables.code, seen(other, 'code')], [`E${CARD}`, 'hidden']);
    assert.doesNotMatch(JSON.stringify([other.ofKind('history'), other.shown()]), /4000/);
  });

  test('fails the instance with a message that names the declaration', () => {
    const { message, hiddenMessage } = error(started(CHARGE), `E${CARD}`).snapshot.failure;
    assert.match(message, /^nothing catches the BPMN error \[withheld]: \[withheld] .* sensitive card/);
    assert.equal(hiddenMessage, `nothing catches the BPMN error E${CARD}: no ${CARD}`);
  });
});

test('a signal from outside is hidden only once the instance has given a secret away', () => {
  const wait = '{ wait: { signal: news }, variable: heard }';
  assert.equal(seen(started(wait).signal('news', 'x'), 'heard'), 'x');
  assert.equal(seen(started(`${CHARGE}, ${wait}`).answer('charge').signal('news', 'x'), 'heard'), 'hidden');
});

test('an instance without secrets has no marks', () => {
  const instance = started(CHARGE, { declaration: '{}' }).answer('charge');
  assert.deepEqual([instance.snapshot.marks, instance.sends[0].secrets], [undefined, undefined]);
});

test('an instance that an earlier release stored with secrets has everything hidden', () => {
  const { snapshot } = started(CHARGE, { declaration: '{}' });
  assert.equal(marksOf(snapshot, () => ({ secrets: { names: ['card'] } })).isAll, true);
  assert.equal(marksOf({ ...snapshot, quotedValues: [] }, () => ({})).isAll, true);
  assert.equal(
    marksOf(snapshot, () => ({})),
    null,
  );
});

test('a template that reads a computed secret through vars gives a hidden text', () => {
  for (const [text, expected] of [
    ['{{json vars}}', 'hidden'],
    ['{{#with vars}}{{pan}}{{/with}}', 'hidden'],
    ['{{vars.name}}', 'Ann'],
  ]) {
    const steps =
      '{ set: { pan: =order.card, name: ="Ann", order: null } }, { render: t.txt.hbs, output: text }';
    assert.equal(seen(started(steps, { flows: { 'templates/t.txt.hbs': text } }), 'text'), expected);
  }
});

test('sensitive alone creates no variable', () => {
  assert.deepEqual(started('{ call: post }').sends[0].body, { order: ORDER });
  const declared = started('{ call: post }', { declaration: '{ sensitive: true, shared: true }' });
  assert.deepEqual(declared.sends[0].body, { card: null, order: ORDER });
});

test("a called flow that declares a secret does not merge null over its caller's", () => {
  const flows = {
    'flows/inner.yaml': 'variables: { card: { sensitive: true } }\nsteps: [{ set: { ok: true } }]',
  };
  const steps = '{ set: { card: =order.card } }, { flow: inner, input: { n: 1 }, merge: true }';
  assert.deepEqual(started(steps, { flows }).variables, { order: ORDER, card: CARD, n: 1, ok: true });
});
