/** In a random flow, a cancellation runs or names exactly the undo steps of the work that has been done and not undone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { NOT_BEGUN } from '../../../engine/core/state/interrupted-call.ts';
import { call, Run } from '../../definitions/notations/flows/called/package.ts';
import { withTinySizes } from '../../support/tiny-storage.ts';

const { shape } = fc.letrec((tie) => ({
  shape: fc.oneof(
    { maxDepth: 4, depthSize: 'large' },
    fc.record({ kind: fc.constant('call'), undoes: fc.boolean() }),
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constantFrom('block', 'guard', 'loop', 'open', 'closed'),
        undoes: fc.boolean(),
        inner: fc.array(tie('shape'), { minLength: 1, maxLength: 3 }),
      }),
    },
  ),
}));

function numbered({ kind, undoes, inner = [] }, id) {
  const hasUndo = kind === 'block' || (undoes && kind !== 'guard' && kind !== 'loop');
  return { kind, id, hasUndo, inner: inner.map((each, index) => numbered(each, `${id}x${index}`)) };
}

function stepOf({ kind, id, hasUndo, inner }, flows) {
  const steps = inner.map((each) => stepOf(each, flows));
  const undo = hasUndo ? { compensate: [call(`un${id}`)] } : {};
  if (kind === 'call') return { ...call(id), ...undo };
  if (kind === 'block') return { id, try: steps, ...undo };
  if (kind === 'guard') return { id, try: steps, 'on-timeout': { id: `late${id}`, after: 'P1D', steps: [] } };
  if (kind === 'loop') return { id, 'for-each': `item${id}`, in: '=[1, 2]', steps };
  flows[id] = kind === 'open' ? { inputs: {}, steps } : { steps };
  return { id, flow: id, ...undo };
}

/**
 * Plays the nodes, with all runs of a loop in step. Returns the undo steps that are owed, whether a step without any has had an
 * effect, and what has stopped them: `cancel`, or the id of a guard.
 */
function play(run, nodes, moves, runCount, guardId) {
  const result = { owed: [], hasBareEffect: false, stop: null };
  for (const node of nodes) {
    const { kind, id, hasUndo } = node;
    const inside =
      kind === 'call'
        ? playCall(run, id, moves, runCount, guardId)
        : play(run, node.inner, moves, runCount * (kind === 'loop' ? 2 : 1), kind === 'guard' ? id : guardId);
    // A handler replaces those inside it once its activity has finished.
    if (!hasUndo || inside.stop !== null) result.owed.push(...inside.owed);
    if (hasUndo && (inside.stop === null || inside.hasBareEffect))
      result.owed.push(...Array(runCount).fill(`un${id}`));
    result.hasBareEffect ||= inside.hasBareEffect && !hasUndo;
    if (inside.stop !== null && inside.stop !== id) return { ...result, stop: inside.stop };
  }
  return result;
}

function playCall(run, id, moves, runCount, guardId) {
  const move = moves.shift();
  if (move === undefined) return { owed: [], hasBareEffect: false, stop: 'cancel' };
  if (move === 'timeout' && guardId !== null) {
    while (run.waits.includes(`timer:late${guardId}`)) run.fire(`late${guardId}`);
    return { owed: [], hasBareEffect: false, stop: guardId };
  }
  for (let count = 0; count < runCount; count += 1) run.answer(id);
  return { owed: [], hasBareEffect: true, stop: null };
}

function check(shapes, moves, compensates) {
  const nodes = shapes.map((each, index) => numbered(each, `s${index}`));
  const flows = {};
  const steps = [...nodes.map((node) => stepOf(node, flows)), call('last')];
  const run = new Run({ main: { steps }, ...flows }, {}, { requestOf: () => NOT_BEGUN }).start();
  const { owed } = play(run, nodes, [...moves], 1, null);
  run.mustAdvance({ kind: 'cancel', reason: 'test', compensates });
  const { undoStepsLeft = '', undoStepsInDoubt } = run.ofKind('history')[0].detail;
  const named = [...undoStepsLeft.matchAll(/(un\w+)(?: \((\d+) times\))?/g)].flatMap(([, id, times = 1]) =>
    Array(Number(times)).fill(id),
  );
  while (run.status === 'running') run.answer(run.allWaits.find(({ kind }) => kind === 'call').elementId);
  const undone = run.sends.map(({ elementId }) => elementId).filter((id) => id.startsWith('un'));
  assert.deepEqual([[...named, ...undone].sort(), undoStepsInDoubt], [owed.sort(), undefined]);
}

test('a cancellation runs or names each undo step that is owed, and no other', () => {
  const shapes = fc.array(shape, { minLength: 1, maxLength: 2 });
  const moves = fc.array(fc.constantFrom('answer', 'answer', 'answer', 'timeout'), {
    maxLength: 12,
    size: 'max',
  });
  fc.assert(
    fc.property(shapes, moves, fc.boolean(), fc.boolean(), (given, picks, compensates, isTiny) => {
      if (isTiny) withTinySizes(() => check(given, picks, compensates));
      else check(given, picks, compensates);
    }),
    { numRuns: 150, seed: 1 },
  );
});
