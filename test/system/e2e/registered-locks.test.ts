/** Registered functions that outlast their lock, lose their task, or cannot say why they failed. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { pay, saga, Saga } from '../../features/contracts/saga.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { KEPT_LOCK, passTime } from '../../support/locks.ts';
import { flows, packageFiles } from '../../support/packages.ts';

/** If a slow machine loses this lock, the function's outcome is reported under the next one. */
const LOCK_MS = 600;
const RETRIES = { SUTRA_EXTERNAL_TASK_RETRIES: '2', SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: 'PT0S' };
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LOCK_MS + 100);
let outlastLock;
const functions = {
  slow: async (_input, task) => {
    await outlastLock();
    return { id: structuredClone(task).taskId };
  },
  blocking: () => ({ waited: block() }),
  blockingAndFailing: () => {
    block();
    throw new Error('refused at postgres://app:made-up@db/app');
  },
  circular: () => {
    const result = {};
    return Object.assign(result, { result });
  },
  wordless: () => Promise.reject(Object.create(null) as Error),
};
const processOf = (name) =>
  `<startEvent id="start"/><serviceTask id="run" implementation="registered:${name}"/>${flows('start -> run')}`;

function deploy(engine, names) {
  const processes = Object.fromEntries(names.map((name) => [name, processOf(name)]));
  return engine.deploy(packageFiles({ channels: '  - { name: unused, transport: pull }', processes }));
}

for (const target of testDatabases()) {
  let engine: TestEngine;
  const calls: string[] = [];
  const start = async (name) => (await engine.post(`/sutra/processes/${name}/start`, {})).body.instanceId;
  const callsOf = (id) => calls.filter((each) => each === id).length;
  const incidentOf = (id) =>
    eventually(
      async () => (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents[0],
      'an incident',
    );

  describe(`the locks of registered functions on ${target.name}`, () => {
    before(async () => {
      const counted = Object.entries(functions).map(([name, run]) => [
        name,
        (input, task) => {
          calls.push(task.instanceId);
          return run(input, task);
        },
      ]);
      engine = await TestEngine.start({
        database: await target.open(),
        env: {
          SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: `PT${LOCK_MS / 1000}S`,
          ...RETRIES,
        },
        registered: Object.fromEntries(counted),
      });
      const extensions = async () =>
        Number(/^sutra_task_lock_extensions_total (\d+)/m.exec((await engine.get('/metrics')).body)?.[1]);
      outlastLock = () =>
        eventually(async () => (await extensions()) >= 5, 'the lock is extended five times');
      await deploy(engine, Object.keys(functions));
    });
    after(() => engine.stop());

    it('runs a function once that outlasts its lock, also if it blocks the event loop', async () => {
      for (const name of ['slow', 'blocking']) {
        const id = await start(name);
        assert.deepEqual([(await engine.ended(id)).status, callsOf(id)], ['completed', 1], name);
      }
    });

    it('calls a failing function no more often than its retries allow, and stores no password', async () => {
      const messages = {
        blockingAndFailing: 'refused at postgres://app:***@db/app',
        wordless: 'the function threw a value that has no text',
      };
      for (const [name, message] of Object.entries(messages)) {
        const id = await start(name);
        assert.deepEqual([(await incidentOf(id)).message, callsOf(id)], [message, 2]);
      }
    });

    it('does not repeat a function whose result cannot be stored, although its call has attempts left', async () => {
      const { id } = await Saga.begin(engine, [
        { call: 'registered:circular', retry: { 'max-attempts': 3 } },
      ]);
      assert.deepEqual([(await incidentOf(id)).kind, callsOf(id)], ['task-terminal', 1]);
    });

    it('does not know the outcome of an undoable function whose result cannot be stored', async () => {
      const run = await Saga.begin(engine, [saga(pay({ call: 'registered:circular' }))]);
      await incidentOf(run.id);
      await run.interrupt();
      assert.deepEqual(await run.incidents(run.id), ['CORE.OUTCOME_UNKNOWN']);
    });
  });

  describe(`registered functions that wait for their signal, on ${target.name}`, () => {
    const reasons = [];
    const waiting = async (_input, { instanceId, signal }) => {
      calls.push(instanceId);
      await once(signal, 'abort');
      reasons.push(signal.reason.why);
    };
    const paying = async (_input, { instanceId, signal }) => {
      calls.push(instanceId);
      if (callsOf(instanceId) === 1) await once(signal, 'abort');
      return { paid: signal.aborted ? 6 : 40 };
    };
    let isLockLost = false;
    const publishing = async (_input, task) => {
      calls.push(task.instanceId);
      if (callsOf(task.instanceId) > 1) return { paid: 40 };
      await eventually(() => isLockLost);
      try {
        for (;;) await task.publish('x'.repeat(60_000));
      } catch {
        return { paid: 6 };
      }
    };
    before(async () => {
      const env = { SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: KEPT_LOCK, ...RETRIES };
      engine = await TestEngine.start({
        database: await target.open(),
        env,
        registered: { waiting, paying, publishing },
      });
      await deploy(engine, ['waiting', 'paying', 'publishing']);
    });
    after(() => engine.stop());

    it('does not take it for a success if an interrupted function returns nothing', async () => {
      const run = await Saga.begin(engine, [saga(pay({ call: 'registered:waiting' }))]);
      await eventually(() => callsOf(run.id) === 1, 'the function runs');
      await run.interrupt();
      await eventually(() => reasons.pop(), 'the signal is aborted');
      assert.equal((await incidentOf(run.id)).kind, 'outcome-unknown');
    });

    it('calls a function again that has stopped because its lock was lost', async () => {
      const id = await start('paying');
      await eventually(() => callsOf(id) === 1, 'the function runs');
      await passTime(engine, id, 'PT1M');
      assert.deepEqual([(await engine.ended(id)).variables.paid, callsOf(id)], [40, 2]);
    });

    it('raises an incident if every call loses its lock, and calls the function again after a retry', async () => {
      const id = await start('waiting');
      for (const count of [1, 2, 3]) {
        await eventually(() => callsOf(id) === count, 'the function runs');
        await passTime(engine, id, 'PT1M');
      }
      const incident = await incidentOf(id);
      assert.match(incident.message, /lost its lock in 3 calls/);
      assert.deepEqual([callsOf(id), reasons.splice(0)], [3, ['lost', 'lost', 'lost']]);
      const [task] = (await engine.get(`/sutra/external-tasks?instanceId=${id}`)).body.tasks;
      const retried = await engine.post(`/admin/external-tasks/${task.id}/retries`, { retries: 1 });
      assert.equal(retried.status, 200);
      await eventually(() => callsOf(id) === 4, 'the function runs again');
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      await eventually(() => reasons.pop(), 'the signal is aborted');
    });

    it('calls a function again that has heard of that loss only from publish', async () => {
      const id = await start('publishing');
      await eventually(() => callsOf(id) === 1, 'the function runs');
      await passTime(engine, id, 'PT1M');
      isLockLost = true;
      assert.deepEqual([(await engine.ended(id)).variables.paid, callsOf(id)], [40, 2]);
    });

    it('tells a function why its task is gone', async () => {
      const id = await start('waiting');
      await eventually(() => callsOf(id) === 1, 'the function runs');
      await engine.post(`/sutra/instances/${id}/cancel`, {});
      await eventually(() => reasons.length > 0, 'the signal is aborted');
      assert.deepEqual(reasons.splice(0), ['cancelled']);
    });
  });
}
