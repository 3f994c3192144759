/** A migration names the finished work whose undo steps it seems to bring within reach, or takes out of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NOT_BEGUN } from '../../../engine/core/state/interrupted-call.ts';
import { warningsIn } from '../../../engine/turns/turn-preview.ts';
import { call, Run, saga, undoable } from '../../definitions/notations/flows/called/package.ts';
import { migration, NEXT_ID, reasonsAgainst } from './migration.ts';

const [a, ship, child] = [undoable('a'), call('ship'), { flow: 'child', id: 'child' }];
const main = { steps: [saga(child, ship)] };
const closed = (...steps) => ({ main, child: { steps } });
const open = (...steps) => ({ main, child: { inputs: {}, steps } });
const block = (options) => ({ main: { steps: [{ try: [call('a'), ship], id: 'pay', ...options }] } });
const refunded = block({ compensate: [call('refund')] });
const nested = (middle) => ({
  main,
  child: { ...middle, steps: [{ flow: 'inner' }] },
  inner: { inputs: {}, steps: [a] },
});
const LOST = /^a in (child|inner) has finished without a record for undoing it, so una will not run[^\n]*$/;

/** Each row has the two versions, and the warnings of a migration after the call `a`. */
const CHANGES = {
  'a flow that has returned gets inputs': [closed(a), open(a), LOST],
  'a flow around it gets inputs': [nested({}), nested({ inputs: {} }), LOST],
  'its steps move into the caller': [closed(a), { main: { steps: [saga(a, ship)] } }, LOST],
  'it loses its undo steps': [closed(a), closed(call('a')), LOST],
  'a running flow loses its inputs': [
    open(a, call('b')),
    closed(a, call('b')),
    /^a in child .* no caller will run una/,
  ],
  'an unfinished block loses its undo steps': [
    refunded,
    block({ 'on-error': { steps: [] } }),
    /^pay in main has done some of its work, and in the new model refund does not undo it/,
  ],
  'a call moves into a flow that undoes it': [
    { main: { steps: [saga(call('a'), ship)] } },
    open(a),
    /^a has finished without a record .* una will not run/,
  ],
  'a flow without inputs stays as it is': [closed(a), closed(a, call('b')), /^$/],
  'a running flow gets inputs': [closed(a, call('b')), open(a, call('b')), /^$/],
  'a flow that has returned loses its inputs': [open(a), closed(a), /^$/],
  'an unfinished block keeps its undo steps': [refunded, refunded, /^$/],
};

const begun = (old, next) => new Run(old, { [NEXT_ID]: next }).start().finishCalls('a');
const warningsOf = (run) => (warningsIn(run.ofKind('history')).warnings ?? []).join('\n');

for (const [name, [old, next, expected]] of Object.entries(CHANGES))
  test(`the warnings of a migration in which ${name}`, () => {
    assert.match(warningsOf(begun(old, next).mustAdvance(migration())), expected);
  });

test('a later cancellation names that work again', () => {
  const run = begun(closed(a), open(a)).mustAdvance(migration());
  run.mustAdvance({ kind: 'cancel', reason: 'test', compensates: true });
  assert.match(warningsOf(run), /^the cancellation leaves .*: una$/);
});

const RENAMING = Object.fromEntries(['', '-try', '-try-undo'].map((end) => [`a${end}`, `b${end}`]));
const renamed = { ...a, id: 'b' };
const own = (...steps) => ({ main: { steps: [...steps, ship] } });

/** Each row has the two versions, the mapping, and the undo steps that a cancellation leaves afterwards. */
const CANCELLED_LATER = {
  'a flow that has returned loses its undo steps': [closed(a), closed(call('a')), {}, 'una'],
  'its steps move into the caller': [closed(a), { main: { steps: [saga(a, ship)] } }, {}, 'una'],
  'an unfinished block loses its undo steps': [refunded, block({ 'on-error': { steps: [] } }), {}, 'refund'],
  'a step with a record is renamed': [own(a), own(renamed), RENAMING, 'una'],
  'such a step of a running flow is renamed': [
    closed(a, call('c')),
    closed(renamed, call('c')),
    RENAMING,
    'una',
  ],
  'an unfinished block is renamed': [
    refunded,
    block({ id: 'settle', compensate: [call('refund')] }),
    { pay: 'settle' },
    'refund',
  ],
};

for (const [name, [old, next, elements, expected]] of Object.entries(CANCELLED_LATER))
  test(`the undo steps that a cancellation leaves after a migration in which ${name}`, () => {
    const run = begun(old, next).mustAdvance(migration(elements)).cancel();
    const { undoStepsLeft, undoStepsInDoubt } = run.ofKind('history')[0].detail;
    assert.deepEqual([undoStepsLeft, undoStepsInDoubt], [expected, undefined]);
  });

test('a cancellation names nothing for work that was done after its undo steps were removed', () => {
  const run = begun(closed(call('a'), call('c'), undoable('b')), closed(call('a'), call('c'), call('b')));
  assert.equal(warningsOf(run.mustAdvance(migration()).finishCalls('c', 'b').cancel()), '');
});

test('a cancellation doubts the undo steps that a migration has added for finished work', () => {
  for (const [old, next, expected] of [
    [own(call('a')), own(a), 'una'],
    [block({ 'on-error': { steps: [] } }), refunded, 'refund'],
  ]) {
    const run = new Run(old, { [NEXT_ID]: next }, { requestOf: () => NOT_BEGUN }).start().answer('a');
    run.mustAdvance(migration()).cancel();
    assert.equal(run.ofKind('history')[0].detail.undoStepsInDoubt, expected);
  }
});

test('such a warning refuses a plain migration', () => {
  const plain = { ...migration(), accepted: [] };
  const [{ message }] = reasonsAgainst(begun(closed(a), open(a)), plain);
  assert.match(message, LOST);
});
