/** What a path may send beside calls that still wait, and what that costs in wide loops. These tests run on the core. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallTargets } from '../../../engine/commit/apply/call-targets.ts';
import { advance } from '../../../engine/core/advance.ts';
import { DEPLOYMENT_ID, inbound, Instance, INSTANCE_ID, START_MS } from '../../engine/core/instance.ts';
import { migration, NEXT_ID } from '../../engine/core/migration.ts';
import { modelOf } from '../../engine/core/package-migration.ts';
import { flows, packageFiles, call as task } from '../../support/packages.ts';

const HELD = 'SUTRA.CALL.OUTCOME_UNKNOWN';
const HEALTHY = { busyUntilMs: null, isInDoubt: false, mayHaveArrived: true };
const FAILED = { ...HEALTHY, hasFailedInDoubt: true };
const call = (id, channel = 'pay', of = '0') =>
  `{ call: ${channel}, id: ${id}, timeout: P9D, input: { ${id}: =${of} } }`;
const ERRAND = call('errand', 'work');
const TIMER = '{ wait: { timer: P1D }, id: late }';
const beside = (...branches) => `{ parallel: [${branches.map((steps) => `[${steps}]`).join(', ')}] }`;
const each = (id, count, steps, more = '') =>
  `{ for-each: item, id: ${id}, in: '=for n in 1..${count} return n', ${more} steps: [${steps}] }`;

const READS = 'request: { method: GET }';
const READS_ONCE = `effect: once, ${READS}`;

const packageOf = (steps, pay) =>
  modelOf({
    'package.yaml': `labels: { tenant: t, module: m, version: '1' }`,
    'channels.yaml': `channels:
  - { name: pay, transport: http, bind: 'https://bank.example/pay', ${pay} }
  - { name: ship, transport: http, bind: 'https://bank.example/ship' }
  - { name: twin, transport: http, bind: 'https://bank.example/pay' }
  - { name: mail, transport: http, bind: 'https://post.example/mail' }
  - { name: work, transport: pull }`,
    ...(typeof steps === 'string' ? { 'flows/p.yaml': `steps: [${steps}]` } : steps),
  });

/** Each version is given by the further keys of the channel `pay`. */
function started(steps, request = FAILED, versions = [''], more = {}) {
  const models = versions.map((version) => packageOf(steps, version));
  const calls = new CallTargets(
    new Map(models.map((model, at) => [[DEPLOYMENT_ID, NEXT_ID][at], model])),
    [],
    100,
  );
  let readCount = 0;
  const requestOf = () => {
    readCount += 1;
    return request;
  };
  const options = { calls, channels: calls.channelsOf(DEPLOYMENT_ID), requestOf, ...more };
  const instance = new Instance(models[0].processes.get('p'), options).start();
  return Object.assign(instance, { options, readCount: () => readCount });
}

function migrated(instance) {
  instance.mustAdvance(migration());
  instance.options.channels = instance.options.calls.channelsOf(NEXT_ID);
  return instance;
}

const fired = (instance) =>
  instance.mustAdvance({
    kind: 'timer',
    waitId: instance.allWaits.find(({ purpose }) => purpose === 'event').id,
  });
const errandOf = (instance) => instance.allWaits.find(({ channel }) => channel === 'work');
const resultFor = ({ idempotencyKey: key }) => ({
  kind: 'message',
  channel: 'work',
  key,
  aliases: [],
  message: inbound({}),
});
const afterErrand = (instance) => instance.mustAdvance(resultFor(errandOf(instance)));
const retried = (instance) => instance.mustAdvance({ kind: 'retry' });

/** Whether the result of the oldest errand needs more parts than its own. */
function needsAllParts(instance) {
  const { process, snapshot, options } = instance;
  const errand = errandOf(instance);
  const parts = snapshot.parts.filter(({ waits }) => waits.some(({ id }) => id === errand.id));
  const context = { instanceId: INSTANCE_ID, deploymentId: DEPLOYMENT_ID, nowMs: START_MS, ...options };
  return advance(process, { ...snapshot, parts }, resultFor(errand), context).needsParts === true;
}

