/** A handler that returns nothing fails its task if the call has an `output`, which would otherwise get the request. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Worker } from '../../worker/index.ts';
import { hasPython } from '../python/python.ts';
import { PythonWorker } from '../python/remote-worker.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { eventually } from '../support/eventually.ts';

const WORKERS = { TypeScript: Worker, ...(hasPython && { Python: PythonWorker }) };
const INPUT = 'input: { id: 7 }';
const kept = (call) =>
  `steps: [{ id: pay, call: '${call}', ${INPUT}, output: paid, timeout: PT1H, retry: { max-attempts: 3 } }]`;

const packageOf = (version, late) => ({
  'package.yaml': `labels: { tenant: acme, module: shop, version: '${version}' }`,
  'channels.yaml':
    'channels: [{ name: work, transport: pull }, { name: once, transport: pull, task: { effect: once } }]',
  'flows/kept.yaml': kept('work'),
  'flows/saga.yaml': 'steps: [{ call: work, output: paid, compensate: [{ id: undo, call: work }] }]',
  'flows/single.yaml': 'steps: [{ call: once, output: paid }]',
  'flows/forgetful.yaml': kept('registered:forget'),
  'flows/empty.yaml': kept('registered:empty'),
  'flows/unkept.yaml': `steps: [{ set: { id: 7 } }, { call: work, merge: true }, { call: 'registered:forget', ${INPUT} }]`,
  'flows/merged.yaml': `steps: [{ call: work, ${INPUT}, merge: true }]`,
  'flows/late.yaml': `steps: [{ id: pay, call: work, ${INPUT}${late} }]`,
});

for (const target of anyDatabase()) {
  describe(`a handler that returns nothing, on ${target.name}`, () => {
    let engine;
    before(async () => {
      const registered = { forget: () => {}, empty: () => null };
      engine = await TestEngine.start({ database: await target.open(), registered });
      await engine.deploy(packageOf(1, ''));
    });
    after(() => engine.stop());

    const start = async (id) => (await engine.post(`/sutra/processes/${id}/start`, {})).body.instanceId;
    const variablesOf = async (id) => (await engine.ended(await start(id))).variables;

    async function work(test, Kind, options = {}) {
      const worker = new Kind({
        baseUrl: engine.url,
        channels: { work: () => {}, once: () => {} },
        log: () => {},
        ...options,
      });
      test.after(() => worker.stop());
      await worker.start();
    }

    async function assertFailed(id) {
      const incident = await eventually(
        async () => (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents[0],
      );
      assert.match(incident.message, /the handler returned nothing, but its call has an output/);
      const [listed] = (await engine.get(`/sutra/external-tasks?instanceId=${id}`)).body.tasks;
      const task = (await engine.get(`/sutra/external-tasks/${listed.id}`)).body;
      assert.deepEqual([task.state, task.attempts], ['failed', 1]);
      assert.equal((await engine.instance(id)).variables.paid, undefined);
    }

    /** A cancellation asks a person whether to undo the work only if its outcome is unknown. */
    async function assertUnknown(id) {
      await assertFailed(id);
      await engine.post(`/sutra/instances/${id}/cancel`, { compensate: true });
      const { entries } = (await engine.get(`/sutra/instances/${id}/history`)).body;
      assert.ok(entries.some(({ event }) => event === 'outcomeUnknown'));
    }

    for (const [language, Kind] of Object.entries(WORKERS))
      for (const transport of ['poll', 'stream'])
        it(`fails at once in ${language} by ${transport}, but only if its call keeps the result`, async (test) => {
          await work(test, Kind, { transport, concurrency: 2 });
          await assertUnknown(await start('saga'));
          await assertFailed(await start('single'));
          await assertFailed(await start('merged'));
          assert.deepEqual(await variablesOf('unkept'), { id: 7 });
        });

    it('fails as a registered function, and is not retried', async () => {
      await assertFailed(await start('forgetful'));
    });

    it('differs from one that returns null', async (test) => {
      await work(test, Worker, { channels: { work: () => null } });
      for (const id of ['kept', 'empty']) assert.deepEqual(await variablesOf(id), { paid: null });
    });

    it('leaves a plain worker the echo of the protocol', async () => {
      const id = await start('kept');
      const task = await engine.fetchTask('work');
      assert.equal(task.needsResult, true);
      await engine.complete(task, undefined);
      assert.deepEqual((await engine.ended(id)).variables, { paid: { id: 7 } });
    });

    it('fails if its call has got the output while the task waited', async (test) => {
      const id = await start('late');
      const deploymentId = await engine.deploy(packageOf(2, ', output: paid'));
      assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId })).status, 200);
      await work(test, Worker);
      await assertFailed(id);
    });
  });
}
