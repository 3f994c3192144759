/** A finding that is a proof is an error in lint and for a new package, unless its element has the mark. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAtOnce } from '../../../../base/steps.ts';
import { markOf, MARKS } from '../../../../definitions/model/intended.ts';
import { PackageParts } from '../../../../definitions/package/package-parts.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { lintFile } from '../../../../definitions/package/report/file.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { newPackageSteps } from '../../../../definitions/package/report/proofs.ts';
import { decisionModel, inputData, table } from '../../../support/decisions.ts';
import { call, flows, packageFiles } from '../../../support/packages.ts';

const channels = `  - { name: work, transport: pull }
  - { name: in, transport: http, bind: POST /in }
  - { name: more, transport: http, bind: POST /more }`;
const filesOf = (texts) =>
  Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
const ofFlow = (flow, files = {}) =>
  packageFiles({ channels, processes: {}, files: { 'flows/p.yaml': flow, ...files } });
const ofBpmn = (p) => packageFiles({ channels, processes: { p } });
const errorsIn = (findings) => findings.filter(({ severity }) => severity === 'error');

/** Lint and a deployment must agree, and the compiler alone must take the package, as it takes a stored one. */
function errorsOf(texts) {
  const files = filesOf(texts);
  assert.deepEqual(errorsIn(compilePackage(files).findings), []);
  const errors = errorsIn(lintFiles(files));
  const { model, findings } = runAtOnce(
    newPackageSteps(files, { parts: new PackageParts(new Map(), false) }),
  );
  assert.deepEqual(errorsIn(findings), errors);
  assert.equal(model === null, errors.length > 0);
  return errors;
}
const marksOf = (texts) => errorsOf(texts).map(({ code }) => markOf(code));

const node = (kind, id, mark = '') =>
  `<${kind} id="${id}"><extensionElements>${mark}</extensionElements></${kind}>`;
const SPLIT = `<startEvent id="s"/><parallelGateway id="fork"/>${call('a', 'work')}${call('b', 'work')}${flows('s -> fork', 'fork -> a', 'fork -> b')}`;
const unjoined = (mark) => `${SPLIT}${call('pay', 'work', mark)}${flows('a -> pay', 'b -> pay')}`;

const IN_BPMN = {
  PATHS_NOT_JOINED: unjoined,
  BRANCHES_NOT_JOINED: (mark) =>
    `${SPLIT}${node('exclusiveGateway', 'x', mark)}${call('pay', 'work')}${flows('a -> x', 'b -> x', 'x -> pay')}`,
  JOIN_NEVER_FIRES: (mark) =>
    `<startEvent id="s"/>${node('parallelGateway', 'j', mark)}${call('a', 'work')}${flows('s -> j', 'j -> a', 'a -> j')}`,
  ALL_FLOWS_TAKEN: (mark) =>
    `<startEvent id="s"/>${node('userTask', 'u', mark)}${call('a', 'work')}${call('pay', 'work')}${flows('s -> u', 'u -> a', 'u -> pay', 'a -> pay')}`,
};

const ORDER = '{ start: in, variable: order, alias: { id: =order.id } }';
const cases = (one, other) =>
  `choose: [{ when: '${one}', steps: [end] }, { when: '${other}', steps: [end] }]`;
