/** An instance keeps its marks through a migration, and takes on the new version's declarations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accept } from '../../support/accept.ts';
import { CARD, charge, QUOTE, REST, SENSITIVE, Shop, SPELLINGS, TOLD } from './shop.ts';

const shop = new Shop();

/** Returns a function that deploys the next version with these declarations, and migrates the instance to it. */
async function started(name: string, first: object, stepsOf = stepsOn) {
  let version = 0;
  const deploy = (variables: object) =>
    shop.deploy(name, { [name]: { variables, steps: stepsOf(name) } }, { version: (version += 1) });
  await deploy(first);
  const id = await shop.start(name, { card: CARD, town: 'Lisbon' });
  const migrate = async (variables: object) =>
    shop.post(`/admin/instances/${id}/migrate`, { deploymentId: await deploy(variables), accept });
  return { id, migrate };
}

function stepsOn(call: string): object[] {
  return [
    { set: { who: '=card.holder', last: '=substring(card.number, 13)' } },
    charge(call, { output: 'payment' }),
    { call, id: 'thank', input: { who: '=who' } },
    REST,
  ];
}

for (const [name, from, to] of [
  ['drops', { card: SENSITIVE }, {}],
  ['adds', {}, { card: SENSITIVE }],
] as const)
  test(`a secret, an open call's result and later errors are hidden if the new version ${name} the declaration`, async () => {
    const { id, migrate } = await started(name, from);
    await migrate(to);
    const task = await shop.admin.fetchTask(name);
    assert.doesNotMatch(JSON.stringify(await shop.get(`/sutra/external-tasks/${task.id}`)), TOLD);
    await shop.report(task, 'complete', { result: SPELLINGS });
    const { task: thanking, shown } = await shop.complain(name, 'for Lovelace');
    assert.equal(thanking.body.who, CARD.holder);
    assert.doesNotMatch(shown, /Lovelace|0566 5566/);
    assert.deepEqual(await shop.variablesOf(id), { town: 'Lisbon' });
    // The history of a version without the declaration stays as it was written.
    if (name === 'drops') await shop.assertUntold(id);
  });

test('a mark outlasts several versions, until one shows its variable', async () => {
  const { id, migrate } = await started('several', { card: SENSITIVE });
  await migrate({});
  await migrate({ other: SENSITIVE });
  assert.deepEqual(await shop.variablesOf(id), { town: 'Lisbon' });
  await migrate({ last: { sensitive: false } });
  assert.deepEqual(await shop.variablesOf(id), { town: 'Lisbon', last: '5556' });
  await shop.assertUntold(id);
});

test('a secret is hidden in the runs of a loop that begin after its declaration has gone', async () => {
  const steps = (call: string) => [
    {
      'for-each': 'word',
      in: '=split(card.holder, " ")',
      'one-by-one': true,
      steps: [{ call, input: { word: '=word' } }],
    },
  ];
  const { migrate } = await started('looping', { card: SENSITIVE }, steps);
  await migrate({});
  await shop.answer('looping');
  const { task, shown } = await shop.complain('looping', QUOTE);
  assert.equal(task.body.word, 'Beispiel');
  assert.doesNotMatch(shown, TOLD);
});
