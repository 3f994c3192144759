/** A worker's call that its channel guards waits for its outcome after its own timeout or last attempt. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase, postgresqlOnly } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { codeOf, OUTPUT_SCHEMA, Stage } from '../contracts/stage.ts';

const UNKNOWN = 'EXTERNAL_TASK.OUTCOME_UNKNOWN';
const IDEMPOTENT = { effect: 'idempotent' };
const ONCE = { effect: 'once' };
const PAY = { call: '$a', id: 'pay', output: 'paid', timeout: 'PT1H' };
const handler = (code, way) => ({ code: `SUTRA.${code}`, steps: [{ set: { way: `="${way}"` } }] });
const ON_TIMEOUT = handler('CALL.TIMEOUT', 'timeout');
const ON_UNKNOWN = handler('CALL.OUTCOME_UNKNOWN', 'unknown');
const ON_TERMINAL = handler('EXTERNAL_TASK.TERMINAL', 'terminal');
const paying = (handlers = [ON_TIMEOUT], more = {}) => ({ try: [{ ...PAY, ...more }], 'on-error': handlers });

let engine;
let database;
before(async () => {
  database = await anyDatabase()[0].open();
  engine = await TestEngine.start({ database });
});
after(() => engine.stop());

async function begin(terms, steps = [paying()], schemas = {}) {
  const stage = await Stage.deploy(engine, { a: terms, b: null }, steps, schemas);
  const id = await stage.start();
  return { stage, id, task: await stage.take() };
}

const countOf = async (id, event) =>
  (await engine.get(`/sutra/instances/${id}/history`)).body.entries.filter((each) => each.event === event)
    .length;

/** Fires the instance's timers before their time, and waits until each has had its turn. */
async function fireTimers(id, { knex } = database) {
  const timers = () => knex('timer').where({ instance_id: id });
  await timers().update({ due_at: new Date(0) });
  await eventually(async () => (await timers().where({ due_at: new Date(0) })).length === 0);
}

async function wayOf(id) {
  const { variables } = await engine.ended(id);
  return variables.way ?? variables.paid?.id;
}

