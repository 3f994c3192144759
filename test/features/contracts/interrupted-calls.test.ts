/** A saga undoes the calls that were under way when it was interrupted. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { RetryableError, Worker } from '../../../worker/index.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { passTime } from '../../support/locks.ts';
import { ALL, DECLINE, LOOP, pay, saga, Saga } from './saga.ts';
import { codeOf } from './stage.ts';

const IGNORED = '200 IGNORED';
const WITHDRAWN = '409 EXTERNAL_TASK.WITHDRAWN';
const UNKNOWN = ['CORE.OUTCOME_UNKNOWN'];

for (const target of testDatabases()) {
  describe(`interrupted calls on ${target.name}`, () => {
    const log = collectingLog();
    let engine;
    before(async () => {
      engine = await TestEngine.start({
        database: await target.open(),
        log,
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', ...keysEnv('a') },
      });
    });
    after(() => engine.stop());
    const begin = (steps, options) => Saga.begin(engine, steps, options);

    for (const [name, steps] of Object.entries({
      'a branch': [saga(pay())],
      'nested blocks': [saga({ id: 'outer', try: [{ id: 'inner', try: [pay()] }] })],
      'a sequential loop': [saga({ ...LOOP, 'one-by-one': true })],
      'a try that it finishes': [
        saga({
          id: 'whole',
          try: [{ set: { n: 1 } }, pay({ compensate: undefined })],
          compensate: pay().compensate,
        }),
      ],
    })) {
      it(`undoes a late success in ${name}`, async () => {
        const run = await begin(steps);
        const task = await run.take('pay');
        await run.interrupt();
        assert.equal(codeOf(await run.call(task, 'extend-lock', { lockDuration: 'PT1M' })), WITHDRAWN);
        assert.equal(codeOf(await run.complete(task, { id: 'x' }, { workerId: 'other' })), WITHDRAWN);
        assert.equal((await run.complete(task, { id: 'late' })).status, 200);
        assert.equal((await run.complete(task, { id: 'late' })).status, 200);
        assert.deepEqual(await run.undoAll(), ['late']);
        assert.deepEqual(await run.events(), ['reportAwaited', 'lateSuccess']);
      });
    }

    it('undoes each run of a loop with its own result, however the reports race', async () => {
      const run = await begin([saga(LOOP)]);
      const tasks = await run.takeThree();
      const other = await run.take('other');
      const answers = await Promise.all([
        run.call(other, 'bpmn-error', DECLINE),
        run.fail(tasks[0], 'failed'),
        ...tasks.slice(1).map((task) => run.complete(task, { id: task.body.item })),
      ]);
      assert.deepEqual(
        answers.map(({ status }) => status),
        [200, 200, 200, 200],
      );
      assert.deepEqual((await run.undoAll()).sort(), ['b', 'c']);
    });

    for (const [name, report] of Object.entries({
      'a failure': (run, task) => run.fail(task, 'failed'),
      'a BPMN error': (run, task) => run.call(task, 'bpmn-error', DECLINE),
      'a result for which the call throws': (run, task) => run.complete(task, { id: 'none' }),
    })) {
      it(`neither undoes nor repeats a call that ends in ${name}`, async () => {
        const run = await begin([saga(pay({ throws: [{ when: '=paid.id = "none"', code: 'NO' }] }))]);
        const task = await run.take('pay');
        await run.interrupt();
        assert.equal((await report(run, task)).status, 200);
        assert.deepEqual(
          [await run.poll('pay'), await run.undoAll(), await run.incidents(run.id)],
          [[], [], []],
        );
      });
    }

    it('neither undoes nor repeats a call with effect: once that ends in an unlock', async () => {
      const run = await begin([saga(pay())], { task: { effect: 'once' } });
      const task = await run.take('pay');
      await run.interrupt();
      assert.equal((await run.call(task, 'unlock')).status, 200);
      assert.deepEqual(
        [await run.poll('pay'), await run.undoAll(), await run.incidents(run.id)],
        [[], [], []],
      );
    });

    for (const [name, work] of Object.entries({
      'is stopped during the work': (signal) => once(signal, 'abort').then(() => signal.throwIfAborted()),
      'returns a result that the engine refuses': () => ({ id: '\u0000' }),
      'returns a result that is not JSON': () => () => {},
    })) {
      it(`does not know the outcome if the worker ${name}`, async (t) => {
        const run = await begin([saga(pay())]);
        let hasBegun = false;
        const handler = (_task, { signal }) => {
          hasBegun = true;
          return work(signal);
        };
        const channels = { [run.channel('pay')]: handler };
        const worker = new Worker({
          transport: 'poll',
          baseUrl: engine.url,
          concurrency: 1,
          drainTimeout: 'PT0S',
          abortGrace: 'PT1M',
          channels,
          log: () => {},
        });
        t.after(() => worker.stop());
        await worker.start();
        await eventually(() => hasBegun);
        await worker.stop();
        await run.interrupt();
        assert.deepEqual(await run.incidents(run.id), UNKNOWN);
      });
    }

    it('tells Camunda clients that a retry cannot repair an unknown outcome', async () => {
      const run = await begin([saga(pay())]);
      await run.fail(await run.take('pay'), 'unknown');
      await run.interrupt();
      const [job] = (await engine.get(`/engine-rest/job?processInstanceId=${run.id}`)).body;
      const { status, body } = await engine.post(`/engine-rest/job/${job.id}/execute`);
      assert.equal(status, 400);
      assert.match(body.message, /sutra instance resolve/);
    });

    it('does not wait for a task that no worker has taken', async () => {
      const run = await begin([saga(pay())]);
      await run.interrupt();
      assert.deepEqual(
        [await run.status(run.id), await run.poll('pay'), await run.events()],
        ['completed', [], []],
      );
    });

    it('goes on to a harmless call after a race without waiting, and keeps the result of the loser from the variables', async () => {
      const run = await begin([
        { parallel: { any: [[pay()], [{ call: '$other' }]] } },
        { call: '$other', id: 'next' },
        ALL,
      ]);
      const task = await run.take('pay');
      await run.complete(await run.take('other'));
      const next = await run.take('other');
      await run.complete(task, { id: 'loser' });
      assert.equal((await run.variables(run.id)).paid, undefined);
      await run.complete(next);
      assert.deepEqual(await run.undoAll(), ['loser']);
    });

    for (const [name, step, isCancelled] of [
      ['the instance has ended', pay(), true],
      ['the call has no undo steps', pay({ compensate: undefined }), false],
    ] as const) {
      it(`notes a dropped result once if ${name}`, async () => {
        const run = await begin([saga(step)]);
        const task = await run.take('pay');
        await run.interrupt();
        if (isCancelled) await engine.post(`/sutra/instances/${run.id}/cancel`, { abandon: true });
        assert.equal(await run.status(run.id), isCancelled ? 'terminated' : 'completed');
        assert.deepEqual(
          [codeOf(await run.complete(task)), codeOf(await run.complete(task))],
          [IGNORED, IGNORED],
        );
        assert.deepEqual(
          (await run.events()).filter((event) => event !== 'reportAwaited'),
          ['resultDropped'],
        );
      });
    }

    it('notes the result of a lost lock once, and none from a worker that never had the task', async () => {
      const run = await begin([pay(), ALL]);
      const first = await run.take('pay');
      await run.complete(first, {}, { workerId: 'stranger' });
      assert.deepEqual(await run.events(), []);
      await run.call(first, 'extend-lock', { lockDuration: 'PT0.001S' });
      const second = await run.take('pay');
      for (const workerId of ['worker-1', 'worker-1', 'stranger'])
        assert.equal((await run.complete(first, { id: 'stale' }, { workerId })).status, 409);
      await run.complete(second, { id: 'fresh' });
      assert.deepEqual([await run.undoAll(), await run.events()], [['fresh'], ['resultDropped']]);
    });

    it('notes a result that comes after its lost lock has raised an incident', async () => {
      const run = await begin([pay(), ALL], { task: { effect: 'once' } });
      const task = await run.take('pay');
      await run.lose(task);
      assert.equal(codeOf(await run.complete(task)), '409 EXTERNAL_TASK.TERMINAL');
      assert.deepEqual(await run.events(), ['resultDropped']);
    });

    it('migrates an instance only after the awaited report, and after the call is undone', async () => {
      const run = await begin([
        { parallel: { any: [[pay()], [{ call: '$other' }]] } },
        { call: '$beside' },
        ALL,
      ]);
      const task = await run.take('pay');
      await run.complete(await run.take('other'));
      assert.match(JSON.stringify((await run.migrate()).body), /pay was interrupted/);
      await run.complete(task, { id: 'late' });
      assert.match(JSON.stringify((await run.migrate()).body), /its undo steps must finish first/);
      const undo = await run.take('undo');
      await run.complete(undo);
      assert.equal((await run.migrate()).status, 200);
      await run.complete(await run.take('beside'));
      assert.deepEqual([undo.body.id, await run.undoAll()], ['late', []]);
    });

    it('undoes the runs of a wide loop that had finished or were under way, and no others', async () => {
      const run = await begin([saga({ ...LOOP, in: '=for n in 1..300 return string(n)' })]);
      const tasks = await engine.fetchTasks(run.channel('pay'), { maxTasks: 20, lockDuration: 'PT5M' });
      const completeAll = (some) =>
        Promise.all(some.map((task) => run.complete(task, { id: task.body.item })));
      await completeAll(tasks.slice(0, 5));
      await run.interrupt();
      await completeAll(tasks.slice(5));
      assert.deepEqual((await run.undoAll()).sort(), tasks.map(({ body }) => body.item).sort());
      assert.deepEqual([tasks.length, await run.poll('pay')], [20, []]);
    });

    it('asks an operator about unknown outcomes, and holds up only the steps before them', async () => {
      const run = await begin(
        [
          pay({
            id: 'first',
            output: 'first',
            compensate: [{ call: '$undo', id: 'undo-first', input: { id: '="first"' } }],
          }),
          saga(LOOP),
        ],
        { task: { effect: 'once' } },
      );
      await run.complete(await run.take('pay'));
      const [a, b, c] = await run.takeThree();
      await run.lose(a);
      await run.interrupt();
      await run.fail(b, 'unknown');
      assert.equal(codeOf(await run.resolve(c, { action: 'let-go' })), '409 CORE.CALL_NOT_RESOLVABLE');
      await run.complete(c, { id: 'c' });
      await run.complete(await run.take('undo'));
      assert.deepEqual([await run.incidents(run.id), await run.poll('undo')], [[...UNKNOWN, ...UNKNOWN], []]);
      assert.equal((await run.resolve(a, { action: 'undo' })).status, 400);
      assert.equal((await run.resolve(a, { action: 'let-go' })).status, 200);
      assert.deepEqual(await run.incidents(run.id), UNKNOWN);
      const command = [
        'instance',
        'resolve',
        run.id,
        String(await run.numberOf(b)),
        '--undo',
        '{"id":"found"}',
      ];
      await sutraOrThrow([...command, '--url', engine.url]);
      assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['found', 'first'], []]);
    });

    it('remembers a lost lock when a later attempt fails, and closes the incident with the instance', async () => {
      const run = await begin([saga(pay())]);
      await run.call(await run.take('pay'), 'extend-lock', { lockDuration: 'PT0.001S' });
      await run.fail(await run.take('pay'), 'failed');
      await run.interrupt();
      assert.deepEqual(await run.incidents(run.id), UNKNOWN);
      await engine.post(`/sutra/instances/${run.id}/cancel`, { abandon: true });
      assert.deepEqual(await run.incidents(run.id), []);
    });

    it('takes a report while the instance is failed, and undoes the call after the repair', async () => {
      const run = await begin([{ parallel: [[saga(pay())], [{ call: '$beside' }]], id: 'both' }]);
      const [task, beside] = [await run.take('pay'), await run.take('beside')];
      await run.interrupt();
      await run.call(beside, 'bpmn-error', DECLINE);
      assert.equal((await run.complete(task, { id: 'late' })).status, 200);
      await engine.post(`/admin/instances/${run.id}/retry`, {});
      await run.complete(await run.take('beside'));
      assert.deepEqual(await run.undoAll(), ['late']);
    });

    it('takes late results through both Camunda APIs', async () => {
      const run = await begin([saga(LOOP)]);
      const type = run.channel('pay');
      const topics = [{ topicName: type, lockDuration: 300_000 }];
      const [task] = (
        await engine.post('/engine-rest/external-task/fetchAndLock', { workerId: 'w', maxTasks: 1, topics })
      ).body;
      const [job] = (
        await engine.post('/v2/jobs/activation', { type, timeout: 300_000, maxJobsToActivate: 1 })
      ).body.jobs;
      await run.interrupt();
      assert.equal((await engine.get(`/engine-rest/external-task/${task.id}`)).status, 200);
      await engine.post(`/engine-rest/external-task/${task.id}/complete`, {
        workerId: 'w',
        variables: { id: { value: 'seven' } },
      });
      await engine.post(`/v2/jobs/${job.jobKey}/completion`, { variables: { id: 'eight' } });
      assert.deepEqual((await run.undoAll()).sort(), ['eight', 'seven']);
    });

    for (const transport of ['poll', 'stream']) {
      it(`gets the outcome of handlers that were told to stop, by ${transport}`, async (t) => {
        const run = await begin([saga(LOOP)]);
        const contexts = [];
        const handler = async ({ body }, context) => {
          contexts.push(context);
          await once(context.signal, 'abort');
          if (body.item === 'a') return { id: 'a' };
          throw body.item === 'b'
            ? new RetryableError('the bank refuses', { outcome: 'failed' })
            : context.signal.reason;
        };
        const channels = { [run.channel('pay')]: handler };
        const worker = new Worker({
          baseUrl: engine.url,
          transport,
          concurrency: 3,
          lockDuration: 'PT5M',
          channels,
          log: () => {},
        });
        t.after(() => worker.stop());
        await worker.start();
        await eventually(() => contexts.length === 3);
        await run.interrupt();
        if (transport === 'poll') for (const context of contexts) await assert.rejects(context.progress(1));
        assert.deepEqual([(await run.take('undo')).body.id, await run.incidents(run.id)], ['a', UNKNOWN]);
      });
    }

    it('asks about a cancelled handler that has seen the stop and returns no result, and undoes the others', async (t) => {
      const run = await begin([
        saga({
          ...LOOP,
          steps: [
            pay({
              output: undefined,
              input: { item: '=item' },
              compensate: [{ call: '$undo', input: { id: '=item' } }],
            }),
          ],
        }),
      ]);
      const lines = [];
      let allAborted;
      const handler = async ({ body }, context) => {
        await (allAborted ??= eventually(() => worker.health().abandoned === 3));
        if (body.item === 'a') return context.signal.aborted ? undefined : {};
        if (body.item === 'b') return { wasAborted: context.signal.aborted };
        return undefined;
      };
      const worker = new Worker({
        baseUrl: engine.url,
        transport: 'stream',
        concurrency: 3,
        lockDuration: 'PT5M',
        channels: { [run.channel('pay')]: handler },
        log: (line) => lines.push(line),
        logFailures: false,
      });
      t.after(() => worker.stop());
      await worker.start();
      await eventually(() => worker.health().inFlight === 3);
      await run.interrupt();
      const asked = await eventually(async () =>
        (await engine.instance(run.id)).interruptedCalls.find(({ state }) => state === 'incident'),
      );
      assert.deepEqual(await run.incidents(run.id), UNKNOWN);
      await run.resolve(asked, { action: 'let-go' });
      assert.deepEqual([(await run.undoAll()).toSorted(), await run.incidents(run.id)], [['b', 'c'], []]);
      assert.deepEqual(
        lines
          .join()
          .match(/returned \w+ result/g)
          .sort(),
        ['returned a result', 'returned no result'],
      );
    });

    describe('over HTTP', () => {
      const requests = [];
      const bank = createServer((request, response) => {
        void json(request).then(() => requests.push({ response, key: request.headers['idempotency-key'] }));
      });
      before(() => once(bank.listen(0, '127.0.0.1'), 'listening'));
      after(() => bank.close().closeAllConnections());
      const answer = (status) => (response) =>
        response.writeHead(status, { 'content-type': 'application/json' }).end('{"id":"wire"}');

      async function interruptRequest(call, ...laterSteps) {
        const run = await begin([saga(call), ...laterSteps], {
          url: `http://127.0.0.1:${bank.address().port}/`,
          // Only an unguarded call drops its late response.
          effect: call.compensate === undefined ? 'harmless' : undefined,
        });
        await eventually(() => requests.length === 1);
        await run.interrupt();
        return { run, ...requests.pop() };
      }

      for (const [status, undone] of [
        [200, ['wire']],
        [402, []],
        [503, []],
      ]) {
        it(`takes a late response with the status ${status}`, async () => {
          const { run, response } = await interruptRequest(pay());
          answer(status)(response);
          assert.deepEqual([await run.undoAll(), requests], [undone, []]);
        });
      }

      it('raises an incident if the connection breaks, and closes it when the answer comes after all', async () => {
        const { run, response, key } = await interruptRequest(pay({ response: { channel: '$answers' } }));
        response.destroy();
        await eventually(async () => (await run.incidents(run.id)).length === 1);
        await engine.post(`/answers/${run.module}`, { id: 'called back' }, { 'idempotency-key': key });
        assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['called back'], []]);
      });

      it('notes a late callback once, and none with an invented key or from another module', async () => {
        const call = pay({ compensate: undefined, response: { channel: '$answers' } });
        const [{ run, key }, other] = [await interruptRequest(call), await interruptRequest(call)];
        const callBack = ({ module }, id) => engine.post(`/answers/${module}`, {}, { 'correlation-id': id });
        await callBack(other.run, key);
        await callBack(run, `${key}0`);
        assert.deepEqual(await run.events(), []);
        await callBack(run, key);
        await callBack(run, key);
        assert.deepEqual(await run.events(), ['resultDropped']);
      });

      it('notes a late callback that has only an alias once, while its instance is live', async () => {
        const alias = { order: { expression: '="o-1"', message: '=payload.order' } };
        const call = pay({
          compensate: undefined,
          alias,
          intended: 'ALIAS_CONSTANT',
          response: { channel: '$answers' },
        });
        const { run } = await interruptRequest(call, { call: '$beside' });
        const callBack = (order) => engine.post(`/answers/${run.module}`, { order });
        await callBack('o-2');
        assert.deepEqual(await run.events(), []);
        await callBack('o-1');
        await callBack('o-1');
        assert.deepEqual(await run.events(), ['resultDropped']);
      });

      it('notes a response that nothing can undo', async () => {
        const { run, response } = await interruptRequest(pay({ compensate: undefined }));
        answer(200)(response);
        await eventually(async () => (await run.events()).length > 0);
        assert.deepEqual(await run.events(), ['resultDropped']);
      });
    });
  });

  it(`encrypts a late result, and logs one whose instance is deleted, on ${target.name}`, async (t) => {
    const log = collectingLog();
    const env = { SUTRA_INSTANCE_RETENTION: 'PT0S', ...keysEnv('a') };
    const engine = await TestEngine.start({ database: await target.open(), log, env });
    t.after(() => engine.stop());
    const run = await Saga.begin(engine, [saga({ id: 'both', parallel: [[pay()], [{ call: '$beside' }]] })]);
    const [task, beside] = [await run.take('pay'), await run.take('beside')];
    await run.interrupt();
    await run.complete(task, { id: 'made-up-iban' });
    assert.doesNotMatch(
      await run.dump(),
      new RegExp(`made-up-iban|${Buffer.from('made-up-iban').toString('hex')}`),
    );
    const undo = await run.take('undo');
    assert.equal(undo.body.id, 'made-up-iban');
    await run.complete(undo);
    assert.equal(codeOf(await run.complete(beside)), IGNORED);
    assert.ok(log.lines.some((line) => line.includes('result.dropped') && line.includes(beside.id)));
  });
}
