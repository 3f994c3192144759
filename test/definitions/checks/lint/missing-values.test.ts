/** Tables and choices that miss a value, cases that are never taken, and constants that FEEL changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { isExhaustive } from '../../../../definitions/checks/tables/exhaustive-conditions.ts';
import { compileExpression, TurnBudget } from '../../../../definitions/feel.ts';
import { bpmnToFlows, flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { lintFile } from '../../../../definitions/package/report/file.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { call } from '../../../support/packages.ts';
import { lint } from '../../notations/flows/flow-package.ts';
import { filesOf } from '../../package/scenarios/scenario-package.ts';
import { bpmn, END, path, START } from './remedies/bpmn-parts.ts';
import { tableFile } from './table-file.ts';

const properties = {
  kind: { enum: ['car', 'home', 'travel'] },
  state: { enum: ['a', 'b', 'c', 'd', 'e'] },
  amount: { type: 'number' },
  count: { type: 'integer' },
  age: { type: 'integer', minimum: 18, maximum: 120 },
  isNew: { type: 'boolean' },
  name: { type: 'string' },
};
const FORM = { id: 'f', components: [{ type: 'radio', key: 'verdict', values: ['pay', 'hold', 'refuse'] }] };

function packageOf(steps, more) {
  return filesOf({
    'package.yaml': "labels: { tenant: acme, module: claims, version: '1' }",
    'channels.yaml': `channels:
  - { name: claims, transport: http, codec: 'urn:claim' }
  - { name: work, transport: pull, task: { effect: harmless } }`,
    'schemas/claim/default.json': JSON.stringify({ properties, required: Object.keys(properties) }),
    'flows/p.yaml': `steps: [{ start: claims, variable: c }, ${steps}, { call: work, id: last }]`,
    ...more,
  });
}

/** Lints the steps as a flow and as BPMN. */
function assertFindings(expected, steps, more = {}) {
  const files = packageOf(steps, more);
  const asBpmn = (file) =>
    file.path === 'flows/p.yaml'
      ? { path: 'bpmn/p.bpmn', content: Buffer.from(flowToBpmn(file).text) }
      : file;
  for (const each of expected.length > 0 || isFullRun ? [files, files.map(asBpmn)] : [files]) {
    const messages = lintFiles(each).map(({ message }) => message);
    assert.equal(messages.length, expected.length, messages.join('\n'));
    for (const [index, pattern] of expected.entries()) assert.match(messages[index], pattern);
  }
}

// --- choices

const work = (index) => `{ call: work, id: w${index} }`;
const ELSE = `, { else: [${work('e')}] }`;
const choose = (conditions, rest = '', stepOf = work) =>
  `{ choose: [${conditions.map((when, index) => `{ when: '=${when}', steps: [${stepOf(index)}] }`).join(', ')}${rest}] }`;
const KINDS = ['c.kind = "car"', 'c.kind = "home"'];

