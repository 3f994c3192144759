/** When a batch is given what is remembered. */
import assert from 'node:assert/strict';
import { beforeEach, describe, it } from 'node:test';
import { knownOf } from '../../../engine/commit/read/read-set.ts';
import {
  MAX_SNAPSHOT_CHARACTERS,
  MAX_TASKS,
  PAUSE_MS,
  RowCache,
} from '../../../engine/commit/read/row-cache.ts';
import type { HandedTask } from '../../../engine/ports/task-completion.ts';
import type { Settlement, TaskSettlement } from '../../../engine/turns/turn.ts';

const LOCK_MS = 30_000;
const place = { deploymentId: 'dep', tenant: 'acme', module: 'orders' };

const completion = (n: number): TaskSettlement => ({
  ...{ kind: 'task', taskId: `task-${n}`, workerId: 'w', lockToken: null, completionId: null },
  action: { kind: 'completed', result: { contentType: 'application/json', body: Buffer.from('{}') } },
});

describe('remembered rows', () => {
  let nowMs: number;
  let rows: RowCache;
  beforeEach(() => {
    nowMs = 0;
    rows = new RowCache(() => nowMs);
  });

  function hand(n: number, changes: Partial<HandedTask> = {}, snapshot = '{}'): void {
    const id = `instance-${n}`;
    rows.committed([id], [{ id, snapshot, turn: 1, writtenBy: '7', callKeys: ['call'], ...place }]);
    rows.handedOut('w', [
      {
        ...{ id: `task-${n}`, instanceId: id, channel: 'work', elementId: 'ask', idempotencyKey: 'call' },
        ...{
          contentType: 'application/json',
          generation: 1,
          tokenHash: Buffer.alloc(32),
          lockMs: LOCK_MS,
          policy: {},
        },
        ...{ lockExpiresAt: new Date(LOCK_MS), createdAt: new Date(0), ...place, ...changes },
      },
    ]);
  }

  function isKnown(...settlements: Settlement[]): boolean {
    const turns = settlements.map((settles) => ({
      shardKey: '',
      dedup: null,
      settles,
      targets: [],
      isBroadcast: false,
    }));
    return rows.take(knownOf(turns)) !== null;
  }

  const unknowns: Readonly<Record<string, () => unknown>> = {
    'is in a later attempt': () => hand(1, { generation: 2 }),
    'is no call that its instance waits for': () => hand(1, { idempotencyKey: 'send' }),
    'has outlived its lock': () => (nowMs += LOCK_MS),
    'belongs to an instance that has gone on': () => rows.committed(['instance-1'], []),
    'was taken by another batch (M2)': () => assert.ok(isKnown(completion(1))),
    'was in a batch that had to read (M2)': () =>
      assert.ok(!isKnown(completion(1), { kind: 'outbox', id: 'o' })),
  };
  for (const [what, happen] of Object.entries(unknowns)) {
    it(`do not know a task that ${what}`, () => {
      hand(1);
      happen();
      assert.ok(!isKnown(completion(1)));
    });
  }

  it('do not know the body that a completion without a result gives back', () => {
    hand(1);
    assert.ok(!isKnown({ ...completion(1), action: { kind: 'completed', result: null } }));
  });

  for (const [what, count, snapshot] of [
    ['tasks', MAX_TASKS, '{}'],
    ['characters', 8, 'x'.repeat(MAX_SNAPSHOT_CHARACTERS / 8)],
  ] as const) {
    it(`M3: forget the oldest beyond so many ${what}`, () => {
      for (let n = 0; n <= count; n += 1) hand(n, {}, snapshot);
      assert.deepEqual(
        [0, count / 2, count].map((n) => isKnown(completion(n))),
        [false, true, true],
      );
    });
  }

  it('M4: guess nothing for a while after a wrong guess', () => {
    rows.outdated();
    nowMs += PAUSE_MS - 1;
    assert.ok(!isKnown());
    nowMs += 1;
    assert.ok(isKnown());
  });
});
