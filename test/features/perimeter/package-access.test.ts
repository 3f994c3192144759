import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { packageAccess } from '../../../config/package-access.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from './packages.ts';

const shop = { tenant: 't', module: 'shop' };
const KEY = 'the-admin-key-of-this-test-0123456789';

function accessOf(env, folder = import.meta.dirname) {
  const { settings, secrets } = loadSettings({ env, cwd: folder, secretsDir: folder });
  return packageAccess(settings, secrets);
}

/** For a replica that stops before the next one starts. */
function keptOpen(database) {
  return new Proxy(database, {
    get: (target, key) =>
      key === 'close'
        ? async () => {}
        : key === 'knex'
          ? target.knex
          : (target[key]?.bind?.(target) ?? target[key]),
  });
}

function newFolder(t) {
  const folder = mkdtempSync(join(tmpdir(), 'sutra-secrets-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe('the secrets of a package', () => {
  it("are never the engine's own, under any name", (t) => {
    const folder = newFolder(t);
    writeFileSync(join(folder, 'admin'), `${KEY}\n`);
    writeFileSync(join(folder, 'tls.key'), 'the private key\nof the server\n');
    symlinkSync('admin', join(folder, 'link'));
    const env = {
      ...{
        COPY: KEY,
        HEADER: `Bearer ${KEY}`,
        PART: KEY.slice(4),
        DB: 'p@ss',
        URL: 'postgresql://me:p%40ss@other/x',
      },
      ...{ PGPASSWORD: 'pg', HTTPS_PROXY: 'http://user:secret@proxy.example' },
    };
    const access = accessOf(
      {
        ...env,
        OWN: 'p@ss-is-a-part',
        SUTRA_SECRETS_ALLOW: '*',
        SUTRA_ADMIN_API_KEY: 'secret:admin',
        SUTRA_DATASOURCE_URL: 'postgres://me:p%40ss@db.example/x',
        SUTRA_HTTP_TLS_CERT_FILE: 'tls.crt',
        SUTRA_HTTP_TLS_KEY_FILE: 'tls.key',
      },
      folder,
    );
    for (const reference of [
      'secret:admin',
      'secret:link',
      'secret:tls.key',
      ...Object.keys(env).map((name) => `env:${name}`),
    ])
      assert.match(access.secret(shop, reference).message, /engine's own secrets/, reference);
    writeFileSync(join(folder, 'admin'), 'the key of the next start');
    for (const reference of ['secret:link', 'env:COPY'])
      assert.equal(access.secret(shop, reference).isForbidden, true);
    assert.deepEqual(access.secret(shop, 'env:OWN'), { ok: true, secret: 'p@ss-is-a-part' });
  });

  it("may be the engine's own in a deployed channel that only receives", async (t) => {
    const database = await anyDatabase()[0].open();
    const auth = "auth: { kind: bearer, reference: 'env:KEY' }";
    const files = flowPackage([`name: in, transport: http, bind: 'POST /in', ${auth}`], {
      all: 'steps: [{ start: in }]',
    });
    const earlier = await TestEngine.start({ database: keptOpen(database), env: { KEY } });
    await earlier.deploy(files);
    await earlier.stop();
    const engine = await TestEngine.start({ database, env: { KEY, PGPASSWORD: KEY } });
    t.after(() => engine.stop());
    assert.equal((await engine.post('/in', {}, { authorization: 'Bearer guess' })).status, 401);
    assert.equal((await engine.post('/in', {}, { authorization: `Bearer ${KEY}` })).status, 200);
    await assert.rejects(engine.deploy(files), /own secrets/);
  });

  it('are those that the list gives to its tenant and module', (t) => {
    const folder = newFolder(t);
    writeFileSync(
      join(folder, 'sutra.yaml'),
      'sutra.secrets.allow:\n  - env:A\n  - t=env:T_*\n  - t/other=env:B\nsutra.outbound.allow: []',
    );
    const access = accessOf({ A: 'a', AB: 'ab', T_1: 't', B: 'b' }, folder);
    const allowed = (owner) =>
      ['A', 'AB', 'T_1', 'B'].filter((name) => access.secret(owner, `env:${name}`).ok);
    assert.deepEqual(allowed(shop), ['A', 'T_1']);
    assert.deepEqual(allowed({ tenant: 't', module: 'other' }), ['A', 'T_1', 'B']);
    assert.deepEqual(allowed({ tenant: 'u', module: 'other' }), ['A']);
    assert.match(access.destinationRefusal(shop, new URL('https://a.example')), /sutra.outbound.allow/);
  });

  it('and its destinations are none unless listed when authentication is required', () => {
    const env = { SUTRA_ADMIN_API_KEY: 'env:KEY', KEY, A: 'a' };
    const outcome = (access) => [
      access.secret(shop, 'env:A').ok,
      access.destinationRefusal(shop, new URL('https://a.example')) === null,
    ];
    assert.deepEqual(outcome(accessOf(env)), [true, true]);
    assert.deepEqual(outcome(accessOf({ ...env, SUTRA_AUTH_MODE: 'required' })), [false, false]);
  });
});

describe('the destinations of a package', () => {
  // Only compared; nothing is sent to them.
  for (const [pattern, allowed, refused] of [
    [
      'https://a.example',
      'https://A.example:443/x?y',
      'http://a.example https://a.example:8443 https://a.example.org https://xa.example https://a.example@b.example',
    ],
    ['a.example', 'http://a.example:81 amqp://A.example/v', 'https://b.a.example'],
    ['*.a.example:443', 'https://b.c.a.example', 'https://a.example https://ba.example http://b.a.example'],
    [
      'http://127.0.0.1:*',
      'http://127.0.0.1:9 http://0x7f.1',
      'http://127.0.0.2 http://localhost https://127.0.0.1',
    ],
    ['192.0.2.0/24', 'http://192.0.2.9:1', 'http://192.0.3.1 http://192.0.2.9.example'],
    ['[::1]:80', 'http://[0::1]', 'http://[::2]'],
    [
      'https://a.example/v1/',
      'https://a.example/v1 https://a.example/v1/a%2Fb',
      'https://a.example/v10 https://a.example/v1/%2e%2e/x https://a.example/v1/..%2Fx https://a.example/v1/..;/x',
    ],
    ['amqps://a.example', 'amqps://a.example:5671', 'amqp://a.example:5671'],
    ['file:///spool/in', 'file:///spool/in/a', 'file:///spool/in/../out file:///spool/inner'],
    ['*', 'https://a.example', 'file:///spool'],
  ]) {
    it(`match ${pattern}`, () => {
      const access = accessOf({ SUTRA_OUTBOUND_ALLOW: pattern });
      const urls = `${allowed} ${refused}`.split(' ');
      assert.deepEqual(
        urls.filter((url) => access.destinationRefusal(shop, new URL(url)) === null),
        allowed.split(' '),
      );
    });
  }

  it('are refused as a setting when they are no pattern', () => {
    for (const wrong of [
      'a.example,',
      'https://u:p@a.example',
      'a*.example',
      'a.example:99999',
      '10.0.0.0/33',
      'https://a.example/*',
    ])
      assert.throws(() => accessOf({ SUTRA_OUTBOUND_ALLOW: wrong }), /wrong entry at position/, wrong);
  });

  it('are checked at deployment, and again at each send', async (t) => {
    const seen = [];
    const peer = createServer((request, response) => {
      seen.push(`${request.url} ${request.headers.authorization}`);
      response.writeHead(request.url === '/moved' ? 307 : 204, { location: '/secret' }).end();
    });
    await new Promise((resolve) => peer.listen(0, '127.0.0.1', resolve));
    t.after(() => peer.close().closeAllConnections());
    const url = `http://127.0.0.1:${peer.address().port}`;
    const names = ['open', 'secret', 'moved', 'keyed'];
    const files = flowPackage(
      names.map(
        (name) =>
          `name: ${name}, transport: http, bind: '${url}/${name}'${name === 'keyed' ? ", auth: { kind: bearer, reference: 'env:TOKEN' }" : ''}`,
      ),
      { all: `steps: [${names.map((name) => `{ send: ${name} }`).join()}]` },
    );
    const database = await anyDatabase()[0].open();
    // Two replicas with different settings. The first stops before the second sends.
    const lenient = await TestEngine.start({ database: keptOpen(database), env: { TOKEN: 'token' } });
    await lenient.deploy(files);
    await lenient.stop();
    const env = {
      TOKEN: 'token',
      SUTRA_SECRETS_ALLOW: 'none',
      SUTRA_OUTBOUND_ALLOW: `${url}/open, ${url}/moved, ${url}/keyed`,
    };
    const engine = await TestEngine.start({ database, env });
    t.after(() => engine.stop());
    const { status, body } = await engine.post('/admin/deployments', {
      files: Object.entries(files).map(([path, text]) => ({ path, text })),
    });
    assert.deepEqual(
      [status, ...body.attributes.findings.map(({ code }) => code)],
      [422, 'SUTRA.DEPLOYMENT.DESTINATION_FORBIDDEN', 'SUTRA.DEPLOYMENT.SECRET_FORBIDDEN'],
    );
    await engine.post('/sutra/processes/all/start', {});
    const left = await eventually(async () => {
      const { deliveries } = (await engine.get('/sutra/deliveries')).body;
      return deliveries.length === 3 && deliveries.every(({ state }) => state === 'poisoned') && deliveries;
    });
    assert.deepEqual(left.map(({ channel }) => channel).sort(), ['keyed', 'moved', 'secret']);
    assert.deepEqual(seen.sort(), ['/moved undefined', '/open undefined']);
  });
});