const SAGA = { 'flows/saga.yaml': 'steps: [{ call: work, compensate: [{ call: work, id: undo }] }]' };
const IN_FLOWS = {
  TEXT_READ_AS_NUMBER: 'steps: [{ call: work, input: { account: =4100-20 }, MARK }]',
  ZONE_ABBREVIATED: `steps: [{ call: work, input: { at: '=time("17:00:00@BST")' }, MARK }]`,
  KEY_MISLEADING: 'steps: [{ call: work, input: {}, MARK }]',
  DEDUP_KEY_CONSTANT: `steps: [{ start: in, dedup-key: '="payload.id"', MARK }, { call: work }]`,
  ALIAS_CONSTANT: `steps: [{ wait: in, alias: { id: '="payload.id"' }, MARK }]`,
  QUERY_NOT_LISTED: 'steps: [{ start: in }, { call: work, input: { a: =event.query.a }, MARK }]',
  WAIT_HIDDEN_BY_START: `steps: [${ORDER}, { wait: in, alias: { id: =payload.id }, MARK }]`,
  CASE_NEVER_TAKEN: `steps: [{ ${cases('=a > 100', '=a > 1000')}, MARK }]`,
  TEST_ALWAYS_PASSES: `steps: [{ ${cases('=b', '=a != "x" or a != "y"')}, MARK }]`,
  TRANSIENT_LOST: `variables: { order: { transient: true } }\nsteps: [${ORDER}, { wait: { timer: PT1S } }, { call: work, input: { a: =order }, MARK }]`,
  TIMER_IGNORES_CHANGE: `steps:
  - set: { pause: ="R/PT1H" }
  - try: [{ call: work }]
    on-timeout: { every: =pause, continue: true, steps: [{ id: slower, set: { pause: ="R/P1D" } }], MARK }`,
  CALLS_RACE: 'steps: [{ parallel: { any: [[{ call: work }], [{ call: work, id: again }]] }, MARK }]',
  UNDO_LEFT_BEHIND: 'steps: [{ flow: saga, MARK }, { compensate: all }]',
  MESSAGE_ADDED_AGAIN: `steps:
  - ${ORDER}
  - { wait: more, id: first, variable: paid, alias: { id: =paid.id } }
  - set: { total: 0 }
  - repeat: { at-most: 9 }
    steps:
      - set: { total: =total + paid.amount }
      - wait: [{ channel: more, variable: paid, alias: { id: =paid.id } }, { timer: P1D, MARK }]`,
};

test('every mark is tried', () => {
  assert.deepEqual(Object.keys({ ...IN_BPMN, ...IN_FLOWS }).sort(), MARKS.toSorted());
});

for (const [mark, model] of Object.entries(IN_BPMN))
  test(`${mark} is an error until the element has the line that the error shows`, () => {
    assert.deepEqual(marksOf(ofBpmn(model(''))), [mark]);
    const [line] = /<q:intended .*\/>/.exec(errorsOf(ofBpmn(model('')))[0].message);
    assert.deepEqual(marksOf(ofBpmn(model(line))), []);
    assert.ok(!lintFiles(filesOf(ofBpmn(model(line)))).some(({ code }) => code.endsWith(mark)));
  });

for (const [mark, flow] of Object.entries(IN_FLOWS))
  test(`${mark} is an error until the step has the line that the error shows`, () => {
    const withLine = (line) => ofFlow(flow.replace('MARK', line), SAGA);
    const other = withLine('intended: PATHS_NOT_JOINED');
    assert.deepEqual(marksOf(other), [mark]);
    const [line] = /intended: \w+/.exec(errorsOf(other)[0].message);
    assert.deepEqual(marksOf(withLine(line)), []);
  });

test('a mark covers what is inside its block or flow, and no step beside it', () => {
  const step = '{ call: work, input: { account: =4100-20 } }';
  const mark = 'intended: [TRANSIENT_LOST, TEXT_READ_AS_NUMBER]';
  assert.deepEqual(marksOf(ofFlow(`${mark}\nsteps: [${step}]`)), []);
  assert.deepEqual(marksOf(ofFlow(`steps: [{ for-each: _n, in: =all, steps: [${step}], ${mark} }]`)), []);
  assert.deepEqual(marksOf(ofFlow(`steps: [{ wait: { timer: PT1S }, ${mark} }, ${step}]`)), [
    'TEXT_READ_AS_NUMBER',
  ]);
});

