/** What release 0.1.0 stored gets the columns that came later. It needs build-release.sh. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { migrate } from '../../../engine/store/migrate.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { MixedReplicas } from './mixed-replicas.ts';
import { hasRelease, releases } from './release-build.ts';
import { Client, packageOf } from './story.ts';

/** More than two batches. */
const COUNT = 230;

if (hasRelease('0.1.0'))
  for (const target of postgresqlOnly())
    describe('the instances of release 0.1.0', { timeout: 300_000 }, () => {
      const replicas = new MixedReplicas();
      let old, engine;
      const start = async (processId, businessKey) =>
        (await old.post(`/sutra/processes/${processId}/start`, { businessKey })).body.instanceId;
      const found = async (query) => (await engine.get(`/sutra/instances?${query}`)).body.instances;
      const unfilled = async () =>
        Number((await replicas.sql('SELECT count(*) FROM instance WHERE active_elements IS NULL'))[0].count);

      before(async () => {
        await replicas.create(target);
        old = await replicas.startOld();
        await old.deploy(
          packageOf({ name: 'slow', steps: ' [{ call: slow, id: a }, { call: slow, id: b }]' }),
        );
        await old.deploy(packageOf({ name: 'quick', steps: ' [{ set: { n: 1 } }]' }));
        await start('slow', 'moved');
        await start('quick', 'ended');
        for (let n = 0; n < COUNT; n += 1) await start('slow', `order-${n}`);
        await old.process.kill('SIGTERM');
        // That release added the columns, and filled them only for the instances that it moved.
        const between = await replicas.startOld({}, releases[1]);
        await new Client(between.url, 'slow', null).work();
        await between.process.kill('SIGTERM');
      });
      after(() => replicas.stop());

      it('are filled in batches, and another replica goes on where a killed one stopped, also with encryption', async () => {
        const database = await replicas.store.open();
        replicas.atEnd(() => database.close());
        await migrate(database);
        await database.knex.transaction(async (transaction) => {
          await transaction.raw('SET LOCAL idle_in_transaction_session_timeout = 0');
          await transaction.raw(
            'SELECT FROM instance WHERE id = (SELECT max(id::text)::uuid FROM instance) FOR UPDATE',
          );
          const killed = await replicas.startProcess();
          await eventually(async () => (await unfilled()) === 1);
          await killed.process.kill();
        });
        const [{ after_id: position }] = await replicas.sql(
          "SELECT after_id FROM backfill WHERE name = 'instance-search'",
        );
        assert.deepEqual(await replicas.sql(`SELECT count(*) FROM instance WHERE id <= '${position}'`), [
          { count: '200' },
        ]);
        await replicas.sql('UPDATE backfill SET due_at = now()');
        engine = await replicas.startNew(keysEnv('k1'));
        await eventually(async () => (await replicas.sql('SELECT FROM backfill')).length === 0);
        assert.equal(await unfilled(), 0);
      });

      it('are found by their keys and elements, whether they wait, have moved or have ended', async () => {
        const expected = { 'order-0': ['a'], [`order-${COUNT - 1}`]: ['a'], moved: ['b'], ended: [] };
        for (const [key, elements] of Object.entries(expected)) {
          const shown = (await found(`key=${key}`)).map(({ businessKey, elementIds }) => [
            businessKey,
            elementIds,
          ]);
          assert.deepEqual(shown, [[key, elements]]);
        }
        assert.equal((await found('processId=slow&elementId=b')).length, 1);
      });
    });
