import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { RetryableError } from '../../worker/index.ts';
import { gate, replicas } from '../channels/pull/streams/scene.ts';
import { LOOP, pay, saga, Saga } from '../features/contracts/saga.ts';
import { Stage } from '../features/contracts/stage.ts';
import { remove } from '../features/tenant-removal/tenant-data.ts';
import { certificate } from '../support/certificates.ts';
import { postgresqlOnly } from '../support/database.ts';
import { freePort } from '../support/engine-process.ts';
import { eventually } from '../support/eventually.ts';
import { listen } from '../support/lines.ts';
import { ADMIN_KEY, AUTH_REQUIRED, principalWith, SignedIn } from '../support/principals.ts';
import { hasPython } from './python.ts';
import { PythonWorker } from './remote-worker.ts';

for (const target of hasPython ? postgresqlOnly() : []) {
  describe(`the stream of a Python worker, on ${target.name}`, () => {
    const scene = replicas(target);

    it('reports the handlers that a saga on another replica has told to stop', async (test) => {
      const run = await Saga.begin(scene.a, [saga(LOOP)]);
      let begunCount = 0;
      const handler = async ({ body }, { signal }) => {
        begunCount += 1;
        await eventually(() => signal.aborted);
        if (body.item === 'b') throw new RetryableError('the bank refuses', { outcome: 'failed' });
        return body.item === 'a' ? { id: 'a' } : null;
      };
      const channels = { [run.channel('pay')]: handler };
      const worker = new PythonWorker({
        baseUrl: scene.b.url,
        transport: 'stream',
        channels,
        concurrency: 3,
        drainTimeout: 'PT0S',
        lockDuration: 'PT10M',
        log: () => {},
      });
      test.after(() => worker.stop());
      await worker.start();
      await eventually(() => begunCount === 3);
      await run.interrupt();
      const isAsked = ({ state }) => state === 'incident';
      const asked = await eventually(async () =>
        (await scene.a.instance(run.id)).interruptedCalls.find(isAsked),
      );
      await run.resolve(asked, { action: 'undo', result: { id: 'c' } });
      assert.deepEqual((await run.undoAll()).toSorted(), ['a', 'c']);
    });

    it('does not know the outcome of an undoable call whose result the engine refuses', async (test) => {
      const run = await Saga.begin(scene.a, [saga(pay())]);
      let hasBegun = false;
      const handler = () => {
        hasBegun = true;
        return { id: '\u0000' };
      };
      const channels = { [run.channel('pay')]: handler };
      const worker = new PythonWorker({
        baseUrl: scene.a.url,
        channels,
        concurrency: 1,
        drainTimeout: 'PT1M',
        lockDuration: 'PT10M',
        log: () => {},
      });
      test.after(() => worker.stop());
      await worker.start();
      await eventually(() => hasBegun);
      await worker.stop();
      await run.interrupt();
      assert.deepEqual(await run.incidents(run.id), ['CORE.OUTCOME_UNKNOWN']);
    });

    for (const transport of ['poll', 'stream'])
      it(`logs once, by ${transport}, that a tenant of its key has left`, async (test) => {
        const admin = new SignedIn(await scene.replica(AUTH_REQUIRED), ADMIN_KEY);
        const tenants = [`gone-${transport}`, 'zeta'];
        const { key } = await principalWith(
          admin,
          tenants.map((tenant) => ({ role: 'worker', tenant })),
        );
        await remove(admin, tenants[0]);
        for (const input of [1, 2])
          await admin.post('/sutra/jobs', { tenant: 'zeta', channel: 'mail', input });
        const [lines, inputs] = [[], []];
        const worker = new PythonWorker({
          baseUrl: admin.url,
          auth: key,
          transport,
          channels: { mail: ({ body }) => inputs.push(body) },
          concurrency: 1,
          lockDuration: 'PT10M',
          drainTimeout: 'PT1M',
          log: (line) => lines.push(line),
        });
        test.after(() => worker.stop());
        await worker.start();
        await eventually(() => inputs.length === 2);
        await worker.stop();
        assert.equal(lines.filter((line) => line.includes(`no tasks of ${tenants[0]} here`)).length, 1);
      });

    it('lasts while pings come, and is replaced once they stop', async (test) => {
      const engine = await scene.replica({ SUTRA_MATCHING_PING_INTERVAL: 'PT1S' });
      const lines = [];
      const relay = createServer((near) => {
        const far = connect(Number(new URL(engine.url).port), '127.0.0.1');
        const line = { far, pingCount: 0 };
        lines.push(line);
        near.on('error', () => {}).on('close', () => far.destroy());
        far.on('error', () => {}).on('data', (bytes) => (line.pingCount += Number(bytes.includes('"ping"'))));
        near.pipe(far).pipe(near);
      });
      const stage = await Stage.deploy(engine, { a: null });
      const worker = new PythonWorker({
        baseUrl: `http://127.0.0.1:${await listen(test, relay)}`,
        transport: 'stream',
        channels: { [stage.channel('a')]: () => ({}) },
        concurrency: 1,
        lockDuration: 'PT10M',
        drainTimeout: 'PT0S',
        log: () => {},
      });
      test.after(() => worker.stop());
      await worker.start();
      await eventually(() => lines[0]?.pingCount >= 5);
      assert.equal(lines.length, 1);
      lines[0].far.unpipe();
      await eventually(() => lines[1]?.pingCount > 0);
      assert.equal((await engine.ended(await stage.start())).status, 'completed');
    });

    it('runs over TLS, and takes its running task along when its replica is replaced', async (test) => {
      const authority = certificate('authority');
      const { cert, key } = certificate('localhost', authority);
      const folder = mkdtempSync(join(tmpdir(), 'sutra-stream-'));
      test.after(() => rmSync(folder, { recursive: true }));
      for (const [name, pem] of Object.entries({ cert, key, ca: authority.cert }))
        writeFileSync(join(folder, name), pem);
      const env = {
        SUTRA_HTTP_PORT: String(await freePort()),
        SUTRA_HTTP_TLS_CERT_FILE: join(folder, 'cert'),
        SUTRA_HTTP_TLS_KEY_FILE: join(folder, 'key'),
      };
      const stage = await Stage.deploy(scene.a, { a: { effect: 'once' } });
      const leaving = await scene.replica(env);
      const { handler, run } = gate();
      const worker = new PythonWorker({
        baseUrl: leaving.url,
        transport: 'stream',
        channels: { [stage.channel('a')]: handler },
        concurrency: 2,
        lockDuration: 'PT10M',
        drainTimeout: 'PT0S',
        log: () => {},
        env: { SSL_CERT_FILE: join(folder, 'ca') },
      });
      test.after(() => worker.stop());
      await worker.start();
      const id = await stage.start();
      const { signal } = await run();
      await leaving.stop();
      await scene.replica(env);
      const other = await stage.start();
      (await run(1)).open({});
      assert.equal((await scene.a.ended(other)).status, 'completed');
      assert.deepEqual([signal.aborted, await stage.incidents(id)], [false, []]);
      // Only a stream that has named the task hears of this before the next extension.
      await scene.a.post(`/sutra/instances/${id}/cancel`, {});
      await eventually(() => signal.aborted);
    });
  });
}
