/** A worker that was told to stop extends its lock, and so holds up the saga. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { ALL, pay, saga, Saga } from './saga.ts';
import { codeOf } from './stage.ts';

const OVERDUE = ['CORE.REPORT_OVERDUE'];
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

  async function outlast(edition, step = saga(pay())) {
    const run = await Saga.begin(engine, [step], { edition });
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

  for (const [edition, expected] of [
    [null, OVERDUE],
    [4, OVERDUE],
    [5, []],
  ]) {
    it(`has the incidents ${JSON.stringify(expected)} until it reports, under edition ${edition}`, async () => {
      const { run, task } = await outlast(edition);
      await endKnownLock(run);
      assert.deepEqual([await run.incidents(run.id), await run.poll('undo')], [expected, []]);
      await run.complete(task, { id: 'late' }, { stopSeen: false });
      assert.deepEqual([await run.incidents(run.id), await run.undoAll()], [[], ['late']]);
    });
  }

  it('cannot complete its call with a result that came after the deadline by its own clock', async () => {
    const run = await Saga.begin(engine, [saga(pay({ timeout: 'PT1H' }))], { edition: 5 });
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

  it('has no incident until a compensation waits for it', async () => {
    const { run, task } = await outlast(4, {
      ...saga(pay()),
      'on-error': { steps: [{ call: '$beside' }, ALL] },
    });
    assert.deepEqual(await run.incidents(run.id), []);
    await run.complete(await run.take('beside'));
    assert.deepEqual(await run.incidents(run.id), OVERDUE);
    await run.fail(task, 'failed');
    assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [[], []]);
  });

  it('gets the incident of an unknown outcome instead, if it reports that', async () => {
    const { run, task } = await outlast(4);
    await run.fail(task, 'unknown');
    await eventually(async () => (await run.events()).includes('outcomeUnknown'));
    assert.deepEqual(await run.incidents(run.id), UNKNOWN);
  });

  it('can be let go by an operator, who is told if it succeeds after all', async () => {
    const { run, task } = await outlast(null);
    assert.equal(codeOf(await run.resolve(task, { action: 'let-go' })), '200 completed');
    assert.deepEqual(await run.incidents(run.id), []);
    await run.complete(task, { id: 'late' });
    assert.deepEqual(await run.incidents(run.id), UNKNOWN);
  });

  it('leaves no incident when its instance is cancelled', async () => {
    const { run } = await outlast(4);
    await engine.post(`/sutra/instances/${run.id}/cancel`, {});
    assert.deepEqual(await run.incidents(run.id), []);
  });
});
