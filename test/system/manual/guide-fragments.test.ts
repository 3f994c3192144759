/** The guide's code that is no whole program, and the commands that upload, behind an nginx that replaces `Host`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { compileFunction } from 'node:vm';
import { cancelWaitingJob, moveWaitingJob, createClient, createWorker } from '../../../worker/index.ts';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { freePort, sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { hasNginx, startNginx } from '../../support/own-servers.ts';
import { blockWith } from './page-blocks.ts';

/** The open admin routes refuse a request for another host. */
const KEY = { ADMIN_API_KEY: 'k'.repeat(64) };
const TOO_LARGE = 'x'.repeat(1_100_000);
const SHOP = {
  'package.yaml': 'labels: { tenant: default, module: default, version: v1 }',
  'channels.yaml': 'channels: [{ name: orders, transport: http, bind: POST /channels/orders }]',
  'flows/order.yaml': 'steps: [{ start: orders, variable: order }, { end: done }]',
  'flows/refund.yaml': 'steps: [{ end: done }]',
  'flows/claim.yaml': 'steps: [{ id: rest, wait: { timer: P1D } }]',
};

for (const target of hasNginx ? anyDatabase() : []) {
  describe(`behind nginx, on ${target.name}`, () => {
    let store, port, engine, nginx, client, folder;
    const startEngine = async () => {
      engine = await TestEngine.start({
        database: await store.open(),
        env: {
          SUTRA_HTTP_PORT: String(port),
          SUTRA_ADMIN_OPEN: 'false',
          SUTRA_ADMIN_API_KEY: 'env:ADMIN_API_KEY',
          ...KEY,
        },
      });
    };
    before(async () => {
      [store, port] = [await target.createInProcess(), await freePort()];
      await startEngine();
      const files = Object.entries(SHOP).map(([path, text]) => ({ path, text }));
      await engine.post('/admin/deployments', { files }, { authorization: `Bearer ${KEY.ADMIN_API_KEY}` });
      nginx = await startNginx([port], 60);
      client = createClient({ baseUrl: nginx.url });
      folder = await mkdtemp(join(tmpdir(), 'sutra-fragments-'));
    });
    after(async () => {
      await Promise.all([nginx.stop(), engine.stop(), rm(folder, { recursive: true })]);
      await store.drop();
    });

    /** Runs a block with these names in scope, and returns the value of the expression `result`. */
    function run(page, words, names = {}, result = '') {
      const body = `return (async () => { ${blockWith(`docs/${page}.md`, words)} return ${result}; })()`;
      const scope = { client, ...names };
      return compileFunction(body, Object.keys(scope))(...Object.values(scope));
    }

    /** Runs a block, and returns the jobs that it has enqueued. */
    async function jobsOf(page, words, names) {
      const jobs = [];
      const enqueue = async (...args) => jobs.push(await client.enqueue(...args));
      await run(page, words, { ...names, client: { enqueue } });
      return jobs;
    }

    const statusesOf = (jobs) => Promise.all(jobs.map(async (job) => (await client.getStep(job)).status));

    it('a program that enqueues a run again adds nothing, and the welcome mail follows the account', async (t) => {
      const inputs = Object.fromEntries(['user', 'welcome', 'tips', 'alert'].map((name) => [name, { name }]));
      const account = await run('jobs', 'createRun', inputs, 'account');
      assert.equal((await run('jobs', 'createRun', inputs, 'account')).id, account.id);
      const handled = [];
      const handle = ({ body }) => handled.push(body.name);
      const channels = { 'create-account': handle, mail: handle };
      const worker = createWorker({ baseUrl: nginx.url, channels, log: () => {} });
      t.after(() => worker.stop());
      await run('workers', 'worker.ready', { worker });
      await eventually(() => handled.length === 2);
      assert.deepEqual(handled, ['user', 'welcome']);
    });

    it('a list of jobs is added once, although its batch has more bytes than nginx takes', async () => {
      const users = Array.from({ length: 100 }, (_, id) => ({ id, email: '語'.repeat(4_000) }));
      const enqueue = () => run('jobs', 'enqueueMany', { users }, 'jobs.map(({ id }) => id)');
      const ids = await enqueue();
      assert.equal(new Set(ids).size, 100);
      assert.deepEqual(await enqueue(), ids);
    });

    it('jobs are delayed, debounced and scheduled', async () => {
      const [reminder] = await jobsOf('jobs', 'runAt', { reminder: {}, greeting: {} });
      const [replaced] = await jobsOf('jobs', 'debounce', { account: { id: 'a' } });
      await jobsOf('jobs', 'debounce', { account: { id: 'a' } });
      assert.deepEqual(await statusesOf([reminder, replaced]), ['WAITING', 'SKIPPED']);
      const booking = { id: 'B-7', remindAt: '2099-01-01T09:00:00Z' };
      const reminders = await jobsOf('jobs', 'booking.remindAt', { booking });
      await run('jobs', 'cancelWaitingJob', { booking, cancelWaitingJob, moveWaitingJob });
      assert.deepEqual(await statusesOf(reminders), ['SKIPPED']);
      assert.equal((await jobsOf('failures', 'retry: 20', { input: {} })).length, 2);
      await run('jobs', 'setSchedule');
      await run('jobs', 'setSchedule');
      assert.equal((await engine.get('/sutra/schedules')).body.schedules.length, 1);
    });

    it("a client's calls and `sutra deploy --watch` go on when the engine is back", async (t) => {
      await writeFile(join(folder, 'package.yaml'), 'labels: { tenant: a, module: b, version: c }');
      await writeFile(join(folder, 'channels.yaml'), blockWith('docs/limiting-work.md', 'post-booking'));
      await engine.stop();
      const watch = spawn(
        process.execPath,
        [...sutraCommand, 'deploy', folder, '--watch', '--url', nginx.url],
        { env: KEY },
      );
      const closed = once(watch, 'close');
      t.after(() => watch.kill() && closed);
      let printed = '';
      watch.stdout.on('data', (chunk) => (printed += chunk));
      await eventually(
        () => printed.includes('watching'),
        () => printed,
      );
      const [status] = await Promise.all([run('workers', 'client.start', {}, 'status'), startEngine()]);
      assert.equal(status, 'completed');
      assert.match(printed, /502 .*a proxy got no answer from the engine; trying again/);
      await eventually(
        () => /^deployed /m.test(printed),
        () => printed,
      );
    });

    it("a client's error names the limit of nginx", async () => {
      await assert.rejects(client.enqueue('mail', TOO_LARGE), {
        status: 413,
        message: /client_max_body_size/,
      });
    });

    it('an import names the line that is too large for nginx, and imports the others', async () => {
      const lines = Array.from({ length: 20 }, (_, index) =>
        JSON.stringify({
          processId: 'claim',
          importId: `C-${index}`,
          elements: ['rest'],
          variables: { scan: index === 0 ? TOO_LARGE : '' },
        }),
      );
      const file = join(folder, 'instances.jsonl');
      await writeFile(file, lines.join('\n'));
      const { code, stdout, stderr } = await sutra(['import-instances', file, '--url', nginx.url], KEY);
      assert.equal(code, 1, stderr);
      assert.match(stdout, /^line 1: .*client_max_body_size\n19 imported, 0 imported before, 1 refused$/m);
    });
  });
}
