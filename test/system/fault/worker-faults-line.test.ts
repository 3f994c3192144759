/** The faults of the matrix that last: a slow line, a long delay, a proxy and a wrong clock. Workers have their default timeouts. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { Client } from '../../../worker/index.ts';
import { certificate } from '../../support/certificates.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort, sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { forwardProxy, OUTSIDE_HOST, outsideUrl, slowLine } from '../../support/lines.ts';
import { WORKER_KINDS } from './worker-kinds.ts';

/** Every slow transfer and every long handler below takes longer than a lock lasts, and than a default timeout. */
const LOCK_MS = 20_000;
const MEGABYTE = 1_000_000;
/** Three megabytes take 24 s. */
const SLOW = { bytesPerMs: 125 };
const PATIENCE_MS = 240_000;
const WRONG_CLOCK = new URL('../../support/wrong-clock.js', import.meta.url).href;

/** The characters have three bytes, so some lie across the ends of pieces. */
const textOf = (bytes) => '€'.repeat(bytes / 3);
const resultOf = ({ text = '', resultBytes = 0 }) => `${Buffer.byteLength(text)} ${'x'.repeat(resultBytes)}`;
const times = (length, input) => Array.from({ length }, () => input);

for (const target of postgresqlOnly()) {
  describe(`a worker far from its engine, on ${target.name}`, { concurrency: true }, () => {
    const authority = certificate('authority');
    const engines = {};
    let store, client, folder;
    let starting = Promise.resolve();

    before(async () => {
      folder = mkdtempSync(join(tmpdir(), 'sutra-line-'));
      writeFileSync(join(folder, 'ca.pem'), authority.cert);
      store = await target.create();
      for (const [name, errorMs] of Object.entries({ right: 0, ahead: 120_000, behind: -120_000 })) {
        const env = {
          ...store.env,
          SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: `PT${LOCK_MS / 1_000}S`,
          SUTRA_MATCHING_PING_INTERVAL: 'PT7S',
          SUTRA_HTTP_ALLOWED_HOSTS: OUTSIDE_HOST,
          CLOCK_ERROR_MS: String(errorMs),
        };
        engines[name] = new EngineProcess(await freePort(), env, ['--import', WRONG_CLOCK, ...sutraCommand]);
        await engines[name].start();
      }
      client = new Client({ baseUrl: engines.right.url, transport: 'auto' });
    });
    after(async () => {
      await Promise.all(Object.values(engines).map((engine) => engine.kill()));
      await store.drop();
      rmSync(folder, { recursive: true });
    });

    /** Enqueues the inputs, and runs `check` beside a worker. A job has one attempt by default, so a lost one fails it. */
    async function withWorker(t, { create, transport }, { job = {}, ...options }, inputs, check) {
      const [channel, lines, handled] = [`c${randomUUID()}`, [], []];
      const handler = async ({ body }) => {
        handled.push(body);
        await setTimeout(body.workMs ?? 0);
        return resultOf(body);
      };
      const log = (line) => lines.push(line);
      const worker = create(t, {
        channels: { [channel]: handler },
        transport,
        concurrency: 4,
        log,
        ...options,
      });
      // The scenes begin one after the other, because fifty processes that start at once would stall the engine.
      const started = starting.then(async () => {
        const jobs = await client.enqueueMany(
          channel,
          inputs.map((input) => ({ input, maxAttempts: 1, ...job })),
        );
        await worker.start();
        return jobs;
      });
      starting = started.catch(() => {});
      const jobs = await started;
      try {
        await check({ jobs, handled, lines, worker });
      } catch (error) {
        throw new Error(`${error.message}\n${lines.join('\n')}`, { cause: error });
      } finally {
        await worker.stop();
      }
    }

    /** Follows the job's events, because reading a large job every second would cost more than the scene itself. */
    async function ended(job) {
      for await (const event of client.follow(job, { signal: AbortSignal.timeout(PATIENCE_MS) }))
        assert.ok(event.id);
      return client.getStep(job);
    }

    const doesEachOnce = (t, kind, options, inputs) =>
      withWorker(t, kind, options, inputs, async ({ jobs, handled }) => {
        for (const [index, job] of jobs.entries()) {
          const { status, result, executions } = await ended(job);
          assert.equal(status, 'SUCCEEDED', JSON.stringify(executions));
          assert.ok(result === resultOf(inputs[index]), 'the task and its result have arrived whole');
        }
        assert.equal(handled.length, inputs.length);
      });

    const failsAsUnknown = (t, kind, options, cause) =>
      withWorker(
        t,
        kind,
        { ...options, job: { maxAttempts: 3 } },
        [{ resultBytes: 1.1 * MEGABYTE }],
        async ({ jobs, handled }) => {
          const { status, executions } = await ended(jobs[0]);
          assert.deepEqual([status, handled.length], ['EXHAUSTED', 1]);
          assert.match(executions[0].error, /its result does not reach the engine/);
          assert.match(executions[0].error, cause);
        },
      );

    const over = async (t, line) => ({ baseUrl: (await slowLine(t, engines.right.url, line)).url });

    for (const kind of WORKER_KINDS) {
      const { name, transport, isSdk } = kind;

      it(`${name} keeps the lock while a result travels slowly`, async (t) => {
        // Only results below 1 MiB go on the stream, where they stand before the extensions.
        const inputs =
          transport === 'poll' ? [{ resultBytes: 3 * MEGABYTE }] : times(3, { resultBytes: MEGABYTE });
        await doesEachOnce(t, kind, await over(t, SLOW), inputs);
      });

      it(`${name} spends no attempt on tasks that arrive slowly, for longer than their timeout`, async (t) =>
        doesEachOnce(
          t,
          kind,
          { ...(await over(t, { bytesPerMs: 40 })), job: { timeout: 'PT22S' } },
          times(4, { text: textOf(270_000) }),
        ));

      it(`${name} spends no attempt on tasks whose line breaks while they arrive`, async (t) => {
        let largeCount = 0;
        const onDownload = (bytes) => bytes > 150_000 && (largeCount += 1) === 1 && 'cut';
        await doesEachOnce(
          t,
          kind,
          await over(t, { ...SLOW, onDownload }),
          times(2, { text: textOf(270_000) }),
        );
        assert.ok(largeCount > 0);
      });

      it(`${name} names the slow line if a timeout is too short to be kept`, async (t) => {
        const options = { ...(await over(t, SLOW)), job: { timeout: 'PT0.01S' } };
        await withWorker(t, kind, options, [{ text: textOf(900_000) }], async ({ handled, lines }) => {
          await eventually(
            () => /not started.*over a slow line/.test(lines.join('\n')),
            'the warning',
            PATIENCE_MS,
          );
          assert.deepEqual(handled, []);
        });
      });

      it(`${name} gives back the tasks that are arriving when it stops`, async (t) => {
        const line = await slowLine(t, engines.right.url, { bytesPerMs: 20 });
        await withWorker(
          t,
          kind,
          { baseUrl: line.url },
          [{ text: textOf(MEGABYTE) }],
          async ({ jobs, handled, worker }) => {
            await eventually(() => line.deliveredBytes > 140_000, 'the task is on its way', PATIENCE_MS);
            await worker.stop();
            await setTimeout(LOCK_MS);
            const { status, executions } = await client.getStep(jobs[0]);
            assert.deepEqual([status, executions, handled], ['QUEUED', [], []]);
          },
        );
      });

      it(`${name} fails a task whose result is always cut off`, async (t) => {
        const onUpload = (bytes) => bytes > 200_000 && 'cut';
        await failsAsUnknown(t, kind, await over(t, { onUpload }), /answers other calls: ./);
      });

      it(`${name} works behind a long delay`, async (t) =>
        doesEachOnce(t, kind, await over(t, { delayMs: 600 }), [
          { workMs: LOCK_MS + 1_000 },
          ...times(6, {}),
        ]));

      it(`${name} works although a round trip takes longer than the default pollMargin`, async (t) =>
        doesEachOnce(t, kind, await over(t, { delayMs: 2_600 }), [{}]));

      for (const scheme of ['http', 'https']) {
        it(`${name} reaches an ${scheme} engine through a proxy`, async (t) => {
          const proxy = await forwardProxy(t);
          const isSecure = scheme === 'https';
          const baseUrl = await outsideUrl(
            t,
            engines.right.url,
            isSecure ? certificate(OUTSIDE_HOST, authority) : undefined,
          );
          const options = { baseUrl, proxy: proxy.url, ...(isSecure && { caFile: join(folder, 'ca.pem') }) };
          await doesEachOnce(t, kind, options, [{ resultBytes: 200_000 }, { workMs: 11_000 }]);
          assert.match(proxy.seen[0], isSecure || transport === 'stream' ? /^CONNECT / : /^POST http:/);
        });
      }

      for (const clock of ['ahead', 'behind']) {
        it(`${name} neither repeats nor aborts a job of a replica whose clock is two minutes ${clock}`, (t) =>
          doesEachOnce(t, kind, { baseUrl: engines[clock].url, job: { timeout: 'PT90S' } }, [
            { workMs: LOCK_MS + 1_000 },
          ]));
      }

      if (transport === 'stream' && isFullRun) {
        it(`${name} sends a large result over HTTP once it has broken the stream`, async (t) => {
          const line = await over(t, { onUpload: (bytes) => bytes > 200_000 && 'cut' });
          await withWorker(
            t,
            kind,
            { ...line, job: { maxAttempts: 3 } },
            [{ resultBytes: 400_000 }],
            async ({ jobs }) => {
              assert.match(
                (await ended(jobs[0])).executions.at(-1).error,
                /its result does not reach the engine/,
              );
            },
          );
        });
      }

      if (transport === 'stream') continue;

      it(`${name} sends a result again that has stalled`, async (t) => {
        let largeCount = 0;
        const onUpload = (bytes) => bytes > 200_000 && (largeCount += 1) === 1 && 'freeze';
        await doesEachOnce(t, kind, await over(t, { onUpload }), [{ resultBytes: 400_000 }]);
      });

      if (isSdk) {
        it(`${name} gives back an answer that outlasts the user's pollMargin, and fetches less`, async (t) =>
          doesEachOnce(
            t,
            kind,
            { ...(await over(t, { bytesPerMs: 25 })), pollMargin: 'PT12S' },
            times(4, { text: textOf(90_000) }),
          ));

        it(`${name} ends a moving transfer at a timeout that the user has set`, async (t) =>
          failsAsUnknown(
            t,
            kind,
            { ...(await over(t, { bytesPerMs: 50 })), callTimeout: 'PT10S' },
            /10000 ms|timed out/,
          ));
      }

      if (isFullRun) {
        it(`${name} sends a result that takes over a minute`, async (t) =>
          doesEachOnce(t, kind, await over(t, { bytesPerMs: 15 }), [{ resultBytes: MEGABYTE }]));

        it(`${name} fails a task whose result always stalls`, async (t) => {
          const onUpload = (bytes) => bytes > 200_000 && 'freeze';
          await failsAsUnknown(t, kind, await over(t, { onUpload }), /has stalled after \d+ bytes/);
        });
      }
    }
  });
}
