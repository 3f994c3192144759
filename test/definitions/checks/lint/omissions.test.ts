/** An entry that is left out gets the same advice in a flow and in its BPMN, and the right forms beside it get none. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { instanceOf, lint, PACKAGE } from '../../notations/flows/flow-package.ts';
import { file } from '../../notations/flows/program-steps.ts';
import { APPROVER } from './approver-table.ts';
import { zonedStore } from './zoned-store.ts';

const START = '{ start: in, variable: order }';
/** These findings are errors, and all others are advice. */
const PROVEN = /^(?:DEDUP_KEY_CONSTANT|ZONE_ABBREVIATED|KEY_MISLEADING .*excluded-users)/;

/** Each row has the steps before, the step that is judged, and a part of its finding, or null if it is right. */
function judge(code, rows, files = {}) {
  for (const [before, step, advice] of rows) {
    it(`${advice === null ? 'accepts' : 'reports'} ${step} after ${before || 'a start by id'}`, () => {
      const flow = `steps: [${before}${before && ','}\n  { id: it, ${step} }]`;
      const channels = ['in', 'later'].map((name) => `{ name: ${name}, transport: http }`);
      const { text, findings } = flowToBpmn(file(flow, 'flows/p.yaml'));
      assert.ok(text, JSON.stringify(findings));
      const [ofFlow, ofBpmn] = [{ 'flows/p.yaml': flow }, { 'bpmn/p.bpmn': text }].map((model) =>
        lint({ channels, ...files, ...model }).filter(
          (each) => each.code.endsWith(code) || each.severity === 'error',
        ),
      );
      for (const found of [ofFlow, ofBpmn]) {
        const seen = found.map(({ isAdvice, severity, message, place }) => [
          PROVEN.test(`${code} ${step}`) ? severity === 'error' : isAdvice,
          message.includes(advice) || message,
          place.elementId,
        ]);
        assert.deepEqual(seen, advice === null ? [] : [[true, true, ofFlow[0]?.place.elementId]]);
      }
      if (advice !== null) assert.equal(ofFlow[0].place.line, 2);
    });
  }
}

describe('the input of a decision', () => {
  const decide = 'decide: approver, output: level';
  const merging = `${START}, { call: a, input: { sum: =order.amount }, merge: true }`;
  judge(
    'DECISION_INPUT_MISSING',
    [
      [START, decide, 'reads "amount"'],
      [`${START}, { user-task: Check }`, decide, 'reads "amount"'],
      [START, `try: [{ call: a }], on-error: { steps: [{ ${decide} }] }`, 'reads "amount"'],
      [merging, decide, 'such as order.amount'],
      ['{ call: a, input: { sum: =order.amount } }', decide, 'declare the variable'],
      [START, `${decide}, input: { amount: =order.amount }`, null],
      [`${START}, { set: { amount: =order.amount } }`, decide, null],
      [`${START}, { call: a, merge: true }`, decide, null],
      ['', decide, null],
    ],
    APPROVER,
  );
});

describe('the values that a table is given', () => {
  const properties = {
    total: { type: 'number' },
    tip: { type: 'number' },
    tier: { enum: ['gold', 'basic'] },
  };
  const withCells = (first, second, type = 'number') => ({
    channels: ['{ name: in, transport: http, schema: order }'],
    'schemas/order/default.json': JSON.stringify({ type: 'object', required: ['total', 'tier'], properties }),
    'rules/approver.dmn': APPROVER['rules/approver.dmn']
      .replace(
        'id="d"',
        '$& xmlns:m="http://camunda.org/schema/modeler/1.0" m:executionPlatform="Camunda Cloud"',
      )
      .replace('number', type)
      .replace('&lt; 500', first)
      .replace('&gt;= 500', second),
  });
  const decide = (value) => `decide: approver, output: level, input: { amount: =${value} }`;
  const thresholds = withCells('&lt; 500', '>= 500');
  judge(
    'VALUE_MAY_BE_NULL',
    [
      [START, decide('order.tip'), 'column "amount"'],
      [`${START}, { set: { amount: =order.tip } }`, 'decide: approver, output: level', 'column "amount"'],
      [START, decide('order.total'), null],
      [START, decide('null'), null],
    ],
    thresholds,
  );
  judge('VALUE_MAY_BE_NULL', [[START, decide('order.tip'), null]], withCells('null, &lt; 500', '>= 500'));
  judge(
    'RULE_NEVER_MATCHES',
    [
      [START, decide('order.tier'), 'is given a string'],
      [START, decide('order'), 'is given a context'],
      [START, decide('order.total + 1'), null],
    ],
    thresholds,
  );

  it('reports a word in place of one that the schema has, and accepts an additional word', () => {
    const linesOf = (cell) =>
      lint({
        ...withCells('"gold"', cell, 'string'),
        'flows/p.yaml': `steps: [${START}, { ${decide('order.tier')} }]`,
      })
        .filter(({ code }) => code.endsWith('RULE_NEVER_MATCHES'))
        .map(({ place, isAdvice }) => [place.file, place.line, isAdvice]);
    assert.deepEqual(linesOf('"standard"'), [['rules/approver.dmn', 5, true]]);
    assert.deepEqual(linesOf('"standard", "basic"'), []);
  });
});

