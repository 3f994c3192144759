import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { inspect } from 'node:util';
import { openPgDatabase } from '../../../../engine/store/driver/pg-database.ts';
import { migrate } from '../../../../engine/store/migrate.ts';
import { postgresqlOnly } from '../../../support/database.ts';
import { freePort } from '../../../support/engine-process.ts';
import { collectingLog } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../../support/own-servers.ts';
import { beginOrder, finishOrder, withEngine } from '../on-url.ts';

const WHERE = {
  name: 'test_where',
  text: `SELECT ssl, current_setting('port')::integer AS port, current_database() AS database
    FROM pg_stat_ssl WHERE pid = pg_backend_pid()`,
};

/** Does what a start does, and says where that led. */
async function connect(url: string, log = collectingLog()) {
  const database = await openPgDatabase({ url, poolMax: 1, log });
  try {
    await migrate(database);
    return (await database.run<{ ssl: boolean; port: number; database: string }>(WHERE, []))[0];
  } finally {
    await database.close();
  }
}

const refused = (url: string, message: RegExp) =>
  assert.rejects(connect(url), { code: 'SUTRA.PERSISTENCE_UNAVAILABLE', message });

describe('a start without a server', () => {
  it('gives the reason for each host', async () => {
    const port = await freePort();
    await refused(
      `postgres://u@127.0.0.1:${port},localhost:${port}/d`,
      /127\.0\.0\.1:\d+: connection refused.*; localhost:/,
    );
    await refused(
      `postgres://u@127.0.0.1:${port}/d?sslmode=verify-full&sslrootcert=absent.crt`,
      /absent\.crt/,
    );
  });

  it('refuses a misspelt demand for security', async () => {
    for (const query of ['channel_binding=required', 'ssl_min_protocol_version=1.3'])
      await assert.rejects(connect(`postgres://u@127.0.0.1:${await freePort()}/d?${query}`), {
        code: 'SUTRA.STORE.URL_INVALID',
      });
  });

  it('sends no password in the clear under channel_binding=require', async (t) => {
    const ASK_FOR_PASSWORD = Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, 3]);
    const received = [];
    const server = createServer((socket) => {
      socket.on('data', (bytes) => received.push(bytes)).once('data', () => socket.write(ASK_FOR_PASSWORD));
    });
    t.after(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `postgres://u:hunter2@127.0.0.1:${server.address().port}/d?sslmode=disable&channel_binding=require`;
    await refused(url, /password without SCRAM/);
    await once(server.close(), 'close');
    assert.doesNotMatch(Buffer.concat(received).toString(), /hunter2/);
  });

  it('gives no reason that could quote a password with a bare slash', async () => {
    const port = await freePort();
    await assert.rejects(connect(`postgres://localhost:${port}/hunter2@127.0.0.1/d`), (error: Error) => {
      assert.match(error.message, /%2F/);
      assert.doesNotMatch(inspect(error), new RegExp(`hunter2|:${port}`));
      return true;
    });
  });
});

