/** What a replica of the previous release holds back: only a package or a contract that is not stored yet. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { readFormat } from '../../../engine/store/format/format.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const PREVIOUS = NEWEST_FORMAT - 1;

const packageOf = (module) => ({
  'package.yaml': JSON.stringify({ labels: { tenant: 'default', module, version: '1' } }),
  [`flows/${module}.yaml`]: 'steps: [{ end: done }]',
});

for (const target of anyDatabase())
  test(`only a new package or contract waits for the previous release on ${target.name}`, async (t) => {
    const database = await target.open();
    const engine = await TestEngine.start({ database });
    t.after(() => engine.stop());
    const deploy = (module, query = '') => {
      const files = Object.entries(packageOf(module)).map(([path, text]) => ({ path, text }));
      return engine.post(`/admin/deployments${query}`, { files });
    };
    const publish = (channel) => engine.post('/admin/contracts', { channel });
    assert.deepEqual([(await deploy('stored')).status, (await publish('stored@1')).status], [201, 201]);
    await database.knex('database_format').update({ number: PREVIOUS });
    const previous = {
      id: crypto.randomUUID(),
      host: 'web-1',
      pid: 7,
      release: 'previous',
      format: PREVIOUS,
    };
    await database.knex('replica').insert({ ...previous, seen_at: database.knex.fn.now() });

    for (const { body } of [await deploy('fresh'), await publish('fresh@1')])
      assert.equal(body.code, 'SUTRA.STORE.OLD_REPLICA_RUNNING');
    const passing = [
      await deploy('stored'),
      await deploy('fresh', '?dryRun=true'),
      await publish('stored@1'),
      await engine.post('/sutra/jobs', { channel: 'undeclared', input: {} }),
    ];
    assert.deepEqual(
      passing.map(({ status }) => status),
      [200, 200, 200, 201],
    );
    assert.equal(await readFormat(database), PREVIOUS);

    await database.knex('replica').where({ id: previous.id }).delete();
    assert.deepEqual([(await deploy('fresh')).status, await readFormat(database)], [201, NEWEST_FORMAT]);
  });
