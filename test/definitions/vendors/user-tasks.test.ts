/** The settings that a user task gets when it is created, in each dialect. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { compileFlow } from '../../../definitions/package/compile/compile-flow.ts';
import { bpmnToFlows, flowToBpmn } from '../../../definitions/package/compile/convert.ts';
import { Instance } from '../../engine/core/instance.ts';
import { compileVendor, instanceOf, node, vendorFile, zeebeFile } from './vendor-file.ts';

const DAY_MS = 86_400_000;
const variables = { boss: 'ann', team: 'sales', teams: ['a', 'b'], amount: 7, day: '2030-05-01T10:00:00Z' };
const factsOf = (instance, given = variables) =>
  instance.start({ variables: given }).wait('user-task', 'n').task;
const file = (path, text) => ({ path, content: new TextEncoder().encode(text) });
const role = (kind, text) =>
  `<bpmn:${kind}><bpmn:resourceAssignmentExpression><bpmn:formalExpression>${text}</bpmn:formalExpression></bpmn:resourceAssignmentExpression></bpmn:${kind}>`;
const assignment = (attributes) =>
  zeebeFile(node('userTask', '', `<zeebe:userTask/><zeebe:assignmentDefinition ${attributes}/>`));

describe('a user task gets its settings', () => {
  test('from the attributes of Camunda 7, with JUEL in them and in its texts', () => {
    const attributes = `name="Check \${amount} items" camunda:assignee="\${boss}" camunda:candidateUsers="bob, cy"
      camunda:candidateGroups="audit, \${team}, \${teams}" camunda:dueDate="\${day}" camunda:followUpDate="P1D"
      camunda:priority="\${amount * 10}" camunda:formKey="embedded:app:a.html"`;
    const instance = instanceOf(
      vendorFile(node('userTask', attributes, '', '<bpmn:documentation>For ${boss}</bpmn:documentation>')),
    );
    assert.deepEqual(factsOf(instance), {
      title: 'Check 7 items',
      description: 'For ann',
      assignee: 'ann',
      candidateUsers: ['bob', 'cy'],
      candidateGroups: ['audit', 'sales', 'a', 'b'],
      due: Date.parse(variables.day),
      followUp: instance.nowMs + DAY_MS,
      priority: 70,
      formKey: 'embedded:app:a.html',
    });
  });

  test('from the extensions of Camunda 8', () => {
    const extensions = `<zeebe:userTask/>
      <zeebe:assignmentDefinition assignee="=boss" candidateGroups="=teams" candidateUsers="bob,cy"/>
      <zeebe:taskSchedule dueDate="=date and time(day)" followUpDate="2030-01-01T00:00:00+02:00"/>
      <zeebe:priorityDefinition priority="=amount"/><zeebe:formDefinition formId="check"/>`;
    assert.deepEqual(factsOf(instanceOf(zeebeFile(node('userTask', 'name="Check"', extensions)))), {
      title: 'Check',
      assignee: 'ann',
      candidateUsers: ['bob', 'cy'],
      candidateGroups: ['a', 'b'],
      due: Date.parse(variables.day),
      followUp: Date.parse('2029-12-31T22:00:00Z'),
      priority: 7,
      formKey: 'check',
    });
  });

  test("from BPMN's own roles, added to other candidates", () => {
    const roles = role('humanPerformer', 'ann') + role('potentialOwner', 'user(bob), group(audit), ${team}');
    assert.deepEqual(
      factsOf(instanceOf(vendorFile(node('userTask', 'camunda:candidateUsers="cy"', '', roles)))),
      {
        assignee: 'ann',
        candidateUsers: ['cy', 'bob'],
        candidateGroups: ['audit', 'sales'],
      },
    );
  });

  test('from the inputs and owners of jBPM', () => {
    const inputs = `<bpmn:ioSpecification><bpmn:dataInput id="i" name="GroupId"/></bpmn:ioSpecification>
      <bpmn:dataInputAssociation><bpmn:targetRef>i</bpmn:targetRef>
      <bpmn:assignment><bpmn:from>audit,sales</bpmn:from><bpmn:to>i</bpmn:to></bpmn:assignment></bpmn:dataInputAssociation>`;
    const text = zeebeFile(node('userTask', '', '', inputs + role('potentialOwner', 'bob'))).replace(
      /xmlns:zeebe="[^"]*"/,
      'xmlns:drools="http://www.jboss.org/drools" expressionLanguage="http://www.mvel.org/2.0"',
    );
    assert.deepEqual(factsOf(instanceOf(text)), {
      candidateUsers: ['bob'],
      candidateGroups: ['audit', 'sales'],
    });
  });

  test('from a flow, and keeps them through BPMN and back', () => {
    const flow = `id: p
steps:
  - user-task: Check
    id: n
    title: ="Check for " + boss
    description: Look closely.
    assignee: =boss
    candidate-users: [bob, cy]
    candidate-groups: =teams
    due: P2D
    follow-up: =day
    priority: 80
    form-key: other:check
`;
    const { text: bpmn } = flowToBpmn(file('flows/p.yaml', flow));
    const [back] = bpmnToFlows(file('p.bpmn', bpmn)).flows;
    const ofFlow = (text) => new Instance(compileFlow(file('flows/p.yaml', text)).processes[0]);
    for (const instance of [ofFlow(flow), instanceOf(bpmn), ofFlow(back.text)]) {
      assert.equal(instance.process.nodes.get('n').details.description, 'Look closely.');
      assert.deepEqual(factsOf(instance), {
        title: 'Check for ann',
        assignee: 'ann',
        candidateUsers: ['bob', 'cy'],
        candidateGroups: ['a', 'b'],
        due: instance.nowMs + 2 * DAY_MS,
        followUp: Date.parse(variables.day),
        priority: 80,
        formKey: 'other:check',
      });
    }
  });
});

describe('a setting of a user task', () => {
  test('is unset in Camunda 7 if its expression gives null, and fails in Camunda 8', () => {
    const given = { nobody: null };
    assert.deepEqual(
      factsOf(instanceOf(vendorFile(node('userTask', 'camunda:assignee="${nobody}"'))), given),
      {},
    );
    const instance = instanceOf(assignment('assignee="=nobody"')).start({ variables: given });
    assert.equal(instance.failureCode, 'SUTRA.USER_TASK.SETTING_INVALID');
  });

  test('fails the instance if it gives a wrong value, until the variable is corrected', () => {
    for (const boss of [['ann'], true, 'a\0b', 'x'.repeat(256)]) {
      const instance = instanceOf(assignment('assignee="=boss"')).start({ variables: { boss } });
      assert.equal(instance.failureCode, 'SUTRA.USER_TASK.SETTING_INVALID');
      assert.equal(instance.set({ boss: 'ann' }).retry().wait('user-task', 'n').task.assignee, 'ann');
    }
  });

  test('is left out with a warning if it calls Java', () => {
    const text = vendorFile(node('userTask', 'camunda:assignee="${ldap.bossOf(team)}" camunda:priority="3"'));
    const [warning, ...others] = compileVendor(text).findings;
    assert.deepEqual([warning.severity, others], ['warning', []]);
    assert.match(warning.message, /is created without the assignee/);
    assert.deepEqual(factsOf(instanceOf(text)), { priority: 3 });
  });

  test('is refused in a flow if it can never be right', () => {
    for (const setting of ['due: tomorrow', 'priority: 1.5', 'assignee: =1 +', 'candidate-users: [a, =b]']) {
      const { findings } = compileFlow(
        file('flows/p.yaml', `steps:\n  - user-task: Check\n    ${setting}\n`),
      );
      assert.deepEqual(
        findings.map(({ severity, place }) => [severity, place.line]),
        [['error', 3]],
        setting,
      );
    }
  });
});
