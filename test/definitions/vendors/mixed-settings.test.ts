/** The compiler is the judge: a setting is ignored if the process is the same without it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AnyDecision } from '../../../definitions/dmn/decision-directory.ts';
import { compileBpmn } from '../../../definitions/package/compile/compile-bpmn.ts';
import { dialectRegistries } from '../../../definitions/vendors/check-names.ts';
import { isFullRun } from '../../support/full-run.ts';
import { file } from '../notations/flows/program-steps.ts';

const CHANNEL = 'implementation="channel:ours"';
const [PARAM, OUTPUT] = ['<q:param name="p" expression="1"/>', '<q:output variable="o"/>'];
const SEND = '<q:send channel="ours"/>';
const CALLED = 'calledElement="ours"';

/** Each kind of element has several sets of our settings. */
const OURS = {
  userTask: [[], ['<q:userTask title="ours"/>'], [OUTPUT]],
  serviceTask: [
    [CHANNEL],
    [CHANNEL, PARAM, OUTPUT],
    [CHANNEL, '<q:noInput/>', '<q:noOutput/>'],
    [CHANNEL, '<q:header name="h" value="1"/>', '<q:timeout duration="PT1H"/>'],
  ],
  businessRuleTask: [
    ['implementation="decision:ours"'],
    ['implementation="decision:ours"', '<q:call binding="versionTag" versionTag="1"/>', OUTPUT],
  ],
  scriptTask: [['<script>={ a: 1 }</script>'], ['<script>=1</script>', OUTPUT]],
  sendTask: [[SEND]],
  receiveTask: [['<q:source channel="ours"/>']],
  intermediateThrowEvent: [[SEND]],
  messageEventDefinition: [[SEND]],
  callActivity: [
    [CALLED],
    [CALLED, PARAM, '<q:output variable="o" expression="1"/>'],
    [CALLED, '<q:call binding="versionTag" versionTag="1"/>'],
  ],
  multiInstanceLoopCharacteristics: [['<q:loop collection="[1]" item="i"/>']],
  signalEventDefinition: [[], ['<q:signal body="{ a: 1 }"/>']],
  message: [[]],
};

const DATE = '2031-05-06T12:00:00Z';
const MAPPING = 'source="a" target="b"';
/** An attribute has the value `x` and an element is empty, unless this table says more. Null marks one that only restates our default. */
const SAMPLES = {
  'camunda:type': '"external" camunda:topic="x"',
  'camunda:expression': '"${1}"',
  'camunda:priority': '"7"',
  'camunda:dueDate': `"${DATE}"`,
  'camunda:followUpDate': `"${DATE}"`,
  'camunda:calledElementBinding': '"latest"',
  'camunda:calledElementVersion': '"2" camunda:calledElementBinding="version"',
  'camunda:calledElementVersionTag': '"x" camunda:calledElementBinding="versionTag"',
  'camunda:inheritBusinessKey': '"true"',
  'camunda:calledElementType': null,
  'camunda:sameDeployment': null,
  'camunda:inheritVariables': null,
  'camunda:in': `${MAPPING}>`,
  'camunda:out': `${MAPPING}>`,
  'camunda:field': 'name="f" stringValue="x">',
  'camunda:formData': '><camunda:formField id="x" type="long"/>',
  'camunda:inputOutput': '><camunda:outputParameter name="x">1</camunda:outputParameter>',
  'zeebe:assignmentDefinition': 'assignee="x">',
  'zeebe:taskSchedule': `dueDate="${DATE}">`,
  'zeebe:priorityDefinition': 'priority="7">',
  'zeebe:formDefinition': 'externalReference="x">',
  'zeebe:taskDefinition': 'type="x">',
  'zeebe:taskHeaders': '><zeebe:header key="k" value="x"/>',
  'zeebe:taskListeners': '><zeebe:taskListener eventType="creating" type="x"/>',
  'zeebe:calledDecision': 'decisionId="x">',
  'zeebe:calledElement': 'processId="x">',
  'zeebe:script': 'expression="=2">',
};

function theirSettingsOn(kind) {
  return dialectRegistries.flatMap(({ prefix, rows }) =>
    rows
      .filter(({ on, status }) => on?.includes(kind) && status === 'mapped')
      .map((row) => ({ ...row, name: `${prefix}:${row.name}` }))
      .filter(({ name }) => SAMPLES[name] !== null)
      .map(({ name, kind: form }) =>
        form === 'attribute'
          ? `${name}=${SAMPLES[name] ?? '"x"'}`
          : `<${name} ${SAMPLES[name] ?? '>'}</${name}>`,
      ),
  );
}

