/** Opens, changes, checks and tries DMN files, with the library by which the browser reads and writes them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { DmnModdle } from 'dmn-moddle';
import { compileDecisions } from '../../../definitions/dmn/decisions.ts';
import { checkModel } from '../../../definitions/package/editing/check-model.ts';
import {
  applyTableEdit,
  emptyTable,
  openTable,
} from '../../../definitions/package/editing/tables/table-file.ts';
import { tryTable } from '../../../server/api/editor/try-table.ts';
import { projectDir } from '../../support/command.ts';
import { decisionModel, inputData, table } from '../../support/decisions.ts';

const moddle = new DmnModdle();
const file = (text, path = 'rules/a.dmn') => ({ path, content: Buffer.from(text) });
const PACKAGE = [file("labels: { tenant: main, module: a, version: '1.0.0' }\n", 'package.yaml')];
const APPROVAL = readFileSync(
  join(projectDir, 'examples/payment-message/rules/approval.dmn'),
  'utf8',
).replace('<rule id="rule-2">', '<!-- Für große Summen -->\n      $&');

/** Gives `change` the last table of the file, and checks that the result opens again. */
async function edited(content, change) {
  const { xml, source } = openTable(file(content));
  const { rootElement } = await moddle.fromXML(xml, 'dmn:Definitions');
  const write = async () => (await moddle.toXML(rootElement, { format: true })).xml;
  const before = await write();
  change(rootElement.drgElement.findLast((each) => each.decisionLogic?.output).decisionLogic);
  const saved = applyTableEdit({ source, before, after: await write() });
  assert.equal(openTable(file(saved)).kind, 'editable');
  return typeof content === 'string' ? saved.toString() : saved;
}

const withColumn = (content, properties) =>
  edited(content, ({ input }) => Object.assign(input[0].inputExpression, properties));
const tried = (text, values) =>
  tryTable(file(text), PACKAGE, { decision: 0, values: Object.entries(values) });

function inputsOf(text) {
  const { models, findings } = compileDecisions([file(text)]);
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'error'),
    [],
  );
  return models[0].decisions.at(-1).inputs.map(({ name, type }) => `${name}: ${type.kind}`);
}

