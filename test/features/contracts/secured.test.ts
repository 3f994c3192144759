import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { codeOf, Stage } from './stage.ts';

for (const target of testDatabases()) {
  describe(`contracts with principals and encryption on ${target.name}`, () => {
    it('seals what is kept, replays a receipt to its principal alone, and records who resolved', async (t) => {
      const admin = await startSecured({ database: await target.open(), env: keysEnv('one') });
      t.after(() => admin.stop());
      const terms = { effect: 'once', 'on-terminal': 'suspend' };
      const stage = await Stage.deploy(admin, { a: terms, b: terms }, [
        { parallel: [[{ call: '$a' }], [{ call: '$b', output: 'b' }]] },
      ]);
      const as = async (role) =>
        new Stage(await principalWith(admin, [{ role, tenant: 'acme' }]), stage.module);
      const [worker, other, operator] = [await as('worker'), await as('worker'), await as('operator')];
      const id = await stage.start();
      const [a, b] = [await worker.take(), await worker.take('b')];
      await worker.fail(a, 'unknown', { errorMessage: 'hush: no answer' });
      const kept = await worker.complete(b, 'hush: paid');
      assert.deepEqual((await worker.complete(b, 'hush: paid')).body, kept.body);
      assert.equal(codeOf(await other.complete(b, 'hush: paid')), '404 EXTERNAL_TASK.NOT_FOUND');
      const stored = await stage.dump();
      for (const trace of ['hush', kept.body.receipt.outputHash]) assert.ok(!stored.includes(trace), trace);
      const [failed] = await operator.attempts(id);
      assert.deepEqual([failed.workerId, failed.errorMessage], ['worker-1', 'hush: no answer']);
      assert.equal((await worker.admin(a, 'resolve', { result: {} })).status, 403);
      assert.equal((await operator.engine.post(`/admin/instances/${id}/block`, { reason: 'x' })).status, 403);
      await operator.admin(a, 'resolve', { result: {} });
      assert.equal((await stage.variables(id)).b, 'hush: paid');
      const { entries } = (await admin.get(`/sutra/instances/${id}/history`)).body;
      assert.equal(entries.find(({ event }) => event === 'taskResolved').detail.actor, operator.engine.name);
    });
  });
}
