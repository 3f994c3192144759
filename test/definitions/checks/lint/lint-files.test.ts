/** When the checks of lint run, and that each of them does. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { lintCodes } from '../../../../definitions/checks/lint/codes.ts';
import { isProof } from '../../../../definitions/model/intended.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { packageFiles } from '../../../support/packages.ts';
import { filesOf } from '../../package/scenarios/scenario-package.ts';
import { APPROVER } from './approver-table.ts';
import { tableFile } from './table-file.ts';
import { zonedStore } from './zoned-store.ts';

const operator = {
  defaultLockDurationMs: 30_000,
  maxLockDurationMs: 60_000,
  retries: 3,
  maxRetries: 5,
  retryTimeoutMs: 10_000,
  maxRetryTimeoutMs: 60_000,
  maxPayloadBytes: 1_000,
};

const begin = `<startEvent id="s"><extensionElements><q:source channel="orders" name="order"/>
  <q:alias name="id" expression="order.id" unique="true"/></extensionElements><messageEventDefinition id="m"/></startEvent>`;

function flow(from: string, to: string, condition = ''): string {
  const inside = condition === '' ? '' : `<conditionExpression>=${condition}</conditionExpression>`;
  return `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}">${inside}</sequenceFlow>`;
}

/** Processes with all mistakes, each so that none hides another. */
const mistaken = {
  graph: `<startEvent id="s"><extensionElements><q:source channel="third" dedupKey="1"/></extensionElements><messageEventDefinition id="m"/></startEvent>
<exclusiveGateway id="x"/><parallelGateway id="j"/><task id="a"/><endEvent id="e"/>
<boundaryEvent id="b" attachedToRef="a"><errorEventDefinition id="bd"/></boundaryEvent>
${flow('s', 'x')}${flow('x', 'j', 'payload.isGood')}${flow('x', 'a', 'payload.isBad')}${flow('a', 'j')}${flow('j', 'e')}`,
  waits: `<extensionElements><q:variables><q:variable name="order" transient="true"/></q:variables></extensionElements>
${begin}<parallelGateway id="f"/><task id="a"/><task id="b"/><exclusiveGateway id="m1"/>
${flow('s', 'f')}${flow('f', 'a')}${flow('f', 'b')}${flow('a', 'm1')}${flow('b', 'm1')}${flow('m1', 'w')}
<receiveTask id="w"><extensionElements><q:source channel="near"/></extensionElements></receiveTask>
<receiveTask id="v"><extensionElements><q:source channel="orders" name="v" ack="on-persist"/></extensionElements></receiveTask>
<receiveTask id="u"><extensionElements><q:source channel="orders" name="u"/><q:alias name="all" expression="&quot;x&quot;"/></extensionElements></receiveTask>
<scriptTask id="r"><extensionElements><q:output variable="o"/></extensionElements><script>=order.id</script></scriptTask>
<serviceTask id="c" implementation="channel:work"><extensionElements><q:param name="a" expression="1"/><q:output variable="t"/><q:timeout duration="PT5S"/><q:retry maxAttempts="2"/></extensionElements></serviceTask>
<intermediateCatchEvent id="t"><timerEventDefinition id="td"><timeDuration>="5 minutes"</timeDuration></timerEventDefinition></intermediateCatchEvent>
${flow('w', 'v')}${flow('v', 'u')}${flow('u', 'r')}${flow('r', 'c')}${flow('c', 't')}`,
  secret: `<extensionElements><q:variables><q:variable name="salary" sensitive="true"/></q:variables></extensionElements>
<serviceTask id="y" implementation="channel:work"/><userTask id="u"><extensionElements><q:userTask priority="=salary"/></extensionElements></userTask>`,
  arrows: `<userTask id="u"/><task id="a"/><task id="b"/>${flow('u', 'a')}${flow('u', 'b')}
<task id="f"/><task id="c"/><task id="d"/>${flow('f', 'c')}${flow('f', 'd')}${flow('c', 'd')}`,
  undo: `<startEvent id="s"/><endEvent id="e"><compensateEventDefinition/></endEvent>${flow('s', 'e')}`,
  unasked: `<startEvent id="s"/><task id="a"/><task id="h" isForCompensation="true"/>${flow('s', 'a')}
<boundaryEvent id="b" attachedToRef="a"><compensateEventDefinition/></boundaryEvent><association sourceRef="b" targetRef="h"/>`,
  merged: `<startEvent id="s"/><subProcess id="a"><task id="i"/></subProcess><serviceTask id="c" implementation="channel:work"/>${flow('s', 'a')}${flow('a', 'c')}
<boundaryEvent id="b" attachedToRef="a"><compensateEventDefinition><extensionElements><q:compensate snapshot="true"/></extensionElements></compensateEventDefinition></boundaryEvent>
<serviceTask id="h" implementation="channel:work" isForCompensation="true"/><association sourceRef="b" targetRef="h"/>`,
  loop: `${begin.replace('channel="orders"', 'channel="others"')}<exclusiveGateway id="m1"/><task id="a"/>${flow('s', 'm1')}${flow('m1', 'a')}${flow('a', 'm1')}`,
};

