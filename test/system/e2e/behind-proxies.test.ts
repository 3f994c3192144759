/** The command line and deliveries through a forward proxy, to an engine behind a reverse proxy. All of them are on loopback. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { projectDir, sutra } from '../../support/command.ts';
import { anyDatabase, type TestDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, flows, packageFiles, start } from '../../support/packages.ts';

const [certFile, keyFile] = ['crt', 'key'].map((ending) =>
  join(projectDir, `test/fixtures/tls/engine.test.${ending}`),
);
const PROXY_LOGIN = `Basic ${Buffer.from('user:p@ss').toString('base64')}`;
const portOf = (server: Server): number => (server.address() as AddressInfo).port;

for (const target of anyDatabase()) {
  describe(`behind proxies, on ${target.name}`, () => {
    let store: TestDatabase;
    let engine: TestEngine;
    let env: Record<string, string>;
    const seen: string[] = [];
    const folder = mkdtempSync(join(tmpdir(), 'sutra-proxied-'));
    const reverse = createTlsServer(
      { cert: readFileSync(certFile), key: readFileSync(keyFile) },
      (from, to) => {
        if (from.headers.authorization !== 'Basic gate' || !from.url.startsWith('/wf/'))
          return void to.writeHead(403).end();
        const options = { method: from.method, headers: from.headers, agent: false };
        from.pipe(
          request(engine.url + from.url.slice(3), options, (answer) =>
            answer.pipe(to.writeHead(answer.statusCode, answer.headers)),
          ),
        );
      },
    );
    const forward = createServer((from, to) => {
      seen.push(`${from.method} ${from.url} ${from.headers.host} ${from.headers['proxy-authorization']}`);
      to.writeHead(200, { 'content-type': 'application/json' }).end('{}');
    }).on('connect', (from, socket) => {
      seen.push(`CONNECT ${from.url}`);
      if (from.headers['proxy-authorization'] !== PROXY_LOGIN)
        return void socket.end('HTTP/1.1 407 No\r\n\r\n');
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      const inner = connect(portOf(reverse), '127.0.0.1').on('error', () => socket.destroy());
      socket
        .on('error', () => inner.destroy())
        .pipe(inner)
        .pipe(socket);
    });
    before(async () => {
      await Promise.all([reverse, forward].map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
      const proxy = `http://user:p%40ss@127.0.0.1:${portOf(forward)}`;
      const key = 'k'.repeat(32);
      store = await target.create();
      const settings = {
        SUTRA_ADMIN_OPEN: 'false',
        SUTRA_ADMIN_API_KEY: 'env:KEY',
        KEY: key,
        HTTP_PROXY: proxy,
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
      };
      engine = await TestEngine.start({ database: await store.open(), env: settings });
      env = {
        HTTPS_PROXY: proxy,
        NODE_EXTRA_CA_CERTS: certFile,
        ENGINE_URL: 'https://engine.test/wf/',
        ADMIN_API_KEY: key,
        GATE: 'gate',
      };
    });
    after(async () => {
      await engine.stop();
      await store.drop();
      for (const server of [reverse, forward]) server.close().closeAllConnections();
      rmSync(folder, { recursive: true });
    });
    const run = (args: string[], more = {}) =>
      sutra([...args, '--header', 'Authorization: Basic env:GATE'], { ...env, ...more });

    it("deploy uses the variable, the prefix, the header and the key, and shows the engine's warnings", async () => {
      cpSync(join(projectDir, 'examples/order-scoring'), folder, { recursive: true });
      writeFileSync(join(folder, 'bpmn/notes.txt'), 'not a model');
      const { code, stdout, stderr } = await run(['deploy', folder]);
      assert.equal(code, 0, stderr);
      assert.match(stdout, /^deployed dep-\w+\n$/);
      assert.match(stderr, /notes\.txt.*warning/);
      assert.deepEqual(seen.splice(0), ['CONNECT engine.test:443']);
    });

    it('an operator command takes the same way', async () => {
      const { code, stdout, stderr } = await run(['dead-letter', 'list', '--json']);
      assert.equal(code, 0, stderr);
      assert.deepEqual(JSON.parse(stdout).deadLetters, []);
    });

    it('a path that names no proxy, and variables of other programs, do no harm', async () => {
      const foreign = {
        ADMIN_API_KEY: env['ADMIN_API_KEY'],
        ENGINE_API_KEY: 'other',
        ENGINE_CLIENT_ID: 'other',
      };
      for (const path of ['/engine-rest', '/v2/', '/sutra/health']) {
        const { code, stderr } = await sutra(['dead-letter', 'list'], {
          ...foreign,
          ENGINE_URL: engine.url + path,
        });
        assert.equal(code, 0, stderr);
      }
    });

    it('the certificate is checked inside the tunnel, and a refusal of the proxy is named', async () => {
      const untrusted = await run(['incident', 'list'], { NODE_EXTRA_CA_CERTS: '' });
      assert.match(untrusted.stderr, /DEPTH_ZERO_SELF_SIGNED_CERT/);
      const refused = await run(['incident', 'list'], { HTTPS_PROXY: `127.0.0.1:${portOf(forward)}` });
      assert.match(refused.stderr, /PROXY_ANSWERED_407/);
      assert.deepEqual([untrusted.code, refused.code], [3, 3]);
    });

    it("a delivery goes through the engine's proxy", async () => {
      const files = packageFiles({
        channels:
          "  - { name: asks, transport: http, bind: 'POST /channels/asks' }\n  - { name: bank, transport: http, bind: 'http://bank.test/pay?a=1' }",
        processes: {
          ask: `${start('asks')}${call('pay', 'bank')}<endEvent id="end"/>${flows('start -> pay', 'pay -> end')}`,
        },
      });
      const body = { files: Object.entries(files).map(([path, text]) => ({ path, text })) };
      assert.equal(
        (await engine.post('/admin/deployments', body, { 'x-api-key': env['ADMIN_API_KEY'] })).status,
        201,
      );
      seen.length = 0;
      const { instanceId } = (await engine.post('/channels/asks', {})).body;
      await eventually(async () => (await engine.instance(instanceId)).status === 'completed');
      assert.deepEqual(seen, [`POST http://bank.test/pay?a=1 bank.test ${PROXY_LOGIN}`]);
    });
  });
}
