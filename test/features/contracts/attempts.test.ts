import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { codeOf, OUTPUT_SCHEMA, stages } from './stage.ts';

const ONCE = { a: { effect: 'once' } };
const UNKNOWN = ['EXTERNAL_TASK.OUTCOME_UNKNOWN'];

const catchingTerminal = (stage) => `
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0">
  <error id="terminal" errorCode="SUTRA.EXTERNAL_TASK.TERMINAL"/>
  <process id="p" isExecutable="true">
    <startEvent id="start">
      <extensionElements><q:source channel="${stage.module}"/></extensionElements>
      <messageEventDefinition/>
    </startEvent>
    <sequenceFlow id="f1" sourceRef="start" targetRef="a"/>
    <serviceTask id="a" implementation="channel:${stage.channel('a')}"/>
    <boundaryEvent id="caught" attachedToRef="a"><errorEventDefinition errorRef="terminal"/></boundaryEvent>
    <sequenceFlow id="f2" sourceRef="caught" targetRef="b"/>
    <serviceTask id="b" implementation="channel:${stage.channel('b')}"/>
  </process>
</definitions>`;

for (const target of testDatabases()) {
  describe(`the attempts of a contract's task on ${target.name}`, () => {
    const deploy = stages(target, {
      SUTRA_EXTERNAL_TASK_MAX_ATTEMPTS: '3',
      SUTRA_COMPAT_CAMUNDA7: 'true',
      SUTRA_COMPAT_CAMUNDA8: 'true',
    });

    it('raises an incident for a lost lock of effect once while no worker polls, and hands nothing out', async () => {
      const stage = await deploy(ONCE);
      const id = await stage.start();
      const task = await stage.take('a', { lockDuration: 'PT0.02S' });
      assert.equal(task.effect, 'once');
      await stage.lost(task);
      assert.deepEqual(await stage.incidents(id), UNKNOWN);
      assert.deepEqual(await stage.poll(), []);
      assert.equal(codeOf(await stage.complete(task)), '409 EXTERNAL_TASK.TERMINAL');
      assert.equal(await stage.status(id), 'running');
    });

    it('keeps an expired lock of effect once from every way to a lock, before and after it is settled', async () => {
      const stage = await deploy(ONCE);
      await stage.start();
      const task = await stage.take('a', { lockDuration: 'PT0.001S' });
      const channel = stage.channel('a');
      const { engine } = stage;
      do {
        const topics = [{ topicName: channel, lockDuration: 1000 }];
        const v7 = await engine.post('/engine-rest/external-task/fetchAndLock', {
          workerId: 'w',
          maxTasks: 1,
          topics,
        });
        assert.deepEqual(v7.body, []);
        const jobs = { type: channel, timeout: 1000, maxJobsToActivate: 1, requestTimeout: -1 };
        assert.deepEqual((await engine.post('/v2/jobs/activation', jobs)).body, { jobs: [] });
        for (const workerId of ['w', 'worker-1']) {
          const locked = await engine.post(`/engine-rest/external-task/${task.id}/lock`, {
            workerId,
            lockDuration: 1000,
          });
          assert.ok(locked.status >= 400, JSON.stringify(locked.body));
        }
        assert.deepEqual(await stage.poll(), []);
      } while ((await stage.task(task)).state === 'open');
      const rearmed = await engine.call('PUT', `/engine-rest/external-task/${task.id}/retries`, {
        retries: 1,
      });
      assert.match(JSON.stringify(rearmed.body), /has its retries from a contract/);
      assert.equal((await stage.task(task)).attempts, 1);
    });

    it('takes a Camunda 7 completion without a token, and its failure as an unknown outcome', async () => {
      const stage = await deploy(ONCE);
      const [paid, failed] = [await stage.start(), await stage.start()];
      const report = async (verb, body) => {
        const path = `/engine-rest/external-task/${(await stage.take()).id}/${verb}`;
        assert.equal((await stage.engine.post(path, { workerId: 'worker-1', ...body })).status, 204);
      };
      await report('complete', {});
      await report('failure', { errorMessage: 'no', retries: 5 });
      assert.equal(await stage.status(paid), 'completed');
      assert.deepEqual(await stage.incidents(failed), UNKNOWN);
    });

    it('lets the database refuse a statement that takes over a lost lock of effect once', async () => {
      const stage = await deploy(ONCE);
      await stage.start();
      const { id } = await stage.take();
      const takeOver = stage.engine.engine.database
        .knex('external_task')
        .where({ id })
        .update({ lock_owner: 'other', lost_locks: 1 });
      await assert.rejects(async () => await takeOver, /external_task_once/);
    });

    for (const [outcome, status] of [
      ['not_started', 'PENDING'],
      ['failed', 'PENDING'],
      ['unknown', 'TERMINAL'],
      [undefined, 'TERMINAL'],
    ]) {
      it(`leaves a task of effect once ${status} after a failure with the outcome ${outcome}`, async () => {
        const stage = await deploy(ONCE);
        const id = await stage.start();
        const failed = await stage.fail(await stage.take(), outcome, { retries: 2, code: 'DOWN' });
        assert.equal(failed.body.status, status);
        assert.equal((await stage.poll()).length, status === 'PENDING' ? 1 : 0);
        assert.deepEqual(await stage.incidents(id), status === 'PENDING' ? [] : UNKNOWN);
        const [attempt] = await stage.attempts(id);
        assert.deepEqual(
          [attempt.status, attempt.code, attempt.outcome, attempt.errorMessage],
          ['failed', 'DOWN', outcome ?? 'unknown', 'no'],
        );
      });
    }

    it('applies the rule to each of many failures, beside those of plain tasks', async () => {
      const stage = await deploy({ ...ONCE, b: null }, [{ parallel: [[{ call: '$a' }], [{ call: '$b' }]] }]);
      await Promise.all([stage.start(), stage.start()]);
      const taken = [await stage.take(), await stage.take('b'), await stage.take(), await stage.take('b')];
      const more = [{}, {}, { outcome: 'failed' }, { retryable: false }];
      const tasks = taken.map(({ id, lockToken }, index) => ({
        id,
        lockToken,
        errorMessage: 'no',
        ...more[index],
      }));
      const { body } = await stage.engine.post('/sutra/external-tasks/failure', {
        workerId: 'worker-1',
        tasks,
      });
      assert.deepEqual(
        body.tasks.map(({ status, receipt }) => [status, receipt?.status]),
        [
          ['TERMINAL', 'failed'],
          ['PENDING', 'failed'],
          ['PENDING', 'failed'],
          ['TERMINAL', 'failed'],
        ],
      );
    });

    it('runs a re-armed task again under the same key, and fences the old lock', async () => {
      const stage = await deploy(ONCE);
      const id = await stage.start();
      const first = await stage.take();
      await stage.lose(first);
      assert.equal(codeOf(await stage.admin(first, 'retries')), '200 PENDING');
      const second = await stage.take();
      assert.deepEqual(
        [second.id, second.idempotencyKey, second.attempts],
        [first.id, first.idempotencyKey, 2],
      );
      assert.equal(codeOf(await stage.complete(first)), '409 EXTERNAL_TASK.LOCK_HELD');
      assert.equal(codeOf(await stage.complete(second)), '200 COMPLETED');
      assert.equal(codeOf(await stage.complete(first)), '404 EXTERNAL_TASK.NOT_FOUND');
      assert.deepEqual(await stage.incidents(id), []);
    });

    it('lets a person record the result of a terminal task, if it is valid and has no secret', async () => {
      const stage = await deploy(ONCE, undefined, { out: OUTPUT_SCHEMA });
      const id = await stage.start();
      const task = await stage.take();
      const resolve = async (body) => codeOf(await stage.admin(task, 'resolve', body));
      assert.equal(await resolve({ result: {} }), '409 EXTERNAL_TASK.NOT_TERMINAL');
      await stage.fail(task, 'unknown');
      assert.equal(await resolve({}), '400 EXTERNAL_TASK.REQUEST_INVALID');
      assert.equal(await resolve({ result: {}, errorCode: 'X' }), '400 EXTERNAL_TASK.REQUEST_INVALID');
      assert.equal(await resolve({ result: { id: 7 } }), '422 EXTERNAL_TASK.COMPLETION_REJECTED');
      assert.equal(await resolve({ result: { pan: '4' } }), '422 EXTERNAL_TASK.COMPLETION_REJECTED');
      assert.equal(await resolve({ result: { id: 'P-1' }, reason: 'seen at the bank' }), '200 RESOLVED');
      assert.deepEqual(
        [await stage.status(id), (await stage.variables(id)).a, await stage.incidents(id)],
        ['completed', { id: 'P-1' }, []],
      );
      const { entries } = (await stage.engine.get(`/sutra/instances/${id}/history`)).body;
      assert.equal(entries.find(({ event }) => event === 'taskResolved').detail.reason, 'seen at the bank');
      assert.equal(await resolve({ result: {} }), '404 EXTERNAL_TASK.NOT_FOUND');
    });

    it('lets a person record a BPMN error, also for a task without options', async () => {
      const stage = await deploy({ a: null }, [
        { try: [{ call: '$a' }], 'on-error': { code: 'DECLINED', steps: [{ set: { way: '="declined"' } }] } },
      ]);
      const id = await stage.start();
      const task = await stage.take();
      await stage.call(task, 'failure', { errorMessage: 'no', retries: 0 });
      assert.equal(codeOf(await stage.admin(task, 'resolve', { errorCode: 'DECLINED' })), '200 RESOLVED');
      assert.deepEqual([(await stage.variables(id)).way, await stage.incidents(id)], ['declined', []]);
    });

    it('lets a boundary event catch spent retries, but not an unknown outcome', async () => {
      const channels = { a: { effect: 'once', 'on-terminal': 'suspend' }, b: null };
      const stage = await deploy(channels);
      const { 'flows/p.yaml': _, ...files } = stage.files(channels, [], {}, '2');
      await stage.engine.deploy({ ...files, 'bpmn/p.bpmn': catchingTerminal(stage) });
      const id = await stage.start();
      const task = await stage.take();
      await stage.fail(task, 'unknown');
      assert.deepEqual([await stage.status(id), await stage.incidents(id)], ['CORE.SUSPENDED', UNKNOWN]);
      await stage.admin(task, 'retries', { retries: 1 });
      await stage.fail(await stage.take(), 'failed');
      await stage.take('b');
      assert.deepEqual([await stage.status(id), await stage.incidents(id)], ['running', []]);
    });

    it('requires the lock token for every call where an effect is declared, and only there', async () => {
      const stage = await deploy({ a: { effect: 'idempotent' }, b: { timeout: 'PT1H' } }, [
        { call: '$a' },
        { call: '$b' },
      ]);
      await stage.start();
      const task = await stage.take();
      const calls = {
        complete: {},
        failure: { errorMessage: '' },
        'bpmn-error': { errorCode: 'X' },
        unlock: {},
        progress: { progress: 1 },
        'extend-lock': { lockDuration: 'PT1M' },
      };
      for (const [verb, body] of Object.entries(calls)) {
        const answer = await stage.call({ id: task.id }, verb, body);
        assert.equal(codeOf(answer), '400 EXTERNAL_TASK.REQUEST_INVALID', verb);
        assert.match(answer.body.detail, /lockToken is required/);
      }
      await stage.complete(task);
      assert.equal(codeOf(await stage.complete({ id: (await stage.take('b')).id })), '200 COMPLETED');
    });

    it('keeps an unlock free, but refuses that of Camunda 7, which anybody can send', async () => {
      const stage = await deploy(ONCE);
      await stage.start();
      const task = await stage.take();
      const { body } = await stage.engine.post(`/engine-rest/external-task/${task.id}/unlock`, {});
      assert.match(body.message, /only its lock token can unlock it/);
      assert.equal(codeOf(await stage.call(task, 'unlock')), '200 PENDING');
      assert.equal((await stage.take()).retries, task.retries);
    });

    it('hands a task out again after a free lost lock, until the operator’s ceiling', async () => {
      const stage = await deploy({ a: { effect: 'idempotent', retries: 1 } });
      const id = await stage.start();
      for (let attempt = 1; attempt <= 3; attempt += 1) {
        const task = await stage.take('a', { lockDuration: 'PT0.001S' });
        assert.deepEqual([task.attempts, task.retries], [attempt, 1]);
      }
      await eventually(async () => (await stage.incidents(id)).includes('EXTERNAL_TASK.TERMINAL'));
    });

    it('uses a retry for a lost lock that spends, and waits from the expiry', async () => {
      const stage = await deploy({ a: { 'lost-lock': 'spends', retries: 2, 'retry-timeout': 'PT0.2S' } });
      const id = await stage.start();
      const first = await stage.take('a', { lockDuration: 'PT0.001S' });
      await stage.lost(first);
      assert.equal(Date.parse((await stage.task(first)).visibleAt) - Date.parse(first.lockExpiresAt), 200);
      const second = await stage.take();
      assert.equal(second.retries, 1);
      await stage.lose(second);
      assert.deepEqual(await stage.incidents(id), ['EXTERNAL_TASK.TERMINAL']);
    });

    it('lets no lock pass the timeout of its attempt, however it is taken or extended', async () => {
      const stage = await deploy({ a: { timeout: 'PT25S' } }, undefined, { out: OUTPUT_SCHEMA });
      const { engine } = stage;
      const assertCapped = async (task) => {
        const { lockedAt, lockExpiresAt } = await stage.task(task);
        assert.equal(Date.parse(lockExpiresAt) - Date.parse(lockedAt), 25_000);
      };
      const waiting = stage.take();
      await eventually(async () =>
        (await engine.get('/sutra/external-tasks/topics')).body.topics.some(
          (topic) => topic.waitingFetches > 0,
        ),
      );
      await stage.start();
      const handedOff = await waiting;
      assert.equal(handedOff.attemptDeadline, handedOff.lockExpiresAt);
      await assertCapped(handedOff);
      await stage.call(handedOff, 'unlock');
      const claimed = await stage.take('a', { lockDuration: 'PT19S' });
      assert.equal(Date.parse(claimed.attemptDeadline) - Date.parse(claimed.lockExpiresAt), 6_000);
      assert.equal((await stage.complete(claimed, { id: 7 })).status, 422);
      await assertCapped(claimed);
      assert.equal(
        (await stage.call(claimed, 'extend-lock', { lockDuration: 'PT5M' })).body.lockExpiresAt,
        claimed.attemptDeadline,
      );
      await stage.call(claimed, 'unlock');
      await engine.post(`/engine-rest/external-task/${claimed.id}/lock`, {
        workerId: 'w',
        lockDuration: 60_000,
      });
      await assertCapped(claimed);
      const jobKey = BigInt(`0x${claimed.id.replaceAll('-', '')}`);
      assert.equal(
        (await engine.call('PATCH', `/v2/jobs/${jobKey}`, { changeset: { timeout: 60_000 } })).status,
        204,
      );
      await assertCapped(claimed);
    });

    it('fails the element whose input breaks the schema, and makes no task', async () => {
      const steps = [{ call: '$a', input: { amount: '=order.amount', on: '=date("2030-01-02")' } }];
      const input = { properties: { amount: { type: 'number' }, on: { type: 'string', format: 'date' } } };
      const stage = await deploy({ a: { input: 'urn:in' } }, steps, { in: input });
      const id = await stage.start({ amount: 'lots' });
      assert.equal(await stage.status(id), 'CORE.TASK_INPUT_INVALID');
      assert.match((await stage.engine.instance(id)).failure.message, /at \/amount: must be number/);
      assert.deepEqual(await stage.poll(), []);
      await stage.start({ amount: 5 });
      assert.deepEqual((await stage.take()).body, { amount: 5, on: '2030-01-02' });
    });

    it('makes a task terminal for an invalid result with bad-result terminal, and replays that', async () => {
      const stage = await deploy({ a: { 'bad-result': 'terminal' } }, undefined, { out: OUTPUT_SCHEMA });
      const id = await stage.start();
      const task = await stage.take();
      const answer = await stage.complete(task, { id: 7 });
      assert.deepEqual(
        [codeOf(answer), answer.body.receipt.reasonCode],
        ['200 FAILED', 'SUTRA.INBOUND.VALIDATION_FAILED'],
      );
      assert.deepEqual((await stage.complete(task, { id: 7 })).body, answer.body);
      assert.deepEqual(await stage.incidents(id), ['EXTERNAL_TASK.TERMINAL']);
    });
  });
}
