/** Clients and engine share one event loop here, so the number of round trips shows who was served first. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { WebSocket } from 'ws';
import { certificate } from '../../../support/certificates.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';
import { simpleOrder } from '../../../support/packages.ts';

/** Some systems queue no more than 128 connections. */
const BURST = 120;
const PROBE = 'GET /sutra/health/live HTTP/1.1\r\nHost: localhost\r\n\r\n';
const authority = certificate('authority');

const postOf = (path, body) =>
  `POST ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n` +
  `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

const openTcp = (url) => connect(Number(new URL(url).port), '127.0.0.1');
const open = (url) =>
  url.startsWith('https')
    ? connectTls(Number(new URL(url).port), '127.0.0.1', { ca: authority.cert })
    : openTcp(url);

function post(url, path, body) {
  const socket = open(url);
  socket.write(postOf(path, JSON.stringify(body)));
  return text(socket);
}

/** Each of these makes one round trip after the other until the test ends, and returns a function that counts them. */
const busyClients = {
  'a kept connection': (t, url) => {
    let count = 0;
    const socket = open(url).on('data', () => {
      count += 1;
      socket.write(PROBE);
    });
    t.after(() => socket.destroy());
    socket.write(PROBE);
    return () => count;
  },
  'a stream': (t, url) => {
    let count = 0;
    const stream = new WebSocket(`${url.replace('http', 'ws')}/sutra/streams`, { ca: authority.cert });
    t.after(() => stream.terminate());
    const registration = JSON.stringify({ workerId: 'busy', channels: ['work'], slots: 1 });
    stream.once('open', () => stream.send(`{"type":"register","version":1}\n${registration}`));
    stream.once('message', () => stream.ping());
    stream.on('pong', () => {
      count += 1;
      stream.ping();
    });
    return () => count;
  },
};

function makesRoundTrips(roundTrips) {
  const earlier = roundTrips();
  return eventually(() => roundTrips() >= earlier + 3);
}

const [target] = anyDatabase();

for (const scheme of ['http', 'https']) {
  describe(`a burst of connections over ${scheme}`, () => {
    let engine, database, folder;
    before(async () => {
      folder = mkdtempSync(join(tmpdir(), 'sutra-burst-'));
      const { cert, key } = certificate('127.0.0.1', authority);
      const tls = {
        SUTRA_HTTP_TLS_CERT_FILE: join(folder, 'cert'),
        SUTRA_HTTP_TLS_KEY_FILE: join(folder, 'key'),
      };
      writeFileSync(tls.SUTRA_HTTP_TLS_CERT_FILE, cert);
      writeFileSync(tls.SUTRA_HTTP_TLS_KEY_FILE, key);
      database = await target.open();
      engine = await TestEngine.start({
        database,
        env: { SUTRA_INTAKE_MAX_WAIT: 'PT1M', ...(scheme === 'https' && tls) },
      });
      const files = Object.entries(simpleOrder()).map(([path, content]) => ({ path, text: content }));
      assert.match(await post(engine.url, '/admin/deployments', { files }), /^HTTP\/1.1 201/);
    });
    after(async () => {
      await engine.stop();
      rmSync(folder, { recursive: true });
    });

    for (const [name, startClient] of Object.entries(busyClients)) {
      it(`goes before ${name}, which continues afterwards`, async (t) => {
        const roundTrips = startClient(t, engine.url);
        await makesRoundTrips(roundTrips);
        const earlier = roundTrips();
        const burst = Array.from({ length: BURST }, () => openTcp(engine.url));
        const probe = open(engine.url);
        t.after(() => [...burst, probe].forEach((socket) => socket.destroy()));
        probe.write(PROBE);
        assert.match(String(await once(probe, 'data')), /^HTTP\/1.1 200/);
        const meanwhile = roundTrips() - earlier;
        assert.ok(meanwhile < BURST / 6, `${meanwhile} round trips went first`);
        await makesRoundTrips(roundTrips);
      });

      it(`does not starve ${name} if it never ends`, async (t) => {
        const roundTrips = startClient(t, engine.url);
        await makesRoundTrips(roundTrips);
        const knock = async () => {
          const socket = openTcp(engine.url).once('connect', () => socket.resetAndDestroy());
          await nextIteration();
          // Slow iterations keep the number of sockets low.
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
        };
        await Promise.all(Array.from({ length: 10 }, knock));
        const earlier = roundTrips();
        for (let count = 0; roundTrips() < earlier + 5; count += 1) {
          assert.ok(count < 800, 'the client is served while connections keep coming');
          await knock();
        }
      });
    }

    it('has each of its requests answered, also one with a large body', async () => {
      const answers = Array.from({ length: BURST }, (_, index) =>
        post(engine.url, '/channels/orders', { note: 'x'.repeat(index % 30 === 29 ? 200_000 : 1) }),
      );
      for (const answer of await Promise.all(answers)) assert.match(answer, /^HTTP\/1.1 202/);
    });

    it('loses no message of a sender that closes without waiting for the answer', async () => {
      const taskCount = async () => (await database.knex('external_task').select('id')).length;
      const earlier = await taskCount();
      for (let sent = 0; sent < BURST; sent += 1)
        open(engine.url).resume().end(postOf('/channels/orders', '{}'));
      await eventually(async () => (await taskCount()) === earlier + BURST);
    });
  });
}