test('a retry ends only the doubt that its failure has named', () => {
  const again = `${TIMER}, ${call('again')}, ${call('more')}, ${call('resend', 'ship')}`;
  const instance = fired(started(beside(call('first'), call('send', 'ship'), again)));
  assert.equal(instance.snapshot.failure.elementId, 'again');
  retried(instance).answer('again').answer('more');
  assert.deepEqual([instance.failureCode, instance.snapshot.failure?.elementId], [HELD, 'resend']);
  assert.equal(retried(instance).status, 'running');
});

test('an event sub-process does not repeat a call that still waits', () => {
  const timer = '<timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition>';
  const signalled = (instance) => instance.mustAdvance({ kind: 'signal', name: 'news', payload: null });
  for (const { occur, request, expected } of [
    { occur: fired, request: HEALTHY, expected: HELD },
    { occur: signalled, request: FAILED, expected: HELD },
    { occur: signalled, request: HEALTHY, expected: null },
  ]) {
    const event = occur === fired ? timer : '<signalEventDefinition signalRef="news"/>';
    const p = `<startEvent id="s"/>${task('first', 'pay')}${flows('s -> first')}<subProcess id="on" triggeredByEvent="true">
      <startEvent id="e" isInterrupting="false">${event}</startEvent>${task('again', 'pay')}${flows('e -> again')}</subProcess>`;
    const files = packageFiles({
      channels: '',
      definitions: '<signal id="news" name="news"/>',
      processes: { p },
    });
    assert.equal(occur(started({ 'bpmn/p.bpmn': files['bpmn/p.bpmn'] }, request)).failureCode, expected);
  }
});

test('a move past the held step lets the next request on that channel go', () => {
  const instance = fired(started(beside(call('first'), `${TIMER}, ${call('again')}, ${call('more')}`)));
  instance.mustAdvance({
    kind: 'move',
    moves: [{ from: 'again', to: 'more', tokenId: null }],
    variables: {},
  });
  assert.equal(instance.status, 'running');
});

test('the stricter version of a migration holds the path of an earlier event', () => {
  const steps = beside(call('first'), `${TIMER}, ${ERRAND}, ${call('again')}`);
  for (const [versions, expected] of [
    [['', ''], HELD],
    [[READS, READS_ONCE], HELD],
    [['effect: once', ''], HELD],
    [[READS, 'request: { method: POST }'], null],
  ]) {
    const instance = afterErrand(migrated(fired(started(steps, FAILED, versions))));
    assert.equal(instance.failureCode, expected, JSON.stringify(versions));
  }
});

test('the calls of a wide loop hold a later step, also under effect: once and after a migration', () => {
  const steps = beside(each('old', 3, call('first', 'pay', 'item')), `${TIMER}, ${ERRAND}, ${call('again')}`);
  assert.equal(afterErrand(fired(started(steps, FAILED, ['effect: once']))).failureCode, HELD);
  assert.equal(afterErrand(migrated(fired(started(steps, FAILED, [READS, READS_ONCE])))).failureCode, HELD);
});

test('a turn judges each waiting call once, however many requests it makes', () => {
  const [old, later] = [
    each('old', 120, call('first', 'pay', 'item')),
    each('new', 20, call('again', 'pay', 'item')),
  ];
  const steps = beside(old, `${TIMER}, ${later}`);
  const good = fired(started(steps, HEALTHY));
  assert.equal(good.status, 'running');
  // The test's instance repeats a turn, to compare its results.
  assert.ok(good.readCount() <= 120 * 6, String(good.readCount()));
  const bad = fired(started(steps));
  assert.equal(bad.history('leftInDoubt').length, 120);
  assert.equal(retried(bad).status, 'running');
});

