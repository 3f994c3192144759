import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, afterEach, before, describe, test } from 'node:test';
import { EngineError } from '../../../base/engine-error.ts';
import { clearTasks, counted, query, seedTasks } from '../../channels/pull/parked-tasks.ts';
import { testDatabases } from '../../support/database.ts';
import { failureCall, taskCalls } from '../../support/task-calls.ts';

const away = new EngineError('SUTRA.PERSISTENCE_UNAVAILABLE', 'away');

/** The budget left, or the last part of the code of the refusal. */
function shown({ status, value, reason }) {
  return status === 'fulfilled' ? value.standing.retries : (reason.code?.split('.').at(-1) ?? reason.message);
}

for (const target of testDatabases()) {
  describe(`failures that need no turn on ${target.name}`, { timeout: 120_000 }, () => {
    let real, view, calls;
    before(async () => {
      real = await target.open();
      view = counted(real);
      calls = taskCalls(view.database, () => Promise.reject(new Error('a turn')));
    });
    after(() => real.close());
    afterEach(async () => {
      view.failure = null;
      view.counts.clear();
      await clearTasks(real);
    });

    async function lockedTasks(count) {
      const ids = await seedTasks(real, { count });
      await query(
        real,
        `UPDATE external_task SET lock_owner = 'w', lock_token_hash = '\\x01', locked_at = now(), generation = 1,
           visible_at = now() + interval '1 minute'`,
      );
      return ids;
    }

    const report = async (ids) => (await calls.callMany(ids.map((id) => failureCall(id)))).map(shown);
    const budgets = async () =>
      (await query(real, 'SELECT retries FROM external_task ORDER BY id')).map(({ retries }) => retries);

    test('are read together and kept in one statement, each with its own budget, delay and texts', async () => {
      const [first, second, third] = await lockedTasks(3);
      const answers = await calls.callMany([
        failureCall(first, { retryTimeoutMs: 500, message: 'first', details: 'why' }),
        failureCall(second, { retries: 9, message: 'second' }),
        failureCall(third, { retries: 0, message: 'third' }),
      ]);
      assert.deepEqual(Object.fromEntries(view.counts), { read_tasks: 1, find_receipts: 1, end_attempts: 1 });
      assert.deepEqual(
        answers.map(({ value }) => Object.values(value.standing)),
        [
          [2, false, 500],
          [9, false, 10_000],
          [0, true, 0],
        ],
      );
      const rows = await query(
        real,
        `SELECT id, state, last_error AS error, last_error_details AS details, lock_owner AS owner,
           visible_at > now() + interval '1 second' AS late FROM external_task ORDER BY id`,
      );
      assert.deepEqual(rows, [
        { id: first, state: 'open', error: 'first', details: 'why', owner: null, late: false },
        { id: second, state: 'open', error: 'second', details: null, owner: null, late: true },
        { id: third, state: 'failed', error: 'third', details: null, owner: null, late: false },
      ]);
      const incidents = await query(real, 'SELECT subject_id AS id, message FROM incident');
      assert.deepEqual(incidents, [{ id: third, message: 'third' }]);
    });

    test('are refused when they come again without an id', async () => {
      const ids = await lockedTasks(3);
      assert.deepEqual(await report(ids), [2, 2, 2]);
      assert.deepEqual(await report([...ids, randomUUID()]), [...ids.map(() => 'LOCK_LOST'), 'NOT_FOUND']);
    });

    for (const [change, answer] of [
      [`lock_owner = 'other', lock_token_hash = '\\x02', generation = 2`, 'LOCK_HELD'],
      ['visible_at = now()', 'LOCK_LOST'],
      [`state = 'blocked', lock_owner = NULL, lock_token_hash = NULL`, 'BLOCKED'],
      ['retries = 8', 7],
      [`retries = 1, policy = '{"terminalWaitId": 1}'`, 0],
    ]) {
      test(`are judged by the row after ${change}`, async () => {
        const [changed, same] = await lockedTasks(2);
        await query(real, `UPDATE external_task SET ${change} WHERE id = $1::uuid`, [changed]);
        assert.deepEqual(await report([changed, same]), [answer, 2]);
      });
    }

    test('take the delay that the row has now', async () => {
      const [id] = await lockedTasks(1);
      await query(real, `UPDATE external_task SET policy = '{"retryTimeoutMs": 7}'`);
      assert.equal((await calls.call(failureCall(id))).standing.delayMs, 7);
    });

    test('become turns when the database refuses the statement for them all', async () => {
      const ids = await lockedTasks(2);
      view.failure = { name: 'end_attempts', error: new Error('deadlock detected') };
      assert.deepEqual(await report([...ids, randomUUID()]), ['a turn', 'a turn', 'NOT_FOUND']);
    });

    test('are all refused while the database is away, and nothing is spent', async () => {
      const ids = await lockedTasks(2);
      view.failure = { name: 'end_attempts', error: away };
      assert.deepEqual(await report(ids), ['PERSISTENCE_UNAVAILABLE', 'PERSISTENCE_UNAVAILABLE']);
      assert.deepEqual(await budgets(), [3, 3]);
    });

    if (target.name === 'postgresql') {
      test('wait for nobody: a task that a turn has locked gets a turn', async () => {
        const [locked, free] = await lockedTasks(2);
        await real.transaction(async (turn) => {
          const text = 'SELECT id FROM external_task WHERE id = $1::uuid FOR UPDATE';
          await turn.run({ name: 'test_lock_task', text }, [locked]);
          assert.deepEqual(await report([locked, free]), ['a turn', 2]);
        });
      });
    }
  });
}
