/** A new package must declare the effect of a call that it can leave, and must not race calls that have effects. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runAtOnce } from '../../../../base/steps.ts';
import { markOf } from '../../../../definitions/model/intended.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { newPackageSteps } from '../../../../definitions/package/report/proofs.ts';
import { call, flows } from '../../../support/packages.ts';
import { filesOf, modelOf } from '../../notations/flows/flow-package.ts';

const CHANNELS = [
  '{ name: in, transport: http }',
  '{ name: mail, transport: pull, task: { effect: harmless } }',
  '{ name: keyed, transport: pull, task: { effect: idempotent } }',
  '{ name: tuned, transport: pull, task: { lock-duration: PT1M } }',
  '{ name: post, transport: http, bind: "https://bank.invalid" }',
  '{ name: get, transport: http, bind: "https://bank.invalid", request: { method: GET } }',
  '{ name: queue, transport: nats, bind: "nats://broker.invalid", subject: q, stream: s, direction: both }',
];

function errorsIn(texts: Record<string, string>) {
  const files = { channels: CHANNELS, ...texts };
  // The compiler takes the package, as it takes a stored one.
  modelOf(files);
  const { findings } = runAtOnce(newPackageSteps(filesOf(files), {}));
  return findings.filter(({ severity }) => severity === 'error');
}

const errorsOf = (steps: string, sub?: string) =>
  errorsIn({ 'flows/p.yaml': `steps: [${steps}]`, ...(sub !== undefined && { 'flows/sub.yaml': sub }) });

const [A, B, MAIL, NOTHING] = ['{ call: a }', '{ call: b }', '{ call: mail }', '{ set: { x: 1 } }'];
const TIMED = '{ call: a, timeout: PT1M }';
const UNDO = 'compensate: [{ call: refund }]';
const WAIT = '{ wait: in, alias: { id: =payload.id } }';
const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
let blockCount = 0;
const block = () => `id: block${(blockCount += 1)}`;
const limited = (steps: string, handler: string, more = '') =>
  `{ ${block()}, try: [${steps}], on-timeout: { after: PT1M, ${more} steps: [${handler}] } }`;
const beside = (steps: string, handler: string) => limited(steps, handler, 'continue: true,');
const caught = (steps: string, handler: string, code?: string) =>
  `{ ${block()}, try: [${steps}], on-error: { ${code === undefined ? '' : `code: ${code},`} steps: [${handler}] } }`;
const any = (...branches: string[]) => `{ parallel: { any: [[${branches.join('], [')}]] } }`;
const all = (...branches: string[]) => `{ parallel: { all: [[${branches.join('], [')}]] } }`;
const repeated = (steps: string) => `{ repeat: { at-most: 3 }, steps: [${steps}] }`;
const forEach = (steps: string, more = '') => `{ for-each: _n, in: =all, ${more} steps: [${steps}] }`;
const withInputs = (steps: string) => `inputs: {}\nsteps: [${steps}]`;

type Row = readonly [name: string, steps: string, sub?: string];

function expectAll(marks: readonly string[], rows: readonly Row[]): void {
  for (const [name, steps, sub] of rows)
    it(`${marks.length === 0 ? 'takes' : 'refuses'} ${name}`, () => {
      assert.deepEqual(
        errorsOf(steps, sub).map(({ code }) => markOf(code)),
        marks,
      );
    });
}

describe('a call whose channel declares no effect', () => {
  expectAll(
    ['EFFECT_NOT_DECLARED'],
    [
      ['a fallback after a timer', limited(A, B)],
      ['a send after a timer', limited(A, '{ send: queue }')],
      ['a call after the block', `${limited(A, NOTHING)}, ${B}`],
      ['a timeout that a handler names', caught(TIMED, B, 'SUTRA.CALL.TIMEOUT')],
      ['a timeout that a handler for all errors takes', caught(TIMED, B)],
      ['a last attempt that a handler takes', caught('{ call: a, retry: 2 }', B, TERMINAL)],
      ['an error that is thrown on', caught(caught(TIMED, '{ rethrow: true }'), B)],
      ['a handler that fails into another', caught(limited(A, '{ fail: LATE }'), B, 'LATE')],
      ['a timer beside it that fails', caught(beside(A, '{ fail: LATE }'), B)],
      ['a lost race', `${any(A, WAIT)}, ${B}`],
      ['a race that is lost to a failure', caught(any(A, `${WAIT}, { fail: GONE }`), B)],
      ['a later run of a loop', repeated(limited(A, NOTHING))],
      ['the next item of a list', forEach(limited(A, '{ next: true }'), 'one-by-one: true,')],
      ['a call after a break', `${repeated(limited(A, '{ break: true }'))}, ${B}`],
      ['undo steps that follow', caught(`{ call: b, ${UNDO} }, ${TIMED}`, '{ compensate: all }')],
      ['an undo step under a timer', `{ call: keyed, ${UNDO} }, ${limited('{ compensate: call-keyed }', B)}`],
      ['a timer in the caller', limited('{ flow: sub }', B), `steps: [${A}]`],
      ['a handler in the caller', caught('{ flow: sub }', B), withInputs(TIMED)],
      ['a call in the caller', `{ flow: sub }, ${B}`, `steps: [${limited(A, '{ end: late }')}]`],
      ['a call in a called flow', limited(A, '{ flow: sub }'), `steps: [${MAIL}, ${B}]`],
      ['a flow of another package', limited(A, '{ flow: elsewhere }')],
      ['a call of a broker', limited('{ call: queue }', B)],
      ['a function', limited('{ call: "registered:f" }', B)],
      ['two calls on one channel once', limited(`${A}, { call: a, id: again }`, B)],
    ],
  );

  expectAll(
    [],
    [
      ['an uncaught timeout', `${TIMED}, ${B}`],
      ['max-attempts', `{ call: a, timeout: PT1M, retry: { max-attempts: 2 } }, ${B}`],
      ['a handler for another code', caught(TIMED, B, 'DECLINED')],
      ['a handler for all errors, which takes no last attempt', caught('{ call: a, retry: 2 }', B)],
      ['a timeout that a nearer handler ends', caught(caught(TIMED, '{ end: late }'), B)],
      ['a handler that ends the flow', `${limited(A, '{ end: late }')}, ${B}`],
      ['a handler that fails the instance', `${limited(A, '{ fail: LATE }')}, ${B}`],
      ['harmless steps after it', limited(A, `${MAIL}, { call: get }, { send: mail }`)],
      ['a break out of its loop', repeated(limited(A, '{ break: true }'))],
      ['other runs of a parallel loop', forEach(limited(A, NOTHING))],
      ['a reminder', `${beside(A, MAIL)}, ${B}`],
      ['an error in a branch beside it', caught(all(A, `${WAIT}, { fail: GONE }`), B)],
      ['a race whose winner ends the flow', `${any(A, `${WAIT}, { end: gone }`)}, ${B}`],
      ['a declared effect', limited('{ call: keyed }', B)],
      ['a harmless call', limited(MAIL, B)],
      ['a request over HTTP', limited('{ call: post }', B)],
      ['undo steps of its own, which the timer does not cover', limited(`{ call: a, ${UNDO} }`, B)],
      ['undo steps in the caller', limited(`{ flow: sub, ${UNDO} }`, B), withInputs(A)],
      ['a recursion without calls', limited(A, '{ flow: sub }'), `steps: [${WAIT}, { flow: sub }]`],
    ],
  );

  it('names the call, the handler and the next step, and offers no mark', () => {
    const steps = `{ try: [{ call: a, id: first }], on-timeout: { id: late, after: PT1M, steps: [{ call: b, id: second }] } }`;
    const [{ message, place } = assert.fail()] = errorsOf(steps);
    assert.match(message, /^step "first" .* handler "late" cancels it, and then step "second" can follow\./);
    assert.match(
      message,
      /add task: \{ effect: idempotent \} to channel "a" in channels\.yaml.* once .* harmless /,
    );
    assert.doesNotMatch(message, /intended/);
    assert.equal(place.elementId, 'first');
  });

  it('shows the line for the kind of channel, and only the effects that it can have', () => {
    const messageOf = (step: string) => errorsOf(limited(step, B))[0]?.message ?? '';
    assert.match(messageOf('{ call: tuned }'), /write effect: idempotent under task of channel "tuned"/);
    assert.match(messageOf('{ call: queue }'), /add effect: idempotent to channel "queue"/);
    assert.doesNotMatch(messageOf('{ call: queue }'), /once/);
    assert.doesNotMatch(messageOf('{ call: a, timeout: PT1S, retry: { max-attempts: 2 } }'), /once/);
  });

  it('takes the answer for a function from the line that it shows, or from the defaults', () => {
    const flow = { 'flows/p.yaml': `steps: [${limited('{ call: "registered:f" }', '{ call: b }')}]` };
    const [line = ''] = /\{ name: .* \}/.exec(errorsIn(flow)[0]?.message ?? '') ?? [];
    const channels = `channels: [{ name: b, transport: pull }`;
    assert.deepEqual(errorsIn({ ...flow, 'channels.yaml': `${channels}, ${line}]` }), []);
    const defaults = 'defaults: { task: { effect: harmless } }';
    assert.deepEqual(errorsIn({ ...flow, 'channels.yaml': `${defaults}\n${channels}]` }), []);
  });
});

describe('calls that race', () => {
  const [KEYED, POST] = ['{ call: keyed }', '{ call: post }'];
  expectAll(
    ['CALLS_RACE'],
    [
      ['two branches of any', any(KEYED, POST)],
      ['two calls that declare nothing', any(A, B)],
      ['a branch that begins later', any(KEYED, `{ wait: { timer: PT1M } }, ${POST}`)],
      ['a branch in a called flow', any(KEYED, '{ flow: sub }'), `steps: [${POST}]`],
      ['a timer that calls beside a call', beside(KEYED, POST)],
      ['a timer beside a call with undo steps', beside(`{ call: keyed, ${UNDO} }`, POST)],
      ['a timer whose call has undo steps', beside(KEYED, `{ call: post, ${UNDO} }`)],
      ['a timer that sends on the channel of the call', beside(POST, '{ send: post }')],
      ['a timer that calls that channel after a wait', beside(POST, `${WAIT}, { call: post, id: again }`)],
      ['a timer beside a called flow', beside('{ flow: sub }', POST), `steps: [${KEYED}]`],
    ],
  );

  expectAll(
    [],
    [
      ['one call with an effect', any(KEYED, '{ call: get }', MAIL)],
      ['calls with undo steps', any(`{ call: keyed, ${UNDO} }`, '{ call: post, compensate: [{ call: b }] }')],
      ['a call that reacts to a message', any(KEYED, `${WAIT}, ${POST}`)],
      ['a call that reacts to a message in a block', any(KEYED, `${caught(WAIT, '{ end: no }')}, ${POST}`)],
      ['branches that all finish', all(KEYED, POST)],
      ['branches of which one may fail', all(KEYED, `${POST}, { fail: NO }`)],
      ['a harmless reminder beside undo steps', beside(`{ call: keyed, ${UNDO} }`, MAIL)],
      ['a harmless reminder', beside(KEYED, MAIL)],
      ['an alert that is only sent', beside(KEYED, '{ send: post }')],
      ['a reminder beside a person', `${beside('{ user-task: Approve }', POST)}, ${KEYED}`],
      ['a marked race', beside(KEYED, '{ call: post, intended: CALLS_RACE }')],
    ],
  );
});

describe('a BPMN file', () => {
  const timer = '<timerEventDefinition><timeDuration>PT1M</timeDuration></timerEventDefinition>';
  const fileOf = (inside: string) => ({
    'bpmn/p.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="t">
      <process id="p" isExecutable="true"><startEvent id="s"/>${inside}</process></definitions>`,
  });
  const marksOf = (inside: string) => errorsIn(fileOf(inside)).map(({ code }) => markOf(code));
  const first = `${call('a', 'a')}${flows('s -> a')}`;
  const boundary = (more: string) =>
    `${first}<boundaryEvent id="t" attachedToRef="a" ${more}>${timer}</boundaryEvent>${call('b', 'b')}${flows('t -> b')}`;
  const handler = (more: string) =>
    `${first}<subProcess id="h" triggeredByEvent="true"><startEvent id="t" ${more}>${timer}</startEvent>${call('b', 'b')}${flows('t -> b')}</subProcess>`;

  it('is refused for a boundary timer and for the timer of an event sub-process', () => {
    assert.deepEqual(marksOf(boundary('')), ['EFFECT_NOT_DECLARED']);
    assert.deepEqual(marksOf(handler('')), ['EFFECT_NOT_DECLARED']);
    assert.deepEqual(marksOf(boundary('cancelActivity="false"')), ['CALLS_RACE']);
    assert.deepEqual(marksOf(handler('isInterrupting="false"')), ['CALLS_RACE']);
  });

  it('is refused for branches that end at one terminate event', () => {
    const race = `<parallelGateway id="g"/>${call('a', 'a')}${call('b', 'b')}<endEvent id="e"><terminateEventDefinition/></endEvent>`;
    assert.deepEqual(marksOf(race + flows('s -> g', 'g -> a', 'g -> b', 'a -> e', 'b -> e')), ['CALLS_RACE']);
  });

  it('keeps the rules of another engine', () => {
    const task = (id: string) =>
      `<serviceTask id="${id}"><extensionElements><z:taskDefinition xmlns:z="http://camunda.org/schema/zeebe/1.0" type="${id}"/></extensionElements></serviceTask>`;
    const texts = fileOf(boundary('').replace(call('a', 'a'), task('a')).replace(call('b', 'b'), task('b')));
    const files = filesOf({ 'bpmn/p.bpmn': texts['bpmn/p.bpmn'].replace(' xmlns:q="urn:sutra:q:1.0"', '') });
    assert.equal(compilePackage(files).model?.processes.get('p')?.rules.isOfOtherEngine, true);
    assert.notEqual(runAtOnce(newPackageSteps(files, {})).model, null);
  });
});
