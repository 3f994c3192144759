/** A cancellation runs the owed undo steps, or names those that it leaves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advance } from '../../../engine/core/advance.ts';
import { NOT_BEGUN } from '../../../engine/core/state/interrupted-call.ts';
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
const doubtful = (run) => run.ofKind('history')[0].detail.undoStepsInDoubt;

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
    const run = started([{ 'for-each': 'n', in: '=[1, 2, 3]', steps: [a, ship] }]);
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

const pay = { try: [call('charge'), call('book')], id: 'pay', compensate: [call('refund')] };
const each = (...steps) => ({ 'for-each': 'n', in: '=[1, 2, 3]', id: 'each', steps });
const QUEUED = { requestOf: () => NOT_BEGUN };

/** Each row has the steps, the other flows, the calls that finish, the undo steps that are named, and those that run. */
const WITHOUT_RECORDS = {
  'a flow without inputs that has returned': [[child, ship], { child: { steps: [a] } }, ['a'], 'una', []],
  'each run of a loop over such a flow': [
    [each(child), ship],
    { child: { steps: [a] } },
    ['a', 'a'],
    'una (2 times)',
    [],
  ],
  'a flow with inputs inside one without': [
    [child, ship],
    { child: { steps: [{ flow: 'inner' }] }, inner: { inputs: {}, steps: [a] } },
    ['a'],
    'una',
    [],
  ],
  'an unfinished try': [[a, pay], {}, ['a', 'charge'], 'refund', ['una A']],
  'an unfinished flow step': [
    [{ ...child, compensate: [call('refund')] }],
    { child: { inputs: {}, steps: pay.try } },
    ['charge'],
    'refund',
    [],
  ],
  'only the unfinished runs of a try': [
    [each(pay)],
    {},
    ['charge', 'charge', 'book'],
    'refund',
    ['refund 0'],
  ],
  'no try that has done nothing': [[each(pay)], {}, ['charge', 'book'], undefined, ['refund 0']],
  'no try whose finished steps undo themselves': [
    [{ ...pay, try: [a, ship] }],
    {},
    ['a'],
    undefined,
    ['una A'],
  ],
  'no flow that its step undoes': [
    [{ ...child, compensate: [call('refund')] }, ship],
    { child: { steps: [a] } },
    ['a'],
    undefined,
    ['refund 0'],
  ],
  'no flow that has undone itself': [
    [child, ship],
    { child: { steps: [a, { compensate: 'all' }] } },
    ['a', 'una'],
    undefined,
    [],
  ],
  'no flow that was itself an undo step': [
    [{ ...call('charge'), compensate: [child] }, { compensate: 'all' }, ship],
    { child: { steps: [a] } },
    ['charge', 'a'],
    undefined,
    [],
  ],
};

for (const [name, [steps, flows, finished, named, undone]] of Object.entries(WITHOUT_RECORDS))
  test(`a cancellation names ${name}`, () => {
    const run = started(steps, flows, QUEUED);
    for (const id of finished) run.answer(id, { id: id.toUpperCase() });
    run.mustAdvance(COMPENSATE);
    assert.deepEqual([left(run), doubtful(run), rest(run)], [named, undefined, undone]);
  });

test('a plain cancellation names the work without a record too', () => {
  const run = started([child, pay], { child: { steps: [a] } }).finishCalls('a', 'charge');
  assert.deepEqual(left(run.cancel()).split(', ').sort(), ['refund', 'una']);
});

test('the undo steps of a block are named if its first call is under way, and in doubt if its last one is', () => {
  assert.equal(left(started([pay]).mustAdvance(COMPENSATE)), 'refund');
  const run = started([pay]).finishCalls('charge').mustAdvance(COMPENSATE);
  assert.deepEqual([left(run), doubtful(run)], [undefined, 'refund']);
  assert.deepEqual(rest(run.finishCalls('book')), ['refund 0']);
});

const incidentsOf = (run) => run.ofKind('callIncident').flatMap(({ undo }) => undo?.lostIds.join() ?? []);

