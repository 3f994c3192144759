import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { purgeAttempts, purgeBlocks, purgeInstances } from '../../../engine/store/maintenance/purge.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { Stage } from './stage.ts';

const OF_TASKS = /external_task|receipt|task_attempt|policy_block|\bcontract\b/;
/** What the engine runs of its own accord. */
const IN_BACKGROUND = /^(?:next_visible_at|next_lock_expiry|park_tasks|purge_|\w+_deployments$)/;

/** Notes the name of every statement that concerns tasks. */
function record(runner, names) {
  const run = runner.run.bind(runner);
  runner.run = (statement, values) => {
    if (OF_TASKS.test(statement.text) && !IN_BACKGROUND.test(statement.name)) names.push(statement.name);
    return run(statement, values);
  };
  return runner;
}

for (const target of testDatabases()) {
  describe(`the database work of contracts on ${target.name}`, () => {
    const names = [];
    let engine, database;
    before(async () => {
      database = record(await target.open(), names);
      const transaction = database.transaction.bind(database);
      database.transaction = (work) => transaction((connection) => work(record(connection, names)));
      engine = await TestEngine.start({ database });
    });
    after(() => engine.stop());

    it('writes one statement for a heartbeat, a failure and an unlock', async () => {
      const stage = await Stage.deploy(engine, { a: { retries: 5, 'retry-timeout': 'PT0S' } });
      names.length = 0;
      await stage.start();
      const [first] = await stage.poll();
      await stage.call(first, 'extend-lock', { lockDuration: 'PT1M' });
      await stage.call(first, 'failure', { errorMessage: 'no' });
      await stage.call((await stage.poll())[0], 'unlock');
      const [last] = await stage.poll();
      await stage.complete(last);
      await stage.complete(last);
      const read = ['lock_tasks_for_completion', 'find_inbox_rows', 'lock_instances_of_tasks'];
      assert.deepEqual(names.splice(0), [
        ...['insert_task', 'fetch_and_lock', 'extend_lock', 'read_tasks', 'end_attempts'],
        ...['fetch_and_lock', 'read_tasks', 'end_attempts', 'fetch_and_lock'],
        ...[...read, 'write_completion', 'insert_attempts'],
        ...[...read, 'read_tasks', 'find_receipts'],
      ]);
      await stage.start();
      await stage.complete((await stage.poll())[0]);
      assert.deepEqual(names.splice(0), [
        'insert_task',
        'fetch_and_lock',
        'confirm_call',
        'write_completion',
        'insert_attempts',
      ]);
    });

    it('keeps receipts as long as their task, and a block as long as its instance and its receipts', async () => {
      const stage = await Stage.deploy(engine, { a: { effect: 'idempotent' } });
      const id = await stage.start();
      await stage.fail(await stage.take(), 'failed');
      await engine.post(`/admin/instances/${id}/block`, { reason: 'test' });
      const left = async (retentionMs) => {
        await purgeBlocks(database, retentionMs, 100);
        await purgeAttempts(database, retentionMs, 100);
        const rows = (table) => database.knex(table).where({ instance_id: id });
        return [(await rows('task_attempt')).length, (await rows('policy_block')).length];
      };
      assert.deepEqual(await left(0), [1, 1]);
      await engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
      await purgeInstances(database, 0, 100);
      assert.deepEqual(
        [await left(60_000), await left(0), await left(0)],
        [
          [1, 1],
          [0, 1],
          [0, 0],
        ],
      );
    });
  });
}
