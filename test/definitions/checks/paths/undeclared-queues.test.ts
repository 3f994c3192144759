/** A wait in a loop on a channel with a `buffer` must say whether it takes a stream. A stored package goes on taking one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAtOnce } from '../../../../base/steps.ts';
import { messageTriggersOf } from '../../../../definitions/model/model.ts';
import { newPackageSteps } from '../../../../definitions/package/report/proofs.ts';
import { harmlessFilesOf, modelOf } from '../../notations/flows/flow-package.ts';

const KEY = 'alias: { id: =payload.id }';
const wait = (more = '') => `{ wait: more, id: asked, ${KEY}, ${more} }`;
const looped = (step: string) => `{ repeat: { at-most: 3 }, steps: [${step}, { call: pay, input: none }] }`;
const handled = (handler: string) => `{ try: [{ wait: { timer: P1D } }], ${handler} }`;

const channels = (buffer = 'buffer: PT1H') => [
  '{ name: in, transport: http, bind: POST /in }',
  `{ name: more, transport: http, bind: POST /more, ${buffer} }`,
];
const flow = (steps: string, more = {}) => ({
  'flows/p.yaml': `steps: [{ start: in, ${KEY} }, ${steps}]`,
  channels: channels(),
  ...more,
});

const MESSAGE =
  '<extensionElements><q:source channel="more"/><q:alias name="id" expression="payload.id"/></extensionElements>';
const TIMER = '<timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition>';
const bpmn = (nodes: string, ...arrows: string[]) => {
  const flows = arrows.map((arrow, index) => {
    const [from, to] = arrow.split(' ');
    return `<sequenceFlow id="f${index}" sourceRef="${from}" targetRef="${to}"/>`;
  });
  return {
    'bpmn/p.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:t">
      <process id="p" isExecutable="true"><startEvent id="s"/><endEvent id="e"/>${nodes}${flows.join('')}</process></definitions>`,
    channels: channels(),
  };
};

const refusalsOf = (texts: object) =>
  runAtOnce(newPackageSteps(harmlessFilesOf(texts), {})).findings.filter(
    ({ severity }) => severity === 'error',
  );

const queuesOf = (texts: object) =>
  [...modelOf(texts).processes.values()]
    .flatMap(({ nodes }) => (nodes.has('asked') ? messageTriggersOf(nodes.get('asked')) : []))
    .map(({ source }) => source.queue);

const REFUSED = {
  'a repeat': flow(looped(wait())),
  'a series of two': flow(`${wait()}, { call: pay, input: none }, { wait: more, ${KEY}, queue: true }`),
  'a for-each': flow(`{ for-each: n, in: '=[1, 2]', one-by-one: true, steps: [${wait()}] }`),
  'a list of waits': flow(looped(`{ wait: [{ channel: more, id: asked, ${KEY} }, { timer: P1D }] }`)),
  'a handler that interrupts': flow(looped(handled(`on-message: { channel: more, id: asked, ${KEY} }`))),
  'the steps of a timer that repeats': flow(
    handled(`on-timeout: { every: R/PT1H, continue: true, steps: [${wait()}] }`),
  ),
  'a flow that a loop calls': flow(looped('{ flow: sub }'), { 'flows/sub.yaml': `steps: [${wait()}]` }),
  'a cycle through a boundary event': bpmn(
    `<receiveTask id="asked">${MESSAGE}</receiveTask><boundaryEvent id="t" attachedToRef="asked">${TIMER}</boundaryEvent>`,
    's asked',
    'asked e',
    't asked',
  ),
  'the event that leaves a cycle': bpmn(
    `<eventBasedGateway id="g"/><intermediateCatchEvent id="t">${TIMER}</intermediateCatchEvent>
     <intermediateCatchEvent id="asked">${MESSAGE}<messageEventDefinition/></intermediateCatchEvent>`,
    's g',
    'g t',
    't g',
    'g asked',
    'asked e',
  ),
};

for (const [title, texts] of Object.entries(REFUSED)) {
  test(`a new package is refused, and a stored one takes a stream: ${title}`, () => {
    const [refusal, ...others] = refusalsOf(texts);
    assert.deepEqual([refusal?.code, others], ['SUTRA.LINT.QUEUE_NOT_DECLARED', []]);
    assert.match(
      refusal?.message ?? '',
      'bpmn/p.bpmn' in texts ? /write queue="true" / : /write queue: true /,
    );
    assert.deepEqual(queuesOf(texts), [true]);
  });
}

const CORRELATING = `steps: [{ start: more, alias: { id: { expression: =payload.id, unique: true, on-conflict: correlate } } }, ${looped(wait())}]`;

const ACCEPTED = {
  'queue: true': [flow(looped(wait('queue: true'))), true],
  'queue: false': [flow(looped(wait('queue: false'))), false],
  'a wait after the loop': [flow(`${looped('{ wait: { timer: P1D } }')}, ${wait()}`), undefined],
  'a channel without a buffer': [flow(looped(wait()), { channels: channels('') }), undefined],
  'a start that correlates': [flow('', { 'flows/p.yaml': CORRELATING }), undefined],
  'a handler that continues': [
    flow(looped(handled(`on-message: { channel: more, id: asked, continue: true, ${KEY} }`))),
    undefined,
  ],
  'the steps of a timer that fires once': [
    flow(handled(`on-timeout: { after: PT1H, continue: true, steps: [${wait()}] }`)),
    undefined,
  ],
} as const;

for (const [title, [texts, queue]] of Object.entries(ACCEPTED)) {
  test(`a new package is accepted as it is: ${title}`, () => {
    assert.deepEqual(refusalsOf(texts), []);
    assert.deepEqual(queuesOf(texts), [queue]);
  });
}

test('queue is refused where a wait has no choice', () => {
  for (const texts of [
    flow('', { 'flows/p.yaml': 'steps: [{ start: in, queue: true }, { call: pay }]' }),
    flow('{ wait: { timer: P1D }, queue: true }'),
    bpmn(
      '<serviceTask id="c" implementation="channel:pay"><extensionElements><q:source channel="more" queue="true"/></extensionElements></serviceTask>',
      's c',
      'c e',
    ),
  ])
    assert.match(refusalsOf(texts)[0]?.message ?? '', /queue/);
});

test('q:exclusive is refused on anything but an event sub-process that does not interrupt', () => {
  const exclusive = '<extensionElements><q:exclusive/></extensionElements>';
  const handler = (interrupts: boolean) =>
    bpmn(
      `<subProcess id="h" triggeredByEvent="true">${exclusive}<startEvent id="t" isInterrupting="${interrupts}">${TIMER}</startEvent></subProcess>`,
      's e',
    );
  const embedded = bpmn(`<subProcess id="h">${exclusive}<startEvent id="t"/></subProcess>`, 's h', 'h e');
  assert.deepEqual(refusalsOf(handler(false)), []);
  for (const texts of [handler(true), embedded])
    assert.equal(refusalsOf(texts)[0]?.code, 'SUTRA.Q.ELEMENT_MISPLACED');
});
