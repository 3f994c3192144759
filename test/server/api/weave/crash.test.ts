import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { passTime } from '../../../support/locks.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { programArguments } from '../../../support/program.ts';
import { prefixOf, project, shown, WEAVE } from './project.ts';

/** Keeps a receipt for each idempotency key, as a real target must. */
async function startTarget() {
  const [keys, customers] = [[], new Map()];
  const server = createServer((request, response) => {
    const key = request.headers['idempotency-key'];
    keys.push(key);
    if (!customers.has(key)) customers.set(key, JSON.stringify({ customerId: customers.size + 1 }));
    response.end(customers.get(key));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { keys, customers, server, url: `http://127.0.0.1:${server.address().port}` };
}

for (const database of anyDatabase()) {
  describe(`a Weave worker that is killed after its effect on ${database.name}`, () => {
    let admin, worker, target;
    const children = [];
    before(async () => {
      admin = await startSecured({ database: await database.open(), env: WEAVE });
      worker = await principalWith(admin, [{ role: 'worker', tenant: 'test' }]);
      target = await startTarget();
    });
    after(async () => {
      for (const child of children) child.kill('SIGKILL');
      await admin.stop();
      target.server.closeAllConnections();
      await once(target.server.close(), 'close');
    });

    /** Resolves when the worker has done its effect, and has not yet reported it. */
    async function runWorker(module, releaseId) {
      const env = {
        ENGINE: `${admin.url}${prefixOf(module)}`,
        TOKEN: worker.key,
        RELEASE: releaseId,
        TARGET: target.url,
      };
      const child = spawn(
        process.execPath,
        programArguments(new URL('./record-worker.ts', import.meta.url)),
        { env, stdio: ['pipe', 'pipe', 'inherit'] },
      );
      children.push(child);
      const exited = once(child, 'exit');
      const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), exited]);
      assert.equal(typeof line, 'string', 'the worker ended early');
      return { child, exited, lease: JSON.parse(line) };
    }

    async function crash(module, releaseId) {
      const { child, exited, lease } = await runWorker(module, releaseId);
      child.kill('SIGKILL');
      assert.deepEqual(await exited, [null, 'SIGKILL']);
      return lease;
    }

    it('is followed by generation 2 with the same operation key, so the target records one customer', async () => {
      const task = 'effect: idempotent, lock-duration: PT1M';
      const { start, releaseId, complete } = await project(admin, worker, 'crash', { task });
      const instanceId = await start();
      const dead = await crash('crash', releaseId);
      await passTime(admin, instanceId, 'PT1M');
      const { child, exited, lease } = await runWorker('crash', releaseId);
      assert.equal(shown(await complete(dead, { customerId: 1 })), '409 WV-LEASE');
      child.stdin.end('go\n');
      assert.deepEqual(await exited, [0, null]);

      assert.deepEqual([lease.proof.task_id, lease.proof.generation], [dead.proof.task_id, 2]);
      assert.deepEqual([target.keys, target.customers.size], [[dead.operation_key, dead.operation_key], 1]);
      assert.equal((await admin.instance(instanceId)).status, 'completed');
      const { attempts } = (await admin.get(`/sutra/instances/${instanceId}/attempts`)).body;
      assert.deepEqual(
        attempts.map(({ generation, status }) => [generation, status]),
        [
          [1, 'lost'],
          [2, 'completed'],
        ],
      );
    });

    it('leaves an incident and no second attempt if the effect is not idempotent', async () => {
      const options = {
        task: 'effect: once, lock-duration: PT0.5S',
        capability: { sideEffect: 'non_idempotent' },
      };
      const { start, releaseId, claim, incidents } = await project(admin, worker, 'once', options);
      const instanceId = await start();
      const dead = await crash('once', releaseId);
      await eventually(async () => (await incidents(instanceId)).length === 1);
      assert.deepEqual((await claim()).body, []);
      assert.equal(target.keys.filter((key) => key === dead.operation_key).length, 1);
    });
  });
}
