/** Which new steps count as passed, and which moves a note may recommend. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { notesIn } from '../../../engine/turns/turn-preview.ts';
import { migration } from './migration.ts';
import { betweenPackages, modelOf } from './package-migration.ts';

const call = (name, more) => ({ call: name, id: name, input: 'none', ...more });
const [check, charge] = [call('check'), call('charge')];
const review = { 'user-task': 'Review', id: 'review' };
const set = (id) => ({ id, set: { [id]: '=1' } });
const choice = (condition, ...steps) => ({
  id: 'choice',
  choose: [{ when: condition, steps }],
});
const timed = (id, after, ...steps) => ({
  id: 'block',
  try: steps,
  'on-timeout': { id, after, steps: [{ end: 'late' }] },
});
const each = (...steps) => ({ id: 'each', 'for-each': 'item', in: '=[1, 2, 3]', 'at-once': 3, steps });
const both = (...steps) => ({ id: 'both', parallel: [{ steps: [{ ...review, id: 'other' }] }, { steps }] });
const calling = (...inner) => ({ order: [{ flow: 'inner', id: 'sub' }], inner });

function model(flows) {
  const texts = Object.entries(Array.isArray(flows) ? { order: flows } : flows).map(([name, steps]) => [
    `flows/${name}.yaml`,
    JSON.stringify({ steps }),
  ]);
  return modelOf({
    'package.yaml': 'labels: { tenant: test, module: shop, version: "1" }',
    'channels.yaml': 'channels: [{ name: check, transport: pull }, { name: charge, transport: pull }]',
    ...Object.fromEntries(texts),
  });
}

/** A row has the old steps, the new ones, and each note's kind, element and the target of its move. */
const changes = {
  'no change': [[timed('t', 'P1D', review)], [timed('t', 'PT24H', review)]],
  'a step ahead': [[review], [review, check]],
  'a renamed step': [
    [charge, review],
    [call('charge', { id: 'pay' }), review],
  ],
  'a branch that was not taken': [
    [choice('=1 > 2', set('a')), review],
    [choice('=1 > 2', check, set('a'), charge), review],
  ],
  'a branch that was taken': [
    [choice('=2 > 1', set('a')), review],
    [choice('=2 > 1', set('a'), check), review],
    'stepPassed check check',
  ],
  'a step behind a new condition': [[review], [choice('=2 > 1', check), review], 'stepPassed check choice'],
  'a new condition with an end': [
    [review],
    [choice('=1 > 2', { end: 'no', id: 'no' }), review],
    'stepPassed no choice',
  ],
  'a new branch': [
    [choice('=1 > 2', set('a')), review],
    [
      {
        id: 'choice',
        choose: [
          { when: '=1 > 2', steps: [set('a')] },
          { when: '=1 > 3', steps: [check] },
        ],
      },
      review,
    ],
    'stepPassed check choice',
  ],
  'a step after a choice': [
    [choice('=2 > 1', charge), review],
    [choice('=2 > 1', charge), check, review],
    'stepPassed check check',
  ],
  'a branch in a loop': [
    [each(choice('=item > 1', set('a')), review)],
    [each(choice('=item > 1', set('a'), check), review)],
    'stepPassed check none',
  ],
  'a charge that has moved into a flow': [
    [charge, review],
    { order: [{ flow: 'inner', id: 'sub' }, review], inner: [charge] },
    'stepPassed sub none',
  ],
  'a charge that has moved out of a flow which is gone': [
    { order: [{ flow: 'inner', id: 'sub' }, review], inner: [charge] },
    [set('sub'), call('charge', { id: 'pay' }), review],
    'stepPassed pay none',
  ],
  'two steps': [[review], [set('a'), check, review], 'stepPassed a a', 'stepPassed check a'],
  'a step that has moved': [[review, check], [check, review], 'stepPassed check check'],
  'a step after a charge': [[charge, review], [charge, check, review], 'stepPassed check check'],
  'a step before a charge': [[charge, review], [check, charge, review], 'stepPassed check none'],
  'a rewritten charge': [
    [charge, review],
    [call('charge', { id: 'pay', input: { a: '=1' } }), review],
    'stepPassed pay none',
  ],
  'a step in a loop': [[each(set('a'), review)], [each(set('a'), check, review)], 'stepPassed check check'],
  'a step in a parallel branch': [[both(review)], [both(check, review)], 'stepPassed check check'],
  'a step before parallel branches': [[both(review)], [check, both(review)], 'stepPassed check none'],
  'a step in a called flow': [calling(review), calling(check, review), 'stepPassed check check'],
  'a deadline around a charge': [
    [timed('t', 'P3D', charge, review)],
    [timed('t', 'P1D', charge, review)],
    'timerKept t none',
  ],
  'a deadline around a call that may run before the move': [
    [timed('t', 'P3D', review, check)],
    [timed('t', 'P1D', review, check)],
    'timerKept t none',
  ],
  'a renamed deadline': [[timed('t', 'P3D', review)], [timed('u', 'P3D', review)], 'timerBegun u none'],
  'another assignee in a loop': [
    [each(review)],
    [each({ ...review, assignee: 'ann' })],
    'userTaskKept review review',
  ],
};

for (const [name, [old, next, ...expected]] of Object.entries(changes))
  test(`the notes of a plain migration for ${name}`, () => {
    const instance = betweenPackages(model(old), model(next)).start();
    if (JSON.stringify(old).includes('charge')) instance.answer('charge', {});
    instance.mustAdvance({ ...migration(), accepted: [] });
    const { notes = [] } = notesIn(instance.lastEffects);
    assert.deepEqual(
      notes.map(({ kind, elementId, command }) => `${kind} ${elementId} ${command?.split(' ')[7] ?? 'none'}`),
      expected,
    );
    for (const { message } of notes)
      assert.equal(
        message.includes('may have'),
        /new condition|new branch|branch in a loop/.test(name),
        message,
      );
    const [, from, to, token] = /--from (\S+) --to (\S+)(?: --token (\d+))?/.exec(notes[0]?.command) ?? [];
    if (from)
      instance.mustAdvance({
        kind: 'move',
        moves: [{ from, to, tokenId: token ? Number(token) : null }],
        variables: {},
      });
    assert.equal(instance.status, 'running');
  });
