import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { SPARE_QUEUES, WaitingFetches } from '../../../channels/pull/dispatch/waiting-fetches.ts';
import type { FetchState, WaitingFetch } from '../../../channels/pull/dispatch/waiting-fetches.ts';

interface Entry extends WaitingFetch {
  state: FetchState;
}

function entry(sequence: number, channels: readonly string[], state: FetchState = 'idle'): Entry {
  return {
    sequence,
    queues: channels,
    groupKey: channels.join(),
    workerId: 'w',
    maxTasks: 1,
    lockDurationMs: null,
    state,
  };
}

test('waking takes the oldest idle fetches of the channel, and no others', () => {
  const waiting = new WaitingFetches<Entry>();
  waiting.add(entry(1, ['a'], 'due'));
  for (const sequence of [2, 3, 4]) waiting.add(entry(sequence, ['a', 'b']));
  waiting.add(entry(5, ['b']));
  assert.deepEqual(
    waiting.wake('a', 2).map(({ sequence }) => sequence),
    [2, 3],
  );
  assert.deepEqual(
    waiting.wake('a', 9).map(({ sequence }) => sequence),
    [4],
  );
  assert.deepEqual(waiting.wake('a', 9), []);
  assert.deepEqual(
    waiting.wake('b', 9).map(({ sequence }) => sequence),
    [5],
  );
  assert.deepEqual(waiting.wake('unknown', 1), []);
});

test('a fetch that found nothing has its old place again', () => {
  const waiting = new WaitingFetches<Entry>();
  const first = entry(1, ['a']);
  waiting.add(first);
  waiting.add(entry(2, ['a']));
  waiting.wake('a', 1);
  waiting.move(first, 'claiming');
  waiting.move(first, 'idle');
  assert.deepEqual(waiting.wake('a', 1), [first]);
});

test('Q1: a fetch that is idle for the first time goes before those that came later, and stood in no queue until then', () => {
  const waiting = new WaitingFetches<Entry>();
  const [first, gone, last] = [entry(1, ['a', 'b'], 'due'), entry(2, ['a']), entry(3, ['a'])];
  for (const fetch of [first, gone, last]) waiting.add(fetch);
  assert.equal(waiting.queueCount, 1);
  waiting.move(gone, 'answered');
  assert.deepEqual(waiting.wake('a', 1), [last]);
  waiting.move(last, 'idle');
  waiting.move(first, 'idle');
  assert.deepEqual(waiting.wake('a', 9), [first, last]);
});

test('ten thousand waits that come and go on a quiet channel leave nothing behind', () => {
  const waiting = new WaitingFetches<Entry>();
  const stays = entry(0, ['a']);
  waiting.add(stays);
  for (let sequence = 1; sequence <= 10_000; sequence += 1) {
    const passing = entry(sequence, ['a', `only-${sequence}`]);
    waiting.add(passing);
    waiting.move(passing, 'answered');
  }
  assert.equal(waiting.size, 1);
  assert.deepEqual(waiting.awaitedQueues(), ['a']);
  assert.deepEqual(waiting.wake('a', 1), [stays]);
});

test('counts and wakes agree with a plain list, whatever happens', () => {
  const step = fc.record({
    kind: fc.constantFrom('add', 'wake', 'idle', 'claiming', 'answered', 'requeue'),
    pick: fc.nat(50),
    channels: fc.uniqueArray(fc.constantFrom('a', 'b', 'c'), { minLength: 1 }),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const waiting = new WaitingFetches<Entry>();
      const model: Entry[] = [];
      const idleOn = (channel: string): Entry[] =>
        model.filter(({ state, queues }) => state === 'idle' && queues.includes(channel));
      for (const [index, { kind, pick, channels }] of steps.entries()) {
        const chosen = model[pick % Math.max(model.length, 1)];
        if (kind === 'add') {
          const added = entry(index, channels, pick % 2 === 0 ? 'idle' : 'due');
          waiting.add(added);
          model.push(added);
        } else if (kind === 'wake') {
          const channel = channels[0] ?? 'a';
          const expected = idleOn(channel).slice(0, pick % 4);
          assert.deepEqual(waiting.wake(channel, pick % 4), expected);
        } else if (kind === 'requeue') {
          waiting.requeue((fetch) => {
            if (fetch === chosen) fetch.queues = channels;
          });
        } else if (chosen !== undefined) {
          waiting.move(chosen, kind);
        }
        const live = model.filter(({ state }) => state !== 'answered');
        for (const channel of ['a', 'b', 'c']) {
          assert.equal(waiting.idleCount(channel), idleOn(channel).length);
        }
        assert.deepEqual([...waiting.live()], live);
      }
    }),
  );
});

test('Q3: queues of channels that were asked for once are bounded, and one in which somebody waits stays', () => {
  const waiting = new WaitingFetches<Entry>();
  waiting.add(entry(0, ['kept']));
  for (let sequence = 1; sequence <= 3 * SPARE_QUEUES; sequence += 1) {
    const fetch = entry(sequence, ['kept', 'again', `once-${sequence}`]);
    waiting.add(fetch);
    waiting.move(fetch, 'answered');
    assert.ok(waiting.queueCount <= SPARE_QUEUES + 1);
  }
  assert.deepEqual(waiting.awaitedQueues(), ['kept']);
  assert.equal(waiting.wake('kept', 9).length, 1);
});

test('Q3: a worker whose queue was dropped meanwhile is found in the new one', () => {
  const waiting = new WaitingFetches<Entry>();
  const channels = ['a'];
  for (let sequence = 0; sequence <= SPARE_QUEUES; sequence += 1) {
    const fetch = entry(sequence, sequence === 0 ? channels : [`once-${sequence}`]);
    waiting.add(fetch);
    waiting.move(fetch, 'answered');
  }
  assert.equal(waiting.queueCount, 0);
  const again = entry(SPARE_QUEUES + 1, channels);
  waiting.add(again);
  assert.deepEqual(waiting.wake('a', 1), [again]);
});
