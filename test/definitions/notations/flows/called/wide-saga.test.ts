/** A saga does the same whether its runs are parts or not. `Run` also compares each turn with one that has only its own part. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { inbound, START_MS } from '../../../../engine/core/instance.ts';
import { migration, NEXT_ID } from '../../../../engine/core/migration.ts';
import { NO_UNDO_PARTS, withTinySizes } from '../../../../support/tiny-storage.ts';
import { call, Run, saga, undoable } from './package.ts';

const loop = (...steps) => ({ 'for-each': 'item', id: 'items', in: '=list', steps });
const both = (of) => [undoable('a', of), undoable('b')];
const guarded = (steps, ...handler) => ({
  id: 'inner',
  try: steps,
  'on-timeout': { id: 'slow', after: 'PT1M', steps: handler },
});
const callChild = { flow: 'child', id: 'child', input: { item: '=item' } };

/** Each function gives the flows. The next version's undo step reads `of`. */
const SAGAS = {
  'two steps': (of) => ({ main: { steps: [saga(loop(...both(of)), call('last'))] } }),
  'a run that undoes itself': (of) => ({
    main: {
      steps: [saga(loop(guarded(both(of), { compensate: 'all', id: 'own' }), call('c')), call('last'))],
    },
  }),
  'a run that goes on after a timeout': (of) => ({
    main: { steps: [saga(loop(guarded(both(of), call('c'))))] },
  }),
  'a branch that undoes a step of the open runs': (of) => ({
    main: {
      steps: [saga({ parallel: [[loop(...both(of))], [call('c'), { compensate: 'a', id: 'beside' }]] })],
    },
  }),
  'a called flow': (of) => ({
    main: { steps: [saga(loop(callChild, call('d')), call('last'))] },
    child: { inputs: { item: 'number' }, steps: [guarded(both(of), call('c'))] },
  }),
  'a called flow without inputs': (of) => ({
    main: { steps: [saga(loop(callChild))] },
    child: { steps: [saga(...both(of))] },
  }),
};

const withoutPart = (text) => text.replaceAll(/:\d+\.(?=call|in)/g, ':');

/** Lists what can happen next. Results are listed several times, so that stories get far. */
function stimuliOf({ allWaits, snapshot }) {
  const late = snapshot.interruptedCalls ?? [];
  const calls = [
    ...allWaits.filter(({ kind }) => kind === 'call'),
    ...late.filter(({ state }) => state === 'awaited'),
  ];
  return [
    ...calls.flatMap(({ id, channel, idempotencyKey: key }) => [
      ...Array.from({ length: 7 }, () => ({
        kind: 'message',
        channel,
        key,
        aliases: [],
        message: inbound({ id, more: -id }),
      })),
      { kind: 'callError', key, code: 'NO', message: null, variables: {} },
    ]),
    ...allWaits
      .flatMap(({ kind, id }) => (kind === 'timer' ? [id, id] : []))
      .map((waitId) => ({ kind: 'timer', waitId })),
    ...late.map(({ id, timer }) =>
      timer
        ? { kind: 'timer', waitId: timer.id }
        : { kind: 'resolveCall', interruptedCallId: id, undo: { result: { id } } },
    ),
    { kind: 'setVariables', tokenId: null, variables: { a: { id: 0, more: 0 } } },
    { kind: 'retry' },
    { ...migration(), useCurrent: ['a'] },
  ];
}

function told(run, choice, sizes = {}) {
  const stimuli = stimuliOf(run);
  const outcome = withTinySizes(() => run.apply(stimuli[choice % stimuli.length]), sizes);
  if (outcome.kind === 'refused') return outcome.code;
  const textOf = (effect) => JSON.stringify(effect, (key, value) => (key === 'partId' ? undefined : value));
  return outcome.effects.map(textOf).map(withoutPart).sort();
}

for (const [name, flowsOf] of Object.entries(SAGAS))
  test(`parts change no effect of ${name}`, () => {
    let isBusy = true;
    const requestOf = () => ({ busyUntilMs: isBusy ? START_MS + 30_000 : null, isInDoubt: true });
    const run = new Run(flowsOf('=a.id'), { [NEXT_ID]: flowsOf('=a.more') }, { requestOf });
    fc.assert(
      fc.property(fc.array(fc.noBias(fc.nat()), { minLength: 20, maxLength: 20 }), (choices) => {
        const [whole, parted] = [NO_UNDO_PARTS, {}].map((sizes) =>
          withTinySizes(() => run.another().start({ variables: { list: [1, 2, 3] } }), sizes),
        );
        assert.deepEqual([whole.snapshot.parts, parted.snapshot.parts.length], [undefined, 3]);
        for (const choice of choices) {
          isBusy = choice % 97 < 60;
          assert.deepEqual(told(parted, choice), told(whole, choice, NO_UNDO_PARTS));
        }
      }),
      { numRuns: 15, endOnFailure: true },
    );
  });
