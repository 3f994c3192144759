import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { openPgDatabase } from '../../../../engine/store/driver/pg-database.ts';
import { postgresqlOnly, type TestDatabase } from '../../../support/database.ts';
import { keyList, keysEnv, rekey } from '../../../support/encryption.ts';
import { sutraCommand } from '../../../support/engine-process.ts';
import { collectingLog, TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { sql } from '../../../support/own-servers.ts';
import { CANARY, columnsWithCanary } from './canary.ts';

const FILES = {
  'package.yaml': 'labels: { tenant: acme, module: pay, version: "1" }\n',
  'channels.yaml': 'channels: [{ name: work, transport: pull }]',
  'flows/pay.yaml':
    'steps: [{ for-each: item, in: =items, steps: [{ call: work, input: { item: =item } }] }]',
};

for (const target of postgresqlOnly()) {
  describe('encryption with several replicas', () => {
    let created: TestDatabase;
    const running = new Set<TestEngine>();
    const startOn = async (url: string, env: Record<string, string>) => {
      const log = collectingLog();
      const engine = await TestEngine.start({
        database: await openPgDatabase({ url, poolMax: 4 }),
        env,
        log,
      });
      running.add(engine);
      return Object.assign(engine, { lines: log.lines });
    };
    const start = (...ids: string[]) => startOn(created.url, keysEnv(...ids));
    const stop = (engine: TestEngine) => running.delete(engine) && engine.stop();
    const pay = (engine: TestEngine, width = 1) =>
      engine.post('/sutra/processes/pay/start', {
        variables: { items: Array(width).fill(CANARY), large: CANARY.repeat(500) },
      });
    const readiness = async (engine: TestEngine) =>
      (await engine.get('/sutra/health/ready')).body.detail ?? 'ready';
    const command = (ids: string[], ...args: string[]) =>
      promisify(execFile)(process.execPath, [...sutraCommand, 'db', ...args], {
        env: { ...created.env, ...keysEnv(...ids) },
        cwd: import.meta.dirname,
      });
    beforeEach(async () => {
      created = await target.create();
    });
    afterEach(async () => {
      for (const engine of running) await stop(engine);
      await created.drop();
    });

    it('keeps a replica without a key in use from being ready, claiming and writing', async () => {
      const keyless = await start();
      await keyless.deploy(FILES);
      const keyed = await start('k1');
      const { instanceId } = (await pay(keyed)).body;
      const forged = await startOn(created.url, {
        ...keysEnv('k1'),
        PAYLOAD_KEYS: keyList('k9').replace('k9', 'k1'),
      });
      assert.match(forged.lines.join('\n'), /key-missing.*has another key as k1 than the database uses/);

      for (const replica of [keyless, forged, await start('k2'), await start()]) {
        assert.match(await readiness(replica), /lacks the encryption key k1/);
        assert.equal((await replica.get('/sutra/health/live')).status, 200);
        const fetch = { workerId: 'w', channels: ['work'], asyncResponseTimeout: 'PT0S' };
        for (const answer of [
          await replica.post('/sutra/external-tasks/fetch-and-lock', fetch),
          await replica.get(`/sutra/instances/${instanceId}`),
          await pay(replica),
        ]) {
          assert.deepEqual([answer.status, answer.body.code], [503, 'SUTRA.PERSISTENCE_UNAVAILABLE']);
        }
      }
      // A replica's session that names no key is refused, and an operator's is not.
      const change = 'UPDATE external_task SET priority = priority';
      await assert.rejects(sql(created.url, "SET sutra.release = 'later'", change), { code: '53000' });
      await sql(created.url, change);
      assert.equal(await readiness(keyed), 'ready');
      assert.equal((await keyed.fetchTask('work')).attempts, 1);
    });

    it('is turned on and rotated under load by rolling restarts, without a failed request', async () => {
      const replicas = [await start(), await start()];
      await replicas[0].deploy(FILES);
      await eventually(async () => (await pay(replicas[1], 40)).status < 300);
      const busy = [Promise.resolve(), Promise.resolve()];
      const round = async (index: number) => {
        const engine = replicas[index];
        assert.ok((await pay(engine, 3)).status < 300);
        for (const task of await engine.fetchTasks('work', { maxTasks: 2 })) {
          assert.equal(task.body.item, CANARY);
          assert.equal((await engine.complete(task, {})).status, 200);
        }
      };
      let isLoaded = true;
      const load = Promise.all(
        [0, 1].map(async (index) => {
          while (isLoaded) await (busy[index] = round(index));
        }),
      );
      const roll = async (...ids: string[]) => {
        for (const [index, old] of [...replicas].entries()) {
          replicas[index] = await start(...ids);
          await busy[index];
          await stop(old);
        }
      };
      const steps = async () => {
        await roll('none', 'k1');
        await roll('k1');
        await rekey(created.env, 'k1');
        await roll('k1', 'k2');
        await roll('k2', 'k1');
        await rekey(created.env, 'k2', 'k1');
        await roll('k2');
      };
      await Promise.all([load, steps().finally(() => (isLoaded = false))]);

      assert.deepEqual(await columnsWithCanary(replicas[0].engine.database), []);
      const now = { maxTasks: 100, asyncResponseTimeout: 'PT0S' };
      for (let tasks; (tasks = await replicas[0].fetchTasks('work', now)).length > 0;)
        await Promise.all(tasks.map((task) => replicas[0].complete(task, {})));
      const left = `SELECT count(*) FILTER (WHERE status <> 'completed')::int AS open,
        (count(*) - (SELECT count(*) FROM instance_value))::int AS strays FROM instance`;
      assert.deepEqual(await sql(created.url, left), [{ open: 0, strays: 0 }]);
    });

    it('moves a replica with an outdated order to the new key, also behind a pooler', async () => {
      const outdated = await startOn(`${created.url}?pgbouncer=true`, keysEnv('k1', 'k2'));
      await outdated.deploy(FILES);
      await pay(outdated);
      await rekey(created.env, 'k2', 'k1');
      await eventually(async () => (await pay(outdated)).status < 300);
      assert.match(outdated.lines.join('\n'), /key-retired.*k2 writes/);
      assert.ok((await pay(await start('none', 'k1', 'k2'))).status < 300);

      const current = await start('k2');
      assert.equal((await current.fetchTasks('work', { maxTasks: 9 })).length, 3);
      assert.deepEqual(await columnsWithCanary(current.engine.database), []);
    });

    it('does not finish a rekey before a transaction that writes with the old key has ended', async () => {
      const { database } = (await start('k1')).engine;
      const insert = {
        name: '',
        text: `INSERT INTO data_record (tenant, store, key, value) VALUES ('acme', 's', 'k', $1)`,
      };
      const { rekeying } = await database.transaction(async (transaction) => {
        await transaction.run(insert, [transaction.cipher.seal('1', 'acme')]);
        const started = rekey(created.env, 'k2', 'k1');
        const waiting = `SELECT FROM pg_stat_activity WHERE datname = current_database() AND query ~ 'virtual[t]ransaction'`;
        await eventually(async () => (await sql(created.url, waiting)).length > 0);
        return { rekeying: started };
      });
      // The other row is the secret of the idempotency keys.
      assert.equal((await rekeying).rowCount, 2);
      assert.equal((await (await start('k2')).get('/admin/data-stores/s/records/k?tenant=acme')).status, 200);
    });

    it('has a command that shows its progress, and refuses what would lose or expose data', async () => {
      const engine = await start('k1');
      await engine.deploy(FILES);
      await pay(engine);
      assert.match((await command([], 'status')).stdout, /^keys {6}k1 \(older payloads may be readable/m);
      await assert.rejects(command(['k2'], 'rekey'), { code: 2, stderr: /lacks the key k1/ });
      await assert.rejects(command(['none', 'k1'], 'rekey'), { code: 2, stderr: /or pass --decrypt/ });
      assert.equal(await readiness(engine), 'ready');

      const { stdout, stderr } = await command(['k2', 'k1'], 'rekey');
      assert.match(stdout, /^Rewrote \d rows. Every payload is encrypted with k2. You can remove k1 from/);
      assert.match(stderr, /^ \d\d% {2}1 of \d rows, at instance\n[^]*^100%/m);
      assert.match((await command([], 'status')).stdout, /^keys {6}k2$/m);
    });
  });
}