const channels = `  - { name: orders, transport: http, bind: 'POST /channels/orders', payload-cap-bytes: 2000 }
  - { name: others, transport: http, bind: 'POST /channels/others' }
  - { name: third, transport: http, bind: 'POST /channels/third', buffer: PT1H }
  - { name: fourth, transport: http, bind: 'POST /channels/fourth', buffer: PT1H }
  - { name: unused, transport: http, bind: 'POST /channels/unused' }
  - { name: xml, transport: http, bind: 'POST /channels/xml', codec: xml, schema: meta }
  - { name: near, transport: local }
  - { name: slips, transport: pull }
  - { name: slow, transport: http, bind: 'https://bank.invalid', response: { statuses: { 202: wait } } }
  - { name: work, transport: pull, task: { lock-duration: PT30S } }`;

function files(
  more: { readonly channels?: string; readonly processes?: Readonly<Record<string, string>> } = {},
) {
  const flows = {
    'flows/slips.yaml': `inputs: { until: { type: date and time, optional: true } }
steps: [{ wait: { timer: { at: =until } } }, { call: slips, input: { untl: =until } }]`,
    'scenarios/slips.yaml':
      '{ name: s, start: { process: slips }, expect: { sent: [{ channel: slips, body: { id: 1 } }] } }',
    'flows/zoned.yaml': `steps: [{ wait: { timer: { at: '=@"2030-05-01T17:00:00@BST"' } } }]`,
    'flows/later.yaml': 'steps: [{ call: slow }]',
    'flows/codes.yaml': 'steps: [{ try: [{ fail: SOLD_OUT }], on-error: { code: SOLDOUT } }]',
    'flows/caller.yaml': 'audit: true\nsteps: [{ flow: called, input: { paid: [] } }, { compensate: all }]',
    ...APPROVER,
    'schemas/meta/default.json':
      '{ "properties": { "a": { "$ref": "https://json-schema.org/draft/2020-12/schema" } } }',
    'flows/omitted.yaml': `inputs: { id: string }
steps:
  - { decide: approver, output: level }
  - try: [{ user-task: Approve, due: '2030-05-01' }, { wait: others, alias: { key: id } }]
    on-error: { name: SOLD_OUT }`,
    'forms/verdict.json': '{ "type": "object", "properties": { "approved": { "type": "boolean" } } }',
    'flows/values.yaml': `steps:
  - { try: [{ user-task: Approve, form: verdict }], id: ask, on-timeout: { id: remind, after: P1D } }
  - { try: [{ call: work, id: a, input: none, output: r }], on-error: { steps: [{ set: { all: [] } }] } }
  - { repeat: { while: =r.isOpen }, steps: [{ wait: others }, { id: add, set: { all: '=append(all, r)' } }] }
  - { call: work, id: b, input: none, output: s }
  - { call: work, id: c, input: none, output: s }
  - { for-each: item, in: =s, steps: [{ call: work, id: d, input: none }] }`,
    'flows/whole.yaml':
      'steps: [{ parallel: [[{ flow: part, input: { n: 1 } }], [{ call: work }, { compensate: all }]] }]',
    'flows/part.yaml': `inputs: { n: number }
result: { n: =n, r: =r }
steps:
  - try: [{ call: work, compensate: [{ set: { n: 0 } }] }]
    on-timeout: { after: PT1H, continue: true, steps: [{ call: work, id: remind, output: r }] }`,
    'rules/entries.dmn': tableFile(['> 1,000|"low"', '2|high']),
    'rules/ranges.dmn': tableFile(['< 5|1', '> 5|2', '[6..9]|3', '[9..1]|4', '|']).replaceAll(
      '"d"',
      '"ranges"',
    ),
    'rules/open.dmn': tableFile(['> 1, < 5|"P5M"']).replaceAll('"d"', '"open"'),
    'flows/stale.yaml': `inputs: { m: number, sum: number }
steps: [{ repeat: { at-most: 9 }, steps: [{ set: { sum: =sum + m } }, { wait: [{ channel: others, variable: m }, { timer: P1D }] }] }]`,
    'flows/slower.yaml': `inputs: { pause: string }
steps: [{ try: [{ call: work }], on-timeout: { every: =pause, continue: true, steps: [{ set: { pause: ="R/P1D" } }] } }]`,
    'flows/rounds.yaml': 'steps: [{ repeat: { at-most: 2 }, steps: [{ wait: fourth }] }]',
    'flows/swapped.yaml': `inputs: { by: string }
steps: [{ choose: [{ when: =by = "a", steps: [{ call: work, id: b }] }, { when: =by = "b", steps: [{ call: work, id: a }] }] }]`,
    'flows/undone.yaml':
      'steps: [{ try: [{ call: work }], on-error: { steps: [{ compensate: all }] } }, { end: shipped }]',
    'flows/cases.yaml':
      'inputs: { n: number }\nsteps: [{ choose: [{ when: =n < 9 }, { when: =n < 5 }, { when: =n > 9 }] }]',
    'flows/called.yaml':
      'steps: [{ choose: [{ when: =sum(paid) < due, steps: [{ call: work, compensate: [{ send: work }] }] }] }]',
  };
  const texts = packageFiles({ channels, processes: mistaken, files: flows, ...more });
  return Object.entries(texts).map(([path, text]) => ({ path, content: new TextEncoder().encode(text) }));
}

