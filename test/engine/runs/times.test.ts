/** `delay`, `runAt` and `retry` of a step, at every door. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Client } from '../../../worker/index.ts';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { fail, NOW, succeed, TestRun } from './run-calls.ts';

const execute = promisify(execFile);
const LATER = '2999-05-01T07:30:00.000Z';
const msBetween = (from, to) => Date.parse(to) - Date.parse(from);

for (const target of testDatabases()) {
  describe(`the time and the retries of a step on ${target.name}`, () => {
    let engine: TestEngine;
    let client: Client;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      client = new Client({ baseUrl: engine.url });
    });
    after(() => engine.stop());

    it('hands a delayed step to a waiting worker when it is due, and holds the others back', async () => {
      const run = await TestRun.create(engine);
      const far = await run.add('remind', { delay: 'PT1H' });
      const waiting = engine.fetchTask('remind');
      const soon = await run.add('remind', { delay: 'PT0.3S' });
      const task = await waiting;
      assert.equal(task.id, soon);
      await engine.complete(task, {});
      const [done, left] = [await run.read(soon), await run.read(far)];
      assert.ok(msBetween(done.createdAt, done.endedAt) >= 300);
      assert.deepEqual([left.status, msBetween(left.createdAt, left.dueAt)], ['WAITING', 3_600_000]);
      assert.deepEqual(await engine.fetchTasks('remind', NOW), []);
      const past = await run.add('remind', { runAt: '2001-01-01T00:00:00+02:00' });
      assert.equal((await engine.fetchTask('remind')).id, past);
      await run.post(`steps/${far}/cancel`);
      assert.equal((await run.read(far)).status, 'CANCELLED');
    });

    it('counts a delay from the end of the step before, and keeps a runAt over it', async () => {
      const run = await TestRun.create(engine);
      const first = await run.add('first');
      const delayed = await run.add('second', { after: first, delay: 'PT1H' });
      const timed = await run.add('second', { after: first, runAt: LATER });
      await succeed(engine, 'first');
      assert.equal(msBetween((await run.read(first)).endedAt, (await run.read(delayed)).dueAt), 3_600_000);
      assert.equal((await run.read(timed)).dueAt, LATER);
    });

    it("takes every form of a flow's retry", async () => {
      const run = await TestRun.create(engine);
      const policyOf = async (retry) => {
        const step = await run.read(await run.add('idle', { retry, input: retry }));
        return [step.maxAttempts, step.policy.retryPolicy.initialDelay, step.policy.retryPolicy.maxDelay];
      };
      assert.deepEqual(await policyOf(25), [25, 'PT30S', 'PT15M']);
      assert.deepEqual(await policyOf('aggressive'), [8, 'PT5S', 'PT15M']);
      assert.deepEqual(await policyOf({ preset: 'relaxed', attempts: 20 }), [20, 'PT2M', 'PT15M']);
      assert.deepEqual(await policyOf({ maxDelay: 'PT1S' }), [5, 'PT1S', 'PT1S']);
      assert.deepEqual(await policyOf({ 'max-delay': 'PT2S' }), [5, 'PT2S', 'PT2S']);
      const id = await run.add('flaky', { retry: { attempts: 12, delay: 'PT0.001S', multiplier: 1 } });
      for (let attempt = 0; attempt < 12; attempt += 1) await fail(engine, await engine.fetchTask('flaky'));
      assert.equal((await run.read(id)).status, 'EXHAUSTED');
    });

    it('refuses what it cannot follow, and names the field', async () => {
      const run = await TestRun.create(engine);
      for (const [fields, message] of [
        [{ delay: 5000 }, /delay/],
        [{ delay: 'P1M' }, /delay is invalid/],
        [{ delay: 'P4000D' }, /delay.*P3660D/],
        [{ runAt: '2030-01-01T09:00' }, /runAt.*offset/],
        [{ runAt: LATER, delay: 'PT1S' }, /runAt cannot stand beside delay/],
        [{ retry: 3, maxAttempts: 3 }, /maxAttempts cannot stand beside retry/],
        [{ retry: {} }, /retry must be a number/],
        [{ retry: 0 }, /retry.attempts is "0"/],
        [{ retry: 'fast' }, /standard, aggressive, relaxed/],
        [{ retry: { tries: 2 } }, /tries/],
        [{ retry: { delay: 'PT1M', maxDelay: 'PT1S' } }, /retry.maxDelay is PT1S/],
        [{ retry: 999_999 }, /max-retries/],
      ]) {
        const { status, body } = await run.enqueue('idle', fields);
        assert.equal(status, 400, JSON.stringify(fields));
        assert.match(body.detail ?? body.message, message);
      }
      assert.equal(await run.statuses(), 'RUNNING');
    });

    it('takes both from the SDKs and the command', async () => {
      const shown = async (job) => {
        const { dueAt, maxAttempts, policy } = await client.getStep(job);
        return [dueAt, maxAttempts, policy.retryPolicy.maxDelay];
      };
      const wanted = [LATER, 12, 'PT1H'];
      const retry = { attempts: 12, maxDelay: 'PT1H' };
      assert.deepEqual(
        await shown(await client.enqueue('idle', {}, { runAt: new Date(LATER), retry })),
        wanted,
      );
      const args = [
        'job',
        'enqueue',
        'idle',
        '--run-at',
        LATER,
        '--retry',
        'attempts=12,max-delay=PT1H',
        '--json',
      ];
      const { stdout } = await sutraOrThrow([...args, '--url', engine.url]);
      const { runId, stepId } = JSON.parse(stdout);
      assert.deepEqual(await shown({ runId, id: stepId }), wanted);
      if (!hasPython) return;
      const program = `import sutra, sys
from datetime import *
at = datetime(2999, 5, 1, 9, 30, tzinfo=timezone(timedelta(hours=2)))
job = sutra.Client(sys.argv[1]).enqueue("idle", {}, run_at=at, retry={"attempts": 12, "max_delay": timedelta(hours=1)})
print(job.run_id, job.id)`;
      const ids = (await execute('python3', ['-c', program, engine.url], { env: PYTHON_ENV })).stdout.split(
        /\s/,
      );
      assert.deepEqual(await shown({ runId: ids[0], id: ids[1] }), wanted);
    });

    it('reads a key from the header as from the body, which goes first', async () => {
      const key = '€'.repeat(255);
      const post = async (path, text, body) => {
        const headers = {
          'content-type': 'application/json',
          'idempotency-key': Buffer.from(text).toString('latin1'),
        };
        const answer = await fetch(engine.url + path, {
          method: 'POST',
          headers,
          body: JSON.stringify(body),
        });
        return [answer.status, (await answer.json()).id];
      };
      const job = await client.enqueue('idle', {}, { idempotencyKey: key });
      assert.deepEqual(await post('/sutra/runs', `idle ${key}`, { name: 'idle' }), [200, job.runId]);
      const [steps, step] = [`/sutra/runs/${job.runId}/steps`, { channel: 'idle', input: {} }];
      assert.deepEqual(await post(steps, key, step), [200, job.id]);
      assert.deepEqual(await post(steps, `${key}x`, { ...step, idempotencyKey: key }), [200, job.id]);
      // A header that is too long for a key names another job, which the finished run does not take.
      assert.deepEqual(await post(steps, `${key}x`, step), [409, undefined]);
    });
  });
}
