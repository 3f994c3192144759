/** The database's password changes under a running engine, on a server that checks it. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { packageAccess } from '../../../config/package-access.ts';
import { startEngine } from '../../../server/engine.ts';
import { collectingLog } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { hasServerPrograms, OwnPostgres, sql } from '../../support/own-servers.ts';

const secretsDir = mkdtempSync(join(tmpdir(), 'sutra-secrets-'));
after(() => rmSync(secretsDir, { recursive: true }));
const store = (name, secret) => writeFileSync(join(secretsDir, name), `${secret}\n`);
const load = (env) => loadSettings({ env: { SUTRA_HTTP_PORT: '0', ...env }, cwd: secretsDir, secretsDir });

describe("the secrets of the engine's database", () => {
  it('are shown as references, and no package may use them or a copy of them', () => {
    store('url', 'postgres://sutra:in-the-url@db/sutra');
    store('password', 'on-its-own');
    const env = {
      SUTRA_DATASOURCE_URL: 'secret:url',
      SUTRA_DATASOURCE_PASSWORD: 'secret:password',
      A: 'in-the-url',
      B: 'on-its-own',
      C: 'other',
    };
    const { settings, secrets, entries } = load(env);
    assert.doesNotMatch(JSON.stringify([settings, entries]), /in-the-url|on-its-own/);
    const mayUse = (reference) =>
      packageAccess(settings, secrets).secret({ tenant: 't', module: 'm' }, reference).ok;
    assert.deepEqual(['secret:url', 'secret:password', 'env:A', 'env:B', 'env:C'].filter(mayUse), ['env:C']);
  });

  it('stop the start with the cause if they are missing, or if there is no server to use them with', async () => {
    const start = (env) => startEngine({ ...load(env), log: collectingLog() });
    await assert.rejects(
      start({ SUTRA_DATASOURCE_URL: 'secret:none' }),
      /sutra\.datasource\.url: .*none cannot be read/,
    );
    await assert.rejects(
      start({ SUTRA_DATASOURCE_PASSWORD: 'secret:none' }),
      /password is set, but sutra\.datasource\.url is not/,
    );
  });
});

if (hasServerPrograms) {
  describe('a password that rotates', () => {
    let server;
    before(async () => {
      server = await OwnPostgres.start();
      await sql(
        server.url(),
        'CREATE ROLE one LOGIN',
        'CREATE ROLE two LOGIN IN ROLE one',
        'CREATE DATABASE shop OWNER one',
      );
    });
    after(() => server.stop());

    const setPassword = (role, password) => sql(server.url(), `ALTER ROLE ${role} PASSWORD '${password}'`);
    const dropSessions = () =>
      sql(server.url(), "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'shop'");

    async function start(t, env, more = {}) {
      const log = collectingLog();
      const engine = await startEngine({ ...load(env), log, ...more });
      t.after(() => engine.stop());
      const status = async () => (await fetch(`${engine.url}/sutra/instances`)).status;
      const works = () => eventually(async () => (await status()) === 200);
      // A connection that is being opened can outlast the first attempt.
      const loseConnections = () =>
        eventually(async () => (await dropSessions()) && (await status()) === 503);
      const enqueue = async () => {
        const body = JSON.stringify({ channel: 'mail', input: {} });
        const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
        return (await fetch(`${engine.url}/sutra/jobs`, request)).status;
      };
      const takesJobs = async () =>
        (await Promise.all([1, 2, 3, 4].map(enqueue))).every((each) => each === 201);
      return { works, takesJobs, loseConnections, log };
    }

    it('is read from its secret for each new connection', async (t) => {
      await setPassword('one', 'first-password');
      store('password', 'first-password');
      const { works, loseConnections, log } = await start(t, {
        SUTRA_DATASOURCE_URL: server.url('shop', 'one:stale'),
        SUTRA_DATASOURCE_PASSWORD: 'secret:password',
      });
      await setPassword('one', 'second-password');
      await loseConnections();
      store('password', 'second-password');
      await works();
      assert.doesNotMatch(log.lines.join(), /first-password|second-password/);
    });

    it('may come with another user in the URL, and the engine says what else it does not follow', async (t) => {
      await setPassword('one', 'a');
      store('url', server.url('shop', 'one:a'));
      const { works, loseConnections, log } = await start(t, { SUTRA_DATASOURCE_URL: 'secret:url' });
      await setPassword('one', 'revoked');
      await setPassword('two', 'b');
      await loseConnections();
      store('url', server.url('elsewhere', 'two:b'));
      await works();
      assert.equal(log.lines.filter((line) => line.startsWith('warn database.url-changed')).length, 1);
    });

    it("may come from a program's function, whose failure passes", async (t) => {
      await setPassword('one', 'token-1');
      let give = () => 'token-1';
      const { works, loseConnections, log } = await start(
        t,
        { SUTRA_DATASOURCE_URL: server.url('shop', 'one') },
        { databasePassword: async () => give() },
      );
      give = () => Promise.reject(new Error('the vault is sealed'));
      await loseConnections();
      await eventually(() => log.lines.join().includes('databasePassword failed: the vault is sealed'));
      await setPassword('two', 'token-2');
      give = () => ({ user: 'two', password: 'token-2' });
      await works();
    });

    const createLease = (role) => sql(server.url(), `CREATE ROLE ${role} LOGIN PASSWORD 'x' IN ROLE one`);

    it('retires the connections of a replaced user without a failed request, once the new one can log in', async (t) => {
      await createLease('lease_1');
      store('url', server.url('shop', 'lease_1:x'));
      const env = { SUTRA_DATASOURCE_URL: 'secret:url', SUTRA_DATASOURCE_POOL_MAX: '2' };
      const { takesJobs, log } = await start(t, env);
      const worksUntil = (isOver) =>
        eventually(async () => {
          assert.ok(await takesJobs());
          return isOver();
        });
      const oldSessions = () => sql(server.url(), "SELECT FROM pg_stat_activity WHERE usename = 'lease_1'");
      await worksUntil(async () => (await oldSessions()).length === 3);
      store('url', server.url('shop', 'lease_2:x'));
      await worksUntil(() => log.lines.join().includes('database.user-refused'));
      await createLease('lease_2');
      await worksUntil(async () => (await oldSessions()).length === 0);
      await sql(server.url(), 'DROP ROLE lease_1');
      assert.ok(await takesJobs());
      assert.match(log.lines.join(), /database.user-changed {"user":"lease_2"/);
    });

    it("recovers when a user is dropped that a program's function has given", async (t) => {
      await createLease('lease_3');
      await createLease('lease_4');
      let user = 'lease_3';
      const env = { SUTRA_DATASOURCE_URL: server.url('shop', 'one'), SUTRA_DATASOURCE_POOL_MAX: '2' };
      const { takesJobs } = await start(t, env, { databasePassword: () => ({ user, password: 'x' }) });
      assert.ok(await takesJobs());
      user = 'lease_4';
      await sql(server.url(), 'DROP ROLE lease_3');
      await eventually(takesJobs);
    });

    it('stops the start if the function gives nothing, or takes too long', async (t) => {
      const env = { SUTRA_DATASOURCE_URL: `${server.url('shop', 'one')}?connect_timeout=1` };
      await assert.rejects(
        start(t, env, { databasePassword: () => undefined }),
        /databasePassword must return a string/,
      );
      await assert.rejects(
        start(t, env, { databasePassword: () => new Promise(() => {}) }),
        /did not answer within 1000 ms/,
      );
    });
  });
}