test('each request of a loop is compared with the calls of a loop beside it, however wide', () => {
  for (const count of [3, 101]) {
    const request = { ...HEALTHY };
    const later = each('new', 3, `${ERRAND}, ${call('again', 'pay', 'item')}`, 'one-by-one: true,');
    const steps = beside(each('old', count, call('first', 'pay', 'item')), `${TIMER}, ${later}`);
    const instance = afterErrand(fired(started(steps, request))).answer('again');
    assert.equal(instance.status, 'running');
    Object.assign(request, FAILED);
    assert.equal(afterErrand(instance).failureCode, HELD, String(count));
  }
});

test('a later item does not make the request that a wide loop has in flight, on any channel', () => {
  for (const channel of ['pay', 'twin']) {
    const again = call('first', channel, '103 - item').replace('id: first', 'id: again');
    const later = each('new', 3, `${ERRAND}, ${again}`, 'one-by-one: true,');
    const steps = beside(each('old', 101, call('first', 'pay', 'item')), `${TIMER}, ${later}`);
    const instance = afterErrand(fired(started(steps, HEALTHY))).answer('again');
    assert.equal(afterErrand(instance).failureCode, HELD, channel);
  }
});

test('one retry lets all further items of a small loop go', () => {
  const later = each('new', 3, `${ERRAND}, ${call('again', 'pay', 'item')}`, 'one-by-one: true,');
  const steps = beside(each('old', 3, call('first', 'pay', 'item')), `${TIMER}, ${later}`);
  const instance = afterErrand(fired(started(steps)));
  assert.equal(instance.failureCode, HELD);
  assert.equal(afterErrand(retried(instance).answer('again')).status, 'running');
});

test('a run loads the parts of another loop only while it could repeat one of their calls', () => {
  const old = each('old', 3, call('first', 'pay', 'item'), 'at-once: 2,');
  for (const more of ['', 'one-by-one: true,']) {
    const later = (channel) => each('new', 3, `${ERRAND}, ${call('again', channel, 'item')}`, more);
    const needsParts = (steps) => needsAllParts(fired(started(steps, HEALTHY)));
    assert.equal(needsParts(`${TIMER}, ${beside(old, later('pay'))}`), false);
    assert.equal(needsParts(beside(old, `${TIMER}, ${later('mail')}`)), false);
    const instance = fired(started(beside(old, `${TIMER}, ${later('pay')}`), HEALTHY));
    assert.equal(needsAllParts(instance), true);
    afterErrand(instance.answer('first').answer('first')).answer('again');
    assert.equal(needsAllParts(instance), false);
  }
});

test('a loop whose earlier calls have ended is looked at again after the next event', () => {
  const request = { ...HEALTHY };
  const later = each('new', 2, `${TIMER}, ${call('again', 'pay', 'item')}`, 'one-by-one: true,');
  const old = each('old', 3, call('first', 'pay', 'item'), 'at-once: 2,');
  const instance = started(beside(old, later.replace(TIMER, `${TIMER}, ${ERRAND}`)), request);
  afterErrand(fired(instance).answer('first').answer('first')).answer('again');
  Object.assign(request, FAILED);
  assert.equal(afterErrand(fired(instance)).failureCode, HELD);
});

const SLOW = call('first');
const SAME = SLOW.replace('id: first', 'id: again');
const reminded = (steps, handler) =>
  `{ try: [${steps}], on-timeout: { after: P1D, continue: true, steps: [${handler}] } }`;

test('a path that a timer wakes through a variable does not repeat a slow call', () => {
  const woken = `{ wait: { condition: =isLate } }, ${call('again')}`;
  const steps = `{ set: { isLate: false } }, ${reminded(beside(SLOW, woken), '{ set: { isLate: true } }')}`;
  assert.equal(fired(started(steps, HEALTHY)).failureCode, HELD);
});

test('a timer inside a finished block holds the same request, and no other', () => {
  const pause = each('pause', 1, TIMER);
  assert.equal(fired(started(beside(SLOW, `${pause}, ${SAME}`), HEALTHY)).failureCode, HELD);
  for (const [last, expected] of [
    [SAME, HELD],
    [call('again'), null],
  ]) {
    const instance = fired(started(beside(SLOW, `${pause}, ${ERRAND}, ${last}`), HEALTHY));
    assert.equal(afterErrand(instance).failureCode, expected);
  }
});

