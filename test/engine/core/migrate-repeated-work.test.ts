/** A migration warns of the finished work that only the new version has ahead of the instance. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallTargets } from '../../../engine/commit/apply/call-targets.ts';
import { DEPLOYMENT_ID, Instance } from './instance.ts';
import { migration, NEXT_ID, reasonsAgainst } from './migration.ts';
import { modelOf, warningsOf } from './package-migration.ts';

const call = (name, more) => ({ call: name, id: name, input: 'none', ...more });
const [check, charge] = [call('check'), call('charge')];
const rewritten = call('charge', { id: 'pay', input: { a: '=1' } });
const review = { 'user-task': 'Review', id: 'review' };
const mail = { send: 'mail', id: 'mail', body: '={}' };
const sub = { flow: 'inner', id: 'sub' };
const when = (condition, ...steps) => ({ id: 'choice', choose: [{ when: condition, steps }] });
const saga = {
  id: 'saga',
  try: [{ ...mail, compensate: [check] }],
  'on-error': { steps: [{ compensate: 'all' }] },
};
const each = (...steps) => ({ id: 'each', 'for-each': 'item', in: '=[1, 2]', 'at-once': 1, steps });
const again = (...steps) => ({ id: 'again', repeat: { until: '=1 > 2', 'at-most': 3 }, steps });

function model(flows) {
  const texts = Object.entries(Array.isArray(flows) ? { order: flows } : flows).map(([name, steps]) => [
    `flows/${name}.yaml`,
    JSON.stringify({ steps }),
  ]);
  const channels = ['check', 'charge', 'mail'].map((name) => ({ name, transport: 'pull' }));
  return modelOf({
    'package.yaml': `labels: { tenant: test, module: shop, version: "1" }`,
    'channels.yaml': JSON.stringify({ channels }),
    ...Object.fromEntries(texts),
  });
}

/** Runs an instance of the first version up to its review. */
function atReview(versions) {
  const models = versions.map(model);
  const ids = [DEPLOYMENT_ID, NEXT_ID, 'dep-3'];
  const calls = new CallTargets(new Map(models.map((version, index) => [ids[index], version])), [], 100);
  const instance = new Instance(models[0].processes.get('order'), { calls });
  instance.start();
  if (instance.history('sent').includes('charge')) instance.answer('charge', {});
  return instance;
}

/** A row has the old steps, the new ones, and the start of the warning. */
const changes = {
  'a call that has moved': [
    [charge, review],
    [review, charge],
    'charge has already run, and the new version has it ahead',
  ],
  'a call after a block that may compensate': [[saga, charge, review], [saga, review, charge], 'charge has'],
  'a send that has moved': [[mail, review], [review, mail], 'mail has'],
  'a called flow that has moved': [
    { order: [sub, review], inner: [charge] },
    { order: [review, sub], inner: [charge] },
    'sub has',
  ],
  'a call that has moved within a flow which is called twice': [
    { order: [sub, { ...sub, id: 'again' }], inner: [charge, review] },
    { order: [sub, { ...sub, id: 'again' }], inner: [review, charge] },
    'charge has',
  ],
  'a call that was rewritten too': [
    [charge, review],
    [review, rewritten],
    'charge has already run, and the new version has its work, as pay, ahead',
  ],
  'a call that has moved into a later flow': [
    [charge, review],
    { order: [review, sub], inner: [charge] },
    'charge has',
  ],
  'a call that has moved out of an earlier flow': [
    { order: [sub, review], inner: [charge] },
    [review, charge],
    'charge has',
  ],
  'a call that has moved into the running flow': [
    { order: [charge, sub], inner: [review] },
    { order: [sub], inner: [review, charge] },
    'charge has',
  ],
  'a call that has moved within a for-each': [[each(charge, review)], [each(review, charge)], 'charge has'],
  'a call that has moved within a repeat': [[again(charge, review)], [again(review, charge)], 'charge has'],
  'a call that has moved into a loop': [[charge, each(review)], [each(review, charge)], 'charge has'],
  'a new call in a repeat': [[again(charge, review)], [again(charge, review, check)]],
  'no change': [
    [charge, review, check],
    [charge, review, check],
  ],
  'a new call': [
    [charge, review],
    [charge, review, check],
  ],
  'a second call on the channel': [
    [charge, review],
    [charge, review, rewritten],
  ],
  'a second call of a flow': [
    { order: [sub, review], inner: [charge] },
    { order: [sub, review, { ...sub, id: 'again' }], inner: [charge] },
  ],
  'a call of a branch that was not taken': [
    [when('=1 > 2', charge), review],
    [review, charge],
  ],
  'a loop': [[each(charge, review)], [each(charge, review, check)]],
  'a rewritten call in a loop': [[each(charge, review)], [each(rewritten, review)]],
  'a step without an effect': [
    [{ id: 'a', set: { a: '=1' } }, review],
    [review, { id: 'a', set: { a: '=1' } }],
  ],
};

for (const [name, [old, next, ...expected]] of Object.entries(changes))
  test(`a migration ${expected.length > 0 ? 'warns' : 'does not warn'} of ${name}`, () => {
    const warnings = warningsOf(atReview([old, next]));
    assert.deepEqual(
      warnings.map((text) => text.slice(0, expected[0]?.length)),
      expected,
    );
  });

test('a plain migration is refused', () => {
  const versions = [
    [charge, review],
    [review, charge],
  ];
  const plain = { ...migration(), accepted: [] };
  const [reason] = reasonsAgainst(atReview(versions), plain);
  assert.equal(reason.elementId, 'charge');
});

for (const [name, between, last, expected] of [
  ['removed', [review], [review, charge], /^charge has already run/],
  ['renamed', [rewritten, review], [review, rewritten], /^pay may have already run/],
])
  test(`a migration warns of a call that an earlier one has ${name}`, () => {
    const instance = atReview([[charge, review], between, last]).mustAdvance(migration());
    assert.deepEqual(instance.history('migrationWarning'), []);
    const { lastEffects } = instance.mustAdvance(migration({}, 'dep-3'));
    assert.match(lastEffects.find(({ event }) => event === 'migrationWarning').detail.message, expected);
  });