describe('a dedup key', () => {
  judge('DEDUP_KEY_CONSTANT', [
    ['', 'start: in, variable: order, dedup-key: ="order.id"', 'is a constant'],
    ['', 'start: in, variable: order, dedup-key: =order.id', null],
  ]);
});

describe('a correlation key', () => {
  const wait = (key) => `wait: later, variable: paid, alias: { id: ${key} }`;
  const both = wait('{ expression: order.id, message: paid.id }');
  const called = `${START}, { call: a, merge: true }`;
  judge('ALIAS_NEVER_MATCHES', [
    [START, wait('order.id'), 'such as "paid.id"'],
    ['', wait('orderId'), 'such as "paid.orderId"'],
    [called, wait('paid.id'), 'has no key'],
    [called, wait('payload.id'), 'has no key'],
    ['', wait('paid.id'), 'has no key'],
    [called, wait('{ expression: paid.id, message: order.id }'), 'its message reads "order"'],
    [START, both, null],
    [`${START}, { ${both} }`, wait('order.id'), null],
    [START, wait('"if order = null then paid.id else order.id"'), null],
    ['{ start: in, variable: order, alias: { id: order.id } }', wait('paid.id'), null],
    ['{ start: in }', wait('payload.id'), null],
    ['{ call: a, input: { id: =paid.id } }', wait('paid.id'), null],
  ]);
});

describe('a store key with a time in a zone', () => {
  const advisedIn = (files) => lint(files).filter(({ code }) => code.endsWith('STORE_KEY_HAS_ZONE')).length;

  for (const [key, isFound] of [
    ['=answer.due', false],
    ['=string(due)', true],
  ]) {
    it(`${isFound ? 'is found' : 'gets advice, because it is not found'} by ${key}`, () => {
      const instance = instanceOf(zonedStore(key)).start();
      instance.answer('a', JSON.parse(toPlainJson(instance.sends[0].body)));
      assert.deepEqual(
        [instance.sends[1].body.slot, advisedIn(zonedStore(key))],
        isFound ? [7, 0] : [null, 1],
      );
    });
  }

  const edited = (files, change) => ({ ...files, 'bpmn/p.bpmn': change(files['bpmn/p.bpmn']) });

  it('gets advice only if the other key can begin with the same text', () => {
    const prefixed = (start) =>
      edited(zonedStore(`=&quot;${start}&quot; + answer.due`), (text) =>
        text.replace('=string(due)', '=&quot;slot-&quot; + string(due)'),
      );
    assert.deepEqual(['slot-', 's', 'customer-'].map(prefixed).map(advisedIn), [1, 1, 0]);
  });

  it('agrees with such a key of another process, which also sends it', () => {
    const files = zonedStore('=string(due)');
    const other = files['bpmn/p.bpmn']
      .replace('id="p"', 'id="q"')
      .replace('expression="due"', 'expression="string(due)"');
    assert.deepEqual(lint({ ...files, 'bpmn/q.bpmn': other }), []);
  });
});

