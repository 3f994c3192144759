/** An instance stops at a condition that is neither true nor false, unless its package has `strict-conditions: false`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { callsOf, instanceOf, LENIENT } from './flow-package.ts';
import { file } from './program-steps.ts';

const CODE = 'SUTRA.CORE.CONDITION_NOT_BOOLEAN';
const flowOf = (steps) => `steps: [${steps}, { call: pay }]`;
const start = (steps, variables, more = {}) =>
  instanceOf({ 'flows/p.yaml': flowOf(steps), ...more }).start({ variables });
const UNTIL = '{ repeat: { until: =n > 1 }, steps: [{ call: work }] }';

for (const [name, steps] of Object.entries({
  choose: '{ call: work }, { choose: [{ when: =n < 1, steps: [end] }] }',
  while: '{ call: work }, { repeat: { while: =n < 1 }, steps: [{ call: more }] }',
  'the until of a repeat': UNTIL,
  'the until of a for-each':
    "{ for-each: i, in: '=[1, 2]', one-by-one: true, until: =n > 1, steps: [{ call: work }] }",
  throws: '{ call: work, throws: [{ code: LOW, when: =n < 1 }] }',
})) {
  test(`a null in ${name} stops the flow and its BPMN, and a retry repeats no call`, () => {
    const bpmn = flowToBpmn(file(flowOf(steps))).text;
    for (const model of [{ 'flows/p.yaml': flowOf(steps) }, { 'bpmn/p.bpmn': bpmn }]) {
      const instance = instanceOf(model).start().answer('call-work');
      assert.equal(instance.failureCode, CODE);
      assert.match(instance.snapshot.failure.message, /because n is null: .* \(expression: n [<>] 1\)/);
      assert.deepEqual(callsOf(instance.set({ n: 2 }).retry()), ['work', 'pay']);
    }
  });

  test(`with strict-conditions: false, a null in ${name} gives a warning`, () => {
    const instance = start(steps, { n: null }, LENIENT).answer('call-work');
    assert.equal(instance.failureCode, null);
    assert.deepEqual(
      instance.ofKind('warning').map(({ detail }) => detail.operand),
      ['n'],
    );
  });
}

for (const [condition, cause] of [
  ['claim.amount - sum(claim.advances) > 1000', 'sum(claim.advances) is null'],
  ['claim.amount - claim.deductible > 1000', 'claim.deductible is null'],
  ['claim.note = null and clam.amount > 1', 'clam is null'],
  ['not(claim.advances[1] > 5)', 'claim.advances[1] is null'],
  ['claim.amount in [1..limit]', 'limit is null'],
  ['if claim.amount > 5 then claim.high else claim.low', 'claim.high is null'],
  ['claim.id > 5', 'claim.id > 5 is null: a string and a number have no order'],
]) {
  test(`the incident of ${condition} names its cause, and no value`, () => {
    const claim = { id: 'C-1', amount: 90000, advances: [] };
    const { message } = start(`{ choose: [{ when: '=${condition}', steps: [end] }] }`, { claim }).snapshot
      .failure;
    assert.ok(
      [':', ' ('].some((next) => message.includes(`because ${cause}${next}`)),
      message,
    );
    assert.doesNotMatch(message, /90000|C-1/);
  });
}

test('a guarded condition passes, and a wait for a condition goes on waiting', () => {
  const guarded =
    '{ choose: [{ when: =n != null and n > 1, steps: [end] }, { when: =n = null or n >= 1, steps: [{ wait: { condition: =n > 1 } }] }] }';
  const instance = start(guarded, {});
  assert.deepEqual([instance.failureCode, callsOf(instance)], [null, []]);
  assert.deepEqual(callsOf(instance.set({ n: 2 })), ['pay']);
});

test('an until that gives a string stops the instance', () => {
  assert.equal(start(UNTIL.replace('n > 1', 'n'), { n: 'yes' }).answer('call-work').failureCode, CODE);
});

test('no handler catches the null of a called flow', () => {
  const called = { 'flows/q.yaml': 'steps: [{ choose: [{ when: =n > 1, steps: [end] }] }]' };
  const instance = start('{ try: [{ flow: q }], on-error: { steps: [end] } }', {}, called);
  assert.equal(instance.failureCode, CODE);
});

test('a loop of BPMN stays strict when it becomes a flow', () => {
  const bpmn = flowToBpmn(file(flowOf(UNTIL))).text.replace(/\(n .* != true/, 'more');
  const [{ text }] = bpmnToFlows(file(bpmn, 'p.bpmn')).flows;
  const instance = instanceOf({ 'flows/p.yaml': text }).start().answer('call-work');
  assert.match(instance.snapshot.failure.message, /because more is null/);
  assert.deepEqual(callsOf(instance.set({ more: false }).retry()), ['work', 'pay']);
});
