/** The defaults of edition 6 hold wherever their keys do, each key overrides its default, and edition 5 keeps its own. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { CamundaRest, camundaModel, externalTask, inARow } from '../../server/api/camunda/v7/engine-rest.ts';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const STABLE = /:[cs][0-9a-z]{16}$/;
const CHOICE = { choose: [{ when: '=order.amount > 10', steps: [{ set: { isLarge: true } }] }] };

for (const target of testDatabases())
  describe(`the defaults of an edition on ${target.name}`, () => {
    let engine;
    let count = 0;
    before(async () => {
      const registered = { broken: () => Promise.reject(new Error('down')) };
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_EDITION: '6' };
      engine = await TestEngine.start({ database: await target.open(), env, registered });
    });
    after(() => engine.stop());

    /** The module, its flow and its pull channel have one name, which `stepsOf` gets. */
    const deploy = async (keys, stepsOf, { task, defaults } = {}) => {
      const name = `m${(count += 1)}`;
      await engine.deploy({
        'package.yaml': JSON.stringify({
          ...keys,
          labels: { tenant: 'default', module: name, version: '1' },
        }),
        'channels.yaml': JSON.stringify({ defaults, channels: [{ name, transport: 'pull', task }] }),
        [`flows/${name}.yaml`]: JSON.stringify({ steps: stepsOf(name) }),
      });
      return name;
    };
    const start = async (id, variables = {}) =>
      (await engine.post(`/sutra/processes/${id}/start`, { variables })).body.instanceId;
    const calling = (name) => [{ call: name }];
    /** Lets the lock of the channel's task expire, and returns the task with the number of attempts that this has used. */
    const loseLock = async (channel) => {
      const first = await engine.fetchTask(channel, { lockDuration: 'PT0.001S' });
      const [line] = await eventually(async () => {
        const lines = engine.log.lines.filter(
          (each) => each.includes('lock-lost') && each.includes(first.id),
        );
        if (lines.length > 0) return lines;
        // Only a fetch finds the expired lock of a task without a contract.
        await engine.fetchTasks(channel, { asyncResponseTimeout: 'PT0S' });
        return false;
      });
      const { retries } = (await engine.get(`/sutra/external-tasks/${first.id}`)).body;
      return { ...first, spent: first.retries - retries, hasNotice: line.includes('edition 6') };
    };

    for (const [keys, status, isStable] of [
      [{ edition: 6 }, 'failed', true],
      [{ edition: 6, 'strict-conditions': true, 'stable-keys': true }, 'failed', true],
      [{ edition: 6, 'strict-conditions': false }, 'completed', true],
      [{ edition: 6, 'stable-keys': false }, 'failed', false],
      [{ edition: 5 }, 'completed', false],
    ] as const)
      test(`with ${JSON.stringify(keys)}, a null condition leaves its instance ${status}`, async () => {
        const name = await deploy(keys, (channel) => [{ call: channel, output: 'order' }, CHOICE]);
        const id = await start(name);
        const task = await engine.fetchTask(name);
        assert.equal(STABLE.test(task.idempotencyKey), isStable);
        await engine.complete(task, {});
        assert.equal((await engine.ended(id)).status, status);
      });

    for (const [what, edition, options, spent] of [
      ['a plain channel', 6, {}, 1],
      ['a channel with a contract', 6, { task: { retry: 3 } }, 1],
      ['a channel with other defaults', 6, { defaults: { task: { timeout: 'PT1M' } } }, 1],
      ['a channel with lost-lock: free', 6, { task: { 'lost-lock': 'free' } }, 0],
      ['a package with lost-lock: free', 6, { defaults: { task: { 'lost-lock': 'free' } } }, 0],
      ['a plain channel', 5, {}, 0],
      ['a channel with a contract', 5, { task: { retry: 3 } }, 0],
    ] as const)
      test(`in edition ${edition}, a lost lock on ${what} uses ${spent} attempts`, async () => {
        const name = await deploy({ edition }, calling, options);
        await start(name);
        const lost = await loseLock(name);
        assert.deepEqual([lost.spent, lost.hasNotice], [spent, spent === 0]);
      });

    test('a lost lock of a send, and of a call with its own retry, uses an attempt', async () => {
      for (const stepOf of [(send) => ({ send }), (call) => ({ call, retry: 5 })]) {
        const name = await deploy({ edition: 6 }, (channel) => [stepOf(channel)]);
        await start(name);
        assert.equal((await loseLock(name)).spent, 1);
      }
    });

    test('a lost lock under effect: once still leaves the outcome to a person', async () => {
      const name = await deploy({ edition: 6 }, calling, { task: { effect: 'once' } });
      const id = await start(name);
      assert.equal((await loseLock(name)).hasNotice, false);
      const { incidents } = (await engine.get(`/sutra/incidents?instanceId=${id}`)).body;
      assert.deepEqual(
        incidents.map(({ code }) => code),
        ['SUTRA.EXTERNAL_TASK.OUTCOME_UNKNOWN'],
      );
    });

    test("a called flow has its own package's defaults, and also the stable keys of its caller", async () => {
      for (const [outer, inner, spent] of [
        [6, 5, 0],
        [5, 6, 1],
      ]) {
        const called = await deploy({ edition: inner }, calling);
        await start(await deploy({ edition: outer }, () => [{ flow: called }]));
        const lost = await loseLock(called);
        assert.deepEqual([lost.spent, STABLE.test(lost.idempotencyKey)], [spent, true]);
      }
    });

    test('the task of a registered function has them without a channel', async () => {
      const id = await start(await deploy({ edition: 6 }, () => [{ call: 'registered:broken' }]));
      const [task] = (await engine.instance(id)).openTasks;
      const { contract, idempotencyKey } = (await engine.get(`/sutra/external-tasks/${task.id}`)).body;
      assert.deepEqual([contract.lostLock, STABLE.test(idempotencyKey)], ['spends', true]);
    });

    test('a job spends a lost lock unless its channel says otherwise', async () => {
      for (const [task, spent] of [
        [{}, 1],
        [{ retry: 3 }, 1],
        [{ 'lost-lock': 'free' }, 0],
      ]) {
        const name = await deploy({ edition: 6 }, calling, { task });
        const job = { tenant: 'default', module: name, channel: name, input: {} };
        assert.equal((await engine.post('/sutra/jobs', job)).status, 201);
        assert.equal((await loseLock(name)).spent, spent);
      }
    });

    test('a plain pull channel has a contract in edition 6, so its version freezes its schema', async () => {
      for (const [edition, status, listed] of [
        [5, 201, []],
        [6, 409, ['book@1']],
      ] as const) {
        const module = `frozen${edition}`;
        const send = (type) => {
          const files = {
            'package.yaml': { edition, labels: { tenant: 'default', module, version: type } },
            'channels.yaml': { channels: [{ name: 'book@1', transport: 'pull', codec: 'urn:answer' }] },
            [`flows/${module}.yaml`]: { steps: [{ call: 'book@1', id: 'book' }] },
            'schemas/answer/default.json': { type },
          };
          return engine.post('/admin/deployments', {
            files: Object.entries(files).map(([path, data]) => ({ path, text: JSON.stringify(data) })),
          });
        };
        await send('object');
        const { contracts } = (await engine.get(`/sutra/contracts?module=${module}`)).body;
        assert.deepEqual(
          contracts.map(({ channel }) => channel),
          listed,
        );
        assert.equal((await send('string')).status, status);
      }
    });

    test('an upload has them under sutra.compat.edition: 6, on a channel that nobody declared', async () => {
      const model = camundaModel({ uploaded: inARow({ a: externalTask('a', 'topic') }) });
      await new CamundaRest(engine).deploy({ 'uploaded.bpmn': model });
      await start('uploaded');
      const lost = await loseLock('topic');
      assert.deepEqual([lost.spent, STABLE.test(lost.idempotencyKey)], [1, true]);
    });
  });
