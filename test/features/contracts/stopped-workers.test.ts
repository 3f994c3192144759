/** Every kind of worker tells a saga the same about a handler that was stopped, or that has failed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { RetryableError, Worker } from '../../../worker/index.ts';
import { hasPython } from '../../python/python.ts';
import { PythonWorker } from '../../python/remote-worker.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { KEPT_LOCK, KEPT_LOCK_MS } from '../../support/locks.ts';
import { ALL, pay, saga, Saga } from './saga.ts';

const UNKNOWN = ['CORE.OUTCOME_UNKNOWN'];
const RARE_RETRIES = { 'retry-timeout': 'PT1H' };

describe('the workers of an interrupted saga', () => {
  const functions = new Map();
  let engine;
  before(async () => {
    engine = await TestEngine.start({
      database: await anyDatabase()[0].open(),
      env: {
        SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: KEPT_LOCK,
        SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: 'PT1H',
      },
      registered: {
        pay: async (_input, task) => (await eventually(() => functions.get(task.instanceId)))(task, task),
      },
    });
  });
  after(() => engine.stop());

  const sdk = (Kind, transport) => async (t, steps, handler) => {
    const run = await Saga.begin(engine, steps(pay), { task: RARE_RETRIES });
    const channels = { [run.channel('pay')]: handler };
    const options = { concurrency: 1, lockDuration: KEPT_LOCK, drainTimeout: 'PT0S', log: () => {} };
    const worker = new Kind({ baseUrl: engine.url, transport, channels, ...options });
    t.after(() => worker.stop());
    await worker.start();
    return run;
  };
  const registered = async (_t, steps, handler) => {
    const run = await Saga.begin(
      engine,
      steps((more) => pay({ call: 'registered:pay', ...more })),
    );
    functions.set(run.id, handler);
    return run;
  };
  const beside = (call) => [saga(call())];
  const hasFailed = async ({ id }) =>
    (await engine.instance(id)).openTasks.some(({ lastError }) => lastError);
  const hasIncident = async (run) => (await run.incidents(run.id)).length > 0;
  /** The instance awaits the report a second time when the lock that it knew has ended. */
  const outlastLock = async (run) => {
    await pause((KEPT_LOCK_MS * 2) / 3);
    await eventually(async () => (await run.events()).length > 1);
  };

  for (const [name, begin] of Object.entries({
    'a polling worker': sdk(Worker, 'poll'),
    'a streaming worker': sdk(Worker, 'stream'),
    'a registered function': registered,
    ...(hasPython && { 'a Python worker': sdk(PythonWorker, 'poll') }),
  })) {
    it(`undoes the result of ${name} that has seen the stop`, async (t) => {
      let hasBegun, hasStopped;
      const run = await begin(t, beside, async (_task, { signal }) => {
        hasBegun = true;
        await once(signal, 'abort');
        hasStopped = true;
        return { id: 'stopped' };
      });
      await eventually(() => hasBegun);
      await run.interrupt();
      await eventually(() => hasStopped);
      assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['stopped'], []]);
    });

    it(`lets ${name} finish a request that outlasts its lock`, async (t) => {
      let [hasBegun, mayFinish] = [false, false];
      const run = await begin(t, beside, async () => {
        hasBegun = true;
        await eventually(() => mayFinish);
        return { id: 'slow' };
      });
      await eventually(() => hasBegun);
      await run.interrupt();
      await outlastLock(run);
      mayFinish = true;
      assert.deepEqual((await run.events()).slice(0, 2), ['reportAwaited', 'reportAwaited']);
      assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['slow'], []]);
    });

    it(`takes an exception of ${name} for an unknown outcome, unless it states another`, async (t) => {
      const cases: [Error, string[]][] = [
        [new Error('a bug'), UNKNOWN],
        [new RetryableError('the bank is closed', { outcome: 'not_started' }), []],
      ];
      for (const [error, incidents] of cases) {
        const run = await begin(t, beside, () => Promise.reject(error));
        await eventually(() => hasFailed(run));
        await run.interrupt();
        assert.deepEqual(await run.incidents(run.id), incidents);
      }
    });
  }

  it('undoes without asking if the handler was told to stop and could not see it', async (t) => {
    let mayFinish = false;
    const run = await sdk(Worker, 'stream')(t, beside, async () => {
      await eventually(() => mayFinish);
      return { id: 'unaware' };
    });
    await eventually(async () =>
      (await engine.instance(run.id)).openTasks.some(({ attempts }) => attempts > 0),
    );
    await run.interrupt();
    await outlastLock(run);
    mayFinish = true;
    assert.deepEqual(await run.undoAll(), ['unaware']);
  });

  it('remembers the timeout of a registered function whose call has attempts of its own', async (t) => {
    const steps = (call) => [
      {
        try: [call({ retry: { 'max-attempts': 2, 'non-retryable-codes': ['SUTRA.REGISTERED.FAILED'] } })],
        'on-error': { steps: [ALL] },
      },
    ];
    const timeOut = () => Promise.reject(new DOMException('the bank is slow', 'TimeoutError'));
    const run = await registered(t, steps, timeOut);
    await eventually(() => hasIncident(run));
    assert.deepEqual(await run.incidents(run.id), UNKNOWN);
  });

  async function work(t, ...args) {
    const run = await Saga.begin(engine, [saga(pay())], { task: RARE_RETRIES });
    const command = [...sutraCommand, 'work', run.channel('pay'), '--url', engine.url, ...args];
    const child = spawn(process.execPath, command, { stdio: 'ignore' });
    const exit = once(child, 'exit');
    t.after(() => child.kill() && exit);
    return run;
  }

  it('asks about the result of a command that `sutra work` has stopped', async (t) => {
    const script = `trap 'echo {}; exit 0' TERM; echo '{"progress": "begun"}' >&3; sleep 600 & wait`;
    const run = await work(t, '--exec', script);
    await eventually(async () => (await engine.instance(run.id)).openTasks.some(({ progress }) => progress));
    await run.interrupt();
    await eventually(() => hasIncident(run));
    assert.deepEqual([await run.incidents(run.id), await run.poll('undo')], [UNKNOWN, []]);
  });

  it('does not know the outcome of a command that `sutra work` has timed out', async (t) => {
    const run = await work(t, '--exec', 'sleep 600', '--timeout', 'PT0.1S');
    await eventually(() => hasFailed(run));
    await run.interrupt();
    assert.deepEqual(await run.incidents(run.id), UNKNOWN);
  });
});
