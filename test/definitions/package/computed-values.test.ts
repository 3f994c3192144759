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

test('edition 4 hides what is computed through assignments, loops and called flows, and nothing that follows an open variable', () => {
  assert.deepEqual(hiddenWith('edition: 4').toSorted(), [
    'bonus',
    'copy',
    'gross',
    'net',
    'nets',
    'part',
    'rest',
    'yearly',
  ]);
  assert.deepEqual(lintFiles(filesWith('edition: 4')), []);
});

test('any other package shows computed values, and lint says so without counting it', () => {
  assert.equal(hiddenWith(''), undefined);
  const findings = lintFiles(filesWith('edition: 3.5'));
  assert.ok(findings.every(({ code, isAdvice }) => code === 'SUTRA.LINT.SENSITIVE_VALUE_SHOWN' && isAdvice));
  assert.deepEqual(findings.map(({ message }) => message.split('"')[1]).toSorted(), [
    'bonus',
    'nets',
    'part',
    'rest',
    'yearly',
  ]);
});

test('a computed variable cannot be searchable where it is hidden', () => {
  const codesWith = (settings) => compilePackage(filesWith(settings)).findings.map(({ code }) => code);
  assert.deepEqual(codesWith('searchable: [yearly]'), []);
  assert.deepEqual(codesWith('searchable: [yearly]\nedition: 4'), ['SUTRA.PACKAGE.SEARCHABLE_SENSITIVE']);
});

function lintUserTask(setting) {
  const performer = setting.startsWith('assignee') ? '' : ', assignee: ann';
  const flow = `variables: { patient: { sensitive: true }, ward: { sensitive: false } }
steps:
  - set: { doctor: =patient.doctor, ward: =patient.ward }
  - { user-task: Visit, id: visit, ${setting}${performer} }`;
  const [manifest] = filesWith('edition: 5');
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
    assert.deepEqual([finding.countsFrom, others], [6, []]);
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

function lintStoreKey(key, edition) {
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
  const [manifest] = filesWith(`edition: ${edition}`);
  return lintFiles([manifest, { path: 'bpmn/count.bpmn', content: Buffer.from(bpmn) }])
    .filter(({ code, severity }) => code === 'SUTRA.LINT.SENSITIVE_VALUE_SHOWN' || severity === 'error')
    .map(({ message, place, isAdvice = false }) => [message.split(',')[0], place.line, isAdvice]);
}

test("lint warns at a record's key that is computed from a hidden value, and counts that from edition 6", () => {
  const said = 'the key of a record in "uses" is computed from the sensitive "card"';
  assert.deepEqual(lintStoreKey('=card', 6), [[said, 6, false]]);
  assert.deepEqual(lintStoreKey('=substring(order.card, 7)', 5), [[said, 6, true]]);
  for (const key of ['=token', '=order.id']) assert.deepEqual(lintStoreKey(key, 6), []);
});

test("lint warns at a timer or a task's priority that is computed from a hidden value, and counts that from edition 6", () => {
  const lint = (name, edition) => {
    const flow = `variables: { card: { sensitive: true }, plan: { sensitive: false } }
steps:
  - wait: { timer: { at: =${name}.until } }
  - { call: pay, input: { card: =card, plan: =plan }, output: paid }`;
    const channels = `channels:\n  - { name: pay, transport: pull, task: { priority: =payload.${name}.rank } }`;
    const [manifest] = filesWith(`edition: ${edition}`);
    const files = Object.entries({ 'flows/pay.yaml': flow, 'channels.yaml': channels });
    return lintFiles([manifest, ...files.map(([path, text]) => ({ path, content: Buffer.from(text) }))])
      .filter(({ code, severity }) => code === 'SUTRA.LINT.SENSITIVE_VALUE_SHOWN' || severity === 'error')
      .map(({ message, place, isAdvice = false }) => [message.split(',')[0], place.line, isAdvice]);
  };
  for (const edition of [5, 6])
    assert.deepEqual(lint('card', edition), [
      ['the priority of a task on "pay" is computed from the sensitive "card"', 2, edition < 6],
      ['the time of this timer is computed from the sensitive "card"', 3, edition < 6],
    ]);
  assert.deepEqual(lint('plan', 6), []);
});
