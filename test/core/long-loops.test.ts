/** Loops that do not open all their runs at once. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { boundary, call, looped, script, start, userTask } from '../support/model-builder.ts';
import { each, timerMs, type MultiOptions } from '../support/model-parts.ts';
import { processModel } from '../support/process-model.ts';
import { Instance } from './instance.ts';

const numbers = (length: number) => Array.from({ length }, (_, index) => index + 1);

function loopOf(node, options: MultiOptions, ...others) {
  return processModel(
    'p',
    [start('s'), looped(node, each('item in items', options)), userTask('next'), ...others],
    ['s -> t -> next'],
  );
}

const openItems = (instance: Instance) => instance.variablesIn('t').map(({ item }) => item);

describe('a parallel loop with a limit on its open runs', () => {
  const limited = (options: MultiOptions = {}, ...others) =>
    new Instance(loopOf(userTask('t'), { maxActiveRuns: 2, ...options }, ...others)).start({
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
