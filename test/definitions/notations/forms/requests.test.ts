/** Which starts take people's requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { requestStartsOf } from '../../../../engine/intake/requests/request-starts.ts';

function compile(files) {
  const all = {
    'package.yaml': "labels: { tenant: acme, module: hr, version: '1' }",
    'channels.yaml': 'channels: [{ name: sheets, transport: http, bind: POST /sheets, codec: csv }]',
    'forms/leave.json': '{ "properties": { "days": { "type": "number" } } }',
    ...files,
  };
  return compilePackage(Object.entries(all).map(([path, text]) => ({ path, content: Buffer.from(text) })));
}

for (const [flow, expected] of [
  ['steps: [{ start: { form: laeve } }, end]', /no form with the id/],
  ['steps: [{ start: { timer: R/P1D }, form: leave }, end]', /one message or no trigger/],
  ['steps: [{ start: sheets, form: leave }, end]', /plain JSON/],
  ['steps: [{ start: { candidate-groups: =team } }, end]', /no expression can run/],
  ['steps: [{ start: { started-by: who } }, { set: { who: ="bob" } }]', /nothing else may set it/],
  ['{ inputs: { who: string }, steps: [{ start: { started-by: who } }, end] }', /neither an input/],
  ['steps: [{ start: { form: leave, started-by: days } }, end]', /"days" of the form "leave" would be lost/],
  ['steps: [{ start: { started-by: days } }, { user-task: Check, form: leave }]', /would be lost/],
]) {
  test(`refuses ${flow}`, () => {
    const { findings } = compile({ 'flows/leave.yaml': flow });
    assert.match(findings.find(({ severity }) => severity === 'error').message, expected);
  });
}

test('a field may have the name of started-by if it goes into another variable', () => {
  const { findings } = compile({
    'channels.yaml': 'channels: [{ name: leaves, transport: http, bind: POST /leaves }]',
    'flows/leave.yaml': `steps:
      - { start: leaves, variable: leave, form: leave, started-by: days }
      - { user-task: Check, form: leave, output: checked }`,
  });
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'error'),
    [],
  );
});

test("Camunda's start form and candidate starters open a process to nobody", () => {
  const { model } = compile({
    'bpmn/leave.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" targetNamespace="urn:hr">
      <process id="leave" isExecutable="true" camunda:candidateStarterGroups="staff">
        <startEvent id="start" camunda:formKey="leave"/>
      </process>
    </definitions>`,
  });
  assert.deepEqual([model.processes.size, requestStartsOf(model)], [1, []]);
});
