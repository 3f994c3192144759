/** An instance migrates to a package with stable keys. It keeps every key that it has issued, and gives none twice. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, test } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const STABLE = /:[cs][0-9a-z]{16}$/;

function packageOf(module, version, keys, bankUrl) {
  const call = (id, more = {}) => ({ call: module, id, input: { step: `="${id}"` }, ...more });
  const undone = (id) => call(id, { compensate: [call(`undo-${id}`)] });
  const branches = [
    [undone('open'), call('after-open')],
    [call('retried'), call('after-retried')],
    [{ call: `${module}-bank`, id: 'transfer' }, call('after-transfer')],
    [{ flow: `${module}-inner`, id: 'inner' }],
    [{ 'for-each': 'n', in: '=[1, 2]', id: 'each', steps: [call('item'), call('after-item')] }],
  ];
  const saga = {
    try: [undone('paid'), { parallel: { all: branches }, id: 'all' }, { fail: 'DECLINED', id: 'decline' }],
    id: 'saga',
    'on-error': { steps: [{ compensate: 'all', id: 'undo' }] },
  };
  const channels = [
    { name: module, transport: 'pull', task: { retries: 5, 'retry-timeout': 'PT0S' } },
    { name: `${module}-bank`, transport: 'http', direction: 'outbound', bind: bankUrl },
  ];
  const labels = { tenant: 't', module, version };
  return {
    'package.yaml': JSON.stringify({ ...keys, labels }),
    'channels.yaml': JSON.stringify({ channels }),
    [`flows/${module}.yaml`]: JSON.stringify({ steps: [saga] }),
    [`flows/${module}-inner.yaml`]: JSON.stringify({ steps: [call('called'), call('after-called')] }),
  };
}

for (const target of testDatabases())
  describe(`a migration to stable keys on ${target.name}`, () => {
    /** The bank holds each request until the test answers it. */
    const requests = [];
    const bank = createServer((request, response) => {
      request.resume();
      const answer = (status) => response.writeHead(status, { 'content-type': 'application/json' }).end('{}');
      requests.push({ key: request.headers['idempotency-key'], answer });
    });
    let engine;
    before(async () => {
      await once(bank.listen(0, '127.0.0.1'), 'listening');
      engine = await TestEngine.start({ database: await target.open() });
    });
    after(async () => {
      await engine.stop();
      bank.closeAllConnections();
      await once(bank.close(), 'close');
    });

    const fail = (task) =>
      engine.post(`/sutra/external-tasks/${task.id}/failure`, {
        workerId: 'worker-1',
        lockToken: task.lockToken,
        errorMessage: 'busy',
      });

    for (const [module, hadStableKeys] of [
      ['numbered', false],
      ['stable', true],
    ])
      test(`keeps the ${module} keys of open tasks, retries and deliveries, and gives later steps new ones`, async () => {
        const url = `http://127.0.0.1:${bank.address().port}/`;
        await engine.deploy(packageOf(module, '1', { 'stable-keys': hadStableKeys }, url));
        const id = (await engine.post(`/sutra/processes/${module}/start`, {})).body.instanceId;
        const paid = await engine.fetchTask(module);
        await engine.complete(paid, {});
        const open = await engine.fetchTasks(module, { maxTasks: 10, lockDuration: 'PT5M' });
        assert.equal(open.length, 5);
        const retried = open.find(({ elementId }) => elementId === 'retried');
        assert.equal((await fail(retried)).status, 200);
        const transfer = await eventually(() => requests.shift());

        const deploymentId = await engine.deploy(packageOf(module, '2', {}, url));
        const migrated = await engine.post(`/admin/instances/${id}/migrate`, { deploymentId });
        assert.equal(migrated.status, 200, JSON.stringify(migrated.body));

        const again = await engine.fetchTask(module);
        assert.deepEqual([again.id, again.idempotencyKey], [retried.id, retried.idempotencyKey]);
        transfer.answer(503);
        const repeated = await eventually(() => requests.shift());
        assert.equal(repeated.key, transfer.key);
        repeated.answer(200);
        for (const task of [again, ...open.filter((each) => each !== retried)])
          assert.equal((await engine.complete(task, {})).status, 200);

        const later = [];
        while (later.length < 8) {
          const task = await engine.fetchTask(module);
          later.push(task);
          await engine.complete(task, {});
        }
        assert.equal((await engine.ended(id)).status, 'completed');
        assert.deepEqual(
          later.slice(-2).map(({ elementId }) => elementId),
          ['undo-open', 'undo-paid'],
        );
        const issued = [transfer.key, ...[paid, ...open].map(({ idempotencyKey }) => idempotencyKey)];
        const laterKeys = later.map(({ idempotencyKey }) => idempotencyKey);
        assert.ok(issued.every((key) => STABLE.test(key) === hadStableKeys));
        assert.ok(laterKeys.every((key) => STABLE.test(key)));
        assert.equal(new Set([...issued, ...laterKeys]).size, 15);
      });
  });
