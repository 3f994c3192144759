/** Loops that do not open all their runs at once. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { defaultCostLimits } from '../../../definitions/feel.ts';
import { external, file } from '../../definitions/vendors/camunda7-file.ts';
import { compileVendor } from '../../definitions/vendors/vendor-file.ts';
import {
  boundary,
  call,
  data,
  exclusive,
  looped,
  script,
  start,
  subProcess,
  task,
  userTask,
} from '../../support/model-builder.ts';
import { each, timerMs, times, type MultiOptions } from '../../support/model-parts.ts';
import { processModel } from '../../support/process-model.ts';
import { Instance } from './instance.ts';

const numbers = (length: number) => Array.from({ length }, (_, index) => index + 1);

function loopOf(node, options: MultiOptions, others = [], flows: readonly string[] = []) {
  return processModel(
    'p',
    [start('s'), looped(node, each('item in items', options)), userTask('next'), ...others],
    ['s -> t -> next', ...flows],
  );
}

const openItems = (instance: Instance) => instance.variablesIn('t').map(({ item }) => item);

describe('a parallel loop with a limit on its open runs', () => {
  const limited = (options: MultiOptions = {}, ...others) =>
    new Instance(loopOf(userTask('t'), { maxActiveRuns: 2, ...options }, others)).start({
      variables: { items: numbers(5) },
    });

  test('opens the next run when any run ends, and collects in the order of the list', () => {
    const instance = limited({ output: 'x -> results' });
    assert.deepEqual(openItems(instance), [1, 2]);
    assert.deepEqual(openItems(instance.complete('t', { x: 'b' }, 1)), [1, 3]);
    assert.deepEqual(openItems(instance.complete('t', { x: 'c' }, 1)), [1, 4]);
    assert.deepEqual(openItems(instance.complete('t', { x: 'a' })), [4, 5]);
    assert.deepEqual(openItems(instance.complete('t', { x: 'e' }, 1)), [4]);
    instance.complete('t', { x: 'd' });
    assert.deepEqual(instance.active, ['next']);
    assert.deepEqual(instance.variables['results'], ['a', 'b', 'c', 'd', 'e']);
  });

  test('collects in the order of the list when earlier outputs are in chunks', () => {
    const process = loopOf(userTask('t'), { maxActiveRuns: 2, output: 'x -> results' });
    const instance = new Instance(process).start({ variables: { items: numbers(60) } });
    for (const x of numbers(60).slice(1)) instance.complete('t', { x }, 1);
    assert.deepEqual(instance.complete('t', { x: 1 }).variables['results'], numbers(60));
  });

  test('opens no more runs once its completion condition holds', () => {
    const instance = limited({ output: 'x -> results', until: 'x = "found"' });
    instance.complete('t', { x: 'no' }).complete('t', { x: 'found' });
    assert.deepEqual(instance.active, ['next']);
    assert.deepEqual(instance.variables['results'], ['no', 'found', null, null, null]);
  });

  test('opens no more runs once it is interrupted', () => {
    const instance = limited({ output: 'x -> results' }, boundary('late', 't', timerMs(1000)));
    assert.equal(instance.complete('t').fire('late').status, 'completed');
  });

  test('opens the next run in place of one that an operator cancels', () => {
    const instance = limited({ maxActiveRuns: 1 });
    const { tokenId } = instance.wait('user-task', 't');
    const instructions = [{ action: 'cancel', elementId: 't', tokenId }] as const;
    instance.mustAdvance({ kind: 'modify', callId: 0, instructions, variables: {} });
    assert.deepEqual(openItems(instance), [2]);
  });

  test('needs no turn of its own for runs that do not wait', () => {
    const process = loopOf(script('t', '{sum: sum + item}'), { maxActiveRuns: 3 });
    const instance = new Instance(process).start({ variables: { items: numbers(10), sum: 0 } });
    assert.deepEqual([instance.active, instance.variables['sum']], [['next'], 55]);
  });

  test('begins over a list whose runs one turn could not open', () => {
    const process = loopOf(call('t', 'jobs', { params: { item: 'item' } }), { maxActiveRuns: 5 });
    const instance = new Instance(process).start({ variables: { items: numbers(50_000) } });
    assert.deepEqual([instance.status, instance.sends.length], ['running', 5]);
  });
});

describe('a loop that one turn cannot hold', () => {
  // A fiftieth of the usual budget makes a few hundred runs too many.
  const costLimits = { ...defaultCostLimits, turnUnits: 240_000 };
  const begin = (process, variables) => new Instance(process, { costLimits }).start({ variables });
  const work = call('t', 'jobs', { params: { item: 'item' } });
  const sentItems = (instance: Instance) => instance.sends.map(({ body }) => body.item);
  const pauses = (instance: Instance) => instance.allWaits.filter(({ purpose }) => purpose === 'loop');

  /** Fires the timers of the loops, and counts the turns. */
  function finishOpening(instance: Instance): number {
    let turnCount = 1;
    for (let [wait] = pauses(instance); wait !== undefined; [wait] = pauses(instance), turnCount += 1)
      instance.mustAdvance({ kind: 'timer', waitId: wait.id });
    assert.equal(instance.failureCode, null);
    return turnCount;
  }

  for (const [what, length] of [
    ['run', 350],
    ['even open', 500],
  ] as const) {
    test(`begins each run once and in order, if the turn cannot ${what} them all`, () => {
      const variables = { items: numbers(length) };
      const instance = begin(loopOf(work, {}), variables);
      assert.ok(finishOpening(instance) > 2);
      assert.deepEqual(sentItems(instance), numbers(length));
    });
  }

  test('is still one turn if it fits', () => {
    assert.equal(begin(loopOf(work, {}), { items: numbers(120) }).sends.length, 120);
  });

  for (const options of [{}, { isSequential: true }, { maxActiveRuns: 3 }]) {
    test(`collects from runs that do not wait, with ${JSON.stringify(options)}`, () => {
      const process = loopOf(script('t', 'item * 2', 'x'), { output: 'x -> results', ...options });
      const instance = begin(process, { items: numbers(700) });
      assert.ok(finishOpening(instance) > 2);
      assert.deepEqual(
        instance.variables['results'],
        numbers(700).map((item) => item * 2),
      );
    });
  }

  test('takes results between its turns, and does not end while runs have yet to begin', () => {
    const instance = begin(loopOf(work, {}), { items: numbers(350) });
    while (instance.waits.includes('call:t')) instance.answer('t');
    assert.deepEqual([instance.status, instance.waits], ['running', ['timer:t']]);
  });

  test('begins no more runs once its completion condition holds, or it is interrupted', () => {
    const process = loopOf(work, { until: 'item = 1' }, [boundary('late', 't', timerMs(1000))]);
    const variables = { items: numbers(350) };
    assert.deepEqual(begin(process, variables).answer('t').waits, ['user-task:next']);
    assert.equal(begin(process, variables).fire('late').status, 'completed');
  });

  test('spreads loops inside a loop', () => {
    const inner = subProcess('t', [
      start('s2'),
      looped(call('c', 'jobs', { params: { item: 'item * 100 + loopCounter' } }), times('20')),
    ]);
    const instance = begin(loopOf(inner, {}, [], ['s2 -> c']), { items: numbers(20) });
    finishOpening(instance);
    assert.equal(new Set(sentItems(instance)).size, 400);
  });

  test('spreads a loop of Camunda 7', () => {
    const loop =
      '<bpmn:multiInstanceLoopCharacteristics camunda:collection="items" camunda:elementVariable="item"/>';
    const text = file(external('n').replace('</bpmn:serviceTask>', `${loop}</bpmn:serviceTask>`));
    const instance = begin(compileVendor(text).processes[0], { items: numbers(500) });
    assert.ok(finishOpening(instance) > 2);
    assert.deepEqual(
      instance.variablesIn('n').map(({ item }) => item),
      numbers(500),
    );
  });

  test('fails rather than lose a transient variable', () => {
    const nodes = [start('s'), looped(work, each('item in items'))];
    const process = processModel('p', nodes, ['s -> t'], { variables: ['~key'] });
    assert.equal(begin(process, { items: numbers(500), key: 'k' }).failureCode, 'SUTRA.CORE.COST_LIMIT');
  });

  test('does not hide an endless cycle around a short loop, or inside a run', () => {
    const cycle = (node) => [start('s2'), exclusive('merge'), node];
    const flows = ['s2 -> merge -> x', 'x -> merge if true'];
    const short = looped(task('x'), times('10'));
    for (const process of [
      processModel('p', cycle(short), flows),
      loopOf(subProcess('t', cycle(short)), {}, [], flows),
      loopOf(subProcess('t', cycle(data('x', ['n = 1']))), {}, [], flows),
    ])
      assert.equal(begin(process, { items: [1, 2] }).failureCode, 'SUTRA.CORE.COST_LIMIT');
  });
});
