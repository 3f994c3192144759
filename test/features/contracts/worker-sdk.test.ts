/** The SDK and `sutra work` on channels with task options, against an engine that requires authentication. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, afterEach, before, describe, it } from 'node:test';
import { RetryableError, Worker } from '../../../worker/index.ts';
import { anyDatabase } from '../../support/database.ts';
import { freePort, sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { KEPT_LOCK } from '../../support/locks.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { created, digestOf } from '../../support/releases.ts';
import { nextEvent } from '../../worker/watching.ts';
import { OUTPUT_SCHEMA, Stage } from './stage.ts';

const ONCE = { effect: 'once', 'retry-timeout': 'PT0S' };
const env = { BANK_KEY: 'the key of the bank', SUTRA_CREDENTIALS_HANDLES: 'acme/*/bank=env:BANK_KEY' };

for (const target of anyDatabase()) {
  describe(`workers of channels with task options, on ${target.name}`, () => {
    let admin, key, notes;
    const stops = [];

    before(async () => {
      admin = await startSecured({ database: await target.open(), env });
      ({ key } = await principalWith(admin, [{ role: 'worker', tenant: 'acme' }]));
    });
    afterEach(() => Promise.all(stops.splice(0).map((stop) => stop())));
    after(() => admin.stop());

    async function startWorker(stage, handler, options = {}) {
      const channels = { [stage.channel('a')]: handler };
      const worker = new Worker({
        transport: 'poll',
        baseUrl: admin.url,
        auth: key,
        channels,
        log: () => {},
        ...options,
      });
      stops.push(() => worker.stop());
      await worker.start();
      return worker;
    }

    function startCommand(stage, ...args) {
      const all = [...sutraCommand, 'work', stage.channel('a'), '--url', admin.url, ...args];
      const header = ['--header', 'Authorization: Bearer env:KEY'];
      const child = spawn(process.execPath, [...all, ...header], {
        // The command registers in no tenant or module of the environment.
        env: { PATH: process.env.PATH, KEY: key, ENGINE_TENANT: 'other', ENGINE_MODULE: 'other' },
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      notes = '';
      child.stderr.on('data', (text) => (notes += text));
      const exited = once(child, 'exit');
      stops.push(() => (child.kill('SIGKILL'), exited));
      return exited;
    }

    async function pinned() {
      const digest = digestOf(String(stops.length + performance.now()));
      const stage = await Stage.deploy(admin, {
        a: { ...ONCE, release: digest, credentials: { api: 'bank' } },
      });
      const capabilities = [{ channel: stage.channel('a'), credentials: true }];
      const admit = () =>
        created(
          admin.post('/admin/releases', { digest, tenant: 'acme', module: stage.module, capabilities }),
        );
      return { stage, digest, admit };
    }

    const outcomesOf = async (stage, id) => (await stage.attempts(id)).map(({ outcome }) => outcome);
    const untilIncident = (stage, id) => eventually(async () => (await stage.incidents(id))[0]);

    it('registers once its release is admitted, leases a credential, and ends its registration', async () => {
      const { stage, digest, admit } = await pinned();
      const denied = [];
      const handler = async (_task, context) => {
        denied.push(await context.credential('other').catch(({ code }) => code));
        return { length: (await context.credential('api')).length };
      };
      const worker = await startWorker(stage, handler, { release: digest, concurrency: 3 });
      assert.equal((await nextEvent(worker, 'poll-failed')).error.code, 'SUTRA.RELEASE.NOT_FOUND');
      const completed = nextEvent(worker, 'completed');
      await admit();
      const instanceId = await stage.start();
      assert.equal((await completed).receipt.status, 'completed');
      assert.deepEqual(denied, ['SUTRA.CREDENTIAL.DENIED']);
      assert.equal(await stage.status(instanceId), 'completed');
      await worker.stop();
      const { capacity, status } = (await admin.get(`/sutra/workers/${worker.workerId}`)).body;
      assert.deepEqual([capacity, status], [3, 'revoked']);
    });

    it('aborts its handlers and stops when it is revoked', async () => {
      const { stage, digest, admit } = await pinned();
      await admit();
      const worker = await startWorker(stage, (_task, { signal }) => once(signal, 'abort'), {
        release: digest,
        lockDuration: KEPT_LOCK,
      });
      const [begun, lost, stopped] = ['task', 'lock-lost', 'stopped'].map((name) => nextEvent(worker, name));
      const instanceId = await stage.start();
      await begun;
      await admin.post(`/admin/workers/${worker.workerId}/revoke`, {});
      assert.equal((await stopped).reason.code, 'SUTRA.WORKER.REVOKED');
      assert.equal((await lost).code, 'SUTRA.WORKER.REVOKED');
      assert.equal(await untilIncident(stage, instanceId), 'EXTERNAL_TASK.OUTCOME_UNKNOWN');
    });

    it('is retried after a failure without an effect, and not after any other error', async () => {
      const stage = await Stage.deploy(admin, { a: ONCE });
      await startWorker(stage, ({ attempts }) => {
        if (attempts === 1) throw new RetryableError('busy', { outcome: 'failed', code: 'BUSY' });
        throw new Error('the connection was reset');
      });
      const instanceId = await stage.start();
      assert.equal(await untilIncident(stage, instanceId), 'EXTERNAL_TASK.OUTCOME_UNKNOWN');
      assert.deepEqual((await outcomesOf(stage, instanceId)).sort(), ['failed', 'unknown']);
    });

    it('leaves an incident, not a free task, when it stops during the work', async () => {
      const stage = await Stage.deploy(admin, { a: ONCE });
      const worker = await startWorker(stage, () => new Promise(() => {}), {
        drainTimeout: 'PT0S',
        abortGrace: 'PT0S',
      });
      const begun = nextEvent(worker, 'task');
      const instanceId = await stage.start();
      await begun;
      await worker.stop();
      assert.deepEqual(await stage.incidents(instanceId), ['EXTERNAL_TASK.OUTCOME_UNKNOWN']);
      assert.deepEqual(await stage.poll(), []);
    });

    it('runs its handler once when the output is rejected', async () => {
      const stage = await Stage.deploy(admin, { a: ONCE }, undefined, { out: OUTPUT_SCHEMA });
      const worker = await startWorker(stage, () => ({ pan: '4111' }));
      const failed = nextEvent(worker, 'failed');
      const instanceId = await stage.start();
      const { receipt, status } = await failed;
      assert.deepEqual([receipt.status, receipt.outputHash, status], ['rejected', null, 'TERMINAL']);
      assert.equal((await stage.attempts(instanceId)).length, 1);
    });

    it('gets an ignored receipt for work that it finished after the instance was cancelled', async () => {
      const stage = await Stage.deploy(admin, { a: ONCE });
      const worker = await startWorker(stage, async ({ instanceId }, context) => {
        await admin.post(`/sutra/instances/${instanceId}/cancel`, { abandon: true });
        await context.progress(1).catch(() => {});
        return { wasAborted: context.signal.aborted };
      });
      const lost = nextEvent(worker, 'lock-lost');
      await stage.start();
      const { receipt, reason } = await lost;
      assert.deepEqual([receipt.status, reason.name], ['ignored', 'WithdrawnError']);
    });

    it("aborts a handler at the attempt's deadline", async () => {
      const stage = await Stage.deploy(admin, { a: { ...ONCE, timeout: KEPT_LOCK } });
      const worker = await startWorker(
        stage,
        (_task, { signal }) => once(signal, 'abort').then(() => signal.throwIfAborted()),
        { lockDuration: 'PT5M' },
      );
      const lost = nextEvent(worker, 'lock-lost');
      await stage.start();
      assert.equal((await lost).reason.name, 'DeadlineError');
    });

    it("takes a command's word for its outcome only when the command fails by itself, and exits when revoked", async () => {
      const { stage, digest, admit } = await pinned();
      const { id } = await admit();
      const script = `echo '{"outcome": "not_started"}' >&3; [ "$SUTRA_ATTEMPTS" = 1 ] && exit 75; kill -9 $$`;
      const exited = startCommand(stage, '--release', digest, '--exec', script);
      const instanceId = await stage.start();
      assert.equal(await untilIncident(stage, instanceId), 'EXTERNAL_TASK.OUTCOME_UNKNOWN');
      assert.deepEqual((await outcomesOf(stage, instanceId)).sort(), ['not_started', 'unknown']);
      await admin.call('DELETE', `/admin/releases/${id}`);
      assert.deepEqual(await exited, [1, null]);
    });

    it('counts a refused connection to an endpoint as not started', async () => {
      const stage = await Stage.deploy(admin, { a: { ...ONCE, retries: 2 } });
      void startCommand(stage, '--http', `http://127.0.0.1:${await freePort()}/`);
      const instanceId = await stage.start();
      assert.equal(await untilIncident(stage, instanceId), 'EXTERNAL_TASK.TERMINAL');
      assert.deepEqual(await outcomesOf(stage, instanceId), ['not_started', 'not_started']);
    });

    it('keeps the only attempt of a task while it waits for its endpoint', async (t) => {
      const stage = await Stage.deploy(admin, { a: { ...ONCE, retries: 1 } });
      const port = await freePort();
      void startCommand(stage, '--http', `http://127.0.0.1:${port}/`, '--wait-for-endpoint');
      const instanceId = await stage.start();
      await eventually(
        () => notes.includes('ECONNREFUSED'),
        () => notes,
      );
      const endpoint = createServer((_request, response) => response.end()).listen(port, '127.0.0.1');
      t.after(() => endpoint.close());
      assert.deepEqual(await stage.incidents(instanceId), []);
      await once(endpoint, 'request');
    });
  });
}
