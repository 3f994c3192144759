/** The result of an interrupted call is undone once, or a person is told, also when no `compensate` step covers it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { passTime } from '../../support/locks.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { ALL, LOOP, pay, saga, Saga } from './saga.ts';
import { codeOf } from './stage.ts';

const UNKNOWN = ['CORE.OUTCOME_UNKNOWN'];
const LET_GO = { action: 'let-go' };
const WITHDRAWN = '409 EXTERNAL_TASK.WITHDRAWN';
const race = (step = pay()) => ({ id: 'race', parallel: { any: [[step], [{ call: '$other' }]] } });
/** The steps end well, so the handler's `compensate` never runs. */
const guarded = (...steps) => [{ id: 'guard', try: steps, 'on-error': { steps: [ALL] } }];

class SecretSaga extends Saga {
  files(channels, steps) {
    const files = super.files(channels, steps);
    const path = Object.keys(files).find((each) => each.startsWith('flows/'));
    const flow = { variables: { card: { sensitive: true } }, ...JSON.parse(files[path]) };
    return { ...files, [path]: JSON.stringify(flow) };
  }
}

/** Gives the task of the payment, which has just lost its race. */
async function loseRace(run) {
  const task = await run.take('pay');
  await run.complete(await run.take('other'));
  return task;
}

function cancel({ engine, id }) {
  return engine.post(`/sutra/instances/${id}/cancel`, { abandon: true });
}

/** An instance waits for the loser of its race, so only an operator can end it before that has reported. */
async function outliveInstance(run) {
  const task = await loseRace(run);
  await cancel(run);
  return task;
}

async function incidentOf({ engine, id }) {
  const { incidents } = (await engine.get(`/sutra/incidents?instanceId=${id}`)).body;
  assert.equal(incidents.length, 1);
  return {
    ...incidents[0],
    path: `/admin/instances/${id}/interrupted-calls/${incidents[0].callNumber}/resolve`,
  };
}

