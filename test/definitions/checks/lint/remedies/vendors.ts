/** Applies the remedies for other engines' files, and for their settings in ours. */
import assert from 'node:assert/strict';
import { FLOW_NAMESPACE_PREFIX } from '../../../../../definitions/notations/bpmn/namespaces.ts';
import { call } from '../../../../support/packages.ts';
import { PACKAGE } from '../../../notations/flows/flow-package.ts';
import { tableFile } from '../table-file.ts';
import { A, add, B, boundary, bpmn, CHOICE, completes, extended, link, path, START } from './bpmn-parts.ts';
import { calls, remedy, sends, start } from './remedy.ts';

const CAMUNDA = 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"';
const ZEEBE = 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';
const Q = 'xmlns:q="urn:sutra:q:1.0"';

/** The process goes from its start to the element `a`. */
const marked =
  (marks) =>
  (elements, more = {}) => ({
    'bpmn/p.bpmn': bpmn([START, path('start', 'a'), ...[elements].flat()])['bpmn/p.bpmn'].replace(Q, marks),
    ...more,
  });
const seven = marked(CAMUNDA);
const ours = marked(`${Q} ${CAMUNDA} ${ZEEBE} q:dialect="sutra"`);
const element = (kind, attributes, inside = '') =>
  `<${kind} id="a" ${attributes}>${extended(inside)}</${kind}>`;
const THEN_B = B + path('a', 'b');
const EXTERNAL = 'camunda:type="external" camunda:topic="a"';
const WORKER = { channels: ['{ name: a, transport: pull }'] };
const allowing = (key) => ({ 'package.yaml': PACKAGE + key });
const juel = (condition) => `<conditionExpression>\${${condition}}</conditionExpression>`;
const isAssigned = (p) => assert.equal(start(p).allWaits[0].task.assignee, 'ada');

// --- Camunda's files

remedy(
  'Correct the name',
  seven(element('userTask', 'camunda:asignee="ada"')),
  ['asignee', 'assignee'],
  isAssigned,
);
remedy(
  'or take it out',
  seven(A.replace('id=', 'camunda:assignee="ada" $&')),
  ['camunda:assignee="ada"', ''],
  completes('a'),
);
remedy(
  'Correct the listed',
  seven(call('a', 'a', '<camunda:x/>'.repeat(1_001))),
  [/<camunda:x\/>/g, ''],
  completes('a'),
);
remedy('Declare the channel', seven(element('serviceTask', EXTERNAL)), WORKER, completes('a'));
remedy(
  'make it an external task',
  seven(element('serviceTask', 'camunda:class="a"'), {
    ...WORKER,
    ...allowing('unbound-tasks: external-task'),
  }),
  ['camunda:class="a"', EXTERNAL],
  completes('a'),
);
const LISTENER = '<camunda:executionListener event="end" class="Audit"/>';
const listening = seven(call('a', 'a', LISTENER), allowing('listeners: ignore'));
remedy('Otherwise remove it', listening, [LISTENER, ''], completes('a'));
remedy('make it a task', listening, [LISTENER, '', ...add(THEN_B)], completes('a b'));
const MARKER = '<standardLoopCharacteristics loopMaximum="2"/>';
remedy(
  'or remove the marker',
  seven(A.replace('</serviceTask>', `${MARKER}$&`)),
  [MARKER, ''],
  completes('a'),
);
remedy(
  'Draw the loop with a gateway',
  seven(A.replace('</serviceTask>', `${MARKER}$&`)),
  [
    MARKER,
    '',
    ...add('<exclusiveGateway id="g" default="g-b"/>', B, path('a', 'g', 'b'), link('g', 'a', juel('again'))),
  ],
  calls((p) => start(p).answer('a', { again: true }).answer('a', { again: false }), 'a a b'),
);
const ENDING = '<endEvent id="end"/><endEvent id="other"/>' + path('b', 'other');
remedy(
  'Mark the flow as the default',
  seven([A, CHOICE, B, ENDING, path('a', 'g'), link('g', 'end', juel('x > 1')), link('g', 'b')]),
  ['id="g"', '$& default="g-b"'],
  completes('a b'),
);
const forking = seven(['<parallelGateway id="a"/>', B, link('a', 'b', juel('x > 0'))]);
remedy('Remove the condition, or use', forking, [juel('x > 0'), ''], completes('b'));
remedy(
  'use an exclusive or inclusive gateway',
  forking,
  ['parallelGateway', 'exclusiveGateway default="a-end"', ...add(ENDING, path('a', 'end'))],
  completes('b'),
);
const SILENT = '<intermediateThrowEvent id="a"><messageEventDefinition/></intermediateThrowEvent>';
remedy('make it a plain event', seven([SILENT, THEN_B]), ['<messageEventDefinition/>', ''], completes('b'));
remedy(
  'Give it an implementation',
  seven([SILENT, THEN_B], WORKER),
  ['<messageEventDefinition', `$& ${EXTERNAL}`],
  completes('a b'),
);
remedy(
  'add the zone',
  seven(
    '<intermediateCatchEvent id="a"><timerEventDefinition><timeDate>2099-01-01T09:00:00</timeDate></timerEventDefinition></intermediateCatchEvent>',
  ),
  ['09:00:00', '$&[Europe/Berlin]'],
  (p) => assert.equal(start(p).wait('timer', 'a').dueAtMs, Date.parse('2099-01-01T08:00:00Z')),
);
const COMPENSATE = '<compensateEventDefinition/>';
remedy(
  'Draw an association',
  seven([
    A,
    boundary('undo', 'a', COMPENSATE),
    `<endEvent id="end">${COMPENSATE}</endEvent>`,
    path('a', 'end'),
  ]),
  add(
    B.replace('id=', 'isForCompensation="true" $&'),
    '<association id="to-b" sourceRef="undo" targetRef="b"/>',
  ),
  completes('a b'),
);
const catching = (id) => boundary(id, 'a', '<errorEventDefinition/>') + path(id, 'b');
remedy(
  'the first in the file takes it',
  seven([A, B, catching('one'), catching('two')]),
  [catching('two'), ''],
  calls((p) => start(p).fail('a', 'X'), 'a b'),
);
remedy(
  'Add zeebe:userTask',
  marked(ZEEBE)(element('userTask', '', '<zeebe:assignmentDefinition assignee="ada"/>')),
  ['<zeebe:', '<zeebe:userTask/>$&'],
  isAssigned,
);

