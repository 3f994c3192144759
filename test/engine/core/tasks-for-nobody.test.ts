import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { instanceOf } from '../../definitions/notations/flows/flow-package.ts';

const LABELS = "labels: { tenant: t, module: m, version: '1' }";
const COMPUTED = 'assignee: =claim.owner, candidate-groups: =claim.groups';
const FOUR_EYES = 'candidate-users: =claim.managers, excluded-users: =claim.author';
const started = (settings, claim) =>
  instanceOf({
    'package.yaml': LABELS,
    'flows/p.yaml': `steps: [{ id: decide, user-task: Decide, ${settings} }]`,
  }).start({ variables: { claim } });

describe('a user task for nobody', () => {
  for (const claim of [{}, { owner: ' ', groups: '' }, { owner: null, groups: [] }, { groups: [null, ''] }]) {
    it(`raises an incident for ${JSON.stringify(claim)}, which a variable and a retry repair`, () => {
      const instance = started(COMPUTED, claim);
      assert.deepEqual([instance.failureCode, instance.waits], ['SUTRA.USER_TASK.FOR_NOBODY', []]);
      assert.match(
        instance.snapshot.failure.message,
        /\(assignee: claim\.owner; candidateGroups: claim\.groups\)$/,
      );
      instance.set({ claim: { groups: ['adjusters'] } }).retry();
      assert.deepEqual(instance.allWaits[0].task.candidateGroups, ['adjusters']);
    });
  }

  it('raises an incident if its only candidate is excluded', () => {
    const { snapshot } = started(FOUR_EYES, { managers: ['ann'], author: 'ann' });
    assert.match(snapshot.failure.message, /its candidates are all excluded/);
  });

  for (const [settings, claim] of [
    [COMPUTED, { owner: 'ann' }],
    [FOUR_EYES, { managers: ['ann', 'bob'], author: 'ann' }],
    ['assignee: =claim.owner, candidate-users: bob', {}],
    ['assignee: =null', {}],
    ['priority: 1', {}],
  ]) {
    it(`is not meant by ${JSON.stringify([settings, claim])}`, () => {
      assert.deepEqual(started(settings, claim).waits, ['user-task:decide']);
    });
  }

  it('is created in another engine’s dialect', () => {
    const model = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" targetNamespace="t">
      <process id="p" isExecutable="true"><userTask id="decide" camunda:assignee="\${owner}"/></process></definitions>`;
    const instance = instanceOf({ 'package.yaml': LABELS, 'bpmn/p.bpmn': model });
    instance.start({ variables: { owner: null } });
    assert.deepEqual(instance.waits, ['user-task:decide']);
  });
});
