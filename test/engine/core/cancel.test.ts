/** A cancellation runs the owed undo steps, or names those that it leaves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, Run, saga, undoable } from '../../definitions/notations/flows/called/package.ts';
import * as bpmn from '../../support/model-builder.ts';
import { error, throws, timerMs } from '../../support/model-parts.ts';
import { processModel } from '../../support/process-model.ts';
import { withTinySizes } from '../../support/tiny-storage.ts';
import { Instance } from './instance.ts';
import { between, migration } from './migration.ts';

const COMPENSATE = { kind: 'cancel', reason: 'test', compensates: true };
const started = (steps, flows = {}, options = {}) =>
  new Run({ main: { steps }, ...flows }, {}, options).start();
const left = (run) => run.ofKind('history')[0].detail.undoStepsLeft;

/** Answers all calls until the instance is terminated, and returns them. */
function rest(run) {
  const calls = [];
  while (run.status === 'running') {
    const { elementId, idempotencyKey } = run.allWaits.find(({ kind }) => kind === 'call');
    const { of = '' } = run.sends.find((send) => send.idempotencyKey === idempotencyKey).body;
    calls.push(`${elementId} ${of}`.trim());
    run.answer(elementId);
  }
  assert.equal(run.status, 'terminated');
  return calls;
}

const child = { flow: 'child', id: 'child' };
const [a, b, ship] = [undoable('a'), undoable('b'), call('ship')];
const SHAPES = {
  'a flow that never compensates': [[a, b, ship]],
  'an open try': [[a, saga(b, ship)]],
  'an open loop': [[a, { 'for-each': 'n', in: '=[1]', steps: [b, ship] }]],
  'a running flow': [[a, child], { inputs: {}, steps: [b, ship] }],
  'a finished flow': [[child, ship], { inputs: {}, steps: [a, b] }],
  'a step that has failed after its answer': [[a, { ...b, throws: [{ code: 'NO', when: '=b.id' }] }]],
};

for (const [name, [steps, flow]] of Object.entries(SHAPES))
  test(`a cancellation runs or names the undo steps of ${name}`, () => {
    const begun = () => started(steps, flow && { child: flow }).finishCalls('a', 'b');
    assert.equal(left(begun().cancel()), 'unb, una');
    const run = begun().mustAdvance(COMPENSATE);
    assert.deepEqual([left(run), run.waits], [undefined, ['call:unb']]);
    assert.deepEqual(rest(run.mustAdvance(COMPENSATE)), ['unb B', 'una A']);
  });

test('an instance that owes nothing ends at once, and nothing is named', () => {
  assert.equal(left(started([ship, a]).cancel()), undefined);
  assert.equal(started([ship, a]).mustAdvance(COMPENSATE).status, 'terminated');
});

test('a call that is under way is awaited and undone', () => {
  const run = started([a, b]).finishCalls('a').mustAdvance(COMPENSATE);
  assert.deepEqual([run.status, run.waits], ['running', []]);
  assert.deepEqual(rest(run.finishCalls('b')), ['unb B', 'una A']);
});

test('the runs that are stored apart are undone', () => {
  withTinySizes(() => {
    const run = started([{ 'for-each': 'n', in: '=[1, 2, 3]', steps: [a, ship] }], {}, { hasFormat6: true });
    for (const id of [1, 2, 3]) run.answer('a', { id });
    assert.equal(run.snapshot.parts.length, 3);
    assert.deepEqual(rest(run.mustAdvance(COMPENSATE)), ['una 3', 'una 2', 'una 1']);
  });
});

test('the steps of a flow without inputs are named', () => {
  const run = started([a, child], { child: { steps: [b, ship] } }).finishCalls('a', 'b');
  assert.equal(left(run.mustAdvance(COMPENSATE)), 'unb');
  assert.deepEqual(rest(run), ['una A']);
});

test('an undo step that already runs gets an incident, and the others follow', () => {
  const run = started([saga(a, b, ship)])
    .finishCalls('a', 'b')
    .fail('ship', 'NO')
    .mustAdvance(COMPENSATE);
  assert.deepEqual([left(run), run.ofKind('callIncident').length], ['unb', 1]);
  assert.deepEqual(rest(run), ['una A']);
});

test('a plain cancellation gives the rest up, and a blocked instance takes no other', () => {
  const run = started([a, b, ship]).finishCalls('a', 'b').mustAdvance(COMPENSATE);
  run.mustAdvance({ kind: 'block', reason: 'fraud', actor: null });
  assert.equal(run.refusalOf(COMPENSATE), 'SUTRA.CORE.BLOCKED');
  assert.deepEqual([left(run.cancel()), run.status], ['unb, una', 'terminated']);
});

const booked = (id) => bpmn.undoable(bpmn.call(id, 'work'), bpmn.call(`un${id}`, 'work'));
const trip = (...more) =>
  processModel(
    'p',
    [
      bpmn.start('s'),
      ...booked('a'),
      bpmn.subProcess('sub', [bpmn.start('in'), ...booked('b'), ...booked('c')]),
      bpmn.throwing('all', throws.compensation()),
      bpmn.eventSubProcess('caught', bpmn.startOn('any', error(null)), []),
      ...more,
    ],
    ['s -> a -> sub -> all', 'in -> b -> c'],
  );

test('BPMN undoes an unfinished sub-process, and no event sub-process takes the instance over', () => {
  const next = trip(bpmn.eventSubProcess('late', bpmn.startOn('due', timerMs(5)), []));
  const run = between(trip(), next).start().answer('a').answer('b').mustAdvance(COMPENSATE);
  assert.equal(left(run), undefined);
  assert.equal(run.fail('unb', 'NO').failureCode, 'SUTRA.BPMN_ERROR.UNCAUGHT');
  assert.deepEqual(run.mustAdvance(migration()).retry().waits, ['call:unb']);
  assert.deepEqual(rest(run), ['unb', 'una']);
});

test('BPMN names the handler of a call that is under way, and reports one that it interrupts', () => {
  const begun = () =>
    new Instance(trip(), { requestOf: () => ({ busyUntilMs: 1, isInDoubt: false }) }).start();
  assert.equal(left(begun().mustAdvance(COMPENSATE)), 'una');
  const run = begun().answer('a').answer('b').answer('c').mustAdvance(COMPENSATE);
  assert.equal(run.ofKind('callIncident')[0].call.elementId, 'unc');
  assert.deepEqual(rest(run), ['unb', 'una']);
});
