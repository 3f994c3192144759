import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findStatements } from '../engine/store/store-statements.ts';

/** A new way for an attempt to end belongs in `engine/tasks/end-attempt.ts`, and needs no new writer. */
const WRITERS = {
  external_task: {
    'tasks/tasks.ts': 'creates a task, and gives back a lock that reached no worker',
    'tasks/fetch.ts': 'locks tasks for a fetch',
    'tasks/lock.ts': 'locks a task by its id, extends a lock, notes progress',
    'tasks/publish.ts': 'counts what an attempt has published',
    'services/probes.ts': 'notes that a locked task is the probe of a circuit',
    'streams/sticky.ts': 'keeps a task for a worker, and locks it for that worker',
    'tasks/end-attempts.ts': 'writes every decided end of an attempt that leaves the task in place',
    'instances/writes.ts': 'deletes a task that is done',
    'instances/withdrawals.ts':
      'deletes the tasks that nobody waits for, and those that an operator discards',
    'instances/interrupted-calls.ts': 'keeps the task of an interrupted call for its report',
    'outbox/pauses.ts': 'moves the deadline of a call by the length of a pause',
    'tasks/overdue-calls.ts': 'marks the task of a guarded call that has timed out, or leaves it to a person',
    'instances/blocks.ts': 'blocks the tasks of an instance',
    'instances/migrated-instances.ts': 'moves tasks to another deployment',
    'tasks/settle.ts': 'lengthens the lock of a refused result, and holds the tasks of a failed instance',
    'tasks/adjust.ts': 'sets retries, priority or lock duration for the Camunda APIs',
    'tasks/replay.ts': 'moves a task to another version of its contract',
    'tasks/lower-policies.ts': "applies the operator's ceilings",
    'streams/locks.ts': 'lets the lock of a broken stream expire',
    'workers/revoke.ts': 'lets the locks of a revoked worker expire',
    'runs/jobs.ts': 'holds, releases and skips the tasks of waiting jobs',
    'runs/debounce.ts': 'deletes the task of a job that is replaced, or cancelled by its key',
    'runs/purge.ts': 'deletes the tasks of an expired run',
    'split/finish.ts': 'deletes the held tasks of the tenants that the other side has',
    'erasure/instance-rows.ts': 'deletes every row of an erased instance',
  },
  task_attempt: {
    'tasks/end-attempts.ts': 'keeps an attempt',
    'tasks/overdue-calls.ts': 'keeps the lost attempt of a task that it leaves to a person',
    'maintenance/purge.ts': 'applies retention',
    'erasure/instance-rows.ts': 'erases an instance',
  },
};

for (const [table, writers] of Object.entries(WRITERS)) {
  it(`only the listed files write ${table}`, async () => {
    const writes = new RegExp(`\\b(?:INSERT INTO|UPDATE|DELETE FROM)\\s+${table}\\b`);
    const found = (await findStatements()).filter(({ statement }) => writes.test(statement.text));
    const files = new Set(
      found.map(({ file }) => file.split('/').slice(-2).join('/').replace(/\.js$/, '.ts')),
    );
    assert.deepEqual([...files].sort(), Object.keys(writers).sort());
  });
}