if (hasServerPrograms && postgresqlOnly().length > 0) {
  describe('a server with passwords, TLS and a standby', { timeout: 120_000 }, () => {
    let server: OwnPostgres;
    let standby: OwnPostgres;
    before(async () => {
      server = await OwnPostgres.start();
      const roles = [`app PASSWORD 'p#s?w@r:d/%'`, `tls_only PASSWORD '12#a?b'`, 'by_cert'];
      await sql(
        server.url(),
        ...roles.map((role) => `CREATE USER ${role} SUPERUSER`),
        'CREATE DATABASE other',
      );
      await connect(server.url());
      standby = await server.startStandby();
    });
    after(() => Promise.all([standby?.stop(), server.stop()]));

    const isEncrypted = async (url: string) => (await connect(url))?.ssl;
    const root = () => `sslrootcert=${server.file('localhost.crt')}`;

    it('compresses with LZ4 where the server has it, unless an operator has chosen a method', async () => {
      const methodOn = async (url: string) => {
        const database = await openPgDatabase({ url, poolMax: 1, log: collectingLog() });
        const text = `SELECT setting, enumvals FROM pg_settings WHERE name = 'default_toast_compression'`;
        const [row] = await database
          .run({ name: 'test_compression', text }, [])
          .finally(() => database.close());
        return row;
      };
      const { setting, enumvals } = await methodOn(server.url());
      assert.equal(setting, enumvals.includes('lz4') ? 'lz4' : 'pglz');
      await sql(
        server.url(),
        'CREATE DATABASE chosen',
        'ALTER DATABASE chosen SET default_toast_compression = pglz',
      );
      assert.equal((await methodOn(server.url('chosen'))).setting, 'pglz');
    });

    it('is reached with or without TLS as sslmode says, although its certificate is self-signed', async () => {
      for (const [mode, expected] of Object.entries({
        disable: false,
        allow: false,
        prefer: true,
        require: true,
        'no-verify': true,
      })) {
        assert.equal(await isEncrypted(`${server.url()}?sslmode=${mode}`), expected, mode);
      }
      assert.equal(await isEncrypted(server.url()), false);
      assert.equal(await isEncrypted(server.url('postgres', 'tls_only:12#a?b')), true);
      assert.equal(await isEncrypted(`${standby.url()}?sslmode=prefer`), false);
      await refused(`${standby.url()}?sslmode=require`, /does not support SSL/);
    });

    it('has its certificate verified by the modes that ask for it', async () => {
      for (const query of [
        'sslmode=verify-full',
        'sslmode=verify-ca',
        'ssl=true',
        'sslmode=required',
        'sslrootcert=system',
      ]) {
        await refused(`${server.url()}?${query}`, /self-signed certificate/);
      }
      await refused(
        `${server.url()}?sslmode=require&sslrootcert=${server.file('by_cert.crt')}`,
        /certificate/,
      );
      await refused(`${server.url()}?sslmode=verify-full&${root()}`, /does not match/);
      assert.equal(await isEncrypted(`${server.url()}?sslmode=verify-ca&${root()}`), true);
      const named = `${server.url()}?sslmode=verify-full&${root()}&hostaddr=127.0.0.1`;
      assert.equal(await isEncrypted(`${named}&host=localhost`), true);
      await refused(`${named}&host=another.invalid`, /does not match/);
    });

    it('is logged as not verified under sslmode=require', async () => {
      const log = collectingLog();
      await connect(`${server.url()}?sslmode=require`, log);
      assert.match(log.lines.join(), /warn database\.tls .*does not verify/);
    });

    it('takes a client certificate, an encoded password, channel binding and a Unix socket', async () => {
      const files = `sslcert=${server.file('by_cert.crt')}&sslkey=${server.file('by_cert.key')}`;
      assert.equal(await isEncrypted(`${server.url('postgres', 'by_cert')}?sslmode=require&${files}`), true);
      const app = server.url('postgres', `app:${encodeURIComponent('p#s?w@r:d/%')}`);
      assert.equal(await isEncrypted(`${app}?sslmode=require&channel_binding=require`), true);
      assert.equal(
        await isEncrypted(`postgres://postgres@/postgres?host=${server.directory}&port=${server.port}`),
        false,
      );
    });

    it('is refused under channel_binding=require if the login is not bound to TLS', async () => {
      const app = server.url('postgres', `app:${encodeURIComponent('p#s?w@r:d/%')}`);
      await refused(
        `${server.url()}?sslmode=require&channel_binding=require`,
        /accepted the login without it/,
      );
      await refused(`${app}?sslmode=disable&channel_binding=require`, /has no TLS/);
      assert.equal(await isEncrypted(`${app}?channel_binding=require`), true);
      assert.equal(await isEncrypted(`${server.url()}?sslmode=require&channel_binding=prefer`), true);
    });

    it('is quoted when it refuses a password or a database', async () => {
      await refused(
        server.url('postgres', 'app:wrong'),
        /password authentication failed for user "app" \(28P01\)$/,
      );
      await refused(server.url('postgres', 'app'), /asks for a password/);
      await refused(server.url('absent'), /database "absent" does not exist/);
    });

    it('is found in a list of hosts by target_session_attrs', async () => {
      const ports = [await freePort(), standby.port, server.port];
      const list = `postgres://postgres@${ports.map((port) => `127.0.0.1:${port}`).join()}/postgres`;
      assert.equal((await connect(list))?.port, server.port);
      const wanted = {
        'read-write': server,
        primary: server,
        'read-only': standby,
        standby,
        'prefer-standby': standby,
      };
      for (const [attributes, { port }] of Object.entries(wanted)) {
        assert.equal((await connect(`${list}?target_session_attrs=${attributes}`))?.port, port, attributes);
      }
      await refused(`${standby.url()}?target_session_attrs=read-write`, /read-only/);
      for (const ignored of ['read-only', 'master'])
        assert.equal((await connect(`${server.url()}?target_session_attrs=${ignored}`))?.port, server.port);
      await assert.rejects(connect(`${list}?target_session_attrs=master`), /none of any/);
    });

    it('is used with the database of dbname, and refused if the tables are in that of the path', async () => {
      await refused(`${server.url()}?dbname=other`, /remove dbname/);
      assert.equal((await connect(`${server.url('absent')}?dbname=other`))?.database, 'other');
    });

    it('makes an engine on its standby not ready', async () => {
      await withEngine(standby.url(), async (engine, lines) => {
        const { status, body } = await engine.get('/sutra/health/ready');
        assert.equal(status, 503);
        assert.match(body.detail, /read-only/);
        assert.match(lines.join(), /warn database\.read-only/);
      });
    });

    it('is replaced by its standby, which finishes the order that was begun', async () => {
      const url = `postgres://postgres@127.0.0.1:${server.port},127.0.0.1:${standby.port}/postgres`;
      await withEngine(`${url}?target_session_attrs=read-write`, async (engine) => {
        const instanceId = await beginOrder(engine);
        const isReady = async () => (await engine.get('/sutra/health/ready')).status === 200;
        // A clean stop sends the standby all of the log.
        await server.stop();
        assert.equal(await isReady(), false);
        await sql(standby.url(), 'SELECT pg_promote()');
        await eventually(isReady);
        assert.equal(await finishOrder(engine), instanceId);
      });
    });
  });
}