const AROUND = {
  messageEventDefinition: '<endEvent id="n">$</endEvent>',
  signalEventDefinition: '<endEvent id="n">$</endEvent>',
  multiInstanceLoopCharacteristics: '<task id="n">$</task>',
  message:
    '<receiveTask id="n" messageRef="part"><extensionElements><q:source channel="ours"/></extensionElements></receiveTask>',
};
const DEFINITIONS = { intermediateThrowEvent: '<messageEventDefinition/>' };

function compile(kind, settings, { dialect = 'sutra', namespace, hasZeebe }) {
  const those = (pattern) => settings.filter((each) => pattern.test(each)).join(' ');
  const element = `<${kind} id="${AROUND[kind] ? 'part' : 'n'}" ${those(/^\w/)} ${kind.startsWith('signal') ? 'signalRef="signal"' : ''}>
    <extensionElements>${those(/^<\w+:/)}</extensionElements>${those(/^<\w+>/)}${DEFINITIONS[kind] ?? ''}</${kind}>`;
  // The empty properties give both versions of a file Camunda 8's rules.
  const text = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" q:dialect="${dialect}"
    xmlns:camunda="${namespace}" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" xmlns:drools="http://www.jboss.org/drools" targetNamespace="urn:test">
    <signal id="signal" name="signal"/>${kind === 'message' ? element : ''}
    <process id="p" isExecutable="true"><extensionElements>${hasZeebe ? '<zeebe:properties/>' : ''}</extensionElements><startEvent id="s"/>
    ${(AROUND[kind] ?? '$').replace('$', () => element)}<sequenceFlow id="f" sourceRef="s" targetRef="n"/></process></definitions>`;
  const { processes, findings } = compileBpmn(file(text, 'p.bpmn'), { decisions: new AnyDecision() });
  const ignored = findings.filter(({ code }) => code === 'SUTRA.DIALECT.SETTING_IGNORED');
  assert.ok(ignored.every(({ isAdvice, place }) => isAdvice && place.elementId === 'n'));
  return {
    nodes:
      processes[0] &&
      JSON.stringify([...processes[0].nodes], (key, value) => (/place/i.test(key) ? undefined : value)),
    named: ignored.map(({ message }) => message.split(' ')[0]),
  };
}

function misjudged(kind, settings, terms) {
  const { nodes, named } = compile(kind, settings, terms);
  if (nodes === undefined) return [];
  return settings.flatMap((setting) => {
    const rest = settings.filter((other) => other !== setting);
    const isIgnored = compile(kind, rest, terms).nodes === nodes;
    const isNamed = named.some((name) => new RegExp(`(?:^|<)${name}\\b`).test(setting));
    return isIgnored === isNamed
      ? []
      : `${isIgnored ? 'not named' : 'false alarm'}: ${setting} beside ${rest.join(' ')}`;
  });
}

const FLOWABLE = 'http://flowable.org/bpmn';
const CAMUNDA = 'http://camunda.org/schema/1.0/bpmn';

for (const namespace of isFullRun ? [CAMUNDA, FLOWABLE] : [CAMUNDA]) {
  for (const [kind, sets] of Object.entries(OURS)) {
    test(`lint names exactly the ignored settings of a ${kind}, with ${namespace}`, () => {
      const errors = sets.flatMap((ours) => {
        assert.ok(compile(kind, ours, { namespace }).nodes, ours.join());
        return theirSettingsOn(kind).flatMap((theirs) =>
          misjudged(kind, [...ours, theirs], { namespace, hasZeebe: theirs.includes('zeebe:') }),
        );
      });
      assert.deepEqual(errors, []);
    });
  }
}

test("in another engine's file, only elements with one of our settings are judged", () => {
  const named = (...settings) =>
    compile('userTask', settings, { dialect: 'camunda7', namespace: FLOWABLE }).named;
  const theirs = ['camunda:assignee="ada"', 'camunda:dueDate=""', '<camunda:failedJobRetryTimeCycle/>'];
  assert.deepEqual(named(...theirs), []);
  assert.deepEqual(named(...theirs, '<q:userTask/>'), [
    'camunda:assignee',
    'camunda:failedJobRetryTimeCycle',
  ]);
});
