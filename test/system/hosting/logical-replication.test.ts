/** Moves a working installation to another server with the commands of the manual. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { delimiter } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { deployCalls, ok, report, shop, storePerson } from '../../features/erasure/people.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { remove, untilDone } from '../../features/tenant-removal/tenant-data.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { hasServerPrograms, OwnPostgres, serverFolder, sql } from '../../support/own-servers.ts';
import { blockWith } from '../manual/page-blocks.ts';

const run = promisify(execFile);
const start = async (server) =>
  TestEngine.start({ database: await openPgDatabase({ url: server.url(), poolMax: 4 }) });

async function status(server, verb = 'status') {
  const env = { SUTRA_DATASOURCE_URL: server.url() };
  return (await run(process.execPath, [...sutraCommand, 'db', verb], { env })).stdout;
}

const CHECKSUMS = `
SELECT relname, query_to_xml(format('SELECT md5(array_agg(t::text ORDER BY t::text)::text) FROM %I AS t', relname), true, true, '')
FROM pg_class
WHERE relnamespace = 'public'::regnamespace AND relkind = 'r' AND relpersistence = 'p'
ORDER BY relname`;

if (hasServerPrograms) {
  describe('a move by logical replication', () => {
    let source, destination, engine;
    before(async () => {
      source = await OwnPostgres.start({}, { wal_level: 'logical' });
      destination = await OwnPostgres.start({}, { wal_retrieve_retry_interval: '100ms' });
    });
    after(async () => {
      await engine?.stop();
      await Promise.all([source.stop(), destination.stop()]);
    });

    function follow(words) {
      const env = {
        PATH: `${serverFolder}${delimiter}${process.env['PATH']}`,
        OLD_URL: source.url(),
        NEW_URL: destination.url(),
      };
      return run('sh', ['-ec', blockWith('docs/reference/hosting.md', words)], { env, timeout: 180_000 });
    }

    it('copies every row while the engine works, and the work goes on in its order', async () => {
      engine = await start(source);
      await engine.deploy(shop('acme'));
      await deployCalls(engine);
      const { busy } = await storePerson(engine, 'before-the-copy', 'r-1');
      await follow('CREATE PUBLICATION');
      await ok(engine, 'POST', `/admin/instances/${busy}/erase`, {});
      await engine.deploy(shop('gone'));
      await untilDone(engine, (await remove(engine, 'gone')).operationId);
      const { held } = await storePerson(engine, 'during-the-copy', 'r-2');
      await report(engine, held, 'publish', { values: ['one'] });
      await engine.stop();
      await follow('DROP SUBSCRIPTION');
      assert.deepEqual(await sql(destination.url(), CHECKSUMS), await sql(source.url(), CHECKSUMS));

      engine = await start(destination);
      await report(engine, held, 'publish', { values: ['two'] });
      const published = await sql(
        destination.url(),
        'SELECT data FROM instance_event WHERE data IS NOT NULL ORDER BY number',
      );
      assert.deepEqual(
        published.flatMap(({ data }) => JSON.parse(data)),
        ['one', 'two'],
      );
      assert.equal((await engine.complete(held, {})).status, 200);
    });

    it('has the triggers that were created during the copy restored by the start, and a disabled one by a migration', async () => {
      const triggersOf = (server) =>
        sql(
          server.url(),
          'SELECT pg_get_triggerdef(oid), tgenabled FROM pg_trigger WHERE NOT tgisinternal ORDER BY 1',
        );
      assert.equal(engine.log.lines.filter((line) => line.includes('database.guards-restored')).length, 1);
      assert.deepEqual(await triggersOf(destination), await triggersOf(source));

      await sql(destination.url(), 'ALTER TABLE run DISABLE TRIGGER refuse_removed_tenant');
      assert.match(await status(destination), /^guard +the trigger refuse_removed_tenant on run /m);
      assert.doesNotMatch(await status(destination, 'migrate'), /^guard/m);
      assert.deepEqual(await triggersOf(destination), await triggersOf(source));
    });

    it('has its limit on instances counted again, if the trigger that counts was off', async () => {
      const channel =
        "name: in, transport: http, bind: 'POST /in', ack-mode: on-persist, max-concurrent-instances: 2";
      const order = 'steps: [{ start: in }, { call: work }]';
      await engine.deploy(flowPackage([channel, 'name: work, transport: pull'], { order }));
      const post = async () =>
        (await engine.post('/in', {}, { 'idempotency-key': crypto.randomUUID() })).status;
      assert.equal(await post(), 202);
      await sql(destination.url(), 'DROP TRIGGER count_taken_places ON alias');
      assert.equal(await post(), 202);
      assert.match(await status(destination), /^guard +the trigger count_taken_places on alias /m);
      await status(destination, 'migrate');
      assert.equal(await post(), 429);
    });

    it('does not start with a sequence that was left out, and names the statement that mends it', async () => {
      await engine.stop();
      await sql(destination.url(), 'ALTER SEQUENCE instance_event_number_seq RESTART');
      const [, remedy] = /^sequence +public.instance_event_number_seq is behind.* run: (.*)$/m.exec(
        await status(destination),
      );
      await assert.rejects(start(destination), ({ message }) => message.includes(remedy));
      await sql(destination.url(), remedy);
      engine = await start(destination);
      assert.doesNotMatch(await status(destination), /^sequence/m);
    });

    it('has its refused writes counted, if an engine stays on an old server that was made read-only', async () => {
      await engine.stop();
      engine = await start(source);
      await sql(
        source.url(),
        'ALTER SYSTEM SET default_transaction_read_only = on',
        'SELECT pg_reload_conf()',
      );
      await eventually(
        async () => (await engine.post('/sutra/jobs', { channel: 'mail', input: {} })).status === 503,
      );
      assert.match(
        (await engine.get('/metrics')).body,
        /^sutra_database_refused_writes_total\{reason="read-only"\} [1-9]/m,
      );
    });
  });
}
