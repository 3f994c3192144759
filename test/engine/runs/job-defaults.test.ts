/** A task option of a channel changes how its jobs treat a lost lock or a bad result only if it says so. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { TestRun } from './run-calls.ts';

const retry = { attempts: 2, delay: 'PT0.001S' };

function filesOf(module, task) {
  return {
    'package.yaml': JSON.stringify({ labels: { tenant: 'default', module, version: '1' } }),
    'channels.yaml': JSON.stringify({
      channels: [{ name: module, transport: 'pull', codec: 'urn:out', task }],
    }),
    'schemas/out/default.json': '{ "type": "object", "required": ["id"] }',
  };
}

for (const target of anyDatabase()) {
  describe(`the jobs of a channel with task options, on ${target.name}`, () => {
    let engine;
    let count = 0;
    before(async () => (engine = await TestEngine.start({ database: await target.open() })));
    after(() => engine.stop());

    async function addJob(task) {
      const module = `m${(count += 1)}`;
      await engine.deploy(filesOf(module, task));
      const run = await TestRun.create(engine, { module });
      const { id } = (await run.enqueue(module)).body;
      return { channel: module, read: () => run.read(id), id };
    }

    for (const [task, lostLock, badResult] of [
      [{ retry }, 'spends', 'terminal'],
      [{ timeout: 'PT1M' }, 'spends', 'terminal'],
      [{ effect: 'idempotent' }, 'spends', 'terminal'],
      [{ 'lost-lock': 'free' }, 'free', 'terminal'],
      [{ 'bad-result': 'refuse' }, 'spends', 'refuse'],
      [{ priority: 1 }, 'spends', 'terminal'],
    ] as const) {
      it(`have ${lostLock} and ${badResult} with ${JSON.stringify(task)}`, async () => {
        const { id } = await addJob(task);
        const { contract } = (await engine.get(`/sutra/external-tasks/${id}`)).body;
        assert.deepEqual([contract.lostLock, contract.badResult], [lostLock, badResult]);
      });
    }

    it('are out of attempts after as many lost locks as the channel allows', async () => {
      const { channel, read } = await addJob({ retry });
      for (const attempt of [1, 2])
        assert.equal((await engine.fetchTask(channel, { lockDuration: 'PT0.05S' })).attempts, attempt);
      await eventually(async () => (await read()).status === 'EXHAUSTED');
    });
  });
}
