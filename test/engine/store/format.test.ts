import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { NEWEST_FORMAT } from '../../../engine/store/driver/session-settings.ts';
import { readFormat, requireFormat } from '../../../engine/store/format/format.ts';
import { listReplicas, recordHeartbeat } from '../../../engine/store/format/replicas.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { simpleOrder } from '../../support/packages.ts';

const upload = (files) => ({ files: Object.entries(files).map(([path, text]) => ({ path, text })) });
const setFormat = (database, number) => database.knex('database_format').update({ number });

for (const target of testDatabases())
  describe(`the format number on ${target.name}`, () => {
    it('is the newest in a new database, which gets no trigger', async (t) => {
      const database = await target.open();
      t.after(() => database.close());
      assert.equal(await readFormat(database), NEWEST_FORMAT);
      assert.deepEqual(await database.knex('pg_trigger').where({ tgname: 'check_format' }), []);
    });

    it('rises to 7 for a principal that acts for users, and for no other', async (t) => {
      const database = await target.open();
      const engine = await TestEngine.start({ database });
      t.after(() => engine.stop());
      await setFormat(database, 6);
      for (const [actsForUsers, format] of [
        [false, 6],
        [true, 7],
      ]) {
        await engine.post('/admin/principals', { name: `portal-${format}`, grants: [], actsForUsers });
        assert.equal(await readFormat(database), format);
      }
    });

    it('rises with the request that needs it, and not with one that is refused', async (t) => {
      const database = await target.open();
      const engine = await TestEngine.start({ database });
      t.after(() => engine.stop());
      await engine.deploy(simpleOrder());
      const { instanceId } = (await engine.post('/channels/orders', {})).body;
      await setFormat(database, 1);
      const refused = {
        '/admin/deployments': upload({ ...simpleOrder('2.0.0'), 'channels.yaml': 'channels: 7' }),
        [`/admin/instances/${randomUUID()}/block`]: { reason: 'audit' },
        '/admin/services/nobody/pause': {},
        '/admin/contracts': { channel: 'job@1', timeout: 'P999D' },
      };
      for (const [path, body] of Object.entries(refused)) {
        const { status } = await engine.post(path, body);
        assert.deepEqual([path, status >= 400 && status < 500, await readFormat(database)], [path, true, 1]);
      }
      assert.equal(
        (await engine.post(`/admin/instances/${instanceId}/block`, { reason: 'audit' })).status,
        200,
      );
      assert.equal(await readFormat(database), 2);
    });

    it('stays as it is when the transaction rolls back', async (t) => {
      const database = await target.open();
      t.after(() => database.close());
      await setFormat(database, 2);
      const failing = database.transaction(async (transaction) => {
        await requireFormat(transaction, 3, 'a feature');
        assert.equal(await readFormat(transaction), 3);
        throw new Error('refused later');
      });
      await assert.rejects(failing, /refused later/);
      assert.equal(await readFormat(database), 2);
    });

    it('keeps an engine from starting if it is newer than the engine knows', async () => {
      const database = await target.open();
      await setFormat(database, NEWEST_FORMAT + 1);
      await assert.rejects(TestEngine.start({ database }), {
        code: 'SUTRA.STORE.FORMAT_UNKNOWN',
        message: new RegExp(`has format ${NEWEST_FORMAT + 1}; this engine knows none after ${NEWEST_FORMAT}`),
      });
    });
  });

for (const target of postgresqlOnly())
  describe('the replicas of a database', () => {
    let store, database;
    beforeEach(async () => {
      store = await target.createInProcess();
      database = await store.open();
    });
    afterEach(() => database.close().then(() => store.drop()));
    const raise = () => database.transaction((transaction) => requireFormat(transaction, 3, 'a feature'));

    it('are listed while they run, and do not keep each other from a format that they know', async () => {
      const engines = [await TestEngine.start({ database: await store.open() })];
      try {
        engines.push(await TestEngine.start({ database: await store.open() }));
        assert.deepEqual(
          (await listReplicas(database)).map(({ format }) => format),
          [NEWEST_FORMAT, NEWEST_FORMAT],
        );
        await setFormat(database, 2);
        await raise();
      } finally {
        for (const engine of engines) await engine.stop();
      }
      assert.deepEqual(await listReplicas(database), []);
    });

    it('keep the number from rising while an older one has a heartbeat, and are named', async () => {
      await setFormat(database, 2);
      await recordHeartbeat(database, {
        id: randomUUID(),
        host: 'web-1',
        pid: 7,
        release: '0.2.9',
        format: 2,
      });
      await assert.rejects(raise(), {
        code: 'SUTRA.STORE.OLD_REPLICA_RUNNING',
        message: /^a feature cannot be used yet: it needs format 3.*0\.2\.9 on web-1 \(pid 7\)$/,
      });
      await database.knex.raw("UPDATE replica SET seen_at = now() - interval '21 seconds'");
      await raise();
      assert.equal(await readFormat(database), 3);
    });

    it('may not write, and stop, once a later release has raised the number past theirs', async (t) => {
      const log = collectingLog();
      const engine = await TestEngine.start({ database: await store.open(), log });
      t.after(() => engine.engine.stop());
      await engine.deploy(simpleOrder());
      await database.knex.raw(`SELECT guard_writes(${NEWEST_FORMAT + 1}, '{instance}')`);
      assert.equal((await engine.post('/channels/orders', {})).status, 202);
      await setFormat(database, NEWEST_FORMAT + 1);
      await assert.rejects(
        database.knex('instance').delete(),
        new RegExp(`may no longer write: it knows format ${NEWEST_FORMAT}`),
      );
      await eventually(() => log.lines.some((line) => line.includes('lifecycle.stopped')));
      assert.ok(log.lines.some((line) => line.includes('database.format-unknown')));
    });
  });
