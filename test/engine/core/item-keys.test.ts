/** An item of a loop keeps its keys in whichever list it comes, and no two effects share one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { advance } from '../../../engine/core/advance.ts';
import { publicKeyOf } from '../../../engine/core/keys/public-key.ts';
import { modelOf, PACKAGE } from '../../definitions/notations/flows/flow-package.ts';
import { withTinySizes } from '../../support/tiny-storage.ts';
import { DEPLOYMENT_ID, directory, Instance } from './instance.ts';
import { migration, NEXT_ID } from './migration.ts';

const PAY = '{ call: work, id: pay, input: { to: =to } }';
const each = (steps, options = '') => `{ for-each: to, in: =list, ${options} steps: [${steps}] }`;

function processesOf(steps, isStable = true) {
  const { processes } = modelOf({
    'package.yaml': `${PACKAGE}stable-keys: ${isStable}`,
    'flows/p.yaml': `steps: [${steps}]`,
    'flows/q.yaml': `steps: [${PAY}]`,
  });
  return [processes.get('p'), processes.get('q')];
}

function started(processes, list) {
  const calls = directory({ [NEXT_ID]: processes, [DEPLOYMENT_ID]: processes });
  return new Instance(processes[0], { calls }).start({ variables: { list } });
}

/** Answers every call, and returns the effect that each key stands for. */
function finish(instance) {
  for (let call; (call = instance.allWaits.find(({ kind }) => kind === 'call'));)
    instance.send(call.channel, {}, { key: call.idempotencyKey });
  assert.equal(instance.status, 'completed', JSON.stringify(instance.snapshot.failure));
  const effects = new Map(
    instance.sends.map((send) => [publicKeyOf(send.idempotencyKey), [send.elementId, send.body.to]]),
  );
  assert.equal(effects.size, instance.sends.length, 'two effects share a key');
  return effects;
}

const effectsOf = (processes, list) => withTinySizes(() => finish(started(processes, list)));
const CALLER = each('{ flow: q, input: { to: =to } }');

const LOOPS = {
  'a parallel loop': processesOf(each(PAY)),
  'a sequential loop': processesOf(each(PAY, 'one-by-one: true,')),
  'a loop with a limit': processesOf(each(PAY, 'at-once: 2,')),
  'a loop of sends': processesOf(each(`{ send: work, body: '={to: to}' }`)),
  'a called flow': processesOf(CALLER),
  'a called flow whose caller has no stable keys': [processesOf(CALLER, false)[0], processesOf(CALLER)[1]],
  'a loop in a loop': processesOf(
    `{ for-each: n, in: '=[1, 1]', steps: [${each(PAY, 'one-by-one: true,')}] }`,
  ),
  'a loop in each round': processesOf(`{ repeat: { until: =loopCounter = 2 }, steps: [${each(PAY)}] }`),
  'undo steps': processesOf(
    `${each('{ call: work, input: { to: =to }, compensate: [{ call: work, id: refund, input: { to: =to } }] }')},
    { compensate: all }`,
  ),
};

const lists = fc.array(fc.constantFrom('ann', 'bob', 1, '1', null, { id: 1 }, ['ann']), { maxLength: 6 });

for (const [name, processes] of Object.entries(LOOPS))
  test(`an item keeps its key in ${name}, whatever else the list has`, () => {
    fc.assert(
      fc.property(lists, lists, (list, more) => {
        const before = effectsOf(processes, list);
        const after = effectsOf(processes, [...more, ...list.toReversed()]);
        for (const [key, effect] of before) assert.deepEqual(after.get(key), effect);
      }),
      { numRuns: 20, examples: [[['ann', 'bob', 'bob'], ['cy']]] },
    );
  });

test("the order of an item's fields changes no key", () => {
  const keysOf = (item) => [...effectsOf(LOOPS['a parallel loop'], [item]).keys()];
  assert.deepEqual(keysOf({ id: 1, amount: 2 }), keysOf({ amount: 2, id: 1 }));
  assert.notDeepEqual(keysOf({ id: 1, amount: 2 }), keysOf({ id: 1, amount: 3 }));
});

test('a loop that reads its list again gives each run the key of the item that it gets', () => {
  const [process] = processesOf(each(PAY, 'one-by-one: true,'));
  const rereading = [{ ...process, rules: { ...process.rules, rereadsSequentialLoops: true } }];
  const changed = started(rereading, ['ann', 'bob', 'cy']);
  changed.apply({ kind: 'setVariables', tokenId: null, variables: { list: ['bob', 'ann', 'bob'] } });
  assert.deepEqual(finish(changed), effectsOf(rereading, ['ann', 'ann', 'bob']));
});

test('a migration changes no key of a loop that is under way', () => {
  const processes = LOOPS['a sequential loop'];
  const instance = started(processes, ['ann', 'bob', 'ann']);
  assert.equal(instance.apply(migration({}, NEXT_ID)).kind, 'advanced');
  assert.deepEqual(finish(instance), effectsOf(processes, ['ann', 'ann', 'bob']));
});

test('an instance of an earlier release keeps its keys by position, until it is migrated', () => {
  const processes = processesOf(`{ call: work, id: first }, ${each(PAY, 'one-by-one: true,')}`);
  const keysOf = (list, migratesAfter) => {
    const { snapshot } = started(processes, list);
    const [root] = snapshot.scopes;
    const scopes = [{ ...root, visits: root.visits.filter(([path]) => path !== 'series') }];
    const calls = directory({ [NEXT_ID]: processes, [DEPLOYMENT_ID]: processes });
    const instance = Instance.at(processes[0], { ...snapshot, scopes }, { calls });
    if (migratesAfter === 'start') instance.apply(migration({}, NEXT_ID));
    instance.answer('first');
    if (migratesAfter === 'first') instance.apply(migration({}, NEXT_ID));
    return [...finish(instance).keys()];
  };
  const byPosition = keysOf(['ann', 'bob']);
  assert.deepEqual(keysOf(['bob', 'ann']), byPosition);
  assert.deepEqual(keysOf(['bob', 'ann'], 'first'), byPosition);
  assert.deepEqual(keysOf(['bob', 'ann'], 'start'), keysOf(['ann', 'bob'], 'start').toReversed());
});

test("nobody can compute an item's key without the secret, or learn it from another instance", () => {
  const [process] = LOOPS['a parallel loop'];
  const { stimuli } = started([process], ['1234']);
  const placeOf = (instanceId, secret) => {
    const context = { instanceId, deploymentId: DEPLOYMENT_ID, nowMs: 0, keySecret: () => secret };
    const { effects } = advance(process, null, stimuli[0], context);
    return effects.find(({ kind }) => kind === 'send').idempotencyKey.split('~')[1];
  };
  assert.equal(new Set([placeOf('a', 'one'), placeOf('a', 'two'), placeOf('b', 'one')]).size, 3);
});