for (const target of testDatabases()) {
  describe(`late results on ${target.name}`, () => {
    let engine;
    before(async () => {
      const env = { SUTRA_EXTERNAL_TASK_MAX_LOCK_DURATION: 'PT10M', ...keysEnv('a') };
      engine = await TestEngine.start({ database: await target.open(), env });
    });
    after(() => engine.stop());
    const begin = (steps, options) => Saga.begin(engine, steps, options);

    for (const [name, isTold, report] of [
      ['a worker that was told', true, {}],
      ['a worker that says that its handler saw the stop', false, { stopSeen: true }],
      ['a worker that was not told', false, {}],
      ['a worker that says that its handler never saw the stop', true, { stopSeen: false }],
    ] as const) {
      it(`undoes the result of ${name}`, async () => {
        const run = await begin([saga(pay())]);
        const task = await run.take('pay');
        await run.interrupt();
        await run.call(task, 'extend-lock', {
          lockDuration: 'PT1M',
          ...(!isTold && { workerId: 'stranger' }),
        });
        assert.equal((await run.complete(task, { id: 'late' }, report)).status, 200);
        assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['late'], []]);
      });
    }

    it('lets a result that has seen its deadline wait for the timer of the call', async () => {
      const run = await begin(guarded(pay({ timeout: 'PT1H' })));
      const { body } = await run.complete(await run.take('pay'), {}, { timedOut: true });
      assert.deepEqual([body.attributes.retryable, await run.status(run.id)], [true, 'running']);
    });

    it('raises an incident when the instance is cancelled before it has undone a success', async () => {
      const run = await begin(guarded(race(), { call: '$beside' }));
      const task = await loseRace(run);
      await run.complete(task, { id: 'loser' });
      assert.deepEqual(await run.incidents(run.id), []);
      const undo = await run.take('undo');
      await cancel(run);
      const { status, interruptedCalls } = await engine.instance(run.id);
      assert.deepEqual([status, interruptedCalls.map((call) => call.isPastUndoing)], ['terminated', [true]]);
      const { message, path } = await incidentOf(run);
      assert.ok(message.includes(undo.idempotencyKey), message);
      assert.equal(
        codeOf(await run.resolve(undo, { action: 'undo', result: {} })),
        '409 CORE.CALL_NOT_RESOLVABLE',
      );
      await engine.post(path, { ...LET_GO, dryRun: true });
      assert.deepEqual(await run.incidents(run.id), UNKNOWN);
      assert.equal(
        codeOf(await run.resolve(undo, { ...LET_GO, reason: 'refunded by hand' })),
        '200 terminated',
      );
      assert.deepEqual(await run.incidents(run.id), []);
      assert.match(
        JSON.stringify((await engine.get(`/sutra/instances/${run.id}/history`)).body),
        /lateSuccess.*refunded by hand/,
      );
      assert.equal(codeOf(await engine.post(path, LET_GO)), '409 CORE.INSTANCE_ENDED');
    });

    for (const task of [null, { effect: 'once' }]) {
      it(`raises one incident for a success after the end, ${task ? 'with' : 'without'} task options`, async () => {
        const run = await begin(guarded(race()), { task });
        const loser = await outliveInstance(run);
        assert.deepEqual([await run.status(run.id), await run.incidents(run.id)], ['terminated', []]);
        await run.complete(loser);
        await engine.post((await incidentOf(run)).path, LET_GO);
        await run.complete(loser);
        assert.deepEqual(await run.incidents(run.id), []);
      });
    }

    it('raises none for a loser that fails, or whose instance was erased', async () => {
      const [failed, erased] = [await begin(guarded(race())), await begin(guarded(race()))];
      await failed.fail(await outliveInstance(failed), 'failed');
      const task = await outliveInstance(erased);
      assert.equal((await engine.post(`/admin/instances/${erased.id}/erase`, {})).status, 200);
      await erased.complete(task);
      assert.deepEqual([await failed.incidents(failed.id), await erased.incidents(erased.id)], [[], []]);
    });

    it('erases the incident with its instance', async () => {
      const run = await begin(guarded(race()));
      await run.complete(await outliveInstance(run));
      await incidentOf(run);
      await engine.post(`/admin/instances/${run.id}/erase`, {});
      assert.deepEqual(await run.incidents(run.id), []);
    });

    it('raises an incident for an HTTP response or a callback that comes after the end', async (t) => {
      const requests = [];
      const bank = createServer((request, response) =>
        requests.push({ response, key: request.headers['idempotency-key'] }),
      );
      await once(bank.listen(0, '127.0.0.1'), 'listening');
      t.after(() => bank.close().closeAllConnections());
      for (const isCallback of [false, true]) {
        const call = pay(isCallback ? { response: { channel: '$answers' } } : {});
        const run = await begin(guarded(race(call)), { url: `http://127.0.0.1:${bank.address().port}/` });
        const { response, key } = await eventually(() => requests.pop());
        await run.complete(await run.take('other'));
        await cancel(run);
        if (isCallback) await engine.post(`/answers/${run.module}`, {}, { 'correlation-id': key });
        else response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
        await eventually(async () => (await run.incidents(run.id)).length > 0);
        assert.match(
          (await incidentOf(run)).message,
          new RegExp(`on ${run.channel('pay')} succeeded .* ${key}`),
        );
      }
    });

    it('raises none for a response whose result has come by a callback before it', async (t) => {
      const requests = [];
      const bank = createServer((request, response) =>
        requests.push({ response, key: request.headers['idempotency-key'] }),
      );
      await once(bank.listen(0, '127.0.0.1'), 'listening');
      t.after(() => bank.close().closeAllConnections());
      const call = pay({ response: { channel: '$answers' } });
      const run = await begin(guarded(call), { url: `http://127.0.0.1:${bank.address().port}/` });
      const { response, key } = await eventually(() => requests.pop());
      await engine.post(`/answers/${run.module}`, {}, { 'correlation-id': key });
      response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
      await eventually(async () => (await run.events()).includes('resultDropped'));
      assert.deepEqual([await run.status(run.id), await run.incidents(run.id)], ['completed', []]);
    });

    it('extends the lock of a worker that has seen the stop, by one ceiling in all', async () => {
      const run = await begin([saga(pay())]);
      const task = await run.take('pay');
      await run.interrupt();
      const extend = (lockDuration, more) =>
        run.call(task, 'extend-lock', { lockDuration, stopSeen: true, ...more });
      for (const more of [{ stopSeen: false }, { workerId: 'stranger' }])
        assert.equal(codeOf(await extend('PT6M', more)), WITHDRAWN);
      const [first, last] = [(await extend('PT6M')).body, (await extend('PT10M')).body];
      assert.equal(Date.parse(last.lockExpiresAt) - Date.parse(first.lockExpiresAt), 240_000);
      assert.equal(codeOf(await extend('PT10M')), WITHDRAWN);
      await run.complete(task, { id: 'late' });
      assert.deepEqual(await run.undoAll(), ['late']);
    });

    for (const [failure, events, incidents] of [
      [{ outcome: 'failed' }, [], []],
      [{}, ['outcomeUnknown'], UNKNOWN],
      [{ doubt: 'unanswered', outcome: 'not_started' }, [], []],
      [{ doubt: 'unanswered' }, ['outcomeUnknown'], UNKNOWN],
    ] as const) {
      it(`has ${JSON.stringify([events, incidents])} for the earlier failure ${JSON.stringify(failure)}`, async () => {
        const run = await begin([saga(pay())]);
        await run.fail(await run.take('pay'), undefined, failure);
        await run.fail(await run.take('pay'), 'failed');
        await run.interrupt();
        assert.deepEqual([await run.events(), await run.incidents(run.id)], [events, incidents]);
      });
    }

    it('asks a person about a late failure that does not say what became of its work', async () => {
      const run = await begin([saga(pay())]);
      const task = await run.take('pay');
      await run.interrupt();
      await run.fail(task, undefined);
      await eventually(async () => (await run.incidents(run.id)).length > 0);
      assert.deepEqual([await run.incidents(run.id), await run.poll('undo')], [UNKNOWN, []]);
    });

    describe('of a call that no compensate step undoes', () => {
      const wholeUndo = [{ call: '$undo', id: 'undo-whole', input: { id: '="whole"' } }];
      for (const [name, steps, options] of [
        ['a flow that ends well', guarded(race())],
        ['a flow without a compensate step', [race()]],
        ['a try with undo steps of its own', guarded({ id: 'whole', try: [race()], compensate: wholeUndo })],
        ['a loop', guarded({ 'for-each': 'item', in: '=[1]', steps: [race()] })],
        ['a called flow', [{ flow: 'child' }], { child: guarded(race()) }],
        [
          'a flow that an end interrupts',
          guarded({ parallel: [[pay()], [{ call: '$other' }, { end: 'early' }]] }),
        ],
      ] as const) {
        it(`waits for a late success in ${name}, and undoes it once`, async () => {
          const run = await begin(steps, options);
          const task = await loseRace(run);
          assert.equal(await run.status(run.id), 'running');
          await run.complete(task, { id: 'loser' }, { stopSeen: true });
          assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['loser'], []]);
        });
      }

      it('undoes at the end only the runs that were interrupted and succeeded', async () => {
        const run = await begin(guarded(race(LOOP)));
        const [a, b, c] = await run.takeThree();
        await run.complete(a, { id: 'a' });
        await run.complete(await run.take('other'));
        await run.complete(b, { id: 'b' });
        await run.fail(c, 'failed');
        assert.deepEqual(await run.undoAll(), ['b']);
      });

      it('does not undo again what a compensate step has undone', async () => {
        const run = await begin([race(), ALL]);
        await run.complete(await loseRace(run), { id: 'loser' });
        assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['loser'], []]);
      });

      it('refuses to migrate an instance that undoes a late success at its end', async () => {
        const run = await begin(guarded(race()));
        await run.complete(await loseRace(run), { id: 'loser' });
        const { status, body } = await run.migrate();
        assert.equal(status, 409);
        assert.match(body.detail, /pay was interrupted, and its undo steps must finish first/);
        assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['loser'], []]);
      });

      it('does not take an error of its undo steps for one of the steps before', async () => {
        const run = await begin(guarded(race()));
        await run.complete(await loseRace(run), { id: 'loser' });
        await run.call(await run.take('undo'), 'bpmn-error', { errorCode: 'NO_REFUND' });
        assert.equal(await run.status(run.id), 'BPMN_ERROR.UNCAUGHT');
        await engine.post(`/admin/instances/${run.id}/retry`, {});
        assert.deepEqual(await run.undoAll(), ['loser']);
      });

      describe('in a called flow that its caller has interrupted', () => {
        const child = [
          { set: { mark: '="child"' } },
          pay({ compensate: [{ call: '$undo', input: { id: '=mark + paid.id' } }] }),
        ];
        const interrupted = (...later) => begin([race({ flow: 'child' }), ...later], { child });
        const BESIDE = { call: '$beside' };

        it('undoes a late success once, with the variables of that flow', async () => {
          const run = await interrupted({ set: { mark: '="caller"' } });
          const task = await loseRace(run);
          assert.equal(await run.status(run.id), 'running');
          await run.complete(task, { id: '-1' });
          assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['child-1'], []]);
        });

        it('undoes a late success at once, and can be migrated only after that', async () => {
          const run = await interrupted(BESIDE);
          await run.complete(await loseRace(run), { id: '-1' });
          assert.equal((await run.migrate()).status, 409);
          const undo = await run.take('undo');
          await run.complete(undo);
          const { status, body } = await run.migrate();
          assert.equal(status, 200, JSON.stringify(body));
          await run.complete(await run.take('beside'));
          assert.deepEqual(
            [undo.body.id, await run.undoAll(), await run.incidents(run.id)],
            ['child-1', [], []],
          );
        });

        it('forgets the flow when its call has failed', async () => {
          const run = await interrupted(BESIDE);
          await run.fail(await loseRace(run), 'failed');
          await eventually(async () => (await engine.instance(run.id)).scopes.length === 0);
          assert.equal(await run.status(run.id), 'running');
        });

        it('undoes each run of a loop that has succeeded', async () => {
          const loop = { ...LOOP, steps: [{ flow: 'child', input: { item: '=item' } }] };
          const run = await begin([race(loop)], { child: LOOP.steps });
          const [a, b, c] = await run.takeThree();
          await run.complete(await run.take('other'));
          await run.complete(a, { id: 'a' });
          await run.fail(b, 'failed');
          await run.complete(c, { id: 'c' });
          assert.deepEqual((await run.undoAll()).toSorted(), ['a', 'c']);
        });

        it('asks an operator if the lock ends without a report', async () => {
          const run = await interrupted();
          await loseRace(run);
          await passTime(engine, run.id, 'PT6M');
          await eventually(async () => (await run.incidents(run.id)).length > 0);
          await engine.post((await incidentOf(run)).path, { action: 'undo', result: { id: '-found' } });
          assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['child-found'], []]);
        });

        it('tells a person of the success if an operator cancels the instance', async () => {
          const run = await interrupted(BESIDE);
          await run.complete(await loseRace(run), { id: '-1' });
          await engine.post(`/sutra/instances/${run.id}/cancel`, { abandon: true });
          assert.deepEqual([await run.status(run.id), await run.incidents(run.id)], ['terminated', UNKNOWN]);
        });
      });

      it('stays terminated after it has undone the call', async () => {
        const ending = [{ call: '$other' }, { end: 'early', terminate: true }];
        const run = await begin([{ parallel: [[pay()], ending] }]);
        await run.complete(await loseRace(run), { id: 'loser' });
        await run.complete(await run.take('undo'));
        assert.equal(await run.status(run.id), 'terminated');
      });

      it('asks an operator if the lock ends without a report', async () => {
        const run = await begin(guarded(race()));
        await loseRace(run);
        await passTime(engine, run.id, 'PT6M');
        await eventually(async () => (await run.incidents(run.id)).length > 0);
        await engine.post((await incidentOf(run)).path, { action: 'undo', result: { id: 'found' } });
        assert.deepEqual([await run.undoAll(), await run.incidents(run.id)], [['found'], []]);
      });

      it('tells a person of a success that comes after an operator has cancelled the instance', async () => {
        const run = await begin(guarded(race()));
        const task = await loseRace(run);
        await engine.post(`/sutra/instances/${run.id}/cancel`, { abandon: true });
        assert.deepEqual(
          [codeOf(await run.complete(task)), await run.incidents(run.id)],
          ['200 IGNORED', UNKNOWN],
        );
      });
    });
  });

  it(`lets only its own tenant close the incident of a deleted instance, on ${target.name}`, async (t) => {
    const env = { SUTRA_INSTANCE_RETENTION: 'PT0S', SUTRA_HISTORY_RETENTION: 'PT0S', ...keysEnv('a') };
    const admin = await startSecured({ database: await target.open(), env });
    t.after(() => admin.stop());
    const run = await Saga.begin(admin, guarded(race()));
    await run.complete(await outliveInstance(run));
    assert.equal((await admin.get(`/sutra/instances/${run.id}`)).status, 404);
    const { path, message } = await incidentOf(run);
    assert.match(message, /succeeded after it was interrupted/);
    assert.doesNotMatch(await run.dump(), /succeeded after/);
    const operatorOf = (tenant) => principalWith(admin, [{ role: 'operator', tenant }]);
    assert.equal(codeOf(await (await operatorOf('other')).post(path, LET_GO)), '404 INSTANCE.NOT_FOUND');
    assert.equal((await (await operatorOf('acme')).post(path, LET_GO)).body.isDeleted, true);
    assert.deepEqual(await run.incidents(run.id), []);
  });

  it(`keeps no secret in the reason for letting a call go after the end, on ${target.name}`, async (t) => {
    const database = await target.open();
    const env = {
      SUTRA_INSTANCE_RETENTION: 'PT1H',
      SUTRA_HISTORY_RETENTION: 'P30D',
      SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT0.2S',
    };
    const engine = await TestEngine.start({ database, env });
    t.after(() => engine.stop());
    const run = await SecretSaga.begin(engine, [
      { set: { card: '=string(4111 * 10001)' } },
      ...guarded(race()),
    ]);
    await run.complete(await outliveInstance(run));
    await engine.post((await incidentOf(run)).path, { ...LET_GO, reason: 'refunded 41114111 by hand' });
    await database.knex('instance').update({ ended_at: new Date(Date.now() - 7_200_000) });
    await eventually(async () => (await engine.get(`/sutra/instances/${run.id}`)).status === 404);
    const { body } = await engine.get(`/sutra/instances/${run.id}/history`);
    const entry = body.entries.find(({ detail }) => detail.command === 'resolveCall');
    assert.match(entry.detail.reason, /^\[withheld\] \(it may tell/);
  });
}
