/** After its own timeout or last attempt, a guarded call waits for its outcome. These tests run on the core. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACCEPTED, call, IN_DOUBT, inTime, QUEUED, RUNNING, started, tried } from './core-shop.ts';

const TIMEOUT = 'SUTRA.CALL.TIMEOUT';
const UNKNOWN = 'SUTRA.CALL.OUTCOME_UNKNOWN';
const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const first = (channel = 'bank', more = '') => call('first', channel, `timeout: PT1M, ${more}`);
const SECOND = call('second', 'other');
const withFallback = (channel) => `${tried(first(channel), SECOND)}, ${call('next', 'mail')}`;
const timedOut = (steps, state) => started(steps).is('first', state).fire('first');

test('at the timeout, only work that was not done reaches the handler', () => {
  for (const channel of ['bank', 'post'])
    for (const [state, expected] of [
      [QUEUED, ['first second', '', 'running']],
      [RUNNING, ['first', '', 'running']],
      [IN_DOUBT, ['first', 'first stalled', 'running']],
      [ACCEPTED, ['first', 'first', 'running']],
    ])
      assert.deepEqual(timedOut(withFallback(channel), state).seen(), expected);
});

test('a call that is harmless, only reads or declares nothing times out at once', () => {
  for (const channel of ['mail', 'get', 'plain'])
    for (const state of [RUNNING, IN_DOUBT, ACCEPTED]) {
      const shop = timedOut(withFallback(channel), state);
      assert.deepEqual(shop.seen(), ['first second', '', 'running']);
      assert.equal(shop.sends[0].isGuarded, undefined);
    }
});

const endingBlock = (channel) =>
  `{ id: order, try: [${call('book', 'plain')}, ${first(channel)}], compensate: [${call('refund', 'other')}] }`;
const timedOutInBlock = (channel, state) =>
  started(tried(endingBlock(channel), SECOND))
    .succeeds('book')
    .is('first', state)
    .fire('first');

test('the last call of a block whose undo steps cover more waits for its outcome', () => {
  for (const channel of ['bank', 'plain']) {
    assert.deepEqual(timedOutInBlock(channel, RUNNING).succeeds('first').seen(), [
      'book first',
      '',
      'completed',
    ]);
    assert.deepEqual(timedOutInBlock(channel, IN_DOUBT).seen(), ['book first', 'first stalled', 'running']);
    assert.deepEqual(timedOutInBlock(channel, QUEUED).seen(), ['book first second', '', 'running']);
  }
});

test('a harmless last call of such a block times out at once', () => {
  for (const channel of ['mail', 'get'])
    for (const state of [RUNNING, IN_DOUBT])
      assert.deepEqual(timedOutInBlock(channel, state).seen(), ['book first second', '', 'running']);
});

test('a computed method decides whether its request is guarded', () => {
  for (const [method, sent] of [
    ['GET', 'first second'],
    ['POST', 'first'],
  ]) {
    const steps = withFallback('either').replace('input: none', `input: { method: '="${method}"' }`);
    assert.equal(timedOut(steps, RUNNING).sent(), sent);
  }
});

test('the attempt that runs at the timeout decides, and its worker is not stopped', () => {
  const running = () => timedOut(withFallback('bank'), RUNNING);
  const kinds = running().lastEffects.map(({ kind }) => kind);
  assert.deepEqual(
    kinds.filter((kind) => kind.startsWith('call')),
    ['callOverdue'],
  );
  assert.deepEqual(running().succeeds('first').seen(), ['first next', '', 'running']);
  assert.deepEqual(running().ends('first', QUEUED).seen(), ['first second', '', 'running']);
  assert.deepEqual(running().ends('first', IN_DOUBT).seen(), ['first', 'first stalled', 'running']);
  assert.deepEqual(running().ends('first', IN_DOUBT).waits, ['call:first']);
});

test('an attempt that outlasts its lock too has an incident until it ends', () => {
  const overdue = () => timedOut(withFallback('bank'), RUNNING).fire('first');
  assert.deepEqual(overdue().seen(), ['first', 'first', 'running']);
  assert.equal(overdue().refusalOf(overdue().resolving('first', null)), 'SUTRA.CORE.CALL_NOT_RESOLVABLE');
  assert.deepEqual(overdue().succeeds('first').seen(), ['first next', '', 'running']);
  assert.deepEqual(overdue().ends('first', IN_DOUBT).seen(), ['first', 'first stalled', 'running']);
});

test('an accepted request without an answer waits for its callback or for a person', () => {
  const unanswered = () => timedOut(withFallback('post'), ACCEPTED);
  assert.deepEqual(unanswered().succeeds('first').seen(), ['first next', '', 'running']);
  assert.deepEqual(unanswered().resolve('first', { result: {} }).seen(), ['first next', '', 'running']);
  assert.deepEqual(unanswered().resolve('first', null).seen(), ['first second', '', 'running']);
});

test('only a handler that names an unknown outcome takes it, even past one that catches all', () => {
  const steps = tried(tried(first(), SECOND).replace('{', '{ id: inner,'), call('check', 'other'), UNKNOWN);
  for (const state of [IN_DOUBT, ACCEPTED])
    assert.deepEqual(timedOut(steps, state).seen(), ['first check', '', 'running']);
  assert.deepEqual(timedOut(steps, QUEUED).seen(), ['first second', '', 'running']);
});

test('the last attempt follows the same rule', () => {
  const last = call('first', 'bank', 'retry: 2');
  for (const [code, state, expected] of [
    [TERMINAL, QUEUED, ['first second', '']],
    [TERMINAL, IN_DOUBT, ['first', 'first stalled']],
    [UNKNOWN, IN_DOUBT, ['first second', '']],
    [UNKNOWN, QUEUED, ['first', 'first stalled']],
  ] as const)
    assert.deepEqual(
      started(tried(last, SECOND, code))
        .ends('first', state)
        .seen(),
      [...expected, 'running'],
    );
});

test('max-attempts makes a new key only after work that was not done', () => {
  const steps = first('bank', 'retry: { max-attempts: 3 }');
  assert.deepEqual(timedOut(steps, IN_DOUBT).waits, ['call:first']);
  const shop = timedOut(steps, QUEUED).fire('first');
  assert.equal(shop.keyOf('first', 1), `${shop.keyOf('first')}.2`);
});

test('a retry after a timeout keeps the key, and one after an error does not', () => {
  for (const channel of ['bank', 'plain']) {
    const shop = timedOut(first(channel), QUEUED);
    assert.equal(shop.failureCode, TIMEOUT);
    shop.mustAdvance({ kind: 'retry' });
    assert.equal(shop.keyOf('first', 1), shop.keyOf('first'));
    shop.fail('first', 'DECLINED').mustAdvance({ kind: 'retry' });
    assert.notEqual(shop.keyOf('first', 2), shop.keyOf('first'));
  }
});

test('a deadline around a call that waits for a person takes its doubt over', () => {
  const shop = timedOut(inTime(first(), SECOND), IN_DOUBT).hurry();
  assert.deepEqual(shop.seen(), ['first', 'first', 'running']);
  assert.equal(shop.resolve('first', null).sent(), 'first second');
});

test('a task in doubt is not evaluated again under a new key', () => {
  const renewing = (shop) => shop.apply({ kind: 'callRenewed', key: shop.keyOf('first') });
  assert.equal(renewing(started(first()).is('first', IN_DOUBT)).code, 'SUTRA.CORE.REQUEST_IN_DOUBT');
  assert.equal(renewing(started(first())).kind, 'advanced');
  assert.equal(renewing(started(first('plain')).is('first', IN_DOUBT)).kind, 'advanced');
});