it('saves a changed cell and nothing else, however the DMN file is written', async () => {
  for (const written of [
    (text) => text,
    (text) => text.replaceAll('20191111', '20230324'),
    (text) => text.replaceAll('https:', 'http:').replaceAll('20191111', '20180521'),
    (text) => text.replace(/ id="\w+-\d"/g, ''),
    (text) => text.replace(/ id="(\w+)-(\d)"/g, " id='$2-ä-$1'"),
    (text) => text.replace(/ id="(\w+)-\d"/g, ' id="$1"'),
    (text) => text.replace(/<(\/?)(\w+[ >])/g, '<$1d:$2').replace('xmlns=', 'xmlns:d='),
    (text) => text.replace('urn:acme:approval', 'http://camunda.org/schema/1.0/dmn'),
    (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`,
    (text) => Buffer.from(text.replace('UTF-8', 'ISO-8859-1'), 'latin1'),
    (text) => Buffer.from(`\ufeff${text.replace('UTF-8', 'UTF-16')}`, 'utf16le'),
  ])
    assert.deepEqual(
      await edited(written(APPROVAL), ({ rule }) => (rule[1].outputEntry[0].text = '"RJCT"')),
      written(APPROVAL.replace('PDNG', 'RJCT')),
    );
});

it('saves the order of moved rules and columns, and moves a comment with its rule', async () => {
  const swapRules = ({ rule }) => rule.reverse();
  const swapped = await edited(APPROVAL, swapRules);
  assert.match(swapped, /Summen -->\s*<rule id="rule-2">[^]*PDNG[^]*ACCP/);
  assert.equal(await edited(swapped, swapRules), APPROVAL);

  const wider = await edited(APPROVAL, ({ input, rule }) => {
    const inputExpression = moddle.create('dmn:LiteralExpression', { text: 'tier', typeRef: 'string' });
    input.push(moddle.create('dmn:InputClause', { inputExpression }));
    for (const { inputEntry } of rule) inputEntry.push(moddle.create('dmn:UnaryTests', { text: '"gold"' }));
  });
  const moved = await edited(wider, ({ input, rule }) => {
    for (const cells of [input, ...rule.map(({ inputEntry }) => inputEntry)]) cells.reverse();
  });
  assert.match(moved, />tier<[^]*>total</);
  assert.equal(tried(moved, { total: '5', tier: 'gold' }).result, '"ACCP"');
});

it('declares the names in a column as inputs, and takes away those that have left the table', async () => {
  for (const [properties, inputs] of [
    [{ text: 'amount' }, ['amount: number']],
    [{ text: 'date', typeRef: 'date' }, ['date: date']],
    [{ text: 'Net amount' }, ['Net amount: number']],
    [{ text: 'order.total' }, ['order: any']],
    [{ text: 'total.net' }, ['total: any']],
    [{ text: 'abs(total) * rate' }, ['total: number', 'rate: any']],
    [{ typeRef: 'string' }, ['total: string']],
  ])
    assert.deepEqual(inputsOf(await withColumn(APPROVAL, properties)), inputs);
  assert.doesNotMatch(await withColumn(APPROVAL, { text: 'amount' }), /total/);
  assert.deepEqual(inputsOf(await withColumn(emptyTable('rules/1 a.dmn').content, { text: 'tier' })), [
    'tier: string',
  ]);
});

it('keeps an input that a cell, an unfinished column or another decision still reads', async () => {
  const inCell = await withColumn(APPROVAL.replace('&gt; 10000', '[1..total]'), { text: 'amount' });
  assert.deepEqual(inputsOf(inCell), ['total: number', 'amount: number']);
  assert.equal(await withColumn(APPROVAL, { text: 'total *' }), APPROVAL.replace('>total<', '>total *<'));
  const gross = `<decision id="gross" name="gross"><informationRequirement><requiredInput href="#total"/></informationRequirement>
    <literalExpression><text>total * 2</text></literalExpression></decision>`;
  const chained = await withColumn(APPROVAL.replace('<decision ', `${gross}$&`), { text: 'gross' });
  assert.deepEqual(inputsOf(chained), ['total: number']);
  assert.deepEqual(tryTable(file(chained), PACKAGE, { decision: 1, values: [['total', '6000']] }).rules, [2]);
});

it('tries a table without a matching rule as a step would', () => {
  const fee = file(decisionModel(inputData('amount') + table('Fee', ['> 5 -> 1'], { inputs: ['amount'] })));
  const trialOf = (amount) => tryTable(fee, PACKAGE, { decision: 0, values: [['amount', amount]] });
  assert.match(trialOf('1').problem, /no rule matches, and the table has no default/);
  assert.deepEqual([trialOf('1').rules, trialOf('9').result], [[], '1']);
});

it('locates findings at their cells, and takes no word without quotes for an input', async () => {
  const text = await edited(APPROVAL, ({ input, rule }) => {
    input[0].inputExpression.typeRef = 'numbr';
    rule[0].inputEntry[0].text = '<=';
    rule[1].outputEntry[0].text = 'PDNG';
  });
  const cells = checkModel(file(text), PACKAGE, '', {}).findings.flatMap(({ cell }) => cell ?? []);
  assert.deepEqual(cells, [
    { decision: 0, rule: null, column: 0 },
    { decision: 0, rule: 0, column: 0 },
    { decision: 0, rule: 1, column: 1 },
  ]);
});

it('warns at a table that a task does not give its new input', async () => {
  const model = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" id="all" targetNamespace="urn:a">
    <process id="a" isExecutable="true">
      <startEvent id="start" /><sequenceFlow id="in" sourceRef="start" targetRef="decide" />
      <businessRuleTask id="decide" implementation="decision:approval">
        <extensionElements><q:param name="total" expression="5" /><q:output variable="status" /></extensionElements>
      </businessRuleTask>
      <sequenceFlow id="out" sourceRef="decide" targetRef="end" /><endEvent id="end" />
    </process>
  </definitions>`;
  const codes = (text) =>
    checkModel(file(text), [...PACKAGE, file(model, 'bpmn/a.bpmn')], '', {}).findings.map(({ code }) => code);
  assert.deepEqual(codes(APPROVAL), []);
  assert.deepEqual(codes(await withColumn(APPROVAL, { text: 'total * rate' })), [
    'SUTRA.LINT.DECISION_INPUT_MISSING',
  ]);
});

it('warns at a table or a form whose change breaks a condition of a process', () => {
  const form = (name) =>
    file(
      `{"type": "object", "required": ["${name}"], "properties": {"${name}": {"type": "boolean"}}}`,
      'forms/review.json',
    );
  const flow = `name: Transfer
steps:
  - { decide: approval, input: { total: 5 }, output: status }
  - { user-task: Review, assignee: buyer, form: review, output: review }
  - choose:
      - when: =status = "PDNG" and review.approved
        steps: [{ end: held }]
`;
  const saved = [...PACKAGE, file(APPROVAL), form('approved'), file(flow, 'flows/a.yaml')];
  const found = (edited) =>
    checkModel(edited, saved, '', {})
      .findings.map((each) => `${each.severity} ${each.file}: ${each.message}`)
      .join();
  assert.equal(found(file(APPROVAL)) + found(form('approved')), '');
  assert.match(found(file(APPROVAL.replace('PDNG', 'WAIT'))), /^warning flows.a.yaml: .*PDNG/);
  assert.match(found(form('isApproved')), /^warning flows.a.yaml: .*approved/);
});

it('tries values exactly, and says why there is no result', () => {
  const inputs = [{ name: 'total', type: 'number', fields: [] }];
  assert.deepEqual(tried(APPROVAL, { total: '10000.0000000000000001' }), {
    inputs,
    rules: [2],
    result: '"PDNG"',
    problem: null,
  });
  assert.match(tried(APPROVAL, {}).problem, /has no result: <= 10000 is null/);
  assert.match(tried(APPROVAL, { total: '1,5' }).problem, /total is not a number/);
  assert.match(tried(APPROVAL, { total: 'true' }).problem, /total.*number/);
  assert.match(tried(APPROVAL.replace('"PDNG"', 'PDNG'), { total: '1' }).problem, /errors first/);
  const overlap = tried(APPROVAL.replace('&gt; 10000', '-'), { total: '1' });
  assert.deepEqual(overlap.rules, [1, 2]);
  assert.match(overlap.problem, /UNIQUE/);
});

it('only shows a file that dmn-js cannot edit, and says why', () => {
  for (const [text, reason] of [
    ['', /not valid DMN/],
    [APPROVAL.slice(0, 500), /not valid DMN/],
    [APPROVAL.replace(/<outputEntry.*/, ''), /lacks a column or a cell/],
    [APPROVAL.replace(/<decisionTable[^]*decisionTable>/, '<context/>'), /no decision that is a table/],
  ])
    assert.match(openTable(file(text)).reason, reason);
});
