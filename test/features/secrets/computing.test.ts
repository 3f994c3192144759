/** Rule 2: a value that is computed from a secret is hidden. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { CARD, REST, SENSITIVE, Shop } from './shop.ts';

const shop = new Shop();

test('what an expression makes of a secret is hidden, and what it reads beside one is shown', async () => {
  const computed = {
    cut: '=substring(card.number, 1, 8)',
    count: '=string length(card.holder)',
    chosen: '=if starts with(card.number, "4") then "visa" else "other"',
    flat: '=string(order)',
    entry: '=get entries(order)[2].value',
    keyed: '=context put({}, card.holder, 1)',
    again: '=cut + "x"',
  };
  const beside = { reference: '=order.id', both: '={id: order.id, who: card.holder}' };
  const given = { order: { id: 'A-1', card: CARD } };
  const { id } = await shop.begin(() => [{ set: { ...computed, ...beside } }], { given });
  const { variables, hiddenBy } = await shop.viewer.instance(id);
  assert.deepEqual(
    hiddenBy,
    Object.fromEntries(['card', ...Object.keys(computed)].map((name) => [name, 'card'])),
  );
  assert.deepEqual([variables.reference, variables.both], ['A-1', { id: 'A-1', who: { withheld: 'card' } }]);
  await shop.assertUntold(id);
});

test('a template and a decision hide their result only if they read a secret', async () => {
  const files = {
    'templates/letter.hbs': 'Dear {{who}}',
    'rules/greet.dmn': decisionModel(
      inputData('who') + literal('greet', '"Hi " + who', { inputs: ['who'] }),
      'greet',
    ),
  };
  const steps = Object.entries({ open: '=order.id', closed: '=card.holder' }).flatMap(([kind, who]) => [
    { render: 'letter.hbs', id: `render-${kind}`, input: { who }, output: `${kind}Letter` },
    { decide: 'greet', id: `decide-${kind}`, input: { who }, output: `${kind}Greeting` },
  ]);
  const { id } = await shop.begin(() => steps, { files });
  const { variables, hiddenBy } = await shop.viewer.instance(id);
  assert.deepEqual([variables.openLetter, variables.openGreeting], ['Dear A-1', 'Hi A-1']);
  assert.deepEqual([hiddenBy.closedLetter, hiddenBy.closedGreeting], ['card', 'card']);
  await shop.assertUntold(id);
});

test('a decision is not hidden for what another file reads', async () => {
  const rule = (id, text) => decisionModel(inputData('who') + literal(id, text, { inputs: ['who'] }), id);
  const files = { 'rules/id.dmn': rule('id', 'who.id'), 'rules/all.dmn': rule('all', 'string(who)') };
  const steps = ['id', 'all'].map((decide) => ({ decide, input: { who: '=buyer' }, output: decide }));
  const { id } = await shop.begin(() => steps, { files, given: { buyer: { id: 7, card: CARD } } });
  const { variables, hiddenBy } = await shop.viewer.instance(id);
  assert.deepEqual([variables.id, hiddenBy.all], [7, 'card']);
});

for (const [how, declared, clearing] of [
  ['overwritten', {}, [{ set: { card: '=null' } }]],
  ['transient', { card: { ...SENSITIVE, transient: true } }, []],
] as const)
  test(`a value stays hidden after its secret has gone, which was ${how}`, async () => {
    const { name, id } = await shop.begin(
      (call) => [
        { set: { who: '=card.holder' } },
        ...clearing,
        { call, input: 'none' },
        { set: { loud: '=upper case(who)' } },
        REST,
      ],
      { declared },
    );
    await shop.answer(name);
    assert.equal((await shop.viewer.instance(id)).hiddenBy.loud, 'card');
    await shop.assertUntold(id);
  });

test('nothing of a transient secret is stored', async () => {
  const declared = { card: { ...SENSITIVE, transient: true } };
  const { name, id } = await shop.begin((call) => [{ call, input: { card: '=card' } }, REST], { declared });
  await shop.answer(name, { copy: CARD });
  const [{ snapshot }] = await shop.admin.engine.database.knex('instance').where({ id });
  const stored = Buffer.isBuffer(snapshot) ? snapshot.toString() : JSON.stringify(snapshot);
  assert.match(stored, /A-1/);
  assert.doesNotMatch(stored, /40000566|Erika/);
});

for (const isSequential of [true, false])
  test(`a hidden list hides its items and what a loop collects of them (one by one: ${isSequential})`, async () => {
    const loop = (item: string, list: string, call: string) => ({
      'for-each': item,
      in: list,
      'one-by-one': isSequential,
      steps: [
        { set: { [`${item}Loud`]: `=upper case(${item})` } },
        { call, id: `call-${item}`, input: 'none' },
      ],
      collect: { [`${item}s`]: `${item}Loud` },
    });
    const { name, id } = await shop.begin((call) => [
      loop('word', '=split(card.holder, " ")', call),
      loop('line', '=["tea"]', call),
    ]);
    for (let left = 3; left > 0; left -= 1) {
      await shop.assertUntold(id);
      await shop.answer(name);
    }
    const { variables, hiddenBy } = await shop.viewer.instance(id);
    assert.deepEqual([variables.lines, hiddenBy.words], [['TEA'], 'card']);
    await shop.assertUntold(id);
  });

test('an undo step gets the secret of its time, and readers do not', async () => {
  const { name, id } = await shop.begin((call) => [
    { set: { who: '=card.holder' } },
    { call, input: 'none', compensate: [{ call, id: 'undo', input: { who: '=who', id: '=order.id' } }] },
    { set: { who: '="nobody"', card: '=null' } },
    { compensate: 'all' },
  ]);
  await shop.answer(name);
  const undo = await shop.admin.fetchTask(name);
  assert.deepEqual(undo.body, { who: CARD.holder, id: 'A-1' });
  assert.deepEqual((await shop.get(`/sutra/external-tasks/${undo.id}`)).body, {
    who: { withheld: 'card' },
    id: 'A-1',
  });
  await shop.assertUntold(id);
});

test('the body and the headers of a message are hidden where they came from a secret', async () => {
  const { id } = await shop.begin((send) => [
    { send, id: 'text', body: '=upper case(card.holder)', 'content-type': 'text/plain' },
    { send, id: 'part', body: '={who: card.holder, town: "Lisbon"}', headers: { 'x-card': '=card.number' } },
    { send, id: 'all' },
    REST,
  ]);
  assert.match(await shop.read(id), /"town":"Lisbon"/);
  await shop.assertUntold(id);
});

test("a user task's title is hidden from a viewer only if it reads a secret", async () => {
  const task = (id: string, title: string) => [{ 'user-task': 'Check', id, title, description: title }];
  const parallel = [task('closed', '="For " + card.holder'), task('open', '="For " + order.id')];
  const { id } = await shop.begin(() => [{ parallel }]);
  assert.match(await shop.read(id), /"name":"For A-1"/);
  await shop.assertUntold(id);
});

test("the engine's own error quotes no secret that is wrong as a loop's list", async () => {
  const loop = { 'for-each': 'each', in: '=get value(card, lower case("HOLDER"))', steps: [REST] };
  const { id } = await shop.begin(() => [{ wait: { condition: '=go = true' } }, loop]);
  await shop.admin.post(`/sutra/instances/${id}/variables`, { variables: { go: true } });
  assert.equal((await shop.viewer.instance(id)).status, 'failed');
  await shop.assertUntold(id);
});
