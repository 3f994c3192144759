/** Which variables are hidden because they are computed from a sensitive one, and what lint says where they are not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { lintFiles } from '../../../definitions/package/report/lint.ts';

const pay = `variables: { salary: { sensitive: true }, isSenior: { sensitive: false } }
steps:
  - set: { yearly: =salary * 12, copy: =salary, isSenior: =salary > 9000, label: =string(staff.id) }
  - set: { staff.bonus: =yearly / 10, title: '=if isSenior then "Senior" else "Junior"' }
  - { call: book, input: { amount: =yearly }, output: booking }
  - { for-each: part, in: '=[yearly / 2]', collect: { nets: net }, steps: [{ flow: tax, input: { gross: =part }, output: { net: =rest } }] }`;

function filesWith(settings) {
  return Object.entries({
    'package.yaml': `labels: { tenant: acme, module: hr, version: '1' }\n${settings}`,
    'channels.yaml': 'channels: [{ name: book, transport: pull }]',
    'flows/pay.yaml': pay,
    'flows/tax.yaml': 'steps: [{ set: { rest: =gross * 0.6 } }]',
  }).map(([path, text]) => ({ path, content: Buffer.from(text) }));
}

const hiddenWith = (settings) => compilePackage(filesWith(settings)).model.processes.get('pay').hiddenNames;

test('a package hides what is computed through assignments, loops and called flows, and nothing that follows an open variable', () => {
  assert.deepEqual(hiddenWith('').toSorted(), [
    'bonus',
    'copy',
    'gross',
    'net',
    'nets',
    'part',
    'rest',
    'yearly',
  ]);
  assert.deepEqual(lintFiles(filesWith('')), []);
});

test('a computed variable cannot be searchable', () => {
  const codesWith = (settings) => compilePackage(filesWith(settings)).findings.map(({ code }) => code);
  assert.deepEqual(codesWith('searchable: [yearly]'), ['SUTRA.PACKAGE.SEARCHABLE_SENSITIVE']);
});

function lintUserTask(setting) {
  const performer = setting.startsWith('assignee') ? '' : ', assignee: ann';
  const flow = `variables: { patient: { sensitive: true }, ward: { sensitive: false } }
steps:
  - set: { doctor: =patient.doctor, ward: =patient.ward }
  - { user-task: Visit, id: visit, ${setting}${performer} }`;
  const [manifest] = filesWith('');
  return lintFiles([manifest, { path: 'flows/care.yaml', content: Buffer.from(flow) }]);
}

test('lint gives advice at a user task whose shown settings are computed from a hidden value', () => {
  for (const key of ['assignee', 'candidate-users', 'candidate-groups', 'due', 'follow-up', 'priority']) {
    for (const [value, source] of Object.entries({ 'patient.doctor': 'patient', doctor: 'doctor' })) {
      const findings = lintUserTask(`${key}: =${value}`);
      assert.deepEqual(
        findings.map(({ code, isAdvice, place }) => [code, isAdvice, place.line]),
        [['SUTRA.LINT.SENSITIVE_VALUE_SHOWN', true, 4]],
      );
      assert.match(
        findings[0].message,
        new RegExp(`^"visit" computes its .* from the sensitive "${source}"`),
      );
    }
  }
});

test('lint gives advice at a title that cuts or changes a hidden value, which no mask recognises', () => {
  for (const part of [
    'substring(patient.name, 2)',
    'string(patient.age + 1)',
    'string(date(patient.born).year)',
  ]) {
    const [finding, ...others] = lintUserTask(`title: '="See " + ${part}'`);
    assert.match(finding.message, /computes its title from the sensitive "patient"/);
    assert.deepEqual(others, []);
  }
  assert.deepEqual(
    lintUserTask(`title: '="patient" + string(patient.age) + patient.names[1] + upper case(ward)'`),
    [],
  );
});

test('lint accepts a setting from an open variable, a literal, and a title, which is masked', () => {
  for (const setting of ['candidate-groups: =ward', 'assignee: ann', 'title: =patient.name'])
    assert.deepEqual(lintUserTask(setting), []);
  // This literal shows no secret, but it looks as if its = were missing.
  assert.deepEqual(
    lintUserTask('assignee: patient').map(({ code }) => code),
    ['SUTRA.FLOWS.KEY_MISLEADING'],
  );
});

function lintStoreKey(key) {
  const bpmn = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:t">
  <process id="count" isExecutable="true">
    <extensionElements><q:variables>
      <q:variable name="card" sensitive="true" /><q:variable name="token" sensitive="false" />
    </q:variables></extensionElements>
    <dataStoreReference id="uses" name="uses"><extensionElements><q:store key="${key}" /></extensionElements></dataStoreReference>
    <startEvent id="start" /><sequenceFlow id="f1" sourceRef="start" targetRef="add" />
    <serviceTask id="add">
      <dataOutputAssociation><targetRef>uses</targetRef><assignment><from>=1</from><to>uses</to></assignment></dataOutputAssociation>
    </serviceTask>
    <sequenceFlow id="f2" sourceRef="add" targetRef="end" /><endEvent id="end" />
  </process>
</definitions>`;
  const [manifest] = filesWith('');
  return lintFiles([manifest, { path: 'bpmn/count.bpmn', content: Buffer.from(bpmn) }])
    .filter(({ code, severity }) => code === 'SUTRA.LINT.SENSITIVE_VALUE_SHOWN' || severity === 'error')
    .map(({ message, place, isAdvice = false }) => [message.split(',')[0], place.line, isAdvice]);
}

test("lint warns at a record's key that is computed from a hidden value", () => {
  const said = 'the key of a record in "uses" is computed from the sensitive "card"';
  assert.deepEqual(lintStoreKey('=card'), [[said, 6, false]]);
  assert.deepEqual(lintStoreKey('=substring(order.card, 7)'), [[said, 6, false]]);
  for (const key of ['=token', '=order.id']) assert.deepEqual(lintStoreKey(key), []);
});

test("lint warns at a timer or a task's priority that is computed from a hidden value", () => {
  const lint = (name) => {
    const flow = `variables: { card: { sensitive: true }, plan: { sensitive: false } }
steps:
  - wait: { timer: { at: =${name}.until } }
  - { call: pay, input: { card: =card, plan: =plan }, output: paid }`;
    const channels = `channels:\n  - { name: pay, transport: pull, task: { priority: =payload.${name}.rank } }`;
    const [manifest] = filesWith('');
    const files = Object.entries({ 'flows/pay.yaml': flow, 'channels.yaml': channels });
    return lintFiles([manifest, ...files.map(([path, text]) => ({ path, content: Buffer.from(text) }))])
      .filter(({ code, severity }) => code === 'SUTRA.LINT.SENSITIVE_VALUE_SHOWN' || severity === 'error')
      .map(({ message, place, isAdvice = false }) => [message.split(',')[0], place.line, isAdvice]);
  };
  assert.deepEqual(lint('card'), [
    ['the priority of a task on "pay" is computed from the sensitive "card"', 2, false],
    ['the time of this timer is computed from the sensitive "card"', 3, false],
  ]);
  assert.deepEqual(lint('plan'), []);
});
