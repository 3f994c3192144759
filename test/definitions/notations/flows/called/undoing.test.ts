/** The steps of a flow with `inputs` are undone as if they stood in its caller. `program.test.ts` tries random flows. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { lintFiles } from '../../../../../definitions/package/report/lint.ts';
import { instanceSize } from '../../../../../engine/core/data/instance-size.ts';
import { calledIn } from '../../../../../engine/core/state/called-instance.ts';
import { accept } from '../../../../support/accept.ts';
import { call, errorsOf, filesOf, Run, saga, undoable } from './package.ts';

const fail = { fail: 'BROKEN' };
const flowOf = (...steps) => ({ inputs: {}, steps });
const part = { flow: 'part', id: 'part' };
const two = [undoable('a'), undoable('b')];
const unwhole = [{ call: 'work', id: 'unwhole', input: { of: '=b.id' } }];

describe('steps in the caller, and the same steps two flows deep, are undone alike', () => {
  for (const [name, block, around, play, expected] of [
    [
      'after they have finished',
      two,
      (steps) => [saga(undoable('x'), ...steps, fail)],
      (run) => run,
      ['unb B', 'una A', 'unx X'],
    ],
    [
      'after one has failed',
      two,
      (steps) => [saga(...steps)],
      (run) => run.finishCalls('a').fail('b', 'NO'),
      ['una A'],
    ],
    [
      'after an interruption and a late success',
      two,
      (steps) => [saga(...steps)],
      (run) => run.finishCalls('a').fire('late').finishCalls('b'),
      ['unb B', 'una A'],
    ],
    [
      'in turn with the steps of another branch',
      two,
      (steps) => [saga({ parallel: [steps, [undoable('x')]] }, fail)],
      (run) => run.finishCalls('a', 'x', 'b'),
      ['unb B', 'unx X', 'una A'],
    ],
    [
      'by another branch, while they still run',
      two,
      (steps) => [{ parallel: [steps, [call('x'), { compensate: 'all' }]] }],
      (run) => run.finishCalls('a', 'x'),
      ['una A'],
    ],
    [
      'by a handler beside them',
      two,
      (steps) => [
        {
          try: steps,
          'on-timeout': { id: 'late', after: 'P1D', continue: true, steps: [{ compensate: 'all' }] },
        },
      ],
      (run) => run.finishCalls('a').fire('late'),
      ['una A'],
    ],
    [
      'by the id of a block around them',
      two,
      (steps) => [undoable('x'), { try: steps }, { compensate: 'try' }],
      (run) => run,
      ['unb B', 'una A'],
    ],
    [
      'by a block of a handler, and nothing else with them',
      two,
      (steps) => [
        {
          id: 'outer',
          try: [undoable('x'), fail],
          'on-error': { steps: [{ try: [...steps, { compensate: 'all' }] }] },
        },
      ],
      (run) => run,
      ['unb B', 'una A'],
    ],
    [
      'once, if the undoing is interrupted and begins again',
      two,
      (steps) => [saga(...steps, { compensate: 'all', id: 'first' })],
      (run) => run.finishCalls('a', 'b').fire('late'),
      ['unb B', 'una A'],
    ],
    [
      'at the end, if they lose a race and succeed',
      two,
      (steps) => [{ parallel: { any: [steps, [call('x')]] } }],
      (run) => run.finishCalls('a', 'x', 'b'),
      ['unb B'],
    ],
    [
      'by the undo steps of a finished try instead',
      two,
      (steps) => [saga({ try: steps, compensate: unwhole }, fail)],
      (run) => run,
      ['unwhole B'],
    ],
    [
      'by the undo steps of a try whose last call succeeds late',
      [call('a'), call('b')],
      (steps) => [saga({ try: steps, compensate: unwhole })],
      (run) => run.finishCalls('a').fire('late').finishCalls('b'),
      ['unwhole B'],
    ],
  ])
    test(name, () => {
      const inline = play(new Run({ main: { steps: around(block) } }).start());
      const split = play(
        new Run({
          main: { steps: around([{ ...part, output: 'b' }]) },
          part: { ...flowOf({ flow: 'inner', output: { got: '=b' } }), result: { id: '=got.id' } },
          inner: { inputs: {}, steps: block },
        }).start(),
      );
      assert.deepEqual([inline.undone(), split.undone()], [expected, expected]);
      const callsOf = ({ sends }) =>
        sends.map(({ elementId, isGuarded }) => `${elementId} ${isGuarded}`).sort();
      assert.deepEqual(callsOf(split), callsOf(inline));
    });
});

test('an id names a step of the caller, and never one of the called flow', () => {
  const main = {
    steps: [undoable('a', '="own"'), part, { compensate: 'a' }, call('unnext'), { compensate: 'part' }],
  };
  assert.deepEqual(new Run({ main, part: flowOf(...two) }).start().undone(), [
    'una own',
    'unnext 0',
    'unb B',
    'una A',
  ]);
  assert.match(errorsOf({ main, part: { steps: two } }), /"part", which has nothing to undo/);
});

test('an end among the undo steps of a finished flow leaves no other step owing', () => {
  const ending = { ...call('b'), compensate: ['end'] };
  assert.deepEqual(
    new Run({ main: { steps: [saga(part, fail)] }, part: flowOf(undoable('a'), ending) }).start().undone(),
    ['una A'],
  );
});

test('an undo step that sends all variables sees an input as it was, although a merged result has replaced it', () => {
  const steps = [
    { ...call('a'), compensate: [{ call: 'work', id: 'una' }] },
    { call: 'work', id: 'b', merge: true },
  ];
  const run = new Run({
    main: { steps: [saga({ ...part, input: { of: 1 } }, fail)] },
    part: { inputs: { of: 'number' }, steps },
  });
  assert.deepEqual(run.start().finishCalls('a').answer('b', { of: 2 }).undone(), ['una 1']);
});

test('a failed undo step of a finished flow can be corrected, and a deadline names the steps that it leaves', () => {
  const deadline = { try: [part, { compensate: 'all' }], 'on-timeout': { id: 'late', after: 'P1D' } };
  const stuck = () =>
    new Run({ main: { steps: [deadline] }, part: flowOf(...two) })
      .start()
      .finishCalls('a', 'b')
      .fail('unb', 'NO');
  assert.deepEqual(
    stuck()
      .set({ b: { id: 'C' } }, 'unb')
      .retry()
      .undone(),
    ['unb B', 'unb C', 'una A'],
  );
  const [incident] = stuck().fire('late').ofKind('callIncident');
  assert.deepEqual([incident.call.elementId, incident.undo.lostIds], ['unb', ['una']]);
});

test('a flow of another package is undone, and its deployment stays loaded until then', () => {
  const run = new Run(
    { main: { steps: [saga({ flow: '="part"' }, call('x'))] } },
    { other: { part: flowOf(...two) } },
  );
  assert.deepEqual(calledIn(run.start().finishCalls('a', 'b').snapshot), ['other']);
  assert.deepEqual(run.fail('x', 'NO').undone(), ['unb B', 'una A']);
  assert.deepEqual(calledIn(run.snapshot), []);
});

const loopOf = (count, of) => ({
  main: {
    steps: [
      saga(
        {
          'for-each': 'n',
          in: `=for n in 1..${count} return n`,
          'one-by-one': true,
          steps: [{ ...part, input: { n: '=n', order: '=order' } }],
        },
        call('x'),
      ),
    ],
  },
  part: { inputs: { n: 'number', order: 'context' }, steps: [undoable('a', of)] },
});
const order = { id: 100, text: 'x'.repeat(20_000) };

test('each run of a long loop is undone, and keeps no copy of a large input', () => {
  const run = new Run(loopOf(40, '=order.id + n'))
    .start({ variables: { order } })
    .finishCalls(...Array(40).fill('a'));
  assert.ok(instanceSize(run.snapshot) < 10 * order.text.length);
  assert.deepEqual(
    run.fail('x', 'NO').undone(),
    Array.from({ length: 40 }, (_, index) => `una ${140 - index}`),
  );
});

describe('a migration', () => {
  const main = { steps: [saga(part, call('x'))] };
  const migration = (elements = {}) => ({
    kind: 'migrate',
    deploymentId: 'next',
    elements,
    accepted: accept,
  });
  const finished = (next) =>
    new Run({ main, part: flowOf(...two) }, { next: { main, ...next } }).start().finishCalls('a', 'b');

  test('gives a finished flow the new undo steps and their data, also while it is being undone', () => {
    const next = { part: flowOf(undoable('a', '=string(a) + "!"'), undoable('b')) };
    for (const run of [
      finished(next).mustAdvance(migration()).fail('x', 'NO'),
      finished(next).fail('x', 'NO').mustAdvance(migration()),
    ])
      assert.deepEqual(run.undone(), ['unb B', 'una {id: "A"}!']);
  });

  test('maps the ids inside a finished flow, and is refused without that', () => {
    const run = finished({ part: flowOf(undoable('c', '=1'), undoable('b')) });
    assert.match(run.apply(migration()).message, /a-try is not in the new model/);
    run.mustAdvance(migration({ 'a-try': 'c-try', 'a-try-undo': 'c-try-undo' }));
    assert.deepEqual(run.fail('x', 'NO').undone(), ['unb B', 'unc 1']);
  });

  test('is refused if the finished flow is gone', () => {
    assert.match(finished({}).apply(migration()).message, /no process part, which has left steps to undo/);
  });

  test('is refused if a new undo step reads what a flow in a loop has not kept', () => {
    for (const of of ['=order.text', '=a.id']) {
      const run = new Run(loopOf(2, '=order.id'), { next: loopOf(2, of) })
        .start({ variables: { order } })
        .finishCalls('a', 'a');
      assert.match(run.apply(migration()).message, new RegExp(`reads ${of.slice(1)}, which was not kept`));
    }
  });

  test('is refused until a running flow has what its new inputs and result need', () => {
    for (const signature of [{ inputs: { limit: 'number' } }, { result: { limit: '=limit' } }]) {
      const run = new Run(
        { main: flowOf(call('x')) },
        { next: { main: { ...flowOf(call('x')), ...signature } } },
      ).start();
      assert.match(run.apply(migration()).message, /limit, which the instance lacks/);
      run.set({ limit: 1 }).mustAdvance(migration());
    }
  });
});

test('lint calls the undo steps of a called flow idle only if no caller asks for them', () => {
  const codesOf = (...steps) =>
    lintFiles(filesOf({ main: { steps }, part: flowOf(undoable('a')) }))
      .map(({ code }) => code)
      .filter((code) => code.includes('COMPENSATION'));
  assert.deepEqual(codesOf(saga(part, call('x'))), []);
  assert.deepEqual(codesOf(part), ['SUTRA.LINT.COMPENSATION_NEVER_RUNS']);
});

describe('rethrow', () => {
  const passing = (...steps) => ({ try: two, 'on-error': { steps } });
  const catching = (step) => ({
    id: 'outer',
    try: [step],
    'on-error': {
      'code-variable': 'code',
      'message-variable': 'text',
      steps: [{ compensate: 'all', id: 'rest' }],
    },
  });

  test('gives the caller the code, the message and the variables, whatever the handler has caught since', () => {
    const other = { id: 'other', try: [fail], 'on-error': {} };
    const handler = [
      { compensate: 'all' },
      { parallel: [[other], [call('x')]] },
      { id: 'last', try: ['rethrow'] },
    ];
    const run = new Run({ main: { steps: [catching(part)] }, part: flowOf(passing(...handler)) });
    assert.deepEqual(run.start().finishCalls('a').fail('b', 'NO', { why: 7 }).undone(), ['una A']);
    assert.deepEqual(run.variables, { why: 7, code: 'NO', text: 'NO was reported' });
  });

  test('fails the instance as the first error would have, if nothing catches it', () => {
    const run = new Run({
      main: { steps: [{ ...passing('rethrow'), try: [{ ...call('a'), timeout: 'P1D' }] }] },
    });
    assert.equal(run.start().fire('a').failureCode, 'SUTRA.CALL.TIMEOUT');
  });

  test('raises an incident on a path that was moved into the handler', () => {
    const run = new Run({ main: { steps: [call('x'), passing('rethrow')] } }).start();
    run.mustAdvance({ kind: 'move', moves: [{ from: 'x', tokenId: null, to: 'rethrow' }], variables: {} });
    assert.equal(run.failureCode, 'SUTRA.CORE.NOTHING_TO_RETHROW');
  });

  test('is refused where no error has been caught', () => {
    const timed = { try: two, 'on-timeout': { after: 'P1D', steps: ['rethrow'] } };
    for (const step of ['rethrow', timed, passing({ ...call('x'), compensate: ['rethrow'] })])
      assert.match(errorsOf({ main: { steps: [step] } }), /rethrow must stand in the steps of an on-error/);
  });
});