test('a mark for no such finding is refused', () => {
  const codesOf = (texts) => errorsIn(lintFiles(filesOf(texts))).map(({ code }) => code);
  assert.deepEqual(codesOf(ofFlow('steps: [{ call: work, intended: ALL }]')), ['SUTRA.FLOWS.VALUE_INVALID']);
  assert.deepEqual(codesOf(ofBpmn(unjoined('<q:intended finding="ALL"/>'))), ['SUTRA.Q.VALUE_INVALID']);
});

test('a variable without its = does not pass as an excluded user', () => {
  const flow = `steps: [${ORDER}, { user-task: Approve, candidate-groups: all, excluded-users: order.author }]`;
  assert.deepEqual(marksOf(ofFlow(flow)), ['KEY_MISLEADING']);
});

test('a split after a user task whose branches stay apart is no proof', () => {
  const model = `<startEvent id="s"/><userTask id="u"/>${call('a', 'work')}${call('b', 'work')}${flows('s -> u', 'u -> a', 'u -> b')}`;
  assert.deepEqual(marksOf(ofBpmn(model)), []);
});

test('a caller that never compensates may leave undo steps behind', () => {
  const flow = 'steps: [{ try: [{ flow: saga }], on-timeout: { after: P1D, steps: [end] } }]';
  assert.deepEqual(marksOf(ofFlow(flow, SAGA)), []);
});

test('a value that no escaping makes safe is an error, unless it has three braces', () => {
  const flow = `steps: [${ORDER}, { render: page.html.hbs, output: page }]`;
  const withPage = (value) => ofFlow(flow, { 'templates/page.html.hbs': `<script>f(${value})</script>` });
  assert.deepEqual(marksOf(withPage('{{order.id}}')), ['ESCAPING_UNKNOWN']);
  assert.deepEqual(marksOf(withPage('{{{order.id}}}')), []);
});

test('a file that is linted alone, or saved under another ending, has the error too', () => {
  const { 'bpmn/p.bpmn': text, ...others } = ofBpmn(unjoined(''));
  assert.equal(errorsIn(lintFile({ path: 'p.bpmn', content: Buffer.from(text) })).length, 1);
  const saved = filesOf({ ...others, 'flows/q.YAML': 'steps: [{ call: work, input: {} }]' });
  assert.match(
    errorsIn(runAtOnce(newPackageSteps(saved, {})).findings)[0].message,
    /intended: KEY_MISLEADING/,
  );
});

test("another engine's file keeps its warning", () => {
  const texts = ofBpmn(unjoined(''));
  const camunda = 'q:dialect="camunda7" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="defs"';
  texts['bpmn/p.bpmn'] = texts['bpmn/p.bpmn'].replace('id="defs"', camunda);
  assert.deepEqual(marksOf(texts), []);
  assert.ok(lintFiles(filesOf(texts)).some(({ code }) => code === 'SUTRA.LINT.PATHS_NOT_JOINED'));
});

for (const [cells, expected] of [
  [['> 1,000'], ['NUMBER_MISREAD']],
  [['10-20'], ['NUMBER_MISREAD']],
  [['>= 100, < 500'], ['TEST_ALWAYS_PASSES']],
  [['> 100', '> 1000'], ['RULE_NEVER_MATCHES']],
  [['> 1.500'], []],
  [['> 1000', '> 100'], []],
  [['> 100', '<= 100', 'null', '-'], []],
])
  test(`a table with the cells ${cells.join(' | ')} has ${expected.length} errors`, () => {
    const rules = cells.map((cell) => `${cell} -> 1`);
    const model = decisionModel(
      inputData('amount') + table('fee', rules, { inputs: ['amount'], hitPolicy: 'FIRST' }),
    );
    const flow = 'steps: [{ decide: fee, input: { amount: =amount }, output: fee }]';
    assert.deepEqual(marksOf(ofFlow(flow, { 'rules/fee.dmn': model })), expected);
    const ofCamunda = model.replace('<definitions ', '<definitions exporter="Camunda Modeler" ');
    assert.deepEqual(marksOf(ofFlow(flow, { 'rules/fee.dmn': ofCamunda })), []);
  });
