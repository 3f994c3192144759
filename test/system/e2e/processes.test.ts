/** `sutra serve --processes`, with real processes and signals. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';

const isAlive = (pid) => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

const logged = (engine, event) =>
  engine.log.split('\n').flatMap((line) => (line.includes(`"event":"${event}"`) ? JSON.parse(line) : []));
const pidsOf = (engine) => logged(engine, 'ready').map(({ pid }) => pid);

/** On a new connection, which goes to the next process. */
const fresh = (url) =>
  new Promise((resolve, reject) => get(url, { agent: false }, resolve).on('error', reject)).then(text);

describe('sutra serve --processes', () => {
  it('refuses the embedded database, and a count that is none', async () => {
    const engine = new EngineProcess(0, { SUTRA_DATA_DIR: 'memory:' });
    await assert.rejects(
      engine.start('--processes', 'auto'),
      /\(2\).*needs PostgreSQL.*PROCESSES_UNAVAILABLE/,
    );
    await assert.rejects(engine.start('--processes', '0'), /\(1\).*auto, or a whole number from 1 to 256/s);
  });
});

for (const target of postgresqlOnly()) {
  describe(`sutra serve --processes on ${target.name}`, { timeout: 180_000 }, () => {
    const folder = mkdtempSync(join(tmpdir(), 'sutra-processes-'));
    const file = join(folder, 'sutra.yaml');
    const setLock = (value) => writeFileSync(file, `sutra:\n  external-task.max-lock-duration: ${value}\n`);
    let store, engine, api;
    const readiness = async () => JSON.parse(await fresh(`${engine.url}/sutra/health/ready`));
    /** As four connections in a row see it, and so both processes. */
    async function locks() {
      const seen = new Set();
      for (let count = 0; count < 4; count += 1) {
        const { settings } = JSON.parse(await fresh(`${engine.url}/admin/settings`));
        seen.add(settings.find(({ key }) => key.endsWith('max-lock-duration')).value);
      }
      return [...seen].join();
    }
    async function startOwn(test, count) {
      const own = new EngineProcess(await freePort(), store.env);
      test.after(() => own.kill());
      await own.start('--processes', count);
      return own;
    }

    before(async () => {
      store = await target.create();
      setLock('PT10M');
      engine = new EngineProcess(await freePort(), { ...store.env, SUTRA_CONFIG: file });
      await engine.start('--processes', '2');
      api = new TestEngine(engine, null);
    });
    after(async () => {
      await engine.kill();
      await store.drop();
      rmSync(folder, { recursive: true });
    });

    it('shows all processes in its metrics and its readiness', async () => {
      assert.deepEqual(await readiness(), {
        status: 'ready',
        database: 'postgresql',
        processes: { ready: 2, wanted: 2 },
      });
      await locks();
      const metrics = await fresh(`${engine.url}/metrics`);
      for (const label of ['process_number="1"', 'process_number="2"']) {
        assert.ok(metrics.includes(`\nsutra_process_up{${label}} 1\n`));
        assert.ok(metrics.includes(`\nprocess_cpu_seconds_total{${label}} `));
        assert.ok(metrics.includes(`\nsutra_http_requests_total{${label},route="/admin/settings",`));
      }
      const types = metrics.match(/^# TYPE \S+/gm);
      assert.equal(new Set(types).size, types.length);
    });

    it('passes new ceilings to every process, and an invalid file to none', async () => {
      setLock('PT5M');
      process.kill(engine.pid, 'SIGHUP');
      await eventually(async () => (await locks()) === 'PT5M');
      setLock('soon');
      for (const pid of [engine.pid, ...pidsOf(engine)]) process.kill(pid, 'SIGHUP');
      await eventually(() => logged(engine, 'ceilings.not-reloaded').length === 1);
      assert.equal(await locks(), 'PT5M');
    });

    it('replaces a killed process, later each time, with the settings in force', async () => {
      for (const count of [3, 4]) {
        process.kill(pidsOf(engine).at(-1), 'SIGKILL');
        await eventually(() => logged(engine, 'process.ended').length === count - 2);
        const { degraded, processes } = await readiness();
        assert.deepEqual([degraded, processes], [['processes'], { ready: 1, wanted: 2 }]);
        await eventually(async () => pidsOf(engine).length === count && !(await readiness()).degraded);
      }
      const [first, second] = logged(engine, 'process.ended');
      assert.deepEqual([first.signal, first.restartInMs, second.restartInMs], ['SIGKILL', 100, 200]);
      assert.equal(await locks(), 'PT5M');
    });

    it('answers a waiting fetch and ends with 0 when all its processes get the signal', async () => {
      const waiting = api.fetchTasks('nothing', { asyncResponseTimeout: 'PT30S' });
      await eventually(async () =>
        /^sutra_fetch\w*waiting\S* 1$/m.test(await fresh(`${engine.url}/metrics`)),
      );
      const pids = pidsOf(engine).filter(isAlive);
      const ended = engine.kill('SIGTERM');
      for (const pid of pids) process.kill(pid, 'SIGINT');
      assert.deepEqual([await waiting, await ended, pids.length, pids.filter(isAlive)], [[], 0, 2, []]);
    });

    it('leaves no process when it is killed', async (test) => {
      const own = await startOwn(test, '1');
      await eventually(() => pidsOf(own).length === 1);
      await own.kill();
      // An orphan stays a zombie until it is reaped, so its connections are the evidence.
      const others = `SELECT FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
        AND backend_type = 'client backend'`;
      await eventually(async () => (await sql(store.url, others)).length === 0);
      await assert.rejects(fresh(own.url), { code: 'ECONNREFUSED' });
    });

    it('ends with the error of a start that cannot work, printed once', async (test) => {
      const port = await freePort();
      const holder = createServer().listen(port, '127.0.0.1');
      test.after(() => holder.close());
      const own = new EngineProcess(port, store.env);
      await assert.rejects(own.start('--processes', '3'), /before it was ready \(2\)/);
      assert.equal(own.log.match(/EADDRINUSE \[SUTRA.HTTP.LISTEN_FAILED\]/g).length, 1);
    });

    it('ends when its last process cannot start again', async (test) => {
      const own = await startOwn(test, '1');
      await eventually(() => pidsOf(own).length === 1);
      await sql(store.url, 'ALTER TABLE deployment RENAME TO gone');
      process.kill(pidsOf(own)[0], 'SIGKILL');
      await eventually(() => !isAlive(own.pid));
      assert.equal(logged(own, 'process.start-failed').length, 1);
      assert.notEqual(await own.kill(), 0);
    });
  });
}