for (const [expected, conditions, rest, stepOf] of [
  [/when c\.kind is "travel";/, KINDS],
  [/when c\.state is "d" or "e";/, ['c.state in ("a", "b")', '"c" = c.state']],
  [/when c\.amount is 100;/, ['c.amount < 100', 'c.amount > 100']],
  [/when c\.amount is between 100 and 101;/, ['c.amount <= 100', 'c.amount >= 101']],
  [/when c\.amount is 100;/, ['c.amount < 100', 'c.amount > 100 and c.amount < 500'], ELSE],
  [/when c\.amount is above 500;/, ['c.amount < 100', 'c.amount between 100 and 500']],
  [
    /when c\.amount is above 500;/,
    ['c.amount < 100', 'c.amount <= 500'],
    '',
    (n) => `{ set: { fee: ${n} } }`,
  ],
  [/never taken, because earlier/, ['c.amount > 100', 'c.amount > 1000']],
  [/never taken, because earlier/, ['c.isNew', 'c.isNew and c.amount > 5'], ELSE],
  [/never taken, because earlier/, ['c.kind != "car"', 'c.kind in ["home", "travel"]'], ELSE],
  [/never taken, because no value/, ['c.kind = "car" and c.kind = "home"']],
  [/every value of c\.kind/, ['c.kind != "car" or c.kind != "home"']],
  [/every value of c\.amount/, ['c.amount >= 100 or c.amount < 500']],
  [null, ['c.amount > 5', 'c.amount <= 5', '(c.amount > 5) != true']],
  [null, KINDS, ELSE],
  [null, KINDS, ', { else: [] }'],
  [null, [...KINDS, 'c.kind = "travel"']],
  [null, ['c.kind in ("car", "home")']],
  [null, ['c.state = "a"', 'c.state = "b"']],
  [null, ['c.name = "a"', 'c.name = "b"']],
  [null, ['c.amount > 1000', 'c.amount > 100']],
  [null, ['c.amount < 10', 'c.amount < 100']],
  [null, ['c.amount < 10', 'c.amount > 90']],
  [null, ['c.amount < 0', 'c.amount > 0']],
  [null, ['c.amount < 100', 'c.amount > 100'], ELSE],
  [null, ['c.count <= 100', 'c.count >= 101']],
  [null, ['string length(c.name) <= 5', 'string length(c.name) >= 6']],
  [null, ['c.age < 65', 'c.age between 65 and 120']],
  [null, ['c.isNew and c.amount > 5', 'c.isNew']],
]) {
  const steps = choose(conditions, rest, stepOf);
  test(`lint says ${expected ?? 'nothing'} of ${steps}`, () =>
    assertFindings(expected ? [expected] : [], steps));
}

test('the options of a form are an enumeration', () => {
  const steps = `{ user-task: Decide, assignee: ada, form: f }, ${choose(['verdict = "pay"', 'verdict = "hold"'])}`;
  const form = JSON.stringify(FORM).replaceAll(/"(?:pay|hold|refuse)"/g, '{"value":$&}');
  assertFindings([/when verdict is "refuse"/], steps, { 'forms/f.form': form });
});

for (const [isComplete, ...texts] of [
  [true, 'x > 5', '(x > 5) = false'],
  [true, 'a or b', '(a or b) != true'],
  [true, 'not(a)', 'not(a) = false'],
  [true, 's = "yes"', 's != "Yes"'],
  [true, 'x != null', 'x = null'],
  [true, 'x = [1..2]', 'x != [1..2]'],
  [false, 'x != null', 'y > 5'],
]) {
  test(`${texts.join(' and ')} ${isComplete ? 'need no' : 'need a'} default`, () =>
    assert.equal(isExhaustive(texts.map((text) => compileExpression(text))), isComplete));
}

const GUARD = `{ choose: [{ when: '=c.kind = "travel"', steps: [{ end: sent-on }] }] }`;

test('a value that an earlier choice has taken is not missed', () =>
  assertFindings([], `${GUARD}, ${choose(KINDS)}`));

test('an empty else is kept by a conversion to BPMN and back', () => {
  const flow = packageOf(choose(KINDS, ', { else: [] }'), {}, 6).find(({ path }) => path === 'flows/p.yaml');
  const { flows, findings } = bpmnToFlows(filesOf({ 'p.bpmn': flowToBpmn(flow).text })[0]);
  assert.match(flows[0].text, /- else: \[\]/);
  assert.doesNotMatch(findings.map(({ message }) => message).join(), /else/);
});

test('a conversion misses the name "else" only on a flow that is no default', () => {
  const text = `steps: [{ choose: [{ when: '=a = 1', steps: [{ end: one }] }, { else: [] }] }, { end: two }]`;
  const converted = flowToBpmn(filesOf({ 'p.yaml': text })[0]).text;
  const notesOf = (xml) => bpmnToFlows(filesOf({ 'p.bpmn': xml })[0]).findings.map(({ message }) => message);
  assert.deepEqual(notesOf(converted), []);
  assert.match(notesOf(converted.replace('sequenceFlow ', 'sequenceFlow name="else" ')).join(), /"else"/);
});