const incidentsOf = async (id) => (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;
const stuck = (stage, id, codes = [UNKNOWN]) =>
  eventually(async () => (await stage.incidents(id)).join() === codes.join());

describe('a guarded task at its timeout', () => {
  it('tells its worker no deadline, keeps its lock past it, and completes the call', async () => {
    const stage = await Stage.deploy(engine, { a: IDEMPOTENT }, [paying([ON_TIMEOUT], { timeout: 'PT3S' })]);
    const [task, id] = await Promise.all([stage.take(), stage.start()]);
    assert.deepEqual([task.deadline, task.attemptDeadline, task.undoable], [undefined, undefined, true]);
    await eventually(async () => (await countOf(id, 'reportAwaited')) === 1);
    const { body } = await stage.call(task, 'extend-lock', { lockDuration: 'PT10M' });
    assert.ok(Date.parse(body.lockExpiresAt) > Date.parse(task.lockExpiresAt));
    assert.equal((await stage.complete(task, { id: 'P-1' })).status, 200);
    assert.deepEqual([await wayOf(id), await incidentsOf(id)], ['P-1', []]);
  });

  it('is unlike a harmless one, which is withdrawn', async () => {
    const { stage, id, task } = await begin({ effect: 'harmless' });
    assert.deepEqual([typeof task.deadline, task.undoable], ['string', undefined]);
    await fireTimers(id);
    assert.equal(await wayOf(id), 'timeout');
    assert.match(codeOf(await stage.complete(task)), /WITHDRAWN/);
  });

  for (const [name, end] of Object.entries({
    'a failure': (stage, task) => stage.fail(task, 'failed'),
    'a last failure': (stage, task) => stage.fail(task, 'failed', { retries: 0 }),
    'an unlock with a delay': (stage, task) => stage.call(task, 'unlock', { delay: 'PT1M' }),
  }))
    it(`throws the timeout after ${name} that did nothing, and never has an incident`, async () => {
      const { stage, id, task } = await begin(IDEMPOTENT);
      await fireTimers(id);
      assert.equal(await stage.status(id), 'running');
      assert.equal((await end(stage, task)).status, 200);
      assert.equal(await wayOf(id), 'timeout');
      assert.deepEqual(await database.knex('incident').where({ instance_id: id }), []);
    });

  for (const terms of [IDEMPOTENT, ONCE])
    for (const [name, end] of Object.entries({
      'a failure without an outcome': (stage, task) => stage.fail(task),
      'a lost lock': (stage, task) => stage.lose(task),
    }))
      it(`waits for a person after ${name} under ${terms.effect}, and is retried under its key`, async () => {
        const { stage, id, task } = await begin(terms);
        await fireTimers(id);
        await end(stage, task);
        await eventually(async () => (await countOf(id, 'outcomeUnknown')) === 1);
        assert.deepEqual([await stage.incidents(id), await stage.poll()], [[UNKNOWN], []]);
        assert.equal((await stage.admin(task, 'retries', { retries: 2 })).status, 200);
        const second = await stage.take();
        // The retry is an ordinary task, so its failure is not the end.
        await stage.fail(second, 'failed');
        const third = await stage.take();
        assert.deepEqual([third.idempotencyKey, third.deadline], [task.idempotencyKey, undefined]);
        await stage.complete(third, { id: 'P-2' });
        assert.deepEqual([await wayOf(id), await incidentsOf(id)], ['P-2', []]);
      });

  it('names the doubt of a task that was out of attempts before', async () => {
    const { stage, id, task } = await begin(IDEMPOTENT);
    await stage.fail(task, undefined, { retries: 0 });
    await stuck(stage, id, ['EXTERNAL_TASK.TERMINAL']);
    await fireTimers(id);
    await stuck(stage, id);
    const [{ message }] = await incidentsOf(id);
    assert.ok(message.includes(task.idempotencyKey), message);
    const discarded = await engine.call('DELETE', `/admin/external-tasks/${task.id}`);
    assert.match(discarded.body.detail, /belongs to a guarded call/);
    assert.deepEqual(await stage.incidents(id), [UNKNOWN]);
  });

  it('stays in doubt through later failures, names its key, and can be resolved', async () => {
    const { stage, id, task } = await begin(IDEMPOTENT);
    await stage.fail(task);
    await stage.fail(await stage.take(), 'failed', { retryTimeout: 'PT10M' });
    await fireTimers(id);
    const [{ message, subjectId }, ...others] = await incidentsOf(id);
    assert.deepEqual([subjectId, others], [task.id, []]);
    assert.ok(message.includes(`idempotency key ${task.idempotencyKey} `), message);
    assert.equal((await stage.admin(task, 'resolve', { result: { id: 'seen' } })).status, 200);
    assert.deepEqual([await wayOf(id), await incidentsOf(id)], ['seen', []]);
  });

  it('ends the attempt of an expired lock that nothing has settled yet', async () => {
    const { stage, id, task } = await begin(IDEMPOTENT);
    await database.knex.transaction(async (transaction) => {
      await transaction('external_task')
        .where({ id: task.id })
        .update({ visible_at: new Date(0) });
      await transaction('timer')
        .where({ instance_id: id })
        .update({ due_at: new Date(0) });
    });
    await stuck(stage, id);
    assert.deepEqual(
      (await stage.attempts(id)).map(({ status }) => status),
      ['lost'],
    );
  });

  it('has an incident while its worker outlasts its lock, which the result closes', async () => {
    const { stage, id, task } = await begin(IDEMPOTENT);
    await fireTimers(id);
    await fireTimers(id);
    assert.deepEqual(await stage.incidents(id), ['CORE.OUTCOME_UNKNOWN']);
    await stage.complete(task, { id: 'slow' });
    assert.deepEqual([await wayOf(id), await incidentsOf(id)], ['slow', []]);
  });

  it('suspends its instance if its channel says so', async () => {
    const { stage, id, task } = await begin({ ...IDEMPOTENT, 'on-terminal': 'suspend' });
    await fireTimers(id);
    await stage.fail(task);
    await stuck(stage, id);
    assert.equal(await stage.status(id), 'CORE.SUSPENDED');
    await stage.admin(task, 'retries');
    await stage.complete(await stage.take(), { id: 'P-2' });
    assert.equal(await wayOf(id), 'P-2');
  });

  it('is judged after the repair of its failed instance', async () => {
    const breaks = [{ call: '$b', timeout: 'PT2H' }];
    const { stage, id, task } = await begin(IDEMPOTENT, [{ parallel: [[paying()], breaks] }]);
    const beside = await stage.take('b');
    await database
      .knex('timer')
      .where({ instance_id: id, element_id: 'pay' })
      .update({ due_at: new Date(0) });
    await eventually(async () => (await countOf(id, 'reportAwaited')) === 1);
    await stage.call(beside, 'bpmn-error', { errorCode: 'BROKEN' });
    assert.equal((await stage.fail(task)).status, 200);
    assert.deepEqual(await stage.incidents(id), ['BPMN_ERROR.UNCAUGHT']);
    await engine.post(`/admin/instances/${id}/retry`, {});
    await stuck(stage, id);
  });

  it('is judged alone in a wide loop', async () => {
    const loop = { 'for-each': 'item', in: '=for i in 1..120 return i', steps: [paying()] };
    const { stage, id, task } = await begin(IDEMPOTENT, [loop]);
    assert.ok((await database.knex('timer').where({ instance_id: id }).whereNotNull('part_id')).length > 0);
    await fireTimers(id);
    await stage.fail(task);
    await stuck(stage, id);
    await stage.admin(task, 'resolve', { result: {} });
    await engine.ended(id);
  });
});

for (const target of postgresqlOnly())
  it('ends an overdue attempt on a replica that has seen neither its lock nor its timeout', async (test) => {
    const store = await target.create();
    const shared = await store.open();
    const one = await TestEngine.start({ database: shared });
    const stage = await Stage.deploy(one, { a: IDEMPOTENT }, [paying()]);
    const id = await stage.start();
    const task = await stage.take();
    await fireTimers(id, shared);
    const other = await TestEngine.start({ database: await store.open() });
    test.after(() => Promise.all([one.stop(), other.stop()]).then(() => store.drop()));
    await new Stage(other, stage.module).fail(task, 'failed');
    assert.equal((await one.ended(id)).variables.way, 'timeout');
  });

describe('a guarded task that is out of attempts', () => {
  const last = { retries: 0 };
  for (const [terms, handlers, outcome, expected] of [
    [IDEMPOTENT, [ON_TERMINAL], 'failed', 'terminal'],
    [IDEMPOTENT, [ON_TERMINAL, ON_UNKNOWN], undefined, 'unknown'],
    [ONCE, [ON_UNKNOWN], undefined, 'unknown'],
    [IDEMPOTENT, [ON_TERMINAL], undefined, [UNKNOWN]],
    [ONCE, [ON_TERMINAL], undefined, [UNKNOWN]],
    [ONCE, [ON_UNKNOWN], 'failed', ['EXTERNAL_TASK.TERMINAL']],
    [IDEMPOTENT, [ON_TIMEOUT], undefined, ['EXTERNAL_TASK.TERMINAL']],
  ] as const)
    it(`gives ${expected} for ${outcome ?? 'no outcome'} under ${terms.effect}, with ${handlers.map(({ code }) => code)}`, async () => {
      const { stage, id, task } = await begin(terms, [
        paying(handlers, { retry: { attempts: 2, delay: 'PT1S' } }),
      ]);
      await stage.fail(task, outcome, { ...last, errorMessage: 'the bank is down' });
      if (typeof expected === 'string') return assert.equal(await wayOf(id), expected);
      await stuck(stage, id, expected);
      if (expected[0] !== UNKNOWN) assert.equal((await incidentsOf(id))[0].message, 'the bank is down');
    });
});

describe('the last call of a block with undo steps', () => {
  const block = (call, handlers) => [
    { id: 'order', try: [{ set: { n: 1 } }, call], compensate: [{ call: '$b' }], 'on-error': handlers },
  ];

  for (const terms of [IDEMPOTENT, ONCE, {}])
    it(`throws its unknown outcome after its last attempt under ${terms.effect ?? 'no effect'}`, async () => {
      const { stage, id, task } = await begin(terms, block({ call: '$a', retry: 1 }, [ON_UNKNOWN]));
      await stage.fail(task);
      assert.equal(await wayOf(id), 'unknown');
    });

  it('is not guarded if it is harmless', async () => {
    const { stage, id, task } = await begin({ effect: 'harmless' }, block(PAY, [ON_TIMEOUT]));
    await fireTimers(id);
    assert.equal(await wayOf(id), 'timeout');
    assert.match(codeOf(await stage.complete(task)), /WITHDRAWN/);
    assert.deepEqual(await incidentsOf(id), []);
  });
});

describe('an interrupted task of a failed instance', () => {
  for (const [outcome, event] of [
    ['failed', 'lateFailure'],
    [undefined, 'outcomeUnknown'],
  ])
    it(`gives ${event} before the repair`, async () => {
      const { stage, id, task } = await begin(IDEMPOTENT, [{ ...PAY, compensate: [{ call: '$b' }] }]);
      await fireTimers(id);
      assert.equal(await stage.status(id), 'CALL.TIMEOUT');
      const discarded = await engine.call('DELETE', `/admin/external-tasks/${task.id}`);
      assert.match(discarded.body.detail, /belongs to a guarded call/);
      await stage.fail(task, outcome);
      await eventually(async () => (await countOf(id, event)) === 1);
      assert.equal(await stage.status(id), 'CALL.TIMEOUT');
    });
});

describe('a retry of many', () => {
  const run = (...args) => sutra([...args, '--url', engine.url]);

  for (const [name, end, code] of [
    ['a failure without an outcome', (stage, task) => stage.fail(task), UNKNOWN],
    ['a rejected result', (stage, task) => stage.complete(task, { pan: '4' }), 'EXTERNAL_TASK.SECRET_OUTPUT'],
  ])
    it(`leaves a task with effect: once after ${name}, which only its id retries`, async () => {
      const { stage, id, task } = await begin(ONCE, [PAY], { out: OUTPUT_SCHEMA });
      await end(stage, task);
      for (const verb of ['retries', 'renew'])
        assert.equal(codeOf(await stage.admin(task, `${verb}?keepDoubt=true`)), `409 ${UNKNOWN}`);
      assert.equal(codeOf(await engine.post(`/admin/instances/${id}/retry`, {})), `409 ${UNKNOWN}`);
      const filtered = await run('task', 'retry', '--channel', stage.channel('a'));
      assert.equal(filtered.code, 1);
      assert.match(filtered.stdout + filtered.stderr, /may have had its effect/);
      assert.deepEqual([await stage.incidents(id), await stage.poll()], [[code], []]);
      assert.match((await run('task', 'show', task.id)).stderr, /task resolve .*\n.*task retry .* only if/);
      assert.equal((await run('task', 'retry', task.id)).code, 0);
      // That retry has said that nothing happened.
      await stage.fail(await stage.take(), 'failed', { retries: 0 });
      assert.equal((await run('task', 'retry', '--channel', stage.channel('a'))).code, 0);
      assert.equal((await stage.take()).idempotencyKey, task.idempotencyKey);
    });

  it('leaves such a task of an earlier release, which recorded no doubt', async () => {
    const { stage, id, task } = await begin(ONCE, [PAY], { out: OUTPUT_SCHEMA });
    await stage.complete(task, { pan: '4' });
    const policy = database.knex.raw(`policy - 'isInDoubt' - 'isUndoable' - 'outlastsDeadline'`);
    await database.knex('external_task').where({ id: task.id }).update({ policy });
    assert.equal(codeOf(await stage.admin(task, 'retries?keepDoubt=true')), `409 ${UNKNOWN}`);
    assert.equal(codeOf(await engine.post(`/admin/instances/${id}/retry`, {})), `409 ${UNKNOWN}`);
  });

  it('repeats an idempotent task in doubt under its key', async () => {
    const { stage, id, task } = await begin(IDEMPOTENT);
    await fireTimers(id);
    await stage.fail(task);
    await stuck(stage, id);
    assert.equal((await engine.post(`/admin/instances/${id}/retry`, {})).body.retriedCount, 1);
    assert.equal((await stage.take()).idempotencyKey, task.idempotencyKey);
  });
});