test('every path is held once a timer around a slow call has fired', () => {
  const told = (id) => `{ wait: { signal: news }, id: before-${id} }, ${call(id)}`;
  const instance = fired(started(beside(told('other'), reminded(SLOW, told('again'))), HEALTHY));
  instance.mustAdvance({ kind: 'signal', name: 'news', payload: null });
  const held = instance.snapshot.tokens.filter(({ state }) => state === 'failed');
  assert.equal(instance.failureCode, HELD);
  assert.deepEqual(held.map(({ elementId }) => elementId).toSorted(), ['again', 'other']);
});

test('a path that a timer has woken through a variable is held also after another step', () => {
  const woken = `{ wait: { condition: =isLate } }, ${ERRAND}, ${call('again')}`;
  const late = reminded(SLOW, '{ set: { isLate: true } }');
  const instance = fired(started(`{ set: { isLate: false } }, ${beside(late, woken)}`, HEALTHY));
  assert.equal(afterErrand(instance).failureCode, HELD);
});

test("a timer's path does not repeat a call that has begun after the timer", () => {
  const steps = reminded(`${ERRAND}, ${SLOW}`, `{ wait: { signal: news } }, ${call('again')}`);
  const instance = afterErrand(fired(started(steps, HEALTHY)));
  instance.mustAdvance({ kind: 'signal', name: 'news', payload: null });
  assert.equal(instance.failureCode, HELD);
});

test('after a migration, a timer holds any request that may equal a slow call', () => {
  for (const [channel, expected] of [
    ['pay', HELD],
    ['twin', HELD],
    ['ship', null],
  ]) {
    const steps = beside(SLOW, `${TIMER}, ${call('again', channel)}`);
    assert.equal(
      fired(migrated(started(steps, HEALTHY, [READS, READS_ONCE]))).failureCode,
      expected,
      channel,
    );
  }
});

test('a history that cannot be read leaves every call in doubt after a migration', () => {
  for (const [versions, expected] of [
    [[READS, READS_ONCE], HELD],
    [['', ''], null],
  ]) {
    const instance = started(`${SLOW}, ${TIMER}, ${call('again')}`, HEALTHY, versions, {
      history: () => null,
    });
    assert.equal(fired(migrated(instance.answer('first'))).failureCode, expected);
  }
});

test('a loop that must read a wide one at each request gets a warning, and a single request none', () => {
  const again = call('again', 'pay', '1');
  for (const [later, more, expected] of [
    [each('new', 2, again), '', 1],
    [each('new', 2, again), 'at-once: 100,', 0],
    [again, '', 0],
  ]) {
    const steps = beside(each('old', 500, call('first', 'pay', 'item'), more), `${TIMER}, ${later}`);
    const { effects } = fired(started(steps, HEALTHY));
    assert.equal(effects.filter(({ event }) => event === 'wideLoop').length, expected);
  }
});

test('a call that was stored without a digest is not repeated after its timeout while it is in doubt', () => {
  const handler = `{ code: SUTRA.CALL.TIMEOUT, steps: [${call('again')}] }`;
  for (const [pay, request, expected] of [
    ['', FAILED, HELD],
    ['', { busyUntilMs: null, isInDoubt: false }, null],
    [READS, FAILED, null],
  ]) {
    const { process, snapshot, options } = started(
      `{ try: [${call('first')}], on-error: ${handler} }`,
      request,
      [pay],
    );
    const waits = snapshot.waits.map(({ digest: _, ...wait }) => wait);
    const instance = Instance.at(process, { ...snapshot, waits }, options);
    instance.mustAdvance({ kind: 'timer', waitId: waits.find(({ kind }) => kind === 'timer').id });
    assert.equal(instance.failureCode, expected, pay);
  }
});