test('lint calls a case idle, or conditions complete, exactly if the evaluator does', () => {
  const number = fc.integer({ min: 1, max: 3 });
  const operator = fc.constantFrom('<', '<=', '=', '!=', '>=', '>');
  const comparison = fc.tuple(fc.constantFrom('a', 'b'), operator, number).map((parts) => parts.join(' '));
  const part = fc.oneof(
    comparison,
    comparison.map((text) => `not(${text})`),
  );
  const joined = fc.tuple(part, fc.constantFrom('and', 'or'), part).map((parts) => parts.join(' '));
  const condition = fc.oneof(
    part,
    joined,
    joined.map((text) => `not(${text})`),
  );
  // A text passes no comparison with a number, while null passes `!=`.
  const values = [null, 'text', 0.5, 1, 1.5, 2, 2.5, 3, 3.5];
  const points = values.flatMap((a) => values.map((b) => ({ a, b })));
  const property = fc.property(fc.array(condition, { minLength: 2, maxLength: 4 }), (texts) => {
    const compiled = texts.map((text) => compileExpression(text));
    const winnerAt = (point) =>
      compiled.findIndex(({ evaluate }) => evaluate((name) => point[name], new TurnBudget(0)) === true);
    const numbers = points.filter(({ a, b }) => typeof a === 'number' && typeof b === 'number');
    assert.equal(isExhaustive(compiled), !numbers.map(winnerAt).includes(-1));
    const flow = `steps:\n- choose:\n${texts.map((text) => `  - when: =${text}\n`).join('')}`;
    const findings = lintFile(filesOf({ 'p.yaml': flow })[0]);
    const casesWith = (name) =>
      findings.filter(({ code }) => code.endsWith(name)).map(({ place }) => place.line - 3);
    const winners = [...points.map(winnerAt), ...casesWith('ALWAYS_PASSES')];
    assert.deepEqual(
      casesWith('NEVER_TAKEN'),
      [...texts.keys()].filter((index) => !winners.includes(index)),
    );
  });
  fc.assert(property, { numRuns: isFullRun ? 1_000 : 60 });
});

// --- tables

function assertTable(expected, names, rows, options = {}, before = '') {
  const types = { kind: 'string', name: 'string', isNew: 'boolean' };
  const inputs = names.map((name) => `${name}:${types[name] ?? 'number'}`);
  const table = tableFile(
    rows.map((row) => `${row}|1`),
    { inputs, dialect: 'standard', ...options },
  );
  const input = names.map((name) => `${name}: =c.${name}`).join(', ');
  assertFindings(expected, `${before}{ decide: d, input: { ${input} }, output: r }`, {
    'rules/d.dmn': table,
  });
}

for (const [expected, names, rows, options] of [
  [
    [/when kind is "car" and amount is above 10000, so/, /when kind is "travel", so/],
    ['kind', 'amount'],
    ['"car"|<= 1000', '"car"|(1000..10000]', '"home"|-'],
  ],
  [[/when amount is below 50,/], ['amount'], ['[50..100)', '>= 100']],
  [[/when amount is 500,/], ['amount'], ['< 100', '[100..500)']],
  [[/when age is 18,/], ['age'], ['(18..65)', '>= 65']],
  [[/when kind is "car" and isNew is false,/], ['isNew', 'kind'], ['true|"car"', '-|not("car")']],
  [[/leaves out no value; write \[100\.\.500\)/], ['amount'], ['>= 100, < 500']],
  [[/write not\("car", "home"\)/], ['kind'], ['!= "car", != "home"']],
  [[], ['amount'], ['[0..100)', '>= 100']],
  [[], ['amount'], ['< 0, > 100', '[0..100]']],
  [[], ['age'], ['[18..65)', '[65..120]']],
  [[], ['name'], ['"a"', '"b"']],
  [[], ['name', 'amount'], ['"a"|<= 500', '"b"|<= 500', '-|> 500']],
  [[], ['kind'], ['"car"', '"home"'], { otherwise: '0' }],
  [[], ['kind'], ['"car"', '"home"'], { policy: 'COLLECT' }],
  [[], ['kind'], ['"car"', '"home"', '-'], { policy: 'FIRST' }],
]) {
  test(`lint says ${expected.join(' and ') || 'nothing'} of the table ${rows.join(' / ')} ${JSON.stringify(options ?? {})}`, () =>
    assertTable(expected, names, rows, options));
}

