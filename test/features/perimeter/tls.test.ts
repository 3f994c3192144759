import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { loadSettings } from '../../../config/load.ts';
import { createHttpServer } from '../../../server/create-http-server.ts';
import { testDeps } from '../../server/fixture.ts';
import { certificate } from '../../support/certificates.ts';
import { sutra } from '../../support/command.ts';
import { collectingLog } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const authority = certificate('authority');
const folder = mkdtempSync(join(tmpdir(), 'sutra-tls-'));
after(() => rmSync(folder, { recursive: true }));

function write(files) {
  for (const name of ['cert', 'key', 'ca']) if (name in files) writeFileSync(join(folder, name), files[name]);
}

function serverWith(files) {
  write(files);
  const env = {
    SUTRA_HTTP_PORT: '0',
    SUTRA_HTTP_TLS_CERT_FILE: 'cert',
    SUTRA_HTTP_TLS_KEY_FILE: 'key',
    ...('ca' in files ? { SUTRA_HTTP_TLS_CLIENT_CA_FILE: 'ca' } : {}),
  };
  const log = collectingLog();
  return {
    log,
    server: createHttpServer(testDeps({ log, settings: loadSettings({ env, cwd: folder }).settings })),
  };
}

function probe(port, client = {}) {
  return new Promise((resolve, reject) => {
    const options = {
      host: '127.0.0.1',
      port,
      path: '/sutra/health/live',
      agent: false,
      ca: authority.cert,
      ...client,
    };
    get(options, (response) => {
      const { statusCode: status, headers, socket } = response.resume();
      resolve({ status, headers, name: socket.getPeerCertificate().subject.CN });
    }).on('error', reject);
  });
}

const logged = (log, pattern) =>
  eventually(
    () => log.lines.some((line) => pattern.test(line)),
    () => log.lines.join('\n'),
  );

describe('TLS', () => {
  it('serves HTTPS only, and closes while a handshake is open', async (t) => {
    const { server } = serverWith(certificate('first', authority));
    t.after(() => server.close());
    const port = await server.start();
    const silent = connect(port, '127.0.0.1').on('error', () => {});
    const { status, headers } = await probe(port);
    assert.deepEqual([status, headers['strict-transport-security']], [200, 'max-age=31536000']);
    await assert.rejects(fetch(`http://127.0.0.1:${port}/sutra/health/live`));
    await Promise.all([server.close(), new Promise((resolve) => silent.once('close', resolve))]);
  });

  it('keeps its certificate while the new files are bad, and takes good ones without a restart', async (t) => {
    const { server, log } = serverWith(certificate('first', authority));
    t.after(() => server.close());
    const port = await server.start();
    const second = certificate('second', authority);
    for (const [files, reason] of [
      [{ cert: second.cert }, /tls-reload-failed.*do not belong together/],
      [certificate('expired', authority, -1), /tls-reload-failed.*valid only from/],
    ]) {
      write(files);
      await logged(log, reason);
      assert.equal((await probe(port)).name, 'first');
    }
    write(second);
    await logged(log, /tls-reloaded/);
    assert.equal((await probe(port)).name, 'second');
    assert.ok(!log.lines.join().includes('PRIVATE KEY'));
  });

  it('admits only clients of the authorities that are in the file now', async (t) => {
    const [old, next] = [certificate('old'), certificate('next')];
    const { server, log } = serverWith({ ...certificate('server', authority), ca: old.cert });
    t.after(() => server.close());
    const port = await server.start();
    assert.equal((await probe(port, certificate('client', old))).status, 200);
    for (const client of [{}, certificate('client', next), certificate('client', old, -1)])
      await assert.rejects(probe(port, client));
    const { cert, key } = certificate('operator', old);
    const env = { ENGINE_URL: `https://127.0.0.1:${port}` };
    for (const [name, pem] of Object.entries({
      ENGINE_TLS_CERT_FILE: cert,
      ENGINE_TLS_KEY_FILE: key,
      NODE_EXTRA_CA_CERTS: authority.cert,
    }))
      writeFileSync((env[name] = join(folder, name)), pem);
    assert.match(
      (await sutra(['incident', 'list'], env)).stderr,
      /SUTRA\.INTERNAL/,
      'the answer of a server without a database',
    );
    write({ ca: next.cert });
    await logged(log, /tls-reloaded/);
    assert.equal((await probe(port, certificate('client', next))).status, 200);
    await assert.rejects(probe(port, certificate('client', old)));
  });

  it('takes a bundle of authorities as tools write it, and names one whose issuer is missing', async (t) => {
    const root = certificate('root');
    const [issuing, stray] = [
      certificate('issuing', root, 2, true),
      certificate('stray', authority, 2, true),
    ];
    const ca = `\ufeff# Authorities\n${issuing.cert}subject=CN=root\n${root.cert}\n${stray.cert}`.replaceAll(
      '\n',
      '\r\n',
    );
    const { server, log } = serverWith({ ...certificate('server', authority), ca });
    t.after(() => server.close());
    assert.equal((await probe(await server.start(), certificate('client', issuing))).status, 200);
    assert.match(log.lines.join(), /tls-issuer-missing.*CN=stray.*CN=authority/);
  });

  it('does not start with files that it cannot use', () => {
    const good = certificate('server', authority);
    for (const [files, message] of [
      [{ cert: '' }, /cert has no certificate/],
      [{ cert: good.cert + authority.cert.slice(0, 200) }, /cert has a damaged certificate/],
      [{ key: 'text' }, /key is not the unencrypted PEM key/],
      [{ ca: 'text' }, /ca has no certificate/],
      [
        { ca: certificate('issuing', authority, 2, true).cert },
        /client-ca-file .* no root .*"CN=issuing" was issued by "CN=authority"/,
      ],
    ])
      assert.throws(() => serverWith(Object.assign({}, good, files)), {
        code: 'SUTRA.HTTP.TLS_INVALID',
        message,
      });
    assert.throws(
      () => loadSettings({ env: { SUTRA_HTTP_TLS_CLIENT_CA_FILE: 'ca' }, cwd: folder }),
      /client-ca-file is set.*cert-file/,
    );
  });
});
