/** A large value that the runs of a loop give to a flow is held once, and each run still sees its own inputs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { advance } from '../../../../engine/core/advance.ts';
import {
  decodePart,
  decodeSnapshot,
  encodePart,
  encodeSnapshot,
} from '../../../../engine/core/state/snapshot-codec.ts';
import { snapshotView, withoutRepeatedInputs } from '../../../../server/api/views/instance-view.ts';
import { directory, inbound } from '../../../core/instance.ts';
import { call, filesOf } from './package.ts';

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
  const context = { instanceId: 'i', deploymentId: 'd', nowMs: 0, calls, hasFormat5: true, ...options };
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

test('with format 7 the parts stay small, also those that later turns begin', () => {
  const run = looping('=order', { hasFormat7: true, atOnce: 5, maxInstanceBytes: 200_000 });
  const isSmall = (texts) => assert.ok(texts.length > 0 && texts.every(({ length }) => length < 2_000));
  assert.deepEqual(sentIds(run, isSmall), Array(20).fill(0));
});

test('runs with different large inputs keep their own, and each counts', () => {
  const run = looping(OWN_ORDER, { hasFormat7: true, runCount: 10, atOnce: 3 });
  assert.deepEqual(sentIds(run), [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  assert.equal(looping(OWN_ORDER, { maxInstanceBytes: 200_000 }).first.code, 'SUTRA.CORE.INSTANCE_TOO_LARGE');
});

test('below format 7 the runs stay in the snapshot, where the input counts once', () => {
  const { snapshot } = looping('=order', { maxInstanceBytes: 200_000 }).first;
  assert.deepEqual([snapshot.status, snapshot.waits.length, snapshot.parts], ['running', 20, undefined]);
});

test('a view names a repeated input only if its copies would not fit', () => {
  const { calls, first } = looping('=order', { runCount: 1, textLength: 1_000_000 });
  const lastOf = (count) => {
    const { scopes } = first.snapshot;
    const more = Array.from({ length: count }, (_, n) => ({ ...scopes.at(-1), id: 100 + n }));
    const snapshot = { ...first.snapshot, scopes: [...scopes, ...more] };
    const last = withoutRepeatedInputs(
      snapshotView(snapshot, (...ids) => calls.get(...ids)),
      snapshot,
    ).scopes.at(-1);
    return [Object.keys(last.variables), last.repeatedVariables];
  };
  assert.deepEqual(lastOf(2), [['order'], undefined]);
  assert.deepEqual(lastOf(10_000), [[], ['order']]);
});