test('a table needs no rule for a value that an earlier choice has taken', () =>
  assertTable([], ['kind'], ['"car"', '"home"'], {}, `${GUARD}, `));

test('a band that one kind lacks is reported once', () =>
  assertTable(
    [/kind is "home" and amount is 50/],
    ['kind', 'amount'],
    ['"car"|< 100', '"car"|>= 100', '"home"|< 50', '"travel"|-'],
  ));

test('text in a column of booleans is blamed on the cells', () => {
  const table = tableFile(['"yes"|1', '"no"|2'], { inputs: ['isNew:boolean'], dialect: 'standard' });
  const files = packageOf(
    '{ decide: d, input: { isNew: =c.isNew }, output: r }',
    { 'rules/d.dmn': table },
    6,
  );
  assert.match(lintFiles(files)[0].message, /given a boolean; correct the cells/);
});

test('lint explains a list of negations, and a code in a column of strings', () => {
  const messagesOf = (rows) =>
    lintFile(filesOf({ 'd.dmn': tableFile(rows, { inputs: ['a:string'] }) })[0]).map(
      ({ message }) => message,
    );
  assert.match(messagesOf(['not("x"), not("y")|1']).join(), /write not\("x", "y"\)/);
  assert.match(messagesOf(['"x"|"4000-10"', '"y"|4100-20']).join(), /for a string write "4100-20"/);
  assert.match(messagesOf(['"x"|duration("P30M")', '"y"|duration("PT4H")']).join(), /write PT30M/);
  assert.deepEqual(messagesOf(['"x"|duration("P6M")', '"y"|duration("P30M")']), []);
});

// --- constants

const set = (value) => `{ call: work, input: { v: ${value} } }`;
const timeout = (step, after) =>
  `{ try: [${step}], on-timeout: { after: ${after}, steps: [{ end: late }] } }`;
const polling = (more) =>
  `{ repeat: { until: =s.isDone }, steps: [{ wait: { timer: P1M } }, { call: work, id: get-status, output: s }, ${more}] }`;

for (const [expected, steps] of [
  [/write ="4100-20"/, set('=4100-20')],
  [/write ="555-123-4567"/, set('=555-123-4567')],
  [/write ="030\/1234567"/, set('=030/1234567')],
  [/write ="12\/2030"/, set('=12/2030')],
  [null, set('"4100-20"')],
  [/write "4100-20"/, set(`'={ account: 4100-20 }'`)],
  [/for a date date\("2030-01-08"\)/, set(`'=[2030-01-08]'`)],
  [/write PT5M for minutes/, '{ wait: { timer: P5M } }'],
  [/write PT30M for minutes/, set(`'=now() + duration("P30M")'`)],
  [/write PT15M for minutes/, `{ wait: { timer: { after: '=if c.isNew then "P15M" else "PT1H"' } } }`],
  [/write PT10M for minutes/, '{ user-task: Call back, assignee: ada, due: P10M }'],
  [/write PT2M for minutes/, timeout(work(1), 'P2M')],
  [/write PT1M for minutes/, timeout('{ wait: { timer: P1M } }', 'PT1H')],
  [/write PT1M for minutes/, polling('')],
  [/write PT1M for minutes/, polling('{ choose: [{ when: =s.isLost, steps: [end] }] }')],
  [null, polling('{ call: work, id: charge }')],
  [null, '{ wait: { timer: P1M } }, { call: work, id: check-trial-status }'],
  [null, '{ wait: { timer: P1M } }, { call: work, id: send-satisfaction-poll }'],
  [/write PT2M for minutes/, '{ id: back-off, wait: { timer: P2M } }'],
  [null, timeout('{ wait: { timer: P1M } }', 'P90D')],
  [null, polling('').replace('wait:', 'name: Wait a month, wait:')],
  [null, '{ wait: { timer: P1M } }, { call: work, id: renew }'],
  [null, set(`'=[1/3, 3600/60, 24-1, 4100 - 20, 0.05, 10.05, date(2030, 01, 08)]'`)],
  [null, '{ wait: { timer: P3M } }, { wait: { timer: P0Y5M } }, { wait: { timer: P2Y6M } }'],
  [null, set(`'=today() + duration("P5M")'`)],
  [null, timeout('{ user-task: Renew, assignee: ada }', 'P2M')],
]) {
  test(`lint says ${expected ?? 'nothing'} of ${steps}`, () =>
    assertFindings(expected ? [expected] : [], steps));
}