describe('a setting without its =', () => {
  const reviewed = `${START}, { set: { team: =order.team } }, { user-task: Review, completed-by: reviewer, output: finance }`;
  judge(
    'KEY_MISLEADING',
    [
      ['excluded-users: reviewer', 'write =reviewer'],
      ['excluded-users: [root, reviewer, order.owner]', '=["root", reviewer, order.owner]'],
      ['excluded-users: "[reviewer, order.owner]"', '=[reviewer, order.owner]'],
      ['assignee: reviewer', 'write =reviewer'],
      ['assignee: order.owner', 'write =order.owner'],
      ['candidate-users: "order.owners[1]"', '=order.owners[1]'],
      ['candidate-groups: team', 'write =team'],
      [`title: '"Order " + order.id'`, '="Order " + order.id'],
      ['description: "See {{order.id}}"', 'FEEL'],
      ['excluded-users: =reviewer', null],
      ['excluded-users: root', null],
      ['assignee: jane.doe', null],
      ['candidate-groups: [reviewer, finance]', null],
      ['title: order or team', null],
      ['form-key: order.html', null],
    ].map(([setting, advice]) => [reviewed, `user-task: Approve, ${setting}`, advice]),
  );
});

describe('a user task', () => {
  judge('TASK_FOR_NOBODY', [
    ['', 'user-task: Approve', 'is for nobody'],
    ['', 'user-task: Approve, excluded-users: root', 'is for nobody'],
    ['', 'user-task: Approve, candidate-users: ann', null],
    ['', 'user-task: Approve, assignee: =null', null],
  ]);
});

describe('a handler', () => {
  const handler = (keys) => `try: [{ call: a }], on-error: { ${keys}, steps: [{ call: b }] }`;
  judge('CODE_MISSING', [
    ['', handler('name: SOLD_OUT'), 'catches every error'],
    ['', handler('name: SOLD_OUT, code: SOLD_OUT'), null],
    ['', handler('name: Any failure'), null],
  ]);
});

describe('a time zone in an expression', () => {
  judge(
    'ZONE_ABBREVIATED',
    [
      ['date and time(now(), "BST")', '"BST" is an abbreviation'],
      ['@"2030-05-01T17:00:00@IST"', '"IST" is an abbreviation'],
      ['date and time("2030-05-01T17:00:00+01:00[BST]")', '"BST" is an abbreviation'],
      ['date and time(order.day + "T17:00:00" + "@CST")', '"CST" is an abbreviation'],
      ['date and time(now(), "Europe/London")', null],
      ['date and time(now(), "UTC")', null],
      ['time("17:00:00@CET")', null],
      ['["BST", "ann@bst"]', null],
    ].map(([value, advice]) => [START, `call: a, input: { at: '=${value}' }`, advice]),
  );
});

describe('a deadline', () => {
  judge(
    'ZONE_MISSING',
    [
      ['user-task: A, due: "2030-05-01T17:00:00"', 'read in UTC'],
      ['user-task: A, follow-up: "2030-05-01"', 'read in UTC'],
      [`user-task: A, due: '=date and time(today(), time("17:00:00")) + duration("P1D")'`, 'read in UTC'],
      [`wait: { timer: { at: '=order.day + "T17:00:00"' } }`, 'fails there'],
      ['wait: { timer: { every: "0 17 * * *" } }', 'read in UTC'],
      ['user-task: A, due: "2030-05-01T17:00:00+02:00"', null],
      ['user-task: A, due: P2D', null],
      ['user-task: A, due: =order.due', null],
      [`wait: { timer: { at: '=order.day + "T17:00:00" + order.offset' } }`, null],
      ['wait: { timer: { every: "0 17 * * * UTC" } }', null],
    ].map((row) => [START, ...row]),
  );
});

it('a model of another tool needs no kinds of tasks and no assignees', () => {
  const model = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:t">
    <process id="p" isExecutable="true"><task id="a"/><userTask id="b"/></process></definitions>`;
  assert.deepEqual(lint({ 'bpmn/p.bpmn': model }), []);
});

it('reports a parameter of a request that names an input without its =', () => {
  for (const [request, expected] of [
    ['query: { q: name }', ['=name']],
    ['headers: { x-name: "{name.last}" }', ['=name.last']],
    ['query: { sort: name, q: =name, format: json }', []],
  ]) {
    const findings = lint({
      channels: [
        `{ name: api, transport: http, bind: "https://api.invalid", key-lifetime: P1D, request: { ${request} } }`,
      ],
      'flows/p.yaml': 'steps: [{ call: api, input: { name: =order.name } }]',
    });
    assert.deepEqual(
      findings.map(({ message }) => /write (\S+),/.exec(message)[1]),
      expected,
    );
  }
});
