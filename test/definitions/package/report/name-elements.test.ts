import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { lintFile } from '../../../../definitions/package/report/file.ts';
import { formatFindings, formatFindingsJson } from '../../../../definitions/package/report/format.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';

const fileOf = (path, text) => ({ path, content: new TextEncoder().encode(text) });
const packageOf = (files) => [
  fileOf('package.yaml', "labels: { tenant: t, module: m, version: '1' }"),
  ...Object.entries(files).map(([path, text]) => fileOf(path, text)),
];
const withCode = (findings, end) => findings.find(({ code }) => code.endsWith(end));

const model = (
  gateway,
  more = '',
) => `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">
  <process id="claim" isExecutable="true">
    <startEvent id="StartEvent_1" name="Claim&#10;received" />
    <sequenceFlow id="Flow_0aaaaaa" sourceRef="StartEvent_1" targetRef="Gateway_17cjimh" />
    <exclusiveGateway id="Gateway_17cjimh" ${gateway} />
    <sequenceFlow id="Flow_0bbbbbb" sourceRef="Gateway_17cjimh" targetRef="Event_0cccccc">
      <conditionExpression>=amount > 5</conditionExpression>
    </sequenceFlow>
    <endEvent id="Event_0cccccc" />${more}
  </process>
</definitions>`;
const missingDefault = (...parts) =>
  withCode(lintFiles(packageOf({ 'bpmn/claim.bpmn': model(...parts) })), 'DEFAULT_MISSING');

describe('the names of elements in findings', () => {
  it('a message has the label, and the place keeps the id', () => {
    const { message, place, names } = missingDefault('name="Large?"');
    assert.match(message, /^The only flow out of exclusiveGateway "Large\?" has/);
    assert.deepEqual([place.elementId, names], ['Gateway_17cjimh', undefined]);
    const alone = lintFile(fileOf('claim.bpmn', model('name="Large?"')));
    assert.equal(withCode(alone, 'DEFAULT_MISSING').message, message);
  });

  it('an element without a label, or with that of another, is named by its neighbour', () => {
    assert.match(missingDefault('').message, /of exclusiveGateway after "Claim received" has/);
    const twin = '<exclusiveGateway id="Gateway_0dddddd" name="Large?" />';
    assert.match(missingDefault('name="Large?"', twin).message, /"Large\?" after "Claim received" has/);
  });

  it('a deployment names elements too, also one that has no neighbour', () => {
    const files = packageOf({ 'bpmn/claim.bpmn': model('', '\n<manualTask id="Activity_0eeeeee" />') });
    const { message } = withCode(compilePackage(files).findings, 'NODE_UNREACHABLE');
    assert.match(message, /^manualTask at line 10 can never be reached/);
  });

  it('a message about an id keeps that id', () => {
    const files = packageOf({
      'bpmn/claim.bpmn': model('name="Large?"', '<task id="Gateway_17cjimh" />'),
    });
    assert.match(formatFindings(lintFiles(files)), /the id "Gateway_17cjimh" is already used/);
  });

  it('a further line explains an id that the message does not', () => {
    const files = packageOf({ 'bpmn/claim.bpmn': model('name="Large?"').replace('amount > 5', 'amount >') });
    const finding = withCode(lintFiles(files), 'SYNTAX_INVALID');
    const name = 'sequenceFlow from "Large?"';
    assert.equal(formatFindings([finding]).split('\n')[1], `    Flow_0bbbbbb is the ${name}.`);
    assert.deepEqual(JSON.parse(formatFindingsJson([finding], {})).findings[0].names, { Flow_0bbbbbb: name });
  });

  for (const [step, words] of [
    ['call: charge', '"call: charge"'],
    ['{ call: charge, input: none }', '"call: charge"'],
    ['{ call: charge, name: Take the money }', '"Take the money"'],
    ['{ call: charge, id: collect }', '"collect"'],
    ['set: { total: 1 }', '"set" at line 4'],
  ]) {
    it(`the step ${step} is named as it is written`, () => {
      const files = packageOf({ 'flows/pay.yaml': `id: order\nsteps:\n  - fail: NO\n  - ${step}\n` });
      const text = formatFindings(lintFiles(files));
      assert.ok(text.includes(`through "fail: NO" has ended before ${words}, so`), text);
    });
  }

  it('a channel that is named like the id of a step keeps its name', () => {
    const flow = 'id: order\nsteps:\n  - { call: take-money, name: Take money }\n';
    const text = formatFindings(lintFiles(packageOf({ 'flows/pay.yaml': flow })));
    assert.match(text, /channel "take-money"/i);
  });
});
