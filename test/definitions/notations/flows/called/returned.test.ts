/** A flow returns while its handler with `continue: true` still runs. `law.test.ts` compares such flows with their inline forms. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accept } from '../../../../support/accept.ts';
import { call, Run, saga, undoable } from './package.ts';

const step = { flow: 'part', id: 'part', output: 'got' };
const partWith = (steps, id = '=a.id') => ({
  inputs: {},
  result: { id },
  steps: [{ try: [undoable('a')], 'on-timeout': { id: 'soon', after: 'PT1H', continue: true, steps } }],
});
const flows = {
  main: { steps: [saga(step, undoable('x', '=got.id'), call('y'))] },
  part: partWith([call('b')]),
};
const returned = (own = flows, others = {}) => new Run(own, others).start().fire('soon').finishCalls('a');
const callsOf = ({ waits }) => waits.filter((wait) => wait.startsWith('call:')).sort();

test('the caller goes on once, and its block waits for the handler', () => {
  const run = returned();
  assert.deepEqual(callsOf(run), ['call:b', 'call:x']);
  assert.equal(run.finishCalls('x', 'y').status, 'running');
  assert.equal(run.finishCalls('b').status, 'completed');
  assert.equal(run.history('completed').filter((id) => id === 'part').length, 1);
});

test('the block catches an error of the handler, and undoes the flow in its turn', () => {
  const run = returned().finishCalls('x').fail('b', 'NO');
  assert.deepEqual(run.undone(), ['unx A', 'una A']);
  assert.ok(!run.history('interrupted').includes('part'));
});

test('compensate reaches the steps of the flow while its handler runs, and only once', () => {
  for (const compensate of ['all', 'part']) {
    const main = { steps: [step, { compensate }, call('x'), { compensate, id: 'again' }] };
    const run = returned({ ...flows, main });
    assert.deepEqual(callsOf(run), ['call:b', 'call:una']);
    assert.deepEqual(run.undone(), ['una A']);
  }
});

test('an end in the handler leaves the caller running', () => {
  const run = returned({ ...flows, part: partWith([call('b'), { end: 'enough' }]) });
  assert.deepEqual(callsOf(run.finishCalls('b')), ['call:x']);
});

test('a late result of the handler does not give the result of the flow again', () => {
  const steps = [step, { set: { got: '={id: "changed"}' }, id: 'change' }];
  const main = { steps: [saga({ id: 'whole', try: steps, compensate: [call('unwhole', '=got.id')] })] };
  const part = partWith([call('b')]);
  part.steps[0].try = [call('a')];
  assert.deepEqual(returned({ main, part }).fire('late').finishCalls('b').undone(), ['unwhole changed']);
});

test('a migration keeps the handler, and does not repeat the steps after the call', () => {
  const run = returned(flows, { next: flows }).mustAdvance({
    kind: 'migrate',
    accepted: accept,
    deploymentId: 'next',
    elements: {},
  });
  assert.deepEqual(callsOf(run.finishCalls('x', 'b')), ['call:y']);
  assert.deepEqual(run.fail('y', 'NO').undone(), ['unx A', 'una A']);
});

test('an operator cannot move the call a second time, but can cancel the instance', () => {
  const run = returned();
  const move = { kind: 'move', moves: [{ from: 'part', to: 'y', tokenId: null }], variables: {} };
  assert.equal(run.refusalOf(move), 'SUTRA.CORE.MOVE_TOKEN_MISSING');
  assert.deepEqual(run.cancel().waits, []);
});
