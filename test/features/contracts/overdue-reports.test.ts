/** A worker that was told to stop extends its lock, and so holds up the saga. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { pay, saga, Saga } from './saga.ts';

const UNKNOWN = ['CORE.OUTCOME_UNKNOWN'];

describe('a stopped handler that outlasts its lock', { concurrency: true }, () => {
  let engine;
  before(async () => {
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  });
  after(() => engine.stop());

  /** Fires the timer of the lock that the instance knows, and waits for its turn. */
  async function endKnownLock(run) {
    const { length } = await run.events();
    await engine.engine.database
      .knex('timer')
      .where({ instance_id: run.id })
      .update({ due_at: new Date(0) });
    await eventually(async () => (await run.events()).length > length);
  }

  async function outlast() {
    const run = await Saga.begin(engine, [saga(pay())]);
    const task = await run.take('pay');
    await run.interrupt();
    assert.equal(
      (await run.call(task, 'extend-lock', { lockDuration: 'PT10M', stopSeen: true })).status,
      200,
    );
    assert.deepEqual(await run.incidents(run.id), []);
    await endKnownLock(run);
    return { run, task };
  }

  it('has no incident while it keeps its lock, and is undone when it reports', async () => {
    const { run, task } = await outlast();
    await endKnownLock(run);
    assert.deepEqual([await run.incidents(run.id), await run.poll('undo')], [[], []]);
    await run.complete(task, { id: 'late' }, { stopSeen: false });
    assert.deepEqual([await run.incidents(run.id), await run.undoAll()], [[], ['late']]);
  });

  it('cannot complete its call with a result that came after the deadline by its own clock', async () => {
    const run = await Saga.begin(engine, [saga(pay({ timeout: 'PT1H' }))]);
    const task = await run.take('pay');
    const report = { result: { id: 'half' }, stopSeen: true, timedOut: true };
    const { status, body } = await run.call(task, 'complete', report);
    assert.deepEqual(
      [status, body.code, body.attributes.retryable],
      [409, 'SUTRA.EXTERNAL_TASK.TIMEOUT_PENDING', true],
    );
    await endKnownLock(run);
    assert.equal((await run.call(task, 'complete', report)).status, 200);
    assert.deepEqual(await run.undoAll(), ['half']);
  });

  it('gets the incident of an unknown outcome if it reports that', async () => {
    const { run, task } = await outlast();
    await run.fail(task, 'unknown');
    await eventually(async () => (await run.events()).includes('outcomeUnknown'));
    assert.deepEqual(await run.incidents(run.id), UNKNOWN);
  });

  it('leaves no incident when its instance is cancelled', async () => {
    const { run } = await outlast();
    await engine.post(`/sutra/instances/${run.id}/cancel`, { abandon: true });
    assert.deepEqual(await run.incidents(run.id), []);
  });
});
