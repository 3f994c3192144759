/** A new package is refused if a secret visibly reaches a place that cannot be hidden. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import {
  bpmn,
  channels,
  deploy,
  errorsOf,
  filesOf,
  flow,
  LABELS,
  modelOf,
  PAY,
  recordWrite,
  type Texts,
} from './secret-package.ts';

const CODE = 'SUTRA.LINT.SECRET_CANNOT_BE_HIDDEN';
const OPEN = 'open: { sensitive: false }';
const OPEN_IN_BPMN = '<q:variable name="open" sensitive="false"/>';

const inFlow = (step: string): Texts => flow(`{ set: { open: =card } }, ${step}`, OPEN);
const userTask =
  (key: string) =>
  (value: string): Texts =>
    inFlow(`{ user-task: Check, ${key}: '=${value}' }`);
const taskOption =
  (option: string) =>
  (value: string): Texts => ({
    ...inFlow(`{ call: pay, input: { card: =card, x: '=${value}' }, output: paid }`),
    ...channels(`task: { ${option} }`),
  });
const extended = (tag: string, inside: string): Texts =>
  bpmn(`<${tag} id="a"><extensionElements>${inside}</extensionElements></${tag}>`, OPEN_IN_BPMN);
const withRoot = (texts: Texts, element: string): Texts => ({
  'bpmn/p.bpmn': texts['bpmn/p.bpmn']?.replace('<process', `${element}$&`) ?? '',
});

const places: Readonly<Record<string, (value: string) => Texts>> = {
  assignee: userTask('assignee'),
  'candidate users': userTask('candidate-users'),
  'candidate groups': userTask('candidate-groups'),
  'excluded users': userTask('excluded-users'),
  'due date': userTask('due'),
  'follow-up date': userTask('follow-up'),
  priority: userTask('priority'),
  'form key': (value) => extended('userTask', `<q:userTask formKey="=${value}"/>`),
  timer: (value) => inFlow(`{ wait: { timer: { at: '=${value}' } } }`),
  'key into "uses"': (value) => bpmn(recordWrite('=1', `=${value}`), OPEN_IN_BPMN),
  'task priority': taskOption('priority: =payload.x'),
  'fairness key': taskOption('fairness-key: =payload.x'),
  'concurrency key': taskOption('concurrency-key: =payload.x, max-concurrent-per-key: 1'),
  channel: (value) => extended('sendTask', `<q:send destination="=${value}" body="1"/>`),
  'job type': (value) => extended('serviceTask', `<zeebe:taskDefinition type="=${value}"/>`),
  'called process': (value) => bpmn(`<callActivity id="a" calledElement="=${value}"/>`, OPEN_IN_BPMN),
  'signal name': (value) =>
    withRoot(
      bpmn(
        '<intermediateThrowEvent id="a"><extensionElements><zeebe:properties/></extensionElements><signalEventDefinition signalRef="sig"/></intermediateThrowEvent>',
        OPEN_IN_BPMN,
      ),
      `<signal id="sig" name="=${value}"/>`,
    ),
  'message name': (value) =>
    withRoot(
      bpmn(
        '<receiveTask id="a" messageRef="msg"><extensionElements><zeebe:properties/></extensionElements></receiveTask>',
        OPEN_IN_BPMN,
      ),
      `<message id="msg" name="=${value}"><extensionElements><zeebe:subscription correlationKey="=id"/></extensionElements></message>`,
    ),
};

for (const [what, textsWith] of Object.entries(places)) {
  test(`a secret is refused as the ${what}, but a stored package that has one loads`, () => {
    for (const value of ['card', 'order.card']) {
      const deployed = deploy(textsWith(value));
      assert.match(
        errorsOf(deployed).join('\n'),
        new RegExp(`^${CODE} The ${what} of [^\n]* sensitive "card"[^\n]*$`),
      );
      assert.equal(deployed.model, null);
      modelOf(textsWith(value));
    }
  });

  test(`an open or an ordinary value is accepted as the ${what}`, () => {
    for (const value of ['open', 'order.id']) assert.deepEqual(errorsOf(deploy(textsWith(value))), []);
  });
}

const assigned = (steps: string, value: string, variables = ''): readonly string[] =>
  errorsOf(deploy(flow(`${steps}, { user-task: Check, id: check, assignee: '=${value}' }`, variables)));

test('the refusal names the declaration, the way, and the line to write', () => {
  assert.deepEqual(assigned(`${PAY}, { set: { owner: =paid.owner } }`, 'lower case(owner)'), [
    `${CODE} The assignee of "check" cannot be hidden, but the value comes from the sensitive "card" through the call "pay", then "paid", then "owner". Use another value, or if this one may be seen, declare owner: { sensitive: false } under variables.`,
  ]);
  assert.match(assigned(PAY, 'paid.by.name').join(), /declare paid: \{ shows: \[by\.name\] \} under/);
  assert.match(assigned(PAY, 'card.owner').join(), /add shows: \[owner\] to the declaration of "card"/);
  assert.match(assigned(PAY, 'order.card').join(), /copy it to a new variable/);
});

test('a field that is shown is accepted, and its neighbour is not', () => {
  assert.deepEqual(assigned(PAY, 'paid.by.name', 'paid: { shows: [by.name] }'), []);
  for (const value of ['paid.by.mail', 'string(paid.by)'])
    assert.equal(assigned(PAY, value, 'paid: { shows: [by.name] }').length, 1);
});

test('doubt refuses nothing', () => {
  assert.deepEqual(assigned(PAY, 'string(order.id)'), []);
  assert.deepEqual(assigned('{ call: pay, input: { order: =order }, output: paid }', 'paid.owner'), []);
  assert.deepEqual(assigned('{ call: pay, input: { card: =card } }', 'owner'), []);
  assert.deepEqual(
    assigned(`${PAY}, { user-task: Choose, assignee: ann, output: chosen }`, 'chosen.owner'),
    [],
  );
});

test('a title may come from a secret, because it can be hidden', () => {
  assert.deepEqual(errorsOf(deploy(flow('{ user-task: Check, assignee: ann, title: =card }'))), []);
});

test('lint reports the refusal as an error at its step', () => {
  const findings = lintFiles(filesOf(flow('{ user-task: Check, assignee: =card }')));
  const found = findings.filter(({ code }) => code === CODE);
  assert.deepEqual(
    found.map(({ severity, place }) => [severity, place.file, place.line]),
    [['error', 'flows/p.yaml', 2]],
  );
});

test('only what is shown can be searchable, but a stored package loads either way', () => {
  const textsWith = (path: string): Texts => ({
    ...flow(`${PAY}, { set: { copy: =card } }`, 'paid: { shows: [id] }'),
    'package.yaml': `${LABELS}searchable: [${path}]`,
  });
  for (const path of ['card', 'order.card', 'copy', 'paid.echo']) {
    assert.match(
      errorsOf(deploy(textsWith(path))).join(),
      /^SUTRA\.PACKAGE\.SEARCHABLE_SENSITIVE .* sensitive "card"/,
    );
    modelOf(textsWith(path));
  }
  for (const path of ['paid.id', 'order.id']) assert.deepEqual(errorsOf(deploy(textsWith(path))), []);
});

test('lint advises an input where a call sends a secret with all variables', () => {
  const advice = (texts: Texts): readonly unknown[] =>
    lintFiles(filesOf(texts)).flatMap(({ code, isAdvice }) =>
      code === 'SUTRA.LINT.ANSWER_HIDDEN' ? [isAdvice] : [],
    );
  assert.deepEqual(advice(flow('{ call: pay, output: paid }')), [true]);
  assert.deepEqual(advice(flow(`${PAY}, { call: pay, input: none }`)), []);
  assert.deepEqual(advice({ 'flows/p.yaml': 'steps: [{ call: pay }]' }), []);
  assert.deepEqual(advice({ ...flow(PAY), 'flows/q.yaml': 'steps: [{ call: pay }]' }), []);
  assert.deepEqual(errorsOf(deploy(flow('{ call: pay, output: paid }'))), []);
});
