/** A large value that the runs of a loop give to a flow is held once, and each run still sees its own inputs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heapLimits } from '../../../../../base/heap-limits.ts';
import { compilePackage } from '../../../../../definitions/package/package.ts';
import { advance } from '../../../../../engine/core/advance.ts';
import {
  decodePart,
  decodeSnapshot,
  encodePart,
  encodeSnapshot,
} from '../../../../../engine/core/state/snapshot-codec.ts';
import { inputsToOmit, snapshotView } from '../../../../../server/api/views/instance-view.ts';
import { directory, inbound } from '../../../../engine/core/instance.ts';
import { migration, NEXT_ID } from '../../../../engine/core/migration.ts';
import { call, filesOf, Run, saga, undoable } from './package.ts';

function looping(order, { runCount = 20, textLength = 70_000, atOnce, ...options }) {
  const child = { flow: 'child', input: { order } };
  const { model } = compilePackage(
    filesOf({
      main: {
        steps: [
          { 'for-each': 'n', in: `=for i in 1..${runCount} return i`, 'at-once': atOnce, steps: [child] },
        ],
      },
      child: { inputs: { order: 'context' }, steps: [call('a'), call('b', '=order.id')] },
    }),
  );
  const calls = directory({ d: [...model.processes.values()] });
  const context = { instanceId: 'i', deploymentId: 'd', nowMs: 0, calls, ...options };
  const turn = (snapshot, stimulus) => advance(calls.get('d', 'main'), snapshot, stimulus, context);
  const variables = { order: { id: 0, text: 'x'.repeat(textLength) } };
  return {
    calls,
    turn,
    first: turn(null, { kind: 'start', startEventId: null, message: null, variables, replyTo: null }),
  };
}

/** Answers all calls, with the instance read from its texts each time. Returns the ids that the flows have sent. */
function sentIds({ turn, first }, check = () => {}) {
  let { snapshot } = first;
  const sends = first.effects.filter(({ kind }) => kind === 'send');
  for (const { channel, idempotencyKey: key } of sends) {
    const main = decodeSnapshot(encodeSnapshot(snapshot));
    const texts = (snapshot.parts ?? []).map((part) => encodePart(part, snapshot));
    check(texts);
    const read = { ...main, parts: texts.map((text) => decodePart(text, main)) };
    const result = turn(read, { kind: 'message', channel, key, aliases: [], message: inbound({}) });
    ({ snapshot } = result);
    sends.push(...result.effects.filter(({ kind }) => kind === 'send'));
  }
  assert.equal(snapshot.status, 'completed');
  return sends.flatMap(({ elementId, body }) => (elementId === 'b' ? body.of : []));
}

const OWN_ORDER = '={ id: n, text: order.text }';

test('the parts stay small, also those that later turns begin', () => {
  const run = looping('=order', { atOnce: 5, maxInstanceBytes: 200_000 });
  const isSmall = (texts) => assert.ok(texts.length > 0 && texts.every(({ length }) => length < 2_000));
  assert.deepEqual(sentIds(run, isSmall), Array(20).fill(0));
});

test('runs with different large inputs keep their own, and each counts', () => {
  const run = looping(OWN_ORDER, { runCount: 10, atOnce: 3 });
  assert.deepEqual(sentIds(run), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  assert.equal(looping(OWN_ORDER, { maxInstanceBytes: 200_000 }).first.code, 'SUTRA.CORE.INSTANCE_TOO_LARGE');
});

const LINES = Array.from({ length: 40 }, (_, n) => ({ n, text: 'x'.repeat(500) }));
const UNDOING = {
  'a flow': (undo) => ({
    main: {
      steps: [saga(eachLine({ flow: 'child', input: { order: '=order', line: '=line' } }), call('ship'))],
    },
    child: { inputs: { order: 'context', line: 'context' }, steps: [undoable('a', undo), call('b')] },
  }),
  'a step': (undo) => ({
    main: {
      steps: [saga(eachLine(undoable('a', undo), call('b')), { set: { order: '=null' } }, call('ship'))],
    },
  }),
};
const eachLine = (...steps) => ({ 'for-each': 'line', in: '=order.lines', steps });

for (const [name, flowsOf] of Object.entries(UNDOING)) {
  const picked = (options) => {
    const next = { [NEXT_ID]: flowsOf('=count(order.lines) + order.lines[1].n + line.n + 100') };
    const run = new Run(flowsOf('=count(order.lines) + line.n'), next, {
      requestOf: undefined,
      ...options,
    });
    run.start({ variables: { order: { id: 'O-1', lines: LINES } } });
    for (let count = 0; count < LINES.length && run.status === 'running'; count += 1) run.finishCalls('a');
    return run;
  };
  const undone = (run) =>
    run
      .undone()
      .map((text) => Number(text.slice('una '.length)))
      .sort((a, b) => a - b);
  const from = (first) => LINES.map(({ n }) => first + n);

  test(`the undo records of ${name} for each line hold the lines once`, () => {
    const limited = { maxInstanceBytes: name === 'a flow' ? 1_500_000 : 300_000 };
    const open = picked(limited);
    assert.deepEqual([open.status, open.snapshot.undoValues.length], ['running', 1]);
    assert.deepEqual(undone(open.fire('late')), from(40));
    assert.equal(open.snapshot.undoValues, undefined);
    const finished = picked(limited).finishCalls(...LINES.map(() => 'b'));
    assert.ok(encodeSnapshot(finished.snapshot).length < 100_000);
    assert.deepEqual(undone(finished.mustAdvance(migration()).fail('ship', 'NO')), from(140));
  });
}

test('undo records that each keep another large value get their own', () => {
  const loop = { 'for-each': 'n', in: '=for i in 1..20 return i', steps: [undoable('a', '=a.text')] };
  const run = new Run({ main: { steps: [saga(loop, call('ship'))] } }).start();
  const texts = Array.from({ length: 20 }, (_, n) => String(n).padEnd(9_000, '.'));
  for (const text of texts) run.answer('a', { text });
  assert.equal(run.snapshot.undoValues.length, 16);
  assert.deepEqual(run.fail('ship', 'NO').undone(), texts.map((text) => `una ${text}`).reverse());
});

test('a view names a repeated input only if its copies exceed the limit of an instance', () => {
  const { calls, first } = looping('=order', { runCount: 1, textLength: 1_000_000 });
  const lastOf = (count) => {
    const [part] = first.snapshot.parts;
    const { scopes } = part;
    const more = Array.from({ length: count }, (_, n) => ({ ...scopes.at(-1), id: 100 + n }));
    const snapshot = { ...first.snapshot, parts: [{ ...part, scopes: [...scopes, ...more] }] };
    const last = snapshotView(snapshot, (...ids) => calls.get(...ids), {
      omitted: inputsToOmit(snapshot),
    }).scopes.at(-1);
    return [Object.keys(last.variables), last.repeatedVariables];
  };
  assert.deepEqual(lastOf(100), [['order'], undefined]);
  assert.deepEqual(lastOf(Math.ceil(heapLimits.instanceBytes / 1_000_000)), [[], ['order']]);
});
