import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Client, Worker } from '../../../worker/index.ts';
import { certificate } from '../../support/certificates.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const authority = certificate('authority');
const { cert, key } = certificate('worker', authority);
const tls = { cert, key: Buffer.from(key), ca: authority.cert };

for (const target of anyDatabase()) {
  describe(`the SDK with a client certificate on ${target.name}`, () => {
    const folder = mkdtempSync(join(tmpdir(), 'sutra-tls-'));
    let engine, baseUrl;
    before(async () => {
      const server = certificate('server', authority);
      const env = {};
      for (const [name, pem] of Object.entries({
        CERT: server.cert,
        KEY: server.key,
        CLIENT_CA: authority.cert,
      }))
        writeFileSync((env[`SUTRA_HTTP_TLS_${name}_FILE`] = join(folder, name)), pem);
      engine = await TestEngine.start({ database: await target.open(), env });
      baseUrl = engine.engine.url;
    });
    after(async () => {
      await engine.stop();
      rmSync(folder, { recursive: true });
    });

    for (const transport of ['poll', 'stream']) {
      it(`does a job by ${transport}`, async () => {
        const client = new Client({ baseUrl, tls, transport: 'auto' });
        const job = await client.enqueue(transport, { n: 21 });
        const worker = new Worker({
          baseUrl,
          tls,
          transport,
          channels: { [transport]: (task) => task.body.n * 2 },
        });
        await worker.start();
        assert.equal(await client.waitForResult(job).finally(() => worker.stop()), 42);
      });
    }

    it('does not get in without one', async () => {
      const client = new Client({ baseUrl, tls: { ca: authority.cert }, retryFor: 'PT0S' });
      await assert.rejects(client.enqueue('poll', {}), { name: 'CallError' });
    });
  });
}

it('refuses TLS options that cannot work', () => {
  for (const [options, message] of [
    [{ tls: { cert } }, /tls needs cert and key together/],
    [{ tls: { cert, key: authority.key } }, /tls must have a certificate and its key/],
    [{ tls: { ca: '/etc/ca.crt' } }, /not its name/],
    [{ tls: { ...tls, rejectUnauthorized: false } }, /tls.rejectUnauthorized is no option/],
    [{ tls, fetch }, /no effect together with fetch/],
    [{ tls, baseUrl: 'http://127.0.0.1:1' }, /begins with https/],
  ])
    assert.throws(() => new Client(Object.assign({ baseUrl: 'https://127.0.0.1:1' }, options)), message);
});
