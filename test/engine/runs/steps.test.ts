import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { IdleRuns } from '../../../engine/scheduler/idle-runs.ts';
import { Sweep } from '../../../engine/scheduler/sweep.ts';
import { purgeAttempts } from '../../../engine/store/maintenance/purge.ts';
import { purgeEndedRuns, purgeIdleRuns } from '../../../engine/store/runs/purge.ts';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { CANARY, columnsWithCanary } from '../store/encryption/canary.ts';
import { exhaust, fail, NOW, publish, refusalOf, RISK, succeed, TestRun } from './run-calls.ts';

for (const target of testDatabases()) {
  describe(`runs on ${target.name}`, () => {
    let engine: TestEngine;
    let database;
    before(async () => {
      database = await target.open();
      const compat = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
      engine = await TestEngine.start({ database, env: { ...compat, ...keysEnv('k1') } });
    });
    after(() => engine.stop());

    it('gives a step to a waiting worker on a fresh engine, and succeeds once it is finished and done', async () => {
      const fetched = engine.fetchTask('mail@1');
      const run = await TestRun.create(engine, { name: 'welcome' });
      const id = await run.add('mail@1', { input: { to: CANARY }, idempotencyKey: 'order 7' });
      const task = await fetched;
      assert.deepEqual(
        [task.id, task.instanceId, task.processId, task.tenant, task.idempotencyKey, task.body],
        [id, run.id, 'welcome', 'default', 'order 7', { to: CANARY }],
      );
      assert.equal((await run.post('finish')).body.status, 'RUNNING');
      assert.equal(await run.statuses(), 'RUNNING RUNNING');
      assert.deepEqual(await columnsWithCanary(database), []);

      await engine.complete(task, { sent: CANARY });
      const { status, steps } = await run.read();
      assert.deepEqual(
        [status, steps[0].status, steps[0].attempts, steps[0].result],
        ['SUCCEEDED', 'SUCCEEDED', 1, { sent: CANARY }],
      );
      assert.deepEqual(await columnsWithCanary(database), []);
      assert.equal((await engine.complete(task, { sent: CANARY })).status, 200);
      assert.equal(refusalOf(await run.enqueue('mail@1')), '409 SUTRA.RUN.FINISHED');
      assert.equal(
        (await run.enqueue('mail@1', { idempotencyKey: 'order 7', input: { to: CANARY } })).body.id,
        id,
      );
      assert.equal(refusalOf(await run.post('cancel')), '409 SUTRA.RUN.ENDED');
      assert.equal(refusalOf(await run.post(`steps/${id}/cancel`)), '409 SUTRA.RUN.ENDED');
    });

    it('stays running until it is finished, and the same key in another run is another step', async () => {
      for (const result of [1, 2]) {
        const run = await TestRun.create(engine);
        const id = await run.add('same-key', { idempotencyKey: 'k' });
        await succeed(engine, 'same-key', result);
        assert.equal((await run.read(id)).result, result);
        assert.equal(await run.statuses(), 'RUNNING SUCCEEDED');
        assert.equal((await run.post('finish')).body.status, 'SUCCEEDED');
      }
    });

    it('derives one key for one operation, whatever the order of its fields', async () => {
      const run = await TestRun.create(engine);
      const input = { a: [1, 2], b: { c: 1, d: 2 } };
      const answers = await Promise.all(
        [input, { b: { d: 2, c: 1 }, a: [1, 2] }, input].map((each) => run.enqueue('keys', { input: each })),
      );
      assert.deepEqual(answers.map(({ status, body }) => `${status} ${body.duplicate}`).sort(), [
        '200 true',
        '200 true',
        '201 false',
      ]);
      const [{ id, idempotencyKey }] = answers.map(({ body }) => body);
      assert.ok(answers.every(({ body }) => body.id === id));

      await run.add('keys', { input: { ...input, a: [2, 1] } });
      await run.add('keys@2', { input });
      await run.add('keys', { input, after: id });
      await run.add('keys', { input, after: { stepId: id, status: 'FAILED' } });
      for (const digits of ['9007199254740992', '9007199254740993'])
        assert.equal(
          (await engine.post(`${run.path}/steps`, `{"channel":"keys","input":${digits}}`)).status,
          201,
        );
      assert.notEqual(
        (await (await TestRun.create(engine)).enqueue('keys', { input })).body.idempotencyKey,
        idempotencyKey,
      );
    });

    it('creates one run for one key', async () => {
      const create = () => engine.post('/sutra/runs', { name: 'once', idempotencyKey: 'k' });
      const answers = await Promise.all([create(), create()]);
      assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200, 201]));
      assert.equal(answers[0].body.id, answers[1].body.id);
    });

    it('retries by the standard preset, and shows the due time and every attempt', async () => {
      const run = await TestRun.create(engine);
      const id = await run.add('flaky');
      await fail(engine, await engine.fetchTask('flaky'), { errorMessage: 'busy' });
      const step = await run.read(id);
      assert.deepEqual(
        [step.status, step.attempts, step.maxAttempts, step.lastError],
        ['RETRY_SCHEDULED', 1, 5, 'busy'],
      );
      assert.deepEqual(step.policy.retryPolicy, {
        maxAttempts: 5,
        initialDelay: 'PT30S',
        multiplier: 2,
        maxDelay: 'PT15M',
        jitterPercent: 20,
      });
      const [{ endedAt, ...execution }] = step.executions;
      assert.deepEqual(execution, {
        attempt: 1,
        channel: 'flaky',
        status: 'failed',
        workerId: 'worker-1',
        error: 'busy',
      });
      const delayMs = Date.parse(step.dueAt) - Date.parse(endedAt);
      assert.ok(delayMs >= 24_000 && delayMs <= 36_001, String(delayMs));
      assert.deepEqual(await engine.fetchTasks('flaky', NOW), []);
    });

    it('spends an attempt when its timeout passes, and fails the run while the other steps go on', async () => {
      const run = await TestRun.create(engine);
      const slow = await run.add('slow', { maxAttempts: 1, timeout: 'PT0.05S' });
      await run.add('sibling');
      const task = await engine.fetchTask('slow');
      assert.equal((await run.until(slow, 'EXHAUSTED')).executions[0].status, 'lost');
      assert.equal((await engine.complete(task, {})).status, 409);
      await succeed(engine, 'sibling');
      assert.equal(await run.statuses(), 'FAILED EXHAUSTED SUCCEEDED');
      const listed = async (status: string) =>
        (await engine.get(`/sutra/runs?status=${status}`)).body.runs.some(({ id }) => id === run.id);
      assert.deepEqual(
        [await listed('FAILED'), await listed('RUNNING'), await listed('SUCCEEDED')],
        [true, false, false],
      );

      const incidents = async () =>
        (await engine.get(`/sutra/incidents?instanceId=${run.id}`)).body.incidents.length;
      assert.equal(await incidents(), 1);
      assert.equal(
        (await engine.call('DELETE', `/admin/external-tasks/${slow}`)).body.code,
        'SUTRA.EXTERNAL_TASK.CONTRACT_FORBIDS',
      );
      await engine.post(`/admin/external-tasks/${slow}/resolve`, { result: 'by hand' });
      assert.deepEqual(
        [(await run.read(slow)).result, await run.statuses(), await incidents()],
        ['by hand', 'RUNNING SUCCEEDED SUCCEEDED', 0],
      );
    });

    it('releases a step after its dependency, and skips those whose dependency can no longer be met', async () => {
      const run = await TestRun.create(engine);
      const first = await run.add('first');
      await run.add('next', { after: first });
      const onFailure = await run.add('undo', { after: { stepId: first, status: 'FAILED' } });
      await run.add('undo', { after: onFailure });
      assert.equal(await run.statuses(), 'RUNNING QUEUED WAITING WAITING WAITING');
      assert.deepEqual(await engine.fetchTasks('next', NOW), []);

      await Promise.all([succeed(engine, 'next'), succeed(engine, 'first')]);
      await run.add('late', { after: first });
      await run.add('late', { after: { stepId: first, status: 'FAILED' } });
      await run.add('late', { after: onFailure });
      await run.post('finish');
      await succeed(engine, 'late');
      assert.equal(
        await run.statuses(),
        'SUCCEEDED SUCCEEDED SUCCEEDED SKIPPED SKIPPED SUCCEEDED SKIPPED SKIPPED',
      );
      assert.deepEqual((await engine.get(`/sutra/external-tasks?instanceId=${run.id}`)).body.tasks, []);
    });

    it('runs a step after a failure, and one that waits for success after the replay', async () => {
      const run = await TestRun.create(engine);
      const pay = await run.add('pay');
      await run.add('ship', { after: pay });
      await run.add('alert', { after: { stepId: pay, status: 'FAILED' } });
      await exhaust(engine, 'pay');
      await run.add('alert', { input: 2, after: { stepId: pay, status: 'FAILED' } });
      assert.equal(await run.statuses(), 'FAILED EXHAUSTED WAITING QUEUED QUEUED');
      await engine.post(`/admin/external-tasks/${pay}/replay`, RISK);
      await run.add('alert', { input: 3, after: { stepId: pay, status: 'FAILED' } });
      await succeed(engine, 'pay');
      assert.equal(await run.statuses(), 'RUNNING SUCCEEDED QUEUED QUEUED QUEUED SKIPPED');
    });

    it('cancels a running step and a whole run, and keeps their input for a replay', async () => {
      const run = await TestRun.create(engine);
      const id = await run.add('long', { input: 'kept' });
      const waiting = await run.add('after-long', { after: id });
      await run.add('on-cancel', { after: { stepId: id, status: 'FAILED' } });
      const task = await engine.fetchTask('long');
      const { body: step } = await run.post(`steps/${id}/cancel`);
      assert.deepEqual([step.status, step.executions.map(({ status }) => status)], ['CANCELLED', ['lost']]);
      assert.equal(refusalOf(await engine.complete(task, {})), '409 SUTRA.EXTERNAL_TASK.TERMINAL');
      assert.equal(await run.statuses(), 'FAILED CANCELLED WAITING QUEUED');
      assert.equal((await run.post('cancel')).body.isFinished, true);
      assert.equal(await run.statuses(), 'FAILED CANCELLED CANCELLED CANCELLED');
      assert.deepEqual((await engine.get(`/sutra/incidents?instanceId=${run.id}`)).body.incidents, []);

      for (const each of [waiting, id]) await engine.post(`/admin/external-tasks/${each}/replay`, RISK);
      assert.equal(await run.statuses(), 'FAILED QUEUED WAITING CANCELLED');
      assert.equal((await exhaust(engine, 'long')).body, 'kept');
      assert.equal(await run.statuses(), 'FAILED EXHAUSTED WAITING CANCELLED');
    });

    it('pages its steps, and leaves a long result out of the page', async () => {
      const run = await TestRun.create(engine);
      const ids = [await run.add('paged', { input: 1 }), await run.add('paged', { input: 2, priority: 5 })];
      const long = 'x'.repeat(8_191);
      assert.equal((await succeed(engine, 'paged', long)).id, ids[1]);
      const first = (await engine.get(`${run.path}?limit=1`)).body;
      const second = (await engine.get(`${run.path}?limit=1&cursor=${first.nextCursor}`)).body;
      assert.deepEqual([first.steps[0].id, second.steps[0].id, second.nextCursor], [...ids, null]);
      assert.equal('result' in second.steps[0], false);
      assert.equal((await run.read(ids[1])).result, long);
    });

    it('is worked on by Camunda workers too', async () => {
      const run = await TestRun.create(engine);
      await run.add('seven', { input: { n: 7 } });
      await run.add('eight', { input: { n: 8 } });
      const topics = [{ topicName: 'seven', lockDuration: 60_000 }];
      const [task] = (
        await engine.post('/engine-rest/external-task/fetchAndLock', { workerId: 'w', maxTasks: 1, topics })
      ).body;
      await engine.post(`/engine-rest/external-task/${task.id}/complete`, {
        workerId: 'w',
        variables: { n: { value: task.variables.n.value + 1 } },
      });
      const [job] = (
        await engine.post('/v2/jobs/activation', { type: 'eight', timeout: 60_000, maxJobsToActivate: 1 })
      ).body.jobs;
      await engine.post(`/v2/jobs/${job.jobKey}/completion`, { variables: { n: job.variables.n + 1 } });
      assert.deepEqual(
        (await run.read()).steps.map(({ result }) => result),
        [{ n: 8 }, { n: 9 }],
      );
    });

    it('refuses bad requests, and adds nothing', async () => {
      const [run, other] = [await TestRun.create(engine), await TestRun.create(engine)];
      const foreign = await other.add('bad');
      for (const [fields, refusal] of [
        [{ after: foreign }, '404 SUTRA.RUN.STEP_NOT_FOUND'],
        [{ after: { stepId: foreign, status: 'DONE' } }, '400 SUTRA.HTTP.FIELD_INVALID'],
        [{ input: undefined }, '400 SUTRA.HTTP.FIELD_INVALID'],
        [{ maxAttempts: 11 }, '400 SUTRA.HTTP.FIELD_INVALID'],
        [{ timeout: '30s' }, '400 SUTRA.HTTP.FIELD_INVALID'],
        [{ later: 'PT1S' }, '400 SUTRA.HTTP.FIELD_UNKNOWN'],
        [{ channel: 'registered:double' }, '422 SUTRA.RUN.CHANNEL_INVALID'],
        [{ channel: '*' }, '422 SUTRA.RUN.CHANNEL_INVALID'],
        [{ channel: 'a\nb' }, '422 SUTRA.RUN.CHANNEL_INVALID'],
      ] as const) {
        assert.equal(refusalOf(await run.enqueue('bad', fields)), refusal, JSON.stringify(fields));
      }
      assert.equal((await run.read()).stepCount, 0);
      assert.equal(
        refusalOf(await new TestRun(engine, randomUUID()).enqueue('bad')),
        '404 SUTRA.RUN.NOT_FOUND',
      );
      assert.equal(
        refusalOf(await engine.post('/sutra/runs', { name: 'x', tenant: 'a/b' })),
        '400 SUTRA.HTTP.FIELD_INVALID',
      );
      await database.run({ name: '', text: 'UPDATE run SET step_count = 10000 WHERE id = $1' }, [run.id]);
      assert.equal(refusalOf(await run.enqueue('bad')), '409 SUTRA.RUN.FULL');
    });

    it('takes any name that a channel can have', async () => {
      const run = await TestRun.create(engine);
      for (const channel of ['a: "b" #c', '=1+1', '${x}', 'żółć/😀@1', '007']) {
        await run.add(channel);
        await succeed(engine, channel);
      }
    });

    it('does not walk past many kept runs again in each sweep, and still deletes a later idle one', async () => {
      const age = (run, days) => {
        const time = new Date(Date.now() - days * 86_400_000);
        return database.knex('run').where({ id: run.id }).update({ created_at: time, updated_at: time });
      };
      const sweep = (idleRuns) =>
        new Sweep(database, collectingLog(), new AbortController().signal).purge(
          idleRuns.rows(86_400_000, 1),
        );
      const failed = [];
      await publish(engine, 'kept@1');
      for (const days of [9, 8, 7]) {
        const run = await TestRun.create(engine);
        await run.add('kept@1');
        await exhaust(engine, 'kept@1');
        await age(run, days);
        failed.push(run);
      }
      const idleRuns = new IdleRuns();
      assert.equal(await sweep(idleRuns), 0);

      const [cancelled, abandoned] = [failed[0], await TestRun.create(engine)];
      await cancelled.post('cancel');
      await Promise.all([age(cancelled, 9), age(abandoned, 2)]);
      const statuses = () =>
        Promise.all(
          [cancelled, failed[1], abandoned].map(async ({ path }) => (await engine.get(path)).status),
        );
      await sweep(idleRuns);
      assert.deepEqual(await statuses(), [200, 200, 404]);
      await sweep(new IdleRuns());
      assert.deepEqual(await statuses(), [404, 200, 404]);
    });

    it('keeps a run for its retention, and for ever while a worker can get a step of it or it has an incident', async () => {
      const [done, failed, open] = [
        await TestRun.create(engine),
        await TestRun.create(engine),
        await TestRun.create(engine),
      ];
      await publish(engine, 'old@1');
      await done.add('old@1');
      await succeed(engine, 'old@1');
      await done.post('finish');
      await failed.add('old@1', { after: await failed.add('old@1', { input: 1 }) });
      await exhaust(engine, 'old@1');
      await open.add('old@1');
      const kept = () =>
        Promise.all([done, failed, open].map(async ({ path }) => (await engine.get(path)).status));

      await purgeAttempts(database, 0, 1_000);
      assert.equal((await done.read()).steps[0].executions.length, 1);
      await purgeEndedRuns(database, 60_000, 100_000);
      await purgeIdleRuns(database, 60_000, 100_000);
      assert.deepEqual(await kept(), [200, 200, 200]);
      await purgeEndedRuns(database, 0, 100_000);
      await purgeIdleRuns(database, 60_000, 100_000);
      assert.deepEqual(await kept(), [404, 200, 200]);
      await purgeEndedRuns(database, 0, 100_000);
      await purgeIdleRuns(database, 0, 100_000);
      assert.deepEqual(await kept(), [404, 200, 200]);
      await failed.post('cancel');
      await purgeIdleRuns(database, 60_000, 100_000);
      assert.deepEqual(await kept(), [404, 200, 200]);
      await purgeIdleRuns(database, 0, 100_000);
      assert.deepEqual(await kept(), [404, 404, 200]);
      assert.equal(refusalOf(await failed.enqueue('old@1', { input: 2 })), '404 SUTRA.RUN.NOT_FOUND');
      for (const list of ['incidents', 'external-tasks'])
        assert.deepEqual(Object.values((await engine.get(`/sutra/${list}?instanceId=${failed.id}`)).body), [
          [],
          null,
        ]);
    });
  });
}
