/** A task option of a channel changes how its jobs treat a lost lock or a bad result only if it says so. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { compilePackage } from '../../../definitions/package/package.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { TestRun } from './run-calls.ts';

const retry = { attempts: 2, delay: 'PT0.001S' };

function filesOf(edition, module, task, { name = module, steps } = {}) {
  return {
    'package.yaml': JSON.stringify({ edition, labels: { tenant: 'default', module, version: '1' } }),
    'channels.yaml': JSON.stringify({ channels: [{ name, transport: 'pull', codec: 'urn:out', task }] }),
    'schemas/out/default.json': '{ "type": "object", "required": ["id"] }',
    ...(steps && { 'flows/p.yaml': JSON.stringify({ steps }) }),
  };
}

function adviceOf(files) {
  const given = Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) }));
  const { model, findings } = compilePackage(given);
  assert.ok(model, JSON.stringify(findings));
  return findings
    .filter(({ code }) => code.endsWith('EARLIER_EDITION'))
    .map(({ message }) => message)
    .join();
}

describe('lint of task options', () => {
  it('names the keys that a channel for jobs lacks under an earlier edition', () => {
    assert.match(adviceOf(filesOf(4, 'a', { retry })), /lost-lock: spends.*bad-result: terminal/);
    assert.doesNotMatch(adviceOf(filesOf(undefined, 'a', { effect: 'once' })), /lost-lock/);
    assert.equal(adviceOf(filesOf(4, 'a', { retry, 'lost-lock': 'free', 'bad-result': 'refuse' })), '');
    assert.equal(adviceOf(filesOf(4, 'a', { priority: 1 })), '');
    assert.equal(adviceOf(filesOf(5, 'a', { retry })), '');
  });

  it('says that a registered function lacks the options of its channel under an earlier edition', () => {
    const use = { name: 'registered:f', steps: [{ call: 'registered:f', output: 'x' }] };
    assert.match(adviceOf(filesOf(4, 'a', { retry }, use)), /registered:f does not get the attempts/);
    assert.equal(adviceOf(filesOf(5, 'a', { retry }, use)), '');
  });
});

for (const target of anyDatabase()) {
  describe(`the jobs of a channel with task options, on ${target.name}`, () => {
    let engine;
    let count = 0;
    before(async () => (engine = await TestEngine.start({ database: await target.open() })));
    after(() => engine.stop());

    async function addJob(edition, task, isCalled = false) {
      const module = `m${(count += 1)}`;
      await engine.deploy(
        filesOf(edition, module, task, isCalled ? { steps: [{ call: module, output: 'x' }] } : {}),
      );
      const run = await TestRun.create(engine, { module });
      const { id, warnings } = (await run.enqueue(module)).body;
      return { channel: module, warnings, read: () => run.read(id), id };
    }

    for (const [edition, task, lostLock, badResult] of [
      [5, { retry }, 'spends', 'terminal'],
      [5, { timeout: 'PT1M' }, 'spends', 'terminal'],
      [5, { effect: 'idempotent' }, 'spends', 'terminal'],
      [5, { 'lost-lock': 'free' }, 'free', 'terminal'],
      [5, { 'bad-result': 'refuse' }, 'spends', 'refuse'],
      [4, { retry }, 'free', 'refuse'],
      [4, { priority: 1 }, 'spends', 'terminal'],
    ] as const) {
      it(`have ${lostLock} and ${badResult} with ${JSON.stringify(task)} under edition ${edition}`, async () => {
        const { id } = await addJob(edition, task);
        const { contract } = (await engine.get(`/sutra/external-tasks/${id}`)).body;
        assert.deepEqual([contract.lostLock, contract.badResult], [lostLock, badResult]);
      });
    }

    it('are out of attempts after as many lost locks as the channel allows', async () => {
      const { channel, read } = await addJob(5, { retry });
      for (const attempt of [1, 2])
        assert.equal((await engine.fetchTask(channel, { lockDuration: 'PT0.05S' })).attempts, attempt);
      await eventually(async () => (await read()).status === 'EXHAUSTED');
    });

    it('bring their producer the warning that lint cannot give, if a process uses the channel too', async () => {
      assert.match((await addJob(4, { retry }, true)).warnings[0].message, /lost-lock: spends/);
      assert.deepEqual((await addJob(5, { retry }, true)).warnings ?? [], []);
    });
  });
}