test('P1M is reported in a drawn loop that only polls, although gateways stand between the steps', () => {
  const files = bpmn([
    START + END + '<exclusiveGateway id="again"/><exclusiveGateway id="done" default="done-end"/>',
    call('poll', 'poll', '<q:output variable="s"/>'),
    '<intermediateCatchEvent id="pause"><timerEventDefinition><timeDuration>P1M</timeDuration></timerEventDefinition></intermediateCatchEvent>',
    '<sequenceFlow id="no" sourceRef="done" targetRef="pause"><conditionExpression>=s.isBusy</conditionExpression></sequenceFlow>',
    '<sequenceFlow id="done-end" sourceRef="done" targetRef="end"/>',
    path('start', 'again', 'poll', 'done') + path('pause', 'again'),
  ]);
  assert.deepEqual(
    lint(files).map(({ code }) => code),
    ['SUTRA.LINT.MONTHS_FOR_MINUTES'],
  );
});

test('a cycle that cancels its activity gets the same code in BPMN as in a flow, until it no longer cancels', () => {
  const steps = `{ try: [${work(1)}], on-timeout: { every: R3/PT1H, steps: [${work(2)}] } }`;
  const files = packageOf(steps, {});
  const flow = files.find((file) => file.path === 'flows/p.yaml');
  const codesOf = (text) =>
    lintFiles([...files.filter((file) => file !== flow), ...filesOf({ 'bpmn/p.bpmn': text })]).map(
      ({ code }) => code,
    );
  const { text } = flowToBpmn(flow);
  assert.deepEqual(codesOf(text), ['SUTRA.FLOWS.KEY_MISLEADING']);
  assert.deepEqual(
    codesOf(text),
    lintFiles(files).map(({ code }) => code),
  );
  assert.deepEqual(codesOf(text.replace('R3/', 'R1/')), []);
  const mended = text
    .replace(/ cancelActivity="true"/, '')
    .replace('attachedToRef', 'cancelActivity="false" $&');
  assert.ok(!codesOf(mended).includes('SUTRA.FLOWS.KEY_MISLEADING'));
});

test('a gateway that has lost all flows but its default is reported, and one that only merges is not', () => {
  const codesOf = (attribute, more = '') => {
    const text = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:t">
<process id="p" isExecutable="true"><startEvent id="s"/><exclusiveGateway id="g" ${attribute}/>${more}<endEvent id="e"/>
<sequenceFlow id="a" sourceRef="s" targetRef="g"/><sequenceFlow id="b" sourceRef="g" targetRef="e"/></process></definitions>`;
    return lintFile(filesOf({ 'p.bpmn': text })[0]).map(({ code }) => code);
  };
  assert.deepEqual(codesOf('default="b"'), ['SUTRA.LINT.END_MISSING']);
  assert.deepEqual(codesOf(''), []);
  const second = `<startEvent id="t"><timerEventDefinition><timeCycle>R/P1D</timeCycle></timerEventDefinition></startEvent>
<sequenceFlow id="c" sourceRef="t" targetRef="g"/>`;
  assert.ok(!codesOf('default="b"', second).includes('SUTRA.LINT.END_MISSING'));
  assert.ok(codesOf('default="b" name="Paid?"', second).includes('SUTRA.LINT.END_MISSING'));
});