/** These findings need a package of their own. */
const SECOND = filesOf({
  'package.yaml': "labels: { tenant: acme, module: pay, version: '1' }",
  'channels.yaml':
    "channels: [{ name: pay, transport: http, bind: 'https://bank.invalid' }, { name: a, transport: pull }, { name: b, transport: pull }]",
  ...zonedStore(),
  'flows/late.yaml': 'steps: [{ try: [{ call: a, timeout: PT1M }], on-error: { steps: [{ call: pay }] } }]',
  'flows/race.yaml': 'steps: [{ parallel: { any: [[{ call: a }], [{ call: pay }]] } }]',
});

function codesOf(findings: ReturnType<typeof lintFiles>): readonly string[] {
  return [...new Set(findings.map(({ code }) => code))].filter((code) => code.startsWith('SUTRA.LINT.'));
}

describe('the checks of lint', () => {
  it('all run, and each finding has its place and its remedy', () => {
    const findings = [...lintFiles(files(), { operator }), ...lintFiles(SECOND)];
    assert.deepEqual(
      codesOf(findings).toSorted(),
      Object.keys(lintCodes).toSorted(),
      JSON.stringify(findings, null, 1),
    );
    for (const { code, severity, message, place } of findings) {
      if (!code.startsWith('SUTRA.LINT.')) continue;
      assert.ok(severity === 'warning' || isProof({ code }), code);
      assert.ok(place.file !== undefined && place.line !== undefined && place.column !== undefined, code);
      assert.ok(
        ['channels.yaml', 'package.yaml'].includes(place.file) || place.elementId !== undefined,
        code,
      );
      assert.match(message, /[;,] .*\.$/);
    }
  });

  it('are none of a deployment', () => {
    const { findings, model } = compilePackage(files(), { ceilings: operator });
    assert.ok(model !== null);
    assert.deepEqual(codesOf(findings), []);
  });

  it('need a package without errors', () => {
    const findings = lintFiles(files({ channels: channels.replace('transport: local', 'transport: near') }), {
      operator,
    });
    assert.ok(findings.some(({ severity }) => severity === 'error'));
    assert.deepEqual(codesOf(findings), []);
  });

  it("hold a package against the operator's ceilings, as a deployment does", () => {
    const [finding] = lintFiles(files({ channels: channels.replace('PT30S', 'PT5M') }), { operator });
    assert.equal(finding?.code, 'SUTRA.CHANNELS.CEILING_EXCEEDED');
    const [tooLong] = lintFiles(files(), { operator: { maxBufferMs: 60_000, ...operator } });
    assert.match(tooLong.message, /^buffer is PT1H; the operator's ceiling is PT1M/);
    assert.ok(!lintFiles(files()).some(({ code }) => code === 'SUTRA.CHANNELS.CEILING_EXCEEDED'));
  });
});
