/** `output` and `excluded-users` of a user task, in the core and in lint. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { compileFlow } from '../../../../definitions/package/compile/compile-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { DEPLOYMENT_ID, directory, Instance } from '../../../engine/core/instance.ts';
import { file, flowFile, set } from './program-steps.ts';

const task = (more) => ({ 'user-task': 'Confirm', id: 'confirm', ...more });
const GUARDED = flowFile([
  task({ assignee: '=assignee', 'candidate-groups': 'staff', 'excluded-users': '=barred', output: 'vote' }),
]);
const processOf = (source) => compileFlow(source).processes[0];

function completion(instance, user) {
  const { tokenId } = instance.wait('user-task', 'confirm');
  return { kind: 'completeUserTask', tokenId, user, variables: { approved: false } };
}

function messagesOf(steps) {
  const { findings } = compilePackage([
    file("labels: { tenant: t, module: m, version: '1' }", 'package.yaml'),
    file('{"properties": {"approved": {"type": "boolean"}}, "required": ["approved"]}', 'forms/vote.json'),
    flowFile(steps),
  ]);
  return findings.map(({ message }) => message).join('\n');
}

test('both keys work as a flow, as BPMN, and after the way back', () => {
  const bpmn = file(flowToBpmn(GUARDED).text, 'bpmn/p.bpmn');
  const back = file(bpmnToFlows(bpmn).flows[0].text);
  for (const process of [processOf(GUARDED), compileBpmn(bpmn).processes[0], processOf(back)]) {
    const barred = ['ann', 'Doe, Jane'];
    const instance = new Instance(process).start({ variables: { barred, assignee: null } });
    for (const user of barred)
      assert.equal(instance.refusalOf(completion(instance, user)), 'SUTRA.USER_TASK.USER_EXCLUDED');
    for (const user of [null, undefined])
      assert.equal(instance.refusalOf(completion(instance, user)), 'SUTRA.USER_TASK.USER_REQUIRED');
    instance.mustAdvance(completion(instance, 'bob'));
    assert.deepEqual(instance.variables, { barred, assignee: null, vote: { approved: false } });
  }
});

test('a missing name or an excluded assignee fails the instance, until it is corrected', () => {
  const unusable = [null, '', ['ann', null], [[null]], 'ann,', { name: 'ann' }].map((barred) => ({
    barred,
    assignee: null,
  }));
  const process = processOf(GUARDED);
  for (const variables of [...unusable, { barred: 'ann', assignee: 'ann' }]) {
    const instance = new Instance(process).start({ variables });
    assert.equal(instance.failureCode, 'SUTRA.USER_TASK.SETTING_INVALID', JSON.stringify(variables));
    assert.deepEqual(instance.set({ barred: [] }).retry().waits, ['user-task:confirm']);
  }
});

test('a migration is refused if an open task would lack its exclusion', () => {
  const plain = processOf(flowFile([task({})]));
  const calls = directory({ [DEPLOYMENT_ID]: [plain], next: [processOf(GUARDED)] });
  const outcome = new Instance(plain, { calls })
    .start()
    .apply({ kind: 'migrate', deploymentId: 'next', elements: {} });
  assert.match(outcome.message, /excludes nobody.*excludes users/);
});

test('two approvers with one form are told to use output, which has the fields of the form', () => {
  const both = (first, second) => ({
    parallel: [
      [task({ id: 'a', form: 'vote', output: first })],
      [task({ id: 'b', form: 'vote', output: second })],
    ],
  });
  assert.match(messagesOf([both()]), /give the task an output of its own/);
  assert.equal(messagesOf([both('one', 'two'), set({ isPaid: 'one.approved and two.approved' })]), '');
  assert.match(messagesOf([both('one', 'two'), set({ isPaid: 'one.aproved' })]), /aproved/);
});

test('settings that would lose the output or the exclusion are refused', () => {
  assert.match(messagesOf([task({ output: 'vote', 'completed-by': 'vote' })]), /cannot take both/);
  for (const names of [null, [], ['ann', null]])
    assert.match(messagesOf([task({ 'excluded-users': names })]), /excluded-users/, JSON.stringify(names));
  const text = flowToBpmn(GUARDED).text.replace('<q:userTask', '<q:source channel="in"/><q:userTask');
  assert.match(JSON.stringify(compileBpmn(file(text, 'bpmn/p.bpmn')).findings), /a message names no user/);
});
