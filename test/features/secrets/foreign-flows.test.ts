/** Marks go with each input, result, message and signal, also into a package that declares nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { eventually } from '../../support/eventually.ts';
import { CARD, QUOTE, REST, SENSITIVE, Shop, TOLD } from './shop.ts';

const shop = new Shop();
const files = {
  'rules/loud.dmn': decisionModel(
    inputData('given') + literal('loud', 'upper case(given.card.holder)', { inputs: ['given'] }),
    'loud',
  ),
};

for (const [name, given, step] of [
  ['variable', '=card.holder', { set: { loud: '=upper case(given)' } }],
  ['field', '={card: card}', { set: { loud: '=upper case(given.card.holder)' } }],
  ['entry', '=person', { set: { loud: '=get entries(given)[1].value.holder' } }],
  ['decision', '=person', { decide: 'loud', output: 'loud' }],
] as const)
  test(`what a flow of another package computes from a secret ${name} is hidden there and in its caller`, async () => {
    const far = `far-${name}`;
    const steps = [step, { set: { total: '=seats * 1000' } }, { call: far, input: 'none' }];
    const inner = {
      inputs: { given: 'Any', seats: 'number' },
      steps,
      result: { loud: '=loud', total: '=total' },
    };
    await shop.deploy(far, { [far]: inner }, { files });
    const call = { flow: far, input: { given, seats: 3 }, output: 'got' };
    const { id } = await shop.begin(() => [call], { given: { person: { card: CARD } } });
    assert.match(await shop.read(id), /"total":3000/);
    await shop.assertUntold(id);
    await shop.answer(far);
    assert.deepEqual((await shop.variablesOf(id)).got, { loud: { withheld: 'card' }, total: 3000 });
    await shop.assertUntold(id);
  });

const RESULT = { who: '=card.holder', id: '=reference' };
for (const [name, result, taking] of [
  ['result', RESULT, { output: 'got' }],
  ['merge', RESULT, { merge: true }],
  ['mapping', undefined, { output: RESULT }],
] as const)
  test(`a called flow's own secret is hidden in a caller without secrets, if it comes back by a ${name}`, async () => {
    const [own, far] = [`own-${name}`, `far-${name}`];
    const steps = [
      { call: far, input: 'none', output: 'card' },
      { set: { reference: '="P-1000"', seats: '=card.holder' } },
    ];
    await shop.deploy(far, { [far]: { variables: { card: SENSITIVE }, inputs: {}, steps, result } });
    await shop.deploy(own, { [own]: { steps: [{ flow: far, ...taking }, REST] } });
    const id = await shop.start(own, { seats: 3000 });
    await shop.answer(far, CARD);
    await shop.assertUntold(id);
    // The flow hides its own `seats` too, but does not return them.
    assert.match(JSON.stringify(await shop.variablesOf(id)), /"seats":3000.*P-1000/);
  });

const input = { who: '=given.holder', seats: 3000 };
for (const [name, stepsOf] of Object.entries({
  call: (call) => [{ call, input }],
  header: (call) => [{ call, input: { seats: 3000 }, headers: { who: '=given.holder' } }],
  undo: (call) => [{ call, input: 'none', compensate: [{ call, id: 'undo', input }] }],
  // The flow has ended by the time that a worker takes this message.
  message: (send) => [{ send, body: '={who: given.holder, seats: 3000}' }],
}))
  test(`a caller's secret is hidden in a foreign flow's ${name}, and in what a worker says about it`, async () => {
    const far = `far-${name}`;
    await shop.deploy(far, { [far]: { inputs: { given: 'Any' }, steps: stepsOf(far) } });
    const undoing = name === 'undo' ? [{ compensate: 'all' }] : [];
    await shop.begin(() => [{ flow: far, input: { given: '=card' } }, ...undoing, REST]);
    if (name === 'undo') await shop.answer(far);
    const { shown } = await shop.complain(far, QUOTE);
    assert.match(shown, /"seats":3000/);
    assert.doesNotMatch(shown, TOLD);
  });

test('a signal takes its marks to an instance of another package', async () => {
  const steps = [{ start: { signal: 'paid' }, variable: 'news' }, { set: { loud: '=upper case(news.who)' } }];
  await shop.deploy('hearer', { hearer: { steps } });
  await shop.begin(() => [
    { signal: 'paid', body: '={who: card.holder, id: order.id, inner: {card: card}}' },
  ]);
  const { id } = await eventually(
    async () => (await shop.get('/sutra/instances?processId=hearer')).instances[0],
  );
  const withheld = { withheld: 'card' };
  assert.deepEqual(await shop.variablesOf(id), {
    news: { who: withheld, id: 'A-1', inner: { card: withheld } },
  });
  await shop.assertUntold(id);
});
