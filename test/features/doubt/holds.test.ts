/** Any other interruption applies at once, and the flow is held until the call is settled. These tests run on the core. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, IN_DOUBT, inTime, QUEUED, RUNNING, started, tried } from './core-shop.ts';

const FIRST = call('first', 'bank');
const REFUND = `compensate: [${call('refund', 'other')}]`;
const UNDOABLE = call('first', 'plain', REFUND);
const SECOND = call('second', 'other', 'timeout: PT1M');
const ALERT = call('alert', 'mail');
const NOTE = '{ set: { isLate: true } }';
const each = (steps, more = '') => `{ for-each: item, in: '=[1, 2]', ${more} steps: [${steps}] }`;
const hurried = (steps, state = RUNNING, flows = {}) => started(steps, flows).is('first', state).hurry();

test('a handler runs on time, and waits before its first request that is not harmless', () => {
  const held = () => hurried(inTime(FIRST, `${ALERT}, ${SECOND}`)).answer('alert');
  assert.deepEqual([...held().seen(), held().waits], ['first alert', '', 'running', ['hold:second']]);
  assert.deepEqual(held().ends('first', QUEUED).seen(), ['first alert second', '', 'running']);
  assert.deepEqual(held().ends('first', IN_DOUBT).seen(), ['first alert', 'first', 'running']);
  assert.deepEqual(held().succeeds('first').seen(), ['first alert', 'first', 'running']);
});

test('a late result is judged by throws, with the variables that its call had', () => {
  const judged = call('first', 'bank', `output: paid, throws: [{ when: '=paid.n != wanted', code: NO }]`);
  const pay = `steps: [{ set: { wanted: 1 } }, ${judged}]`;
  const lateResult = (payload) =>
    hurried(inTime('{ flow: pay }', SECOND), RUNNING, { pay }).succeeds('first', 0, payload);
  assert.deepEqual(lateResult({ n: 1 }).seen(), ['first', 'first', 'running']);
  assert.deepEqual(lateResult({ n: 2 }).seen(), ['first second', '', 'running']);
});

test('a send is held as a call is', () => {
  assert.equal(
    hurried(inTime(FIRST, '{ send: mail, id: told }, { send: plain, id: order }')).sent(),
    'first told',
  );
});

test('a call that nobody has begun, or that is not guarded, holds nothing', () => {
  for (const shop of [
    hurried(inTime(FIRST, SECOND), QUEUED),
    hurried(inTime(call('first', 'mail'), SECOND)),
  ]) {
    assert.deepEqual(shop.seen(), ['first second', '', 'running']);
    assert.equal(shop.snapshot.interruptedCalls, undefined);
  }
});

test('a person can only let go a success that has no undo steps, and may first move the token past the fallback', () => {
  const shop = hurried(inTime(FIRST, `${SECOND}, ${ALERT}`)).succeeds('first');
  assert.equal(shop.refusalOf(shop.resolving('first', { result: {} })), 'SUTRA.CORE.CALL_NOT_RESOLVABLE');
  shop.mustAdvance({ kind: 'move', moves: [{ from: 'second', tokenId: null, to: 'alert' }], variables: {} });
  assert.deepEqual(shop.answer('alert').seen(), ['first alert', 'first', 'running']);
  assert.deepEqual(shop.resolve('first', null).seen(), ['first alert', '', 'completed']);
});

test('a late success is undone at once, and the fallback goes when that is done', () => {
  const shop = hurried(inTime(UNDOABLE, SECOND)).succeeds('first');
  assert.deepEqual(shop.seen(), ['first refund', '', 'running']);
  assert.equal(shop.answer('refund').answer('second').status, 'completed');
});

test('neither an end nor a later compensation disturbs that undoing', () => {
  const earlier = call('book', 'plain', `compensate: [${call('release', 'plain')}]`);
  for (const [last, sent] of [
    ['{ end: late }', 'book first alert refund'],
    ['{ compensate: all }, { end: late }', 'book first alert refund release'],
  ]) {
    const shop = started(`${earlier}, ${inTime(UNDOABLE, `${ALERT}, ${last}`)}`).answer('book');
    shop.is('first', RUNNING).hurry().succeeds('first').answer('alert');
    assert.deepEqual(shop.seen(), ['book first alert refund', '', 'running']);
    assert.equal(shop.answer('refund').sent(), sent);
    assert.equal((sent.endsWith('release') ? shop.answer('release') : shop).status, 'completed');
  }
});

test('an unknown outcome has its incident at once, and a person may have the call undone', () => {
  const shop = hurried(inTime(UNDOABLE, ALERT), IN_DOUBT);
  assert.deepEqual(shop.seen(), ['first alert', 'first', 'running']);
  assert.deepEqual(shop.resolve('first', { result: {} }).seen(), ['first alert refund', '', 'running']);
});

test('the hold survives next, break, an end and the return of a called flow', () => {
  const late = (handler) => inTime(FIRST, handler);
  const one = (steps) => each(steps, 'one-by-one: true,');
  for (const [steps, flows] of [
    [one(late('next'))],
    [one(late('break'))],
    [each(late('break'), 'at-once: 1,')],
    ['{ flow: pay }', { pay: `steps: [${late('{ end: late }')}]` }],
    ['{ flow: pay }', { pay: `inputs: {}\nsteps: [${late('{ end: late }')}]` }],
    [inTime('{ flow: pay }', NOTE), { pay: `steps: [${FIRST}]` }],
    [inTime('{ flow: pay }', NOTE), { pay: `inputs: {}\nsteps: [${FIRST}]` }],
    [inTime(each(FIRST), NOTE)],
  ] as const) {
    const shop = hurried(`${steps}, ${SECOND}`, RUNNING, flows);
    const count = shop.sends.length;
    assert.deepEqual(
      [shop.sent().includes('second'), shop.ofKind('send'), shop.status],
      [false, [], 'running'],
      steps,
    );
    assert.equal(shop.ends('first', QUEUED).sends.length, count + 1, steps);
  }
});

test('the late success of an interrupted flow is undone at once', () => {
  for (const inputs of ['', 'inputs: {}\n']) {
    const shop = hurried(inTime('{ flow: pay }', SECOND), RUNNING, { pay: `${inputs}steps: [${UNDOABLE}]` });
    assert.equal(shop.succeeds('first').sent(), 'first refund');
    assert.equal(shop.answer('refund').answer('second').status, 'completed');
  }
});

test('a doubt holds only its own iteration of a parallel loop', () => {
  for (const first of [FIRST, UNDOABLE]) {
    const shop = hurried(each(inTime(first, SECOND)), IN_DOUBT)
      .hurry()
      .answer('second');
    assert.deepEqual(shop.seen(), ['first first second', 'first', 'running']);
    assert.equal(shop.resolve('first', null).answer('second').status, 'completed');
  }
});

test('an undo step is held by a doubt of its own handler, and by no other', () => {
  const undo = `compensate: [${inTime(call('refund', 'other'), call('credit', 'other'), 'refunding')}]`;
  const shop = started(`${call('book', 'plain', undo)}, ${inTime(FIRST, '{ compensate: all }')}`).answer(
    'book',
  );
  shop.is('first', IN_DOUBT).hurry().is('refund', RUNNING).hurry();
  assert.equal(shop.sent(), 'book first refund');
  assert.equal(shop.ends('refund', QUEUED).sent(), 'book first refund credit');
});

test('a call with undo steps times out on time, and gets a new key only after it was undone', () => {
  const shop = started(call('first', 'plain', `timeout: PT1M, retry: { max-attempts: 2 }, ${REFUND}`));
  shop.is('first', RUNNING).fire('first').fire('first');
  assert.equal(shop.succeeds('first').sent(), 'first refund');
  assert.equal(shop.answer('refund').fire('first').sent(), 'first refund first');
  assert.notEqual(shop.keyOf('first', 1), shop.keyOf('first'));
});

test('the retry of such a call waits for its undoing, and does not use the key of the undone work', () => {
  const shop = started(call('first', 'plain', `timeout: PT1M, ${REFUND}`))
    .is('first', RUNNING)
    .fire('first');
  assert.equal(shop.succeeds('first').mustAdvance({ kind: 'retry' }).sent(), 'first refund');
  assert.notEqual(shop.answer('refund').keyOf('first', 1), shop.keyOf('first'));
});

test('a call that is settled while its instance has failed lets the held step go after the repair', () => {
  const shop = hurried(`{ parallel: [[${inTime(FIRST, SECOND)}], [${ALERT}]] }`).fail('alert', 'DOWN');
  assert.equal(shop.ends('first', QUEUED).sent(), 'alert first');
  assert.ok(shop.mustAdvance({ kind: 'retry' }).sent().includes('second'));
});

test('a deadline that takes a flow past a call which has failed after its answer asks a person', () => {
  const shop = started(
    inTime(call('first', 'bank', `output: paid, throws: [{ when: '=1 / paid.n > 1', code: NO }]`), SECOND),
  );
  assert.equal(shop.answer('first', { n: 0 }).status, 'failed');
  assert.deepEqual(shop.hurry().seen(), ['first', 'first', 'running']);
});

test('a move over an unsettled call is refused, unless it abandons the call', () => {
  const move = { kind: 'move', moves: [{ from: 'first', tokenId: null, to: 'second' }], variables: {} };
  for (const state of [RUNNING, IN_DOUBT]) {
    const shop = started(`${FIRST}, ${SECOND}`).is('first', state);
    assert.equal(shop.refusalOf(move), 'SUTRA.CORE.CALL_UNSETTLED');
    assert.deepEqual(shop.mustAdvance({ ...move, abandons: true }).seen(), ['first second', '', 'running']);
    assert.deepEqual(shop.history('callAbandoned'), ['first']);
  }
  assert.equal(started(`${FIRST}, ${SECOND}`).mustAdvance(move).sent(), 'first second');
});

test('a cancellation waits for the call, and one that abandons it ends at once and names it', () => {
  const cancel = { kind: 'cancel', reason: 'why' };
  const cancelled = (first) =>
    started(first)
      .is('first', RUNNING)
      .mustAdvance({ ...cancel, compensates: true });
  assert.deepEqual(cancelled(FIRST).ends('first', QUEUED).seen(), ['first', '', 'terminated']);
  assert.deepEqual(cancelled(FIRST).succeeds('first').seen(), ['first', 'first', 'running']);
  assert.deepEqual(cancelled(UNDOABLE).succeeds('first').answer('refund').seen(), [
    'first refund',
    '',
    'terminated',
  ]);
  for (const shop of [cancelled(FIRST), started(tried(FIRST, NOTE)).is('first', IN_DOUBT)]) {
    assert.equal(shop.mustAdvance(cancel).status, 'terminated');
    assert.deepEqual(shop.history('callAbandoned'), ['first']);
  }
});