test('a block whose last call fails after the cancellation gets its incident then', () => {
  const begun = () => started([pay]).finishCalls('charge').mustAdvance(COMPENSATE);
  const run = begun();
  assert.deepEqual(incidentsOf(run), []);
  const [{ idempotencyKey: key }] = run.snapshot.interruptedCalls;
  run.mustAdvance({ kind: 'callError', key, code: 'NO', message: null, variables: {} });
  assert.deepEqual([incidentsOf(run), run.status], [['refund'], 'terminated']);
  const undone = begun().finishCalls('book').finishCalls('refund');
  assert.deepEqual([undone.effects.filter(({ undo }) => undo), undone.status], [[], 'terminated']);
});

const late = (...steps) => ({ try: steps, 'on-timeout': { id: 'late', after: 'P1D', steps: [] } });
const CLOSED = { child: { steps: [a] } };

/** Each row has the steps, what happens before the cancellation, and the undo steps that it names and that its incident names. */
const INCIDENTS = {
  'a flow without inputs': [[child, ship], (run) => run.answer('a'), 'una', ['una']],
  'an unfinished block': [[pay], (run) => run.answer('charge'), 'refund', ['refund']],
  'no flow that is meant to leave them': [
    [{ ...child, intended: ['UNDO_LEFT_BEHIND'] }, ship],
    (run) => run.answer('a'),
    'una',
    [],
  ],
  'no block that the model has interrupted': [
    [late(pay), ship],
    (run) => run.answer('charge').fire('late'),
    'refund',
    [],
  ],
  'no block that an operator has left': [
    [pay, ship],
    (run) =>
      run
        .answer('charge')
        .mustAdvance({ kind: 'move', moves: [{ from: 'pay', to: 'ship', tokenId: null }], variables: {} }),
    'refund',
    [],
  ],
};

for (const [name, [steps, prepare, named, incidents]] of Object.entries(INCIDENTS))
  test(`a cancellation raises an incident for the undo steps of ${name}`, () => {
    const begun = () => prepare(started(steps, CLOSED, QUEUED));
    const run = begun().mustAdvance(COMPENSATE);
    assert.deepEqual([left(run), incidentsOf(run), run.status], [named, incidents, 'terminated']);
    const abandoned = begun().cancel();
    assert.deepEqual([left(abandoned), incidentsOf(abandoned)], [named, []]);
  });

test('a long loop leaves one entry, also if its runs are stored apart', () => {
  withTinySizes(() => {
    const loop = { 'for-each': 'n', in: '=for i in 1..20 return i', steps: [child, b] };
    const run = started([loop, ship], CLOSED, QUEUED);
    for (let count = 0; count < 20; count += 1) run.answer('a');
    assert.ok(run.snapshot.parts.length > 0);
    for (let count = 0; count < 20; count += 1) run.answer('b', { id: count });
    assert.deepEqual(
      run.snapshot.dropped.map(({ stepIds, count }) => [stepIds, count]),
      [[['una'], 20]],
    );
  });
});

test('an instance without undo steps or called flows stores nothing for them', () => {
  assert.doesNotMatch(JSON.stringify(started([ship]).snapshot), /drop/i);
});

/** Returns what a cancellation names and raises if an earlier release has begun the instance. It has no history to read. */
function namedIfOld({ process, snapshot, calls }) {
  const { knowsDrops: _flag, dropped: _dropped, ...old } = snapshot;
  const { instanceId, deploymentId } = snapshot;
  const context = { instanceId, deploymentId, calls, nowMs: 0, history: () => undefined };
  const { effects } = advance(process, old, COMPENSATE, context);
  assert.ok(!effects.some(({ kind }) => kind === 'callIncident'));
  return [effects[0].detail.undoStepsLeft, effects[0].detail.undoStepsInDoubt];
}

test('an instance of an earlier release doubts only the undo steps that its models can drop', () => {
  const run = started([b, child, ship], CLOSED).finishCalls('b', 'a');
  assert.deepEqual(namedIfOld(run), [undefined, 'una']);
  const open = started([b, child, ship], { child: { inputs: {}, steps: [a] } }).finishCalls('b', 'a');
  assert.deepEqual(namedIfOld(open), [undefined, undefined]);
  const computed = started([{ ...child, flow: '="child"' }, ship], CLOSED).finishCalls('a');
  assert.deepEqual(namedIfOld(computed), [undefined, 'any in the process that child has called']);
  assert.deepEqual([left(computed.mustAdvance(COMPENSATE)), doubtful(computed)], ['una', undefined]);
});

