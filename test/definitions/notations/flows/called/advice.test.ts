/** Lint names the places where a called flow or an undo step does not do what it seems to. Each remedy is applied. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../../../definitions/package/report/lint.ts';
import { inbound } from '../../../../engine/core/instance.ts';
import { call, errorsOf, filesOf, Run } from './package.ts';

const part = { flow: 'part', id: 'part' };
const undoAll = { compensate: 'all' };
const calling = (steps, inner) => ({ main: { steps }, part: { inputs: {}, steps: inner } });

function placesOf(name, flows) {
  assert.equal(errorsOf(flows), '');
  return lintFiles(filesOf(flows))
    .filter(({ code, isAdvice }) => code === `SUTRA.LINT.${name}` && isAdvice)
    .map(({ place }) => place.elementId);
}

const reminded = (step, ...steps) => ({
  try: [step],
  'on-timeout': { id: 'soon', after: 'PT1H', continue: true, steps },
});

test('a result that a handler may set after its flow has returned', () => {
  const tried = reminded(call('a'), call('b'));
  const flowsOf = (step) => ({
    main: { steps: [{ ...part, output: 'got' }, call('unseen', '=got.id')] },
    part: { inputs: {}, result: { id: '=if b = null then null else b.id' }, steps: [step] },
  });
  for (const [flows, places, seen] of [
    [flowsOf(tried), ['b'], 'unseen null'],
    [flowsOf({ try: [tried], id: 'whole' }), [], 'unseen B'],
  ]) {
    assert.deepEqual(placesOf('RESULT_SET_LATE', flows), places);
    assert.deepEqual(new Run(flows).start().fire('soon').finishCalls('a').undone(), [seen]);
  }
});

test('an undo step that changes a copy of a variable of a running flow', () => {
  const counted = (id) => ({
    ...call(id),
    compensate: [{ set: { total: '=total + 1' }, id: `add-${id}` }, call(`un${id}`, '=total')],
  });
  const steps = [{ set: { total: 0 } }, counted('a'), counted('b')];
  for (const beside of [
    reminded(part, undoAll),
    { parallel: [[part], [call('x'), undoAll]] },
    { parallel: [[part], [call('x'), { try: [{ compensate: 'part' }] }]] },
  ]) {
    assert.deepEqual(placesOf('UNDO_ON_COPY', calling([beside], steps)), ['add-a', 'add-b']);
    assert.deepEqual(
      placesOf('UNDO_ON_COPY', calling([beside], [{ ...call('a'), compensate: [call('una')] }])),
      [],
    );
  }
  const afterwards = calling([{ parallel: [[part], [call('x')]] }, undoAll], steps);
  assert.deepEqual(placesOf('UNDO_ON_COPY', afterwards), []);
  assert.deepEqual(new Run(afterwards).start().undone(), ['unb 1', 'una 2']);
});

test('an undo step that would send what a later result has overwritten', () => {
  const merge = { call: 'work', id: 'b', merge: true };
  const undone = (input) => ({ ...call('a'), compensate: [{ call: 'work', id: 'una', input }] });
  const flowOf = (...steps) => ({
    main: { steps: [{ start: 'in' }, { set: { of: 1 } }, ...steps, undoAll] },
  });
  const places = (flows) => placesOf('UNDO_DATA_OVERWRITTEN', flows);
  assert.deepEqual(places(flowOf(undone(), merge)), ['una']);
  assert.deepEqual(places(flowOf(merge, undone())), []);
  assert.deepEqual(places(calling([part, undoAll], [undone(), merge])), []);
  assert.deepEqual(places(calling([part, undoAll], [{ ...merge, id: 'first' }, undone(), merge])), ['una']);
  const remedied = flowOf(undone({ of: '=of' }), merge);
  assert.deepEqual(places(remedied), []);
  const run = new Run(remedied).start({ message: inbound({}) });
  assert.deepEqual(run.finishCalls('a').answer('b', { of: 2 }).undone(), ['una 1']);
});
