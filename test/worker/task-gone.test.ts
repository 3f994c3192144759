/** Every kind of worker keeps its lock while it works, also when it is stopping, and learns why its task is gone. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { lossOf } from '../../worker/attempt/refusals.ts';
import { Client, Worker } from '../../worker/index.ts';
import { hasPython, PYTHON_ENV } from '../python/python.ts';
import { anyDatabase } from '../support/database.ts';
import { sutraCommand } from '../support/engine-process.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';
import { KEPT_LOCK, KEPT_LOCK_MS } from '../support/locks.ts';
import { simpleOrder } from '../support/packages.ts';
import { untilAborted } from './scene.ts';
import { nextEvent } from './watching.ts';

const PYTHON_WORKER = `import sutra, sys
def handler(task, context):
    context.aborted.wait()
    print(f"({context.reason.why})", file=sys.stderr)
sutra.Worker({sys.argv[2]: handler}, base_url=sys.argv[1], transport="poll", lock_duration="${KEPT_LOCK}", drain_timeout="PT5M").run()`;

it('infers the reason from the code where a refusal gives none', () => {
  const whyOf = (code, attributes = {}) => lossOf({ code: `SUTRA.EXTERNAL_TASK.${code}`, attributes }).why;
  assert.deepEqual(
    ['WITHDRAWN', 'LOCK_HELD', 'TERMINAL', 'NOT_FOUND'].map((code) => whyOf(code)),
    ['cancelled', 'lost', 'exhausted', 'done'],
  );
  assert.equal(whyOf('LOCK_LOST', { reason: 'of a later release' }), 'lost');
});

if (hasPython)
  it("takes the removal of a task's tenant for a withdrawal in Python", () => {
    const program = `from sutra._attempt.lock import CallError, loss_of
print(loss_of(CallError("removed", "SUTRA.TENANT.REMOVED", 410)).why)`;
    assert.equal(execFileSync('python3', ['-c', program], { env: PYTHON_ENV }).toString(), 'cancelled\n');
  });

for (const target of anyDatabase()) {
  describe(`a worker whose task is gone, on ${target.name}`, () => {
    let engine: TestEngine;
    let client: Client;
    before(async () => {
      engine = await TestEngine.start({
        database: await target.open(),
        env: { SUTRA_COMPAT_CAMUNDA7: 'true' },
      });
      await engine.deploy(simpleOrder());
      client = new Client({ baseUrl: engine.url });
    });
    after(() => engine.stop());

    const unlock = ({ id }) => engine.post(`/engine-rest/external-task/${id}/unlock`, undefined);
    const ENDINGS = [
      [
        'cancelled',
        'WithdrawnError',
        ({ instanceId }) => engine.post(`/sutra/instances/${instanceId}/cancel`, {}),
      ],
      [
        'exhausted',
        'LockLostError',
        ({ id }) => engine.call('PUT', `/engine-rest/external-task/${id}/retries`, { retries: 0 }),
      ],
      [
        'done',
        'WithdrawnError',
        (task) => unlock(task).then(async () => engine.complete(await engine.fetchTask('work'), {})),
      ],
      [
        'lost',
        'LockLostError',
        (task) => unlock(task).then(() => engine.fetchTask('work', { lockDuration: 'PT10M' })),
      ],
    ];

    for (const [why, name, end] of ENDINGS) {
      it(`is told ${why}, by its signal and its event`, async () => {
        let reason;
        const work = async (task, context) => {
          await end(task);
          await context.progress(1).catch(() => {});
          reason = context.signal.reason;
        };
        const worker = new Worker({
          transport: 'poll',
          baseUrl: engine.url,
          channels: { work },
          concurrency: 1,
          lockDuration: 'PT10M',
        });
        const lost = Promise.race(
          ['lock-lost', 'completed', 'failed'].map((each) => nextEvent(worker, each)),
        );
        await worker.start();
        await client.send('/channels/orders', {});
        const event = await lost;
        await worker.stop();
        assert.deepEqual([reason.why, reason.name, event.reason.why], [why, name, why]);
      });
    }

    /** Asks the worker to stop during a job, sees it hold the lock beyond its first end, and cancels the job. */
    async function cancelWhileStopping(channel, stop) {
      const job = await client.enqueue(channel, {});
      const read = async () => (await engine.get(`/sutra/external-tasks/${job.id}`)).body;
      const firstEnd = Date.parse(
        await eventually(async () => (await read()).lockExpiresAt, 'the job is locked', 60_000),
      );
      await eventually(async () => Date.parse((await read()).lockExpiresAt) > firstEnd, 'the handler runs');
      stop();
      await eventually(
        async () => Date.parse((await read()).lockExpiresAt) > firstEnd + KEPT_LOCK_MS,
        'the lock is extended',
      );
      assert.equal((await read()).attempts, 1);
      await engine.post(`/sutra/runs/${job.runId}/cancel`, {});
    }

    async function inProcess(transport) {
      const channels = { [transport]: untilAborted };
      const worker = new Worker({
        baseUrl: engine.url,
        transport,
        channels,
        lockDuration: KEPT_LOCK,
        drainTimeout: 'PT1M',
      });
      const lost = nextEvent(worker, 'lock-lost');
      await worker.start();
      await cancelWhileStopping(transport, () => void worker.stop()).finally(() => worker.stop());
      const { reason, code } = await lost;
      assert.deepEqual(
        [reason.why, reason.name, code],
        ['cancelled', 'LockLostError', 'SUTRA.EXTERNAL_TASK.TERMINAL'],
      );
    }

    async function asProgram(channel, command, args) {
      const child = spawn(command, args, { env: PYTHON_ENV, stdio: ['ignore', 'ignore', 'pipe'] });
      const said = child.stderr.toArray();
      try {
        await cancelWhileStopping(channel, () => child.kill('SIGTERM'));
        assert.match((await said).join(''), /\(cancelled\)/);
      } finally {
        child.kill('SIGKILL');
      }
    }

    it('keeps its lock while it stops and is told of a cancelled job, as an SDK or as a command', async () => {
      const silent = createServer(() => {}).listen(0, '127.0.0.1');
      await once(silent, 'listening');
      const work = (channel, ...how) =>
        asProgram(channel, process.execPath, [
          ...sutraCommand,
          'work',
          channel,
          ...how,
          '--url',
          engine.url,
          '--lock-duration',
          KEPT_LOCK,
          '--drain-timeout',
          'PT1M',
        ]);
      await Promise.all([
        inProcess('poll'),
        inProcess('stream'),
        work('exec', '--exec', 'sleep 100'),
        work('http', '--http', `http://127.0.0.1:${silent.address().port}/`),
        hasPython && asProgram('python', 'python3', ['-c', PYTHON_WORKER, engine.url, 'python']),
      ]).finally(() => silent.close());
    });
  });
}