const CALLED = { 'flows/q.yaml': 'steps: [{ call: inner, output: r }]' };
remedy(
  'or bind by versionTag',
  seven(
    element(
      'callActivity',
      'calledElement="q" camunda:calledElementBinding="version" camunda:calledElementVersion="2"',
    ),
    CALLED,
  ),
  ['"version"', '"versionTag"', 'Version=', 'VersionTag='],
  (p) => assert.equal(p.process.nodes.get('a').binding.kind, 'versionTag'),
);
remedy(
  'or correct the id',
  seven(
    [
      element(
        'businessRuleTask',
        'camunda:decisionRef="dd" camunda:resultVariable="r" camunda:mapDecisionResult="singleEntry"',
      ),
      THEN_B,
    ],
    { 'rules/d.dmn': tableFile(['1|2']) },
  ),
  ['"dd"', '"d"'],
  (p) => assert.equal(start(p, { a: 1 }).variables.r, 2),
);

// --- their settings beside ours

const assigned = ours(element('userTask', 'camunda:assignee="ada"', '<q:userTask assignee="bob"/>'));
remedy('say it there', assigned, ['camunda:assignee="ada"', '', 'bob', 'ada'], isAssigned);
remedy('or remove q:userTask', assigned, [/<q:userTask.*?>/, ''], isAssigned);
remedy(
  'implementation is ignored, because camunda:type',
  ours(A.replace('id=', `${EXTERNAL} $&`)),
  [EXTERNAL, ''],
  completes('a'),
);
const THEIRS = /<(camunda|zeebe):.*(?=<\/extensionElements><\/\w+><serviceTask id="b")/;
const request = (p) => start(p, { x: 1 }).sends[0];
const PARAM = '<q:param name="n" expression="x"/>';
const INPUT =
  '<camunda:inputOutput><camunda:inputParameter name="m">${x}</camunda:inputParameter></camunda:inputOutput>';
for (const [advice, settings, replacement, isRight] of [
  [
    'use q:retry',
    '<camunda:failedJobRetryTimeCycle>R5/PT1M</camunda:failedJobRetryTimeCycle>',
    '<q:retry attempts="5"/>',
    (p) => request(p).retry.maxAttempts === 5,
  ],
  [
    'use q:header',
    '<camunda:field name="h" stringValue="1"/>',
    '<q:header name="h" value="1"/>',
    (p) => request(p).headers.h === '1',
  ],
  [
    'pass the value with q:param',
    PARAM + INPUT,
    '$&<q:param name="m" expression="m"/>',
    (p) => request(p).body.m === 1,
  ],
  [
    'remove one of the two',
    '<q:output variable="r"/><zeebe:ioMapping><zeebe:output source="=1" target="y"/></zeebe:ioMapping>',
    '',
    (p) => start(p).answer('a', 2).variables.r === 2,
  ],
  ['use only q: settings', '<zeebe:properties/>', '', (p) => !p.process.rules.storesJson],
]) {
  remedy(advice, ours([call('a', 'a', settings), THEN_B]), [THEIRS, replacement], (p) =>
    assert.ok(isRight(p)),
  );
}
remedy(
  'or write q:dialect="camunda8"',
  ours(call('a', 'a', '<zeebe:properties/>')),
  ['"sutra"', '"camunda8"', CAMUNDA, ''],
  completes('a'),
);

const calling = (inside, file = ours) =>
  file([element('callActivity', 'calledElement="q"', inside), THEN_B], CALLED);
const passes = (given, returned) => (p) => {
  sends(() => start(p, { x: 1 }), given)(p);
  assert.equal(p.answer('call-inner', 2).variables.r, returned);
};
const [IN, OUT] = ['<camunda:in source="x" target="n"/>', '<camunda:out source="r" target="r"/>'];
remedy('coming back; use q:param instead', calling(IN), [IN, PARAM], passes({ n: 1 }, 2));
remedy('or add camunda:out', calling(IN), [IN, IN + OUT], passes({ n: 1 }, 2));
remedy(
  'going in; use q:output instead',
  calling(OUT),
  [OUT, '<q:output variable="r" expression="r"/>'],
  passes({ x: 1 }, 2),
);
const stated = marked(`${Q} ${CAMUNDA} q:dialect="camunda7"`);
remedy(
  'give it input="none"',
  calling(`<q:call/>${OUT}`, stated),
  ['<q:call', '$& input="none"'],
  passes({}, 2),
);
remedy(
  'give it output="none"',
  calling(`<q:call/>${IN}`, stated),
  ['<q:call', '$& output="none"'],
  passes({ n: 1 }, undefined),
);

const converted = { 'bpmn/p.bpmn': seven(A)['bpmn/p.bpmn'].replace('urn:test', `${FLOW_NAMESPACE_PREFIX}p`) };
remedy(`write ${Q} q:dialect="sutra"`, converted, [CAMUNDA, `$& ${Q} q:dialect="sutra"`], (p) =>
  assert.equal(p.process.rules.runsDepthFirst, false),
);
