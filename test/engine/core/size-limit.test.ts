/** The limit on an instance's data: which turns are refused, which fail the instance, and how it is repaired. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, catchEvent, data, end, looped, start, userTask } from '../../support/model-builder.ts';
import { each, timerMs } from '../../support/model-parts.ts';
import { processModel } from '../../support/process-model.ts';
import { Instance } from './instance.ts';

const TOO_LARGE = 'SUTRA.CORE.INSTANCE_TOO_LARGE';
const limited = { maxInstanceBytes: 1_000_000 };
const text = (length: number) => 'x'.repeat(length);
const setting = (variables) => ({ kind: 'setVariables', tokenId: null, variables });

const waiting = processModel(
  'p',
  [start('s'), userTask('one'), userTask('two'), end('e')],
  ['s -> one -> two -> e'],
);

test('Z1: a start, a write or a completion that exceeds the limit is refused', () => {
  const instance = new Instance(waiting, limited);
  assert.equal(instance.refusalOf(instance.startStimulus({ variables: { a: text(1_000_000) } })), TOO_LARGE);
  instance.start({ variables: { a: text(600_000) } });
  assert.equal(instance.refusalOf(setting({ b: text(600_000) })), TOO_LARGE);
  const { tokenId } = instance.wait('user-task', 'one');
  assert.equal(
    instance.refusalOf({ kind: 'completeUserTask', tokenId, variables: { b: text(600_000) } }),
    TOO_LARGE,
  );
  assert.deepEqual(Object.keys(instance.set({ a: null, b: text(600_000) }).variables), ['a', 'b']);
});

test('objects and keys count by their memory, not by their text', () => {
  const instance = new Instance(waiting, limited).start();
  assert.equal(instance.refusalOf(setting({ a: Array.from({ length: 20_000 }, () => ({})) })), TOO_LARGE);
  assert.equal(instance.refusalOf(setting({ a: { [text(1_000_000)]: 1 } })), TOO_LARGE);
});

test("Z2: a worker's result over the limit is kept, and the instance goes on after a repair", () => {
  const process = processModel(
    'p',
    [start('s'), call('c', 'jobs', { output: 'result' }), end('e')],
    ['s -> c -> e'],
  );
  const instance = new Instance(process, limited)
    .start({ variables: { a: text(600_000) } })
    .answer('c', text(600_000));
  assert.equal(instance.failureCode, TOO_LARGE);
  instance.set({ a: null }).retry();
  assert.equal(instance.status, 'completed');
  assert.equal(instance.variables['result'], text(600_000));
});

test('Z2: a timer is taken, and the copies that would follow it are not made', () => {
  const nodes = [start('s'), catchEvent('t', timerMs(1)), data('copy', ['b = a']), end('e')];
  const instance = new Instance(processModel('p', nodes, ['s -> t -> copy -> e']), limited);
  instance.start({ variables: { a: text(600_000) } }).fire('t');
  assert.equal(instance.failureCode, TOO_LARGE);
  assert.deepEqual([instance.waits, Object.keys(instance.variables)], [[], ['a']]);
  assert.equal(instance.refusalOf({ kind: 'retry' }), TOO_LARGE);
  assert.equal(instance.set({ a: 'short' }).retry().status, 'completed');
});

test('the outputs of parallel runs add up, although each turn sees only one of them', () => {
  const loop = each('items', { output: 'result -> results' });
  const nodes = [start('s'), looped(call('c', 'jobs', { output: 'result' }), loop), end('e')];
  const instance = new Instance(processModel('p', nodes, ['s -> c -> e']), limited);
  instance.start({ variables: { items: [1, 2, 3, 4, 5] } });
  assert.equal(instance.answer('c', text(400_000)).answer('c', text(400_000)).status, 'running');
  assert.equal(instance.answer('c', text(400_000)).failureCode, TOO_LARGE);
});

test('Z3: an instance that was stored over the limit runs to its end, and takes no large write', () => {
  const { snapshot } = new Instance(waiting).start({ variables: { a: text(3_000_000) } });
  const instance = Instance.at(waiting, snapshot, limited);
  assert.equal(instance.refusalOf(setting({ b: text(100_000) })), TOO_LARGE);
  assert.equal(instance.complete('one', { isApproved: true }).complete('two').status, 'completed');
});
