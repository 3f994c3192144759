import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { setRowsAside } from '../../../server/database-admin.ts';
import { Canary } from '../../engine/store/encryption/canary.ts';
import { statementsOf } from '../../engine/store/manual-sql.ts';
import { sutra } from '../../support/command.ts';
import { testDatabases } from '../../support/database.ts';
import { keysEnv, rekey } from '../../support/encryption.ts';
import { TestEngine } from '../../support/engine.ts';
import { ok, rows, shop, start, tablesWith } from './people.ts';

for (const target of testDatabases()) {
  describe(`a lost encryption key on ${target.name}`, () => {
    let created, engine;
    const stop = async () => {
      await engine?.stop();
      engine = undefined;
    };
    const restart = async (...ids: string[]) => {
      await stop();
      created ??= await target.create();
      engine = await TestEngine.start({ database: await created.open(), env: keysEnv(...ids) });
    };
    const setAside = (keys: string[], lostIds: string[], isDryRun = false) => {
      const { settings } = loadSettings({
        env: { ...created.env, ...keysEnv(...keys) },
        cwd: import.meta.dirname,
      });
      return setRowsAside(settings, { lostIds, isDryRun });
    };
    after(async () => {
      await stop();
      await created.drop();
    });

    it('has its rows set aside, and all else runs', async () => {
      const addJob = async (input) => {
        const { id } = await ok(engine, 'POST', '/sutra/runs', {
          tenant: 'acme',
          module: 'jobs',
          name: 'mail',
        });
        await ok(engine, 'POST', `/sutra/runs/${id}/steps`, { channel: 'mail', input });
        return id;
      };
      const order = () => engine.post('/zeta/orders', { customerId: 'a' }, { 'idempotency-key': 'once' });
      await restart('k1');
      await new Canary().store(engine);
      await engine.deploy(shop('zeta'));
      await engine.deploy({
        'package.yaml': 'labels: { tenant: acme, module: waits, version: "1" }',
        'flows/nap.yaml': 'steps: [{ wait: { signal: wake } }]',
      });
      await order();
      const lost = await start(engine, 'plain', { customerId: 'b' }, 'zeta');
      const rewritten = await start(engine, 'nap', {});
      const lostRun = await addJob({ n: 1 });

      await restart('k2', 'k1');
      // The first keeps only its earlier history under k1. The second keeps its task.
      await ok(engine, 'POST', `/sutra/instances/${rewritten}/variables`, { variables: { a: 1 } });
      await ok(engine, 'POST', `/sutra/instances/${lost}/variables`, { variables: { a: 1 } });
      const newer = await start(engine, 'plain', { customerId: 'c' }, 'zeta');
      const newerRun = await addJob({ n: 2 });

      await restart('k2');
      assert.equal((await engine.get('/sutra/health/ready')).status, 503);
      await stop();
      await assert.rejects(setAside(['k2', 'k1'], ['k1']), /the key k1 is not lost/);
      await assert.rejects(setAside(['k2'], ['k9']), /needs no key k9/);
      await assert.rejects(setAside(['k3'], ['k1']), /lacks the key k2; add it, or name it as lost too/);
      const counts = await setAside(['k2'], ['k1'], true);
      const { stdout } = await sutra(['db', 'set-aside', 'k1'], { ...created.env, ...keysEnv('k2') });
      const lines = stdout.trimEnd().split('\n');
      assert.equal(lines.pop(), 'These rows are set aside. Replicas no longer need k1.');
      assert.deepEqual(
        lines.map((line) => line.split(/ +/)),
        Object.entries(counts).map(([table, count]) => [table, String(count)]),
      );
      // It would fail for a row that is left under k1.
      assert.equal((await rekey(created.env, 'k3', 'k2')).key, 'k3');

      await restart('k3');
      assert.equal((await engine.get('/sutra/health/ready')).status, 200);
      assert.equal(
        (await rows(engine, 'set_aside')).length,
        Object.values(counts).reduce((sum, count) => sum + count),
      );
      assert.deepEqual(await tablesWith(engine, lostRun), ['set_aside']);
      const [listing] = statementsOf('reference/erasure.md', 'FROM set_aside');
      const listed = await engine.engine.database.knex.raw(`SELECT id FROM (${listing}) AS lost (id, key)`);
      assert.deepEqual(
        [lost, newer].map((id) => listed.rows.some((row) => row.id === id)),
        [true, false],
      );
      assert.deepEqual(
        (await ok(engine, 'GET', '/sutra/instances')).instances.map(({ id }) => id),
        [newer, rewritten],
      );
      for (const path of [
        '/sutra/incidents',
        '/sutra/deliveries',
        '/admin/dead-letters',
        `/sutra/instances/${rewritten}/history`,
      ])
        await ok(engine, 'GET', path);
      for (const [channel, id] of [
        ['work', newer],
        ['mail', newerRun],
      ]) {
        const [task, ...others] = await engine.fetchTasks(channel, { maxTasks: 100 });
        assert.deepEqual([task.instanceId, others, (await engine.complete(task, {})).status], [id, [], 200]);
      }
      await ok(engine, 'POST', '/sutra/signals/wake?tenant=acme', {});
      assert.equal((await engine.ended(rewritten)).status, 'completed');
      assert.equal((await order()).body.code, 'SUTRA.INBOUND.CONTENT_NOT_COMPARED');
      assert.equal((await rows(engine, 'instance')).length, 2);

      await ok(engine, 'POST', `/admin/instances/${lost}/erase`, {});
      assert.deepEqual(await tablesWith(engine, lost), ['audit_entry', 'operation_item']);

      await restart('k1');
      assert.equal((await engine.get('/sutra/health/ready')).status, 503);
    });
  });
}