test('the undo steps of the work before an import are in doubt', () => {
  const position = { elementIds: ['ship'] };
  const run = new Run({
    main: { steps: [a, child, ship, undoable('c')] },
    child: { inputs: {}, steps: [b] },
  });
  run.mustAdvance({ ...run.startStimulus({ at: null }), position });
  assert.deepEqual([left(run.mustAdvance(COMPENSATE)), doubtful(run)], [undefined, 'unb, una']);
});

test('so are those of a block that an event has interrupted while its first call was under way', () => {
  const cancelled = (options) =>
    started([late(pay), ship], {}, options)
      .fire('late')
      .cancel();
  assert.deepEqual([doubtful(cancelled({})), doubtful(cancelled(QUEUED))], ['refund', undefined]);
});

const failing = saga(a, b, ship);
const UNDOING = {
  'its own flow': [[failing]],
  'a flow with inputs': [[child], { inputs: {}, steps: [failing] }],
  'a flow without inputs': [[child], { steps: [failing] }],
  'the caller of a finished flow': [[saga(child, ship)], { inputs: {}, steps: [a, b] }],
};

for (const [name, [steps, flow]] of Object.entries(UNDOING))
  test(`an undo step that ${name} has queued keeps its task, and the others follow`, () => {
    const run = started([undoable('first'), ...steps], flow && { child: flow });
    const wait = run.finishCalls('first', 'a', 'b').fail('ship', 'NO').wait('call', 'unb');
    run.mustAdvance(COMPENSATE);
    assert.deepEqual([left(run), run.ofKind('callIncident'), run.allWaits], [undefined, [], [wait]]);
    assert.deepEqual(rest(run), ['unb B', 'una A', 'unfirst FIRST']);
  });

test('the queued undo steps of runs that are stored apart go on', () => {
  withTinySizes(() => {
    const run = started([each(saga(undoable('a', '=n'), ship))], {}, QUEUED);
    run.finishCalls('a', 'a', 'a').fail('ship', 'NO').fail('ship', 'NO');
    assert.equal(run.snapshot.parts.length, 3);
    assert.deepEqual(rest(run.mustAdvance(COMPENSATE)), ['una 1', 'una 2', 'una 3']);
  });
});

test('an undo step that is out of attempts gets an incident, and the others follow', () => {
  const requestOf = () => ({ ...NOT_BEGUN, isTerminal: true });
  const run = started([failing], {}, { requestOf }).finishCalls('a', 'b').fail('ship', 'NO');
  run.mustAdvance(COMPENSATE);
  assert.deepEqual([left(run), run.ofKind('callIncident').length], ['unb', 1]);
  assert.deepEqual(rest(run), ['una A']);
});

test('an end among the undo steps of a cancellation ends only those', () => {
  const ending = { ...b, compensate: [...b.compensate, { end: null }] };
  const run = started([a, ending, ship]).finishCalls('a', 'b');
  assert.deepEqual(rest(run.mustAdvance(COMPENSATE)), ['unb B', 'una A']);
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

test('BPMN names the handler of a call that is under way, and lets a running handler finish', () => {
  const begun = () =>
    new Instance(trip(), { requestOf: () => ({ busyUntilMs: 1, isInDoubt: false }) }).start();
  assert.equal(left(begun().mustAdvance(COMPENSATE)), 'una');
  const run = begun().answer('a').answer('b').answer('c').mustAdvance(COMPENSATE);
  assert.deepEqual([left(run), run.ofKind('callIncident')], [undefined, []]);
  assert.deepEqual(rest(run), ['unc', 'unb', 'una']);
});

test('BPMN names the completed activities of a sub-process that an error has interrupted', () => {
  const sub = bpmn.subProcess('sub', [bpmn.start('in'), ...booked('a'), bpmn.call('b', 'work')]);
  const nodes = [bpmn.start('s'), sub, bpmn.boundary('failed', 'sub', error(null)), bpmn.call('c', 'work')];
  const run = new Instance(processModel('p', nodes, ['s -> sub', 'in -> a -> b', 'failed -> c']));
  assert.equal(left(run.start().answer('a').fail('b', 'NO').mustAdvance(COMPENSATE)), 'una');
});
