/** A replica whose clock is an hour off. The database shares the clock of this test. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { timeOfId } from '../../../base/new-id.ts';
import * as sdk from '../../../worker/index.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort, sutraCommand } from '../../support/engine-process.ts';
import { simpleOrder } from '../../support/packages.ts';

const HOUR_MS = 3_600_000;
const WRONG_CLOCK = new URL('../../support/wrong-clock.js', import.meta.url).href;

const assertPresent = (atMs, what) =>
  assert.ok(Math.abs(atMs - Date.now()) < HOUR_MS / 4, `${what} is ${new Date(atMs).toISOString()}`);

for (const target of postgresqlOnly()) {
  describe('design rule 5: The database has the only clock', () => {
    for (const errorMs of [-HOUR_MS, HOUR_MS]) {
      describe(`on a replica whose clock is ${errorMs < 0 ? 'slow' : 'fast'}`, () => {
        let store, engine, client;
        before(async () => {
          store = await target.create();
          const env = { ...store.env, CLOCK_ERROR_MS: String(errorMs) };
          engine = new EngineProcess(await freePort(), env, ['--import', WRONG_CLOCK, ...sutraCommand]);
          await engine.start();
          client = new sdk.Client({ baseUrl: engine.url });
        });
        after(async () => {
          await engine.kill();
          await store.drop();
        });

        /** The job's timeout is shorter than its channel's lock, so the worker must work out both from the answer. */
        async function assertKnowsItsTimes(options) {
          const report = async (_task, context) => {
            const lockEndMs = context.lockExpiresAt.getTime();
            await setTimeout(20, null, { signal: context.signal });
            return lockEndMs;
          };
          const worker = new sdk.Worker({
            transport: 'poll',
            baseUrl: engine.url,
            log: () => {},
            channels: { report },
            ...options,
          });
          await worker.start();
          try {
            const job = await client.enqueue('report', {}, { timeout: 'PT29S', retry: { attempts: 1 } });
            assertPresent(await client.waitForResult(job, { timeout: 'PT1M' }), 'the end of the lock');
          } finally {
            await worker.stop();
          }
        }

        for (const transport of ['poll', 'stream']) {
          it(`a worker knows its lock and deadline by ${transport}`, () =>
            assertKnowsItsTimes({ transport }));
        }

        it('a worker knows them behind a proxy that writes its own wrong Date', () =>
          assertKnowsItsTimes({
            fetch: async (...request) => {
              const answer = await fetch(...request);
              const date = new Date(Date.now() + errorMs).toUTCString();
              return new Response(answer.body, { status: answer.status, headers: { date } });
            },
          }));

        it("answers and ids, which order the lists, have the database's time, and the log names the clock", async () => {
          const files = Object.entries(simpleOrder()).map(([path, text]) => ({ path, text }));
          const { headers } = await fetch(`${engine.url}/admin/deployments`, {
            method: 'POST',
            headers: { 'content-type': 'application/json' },
            body: JSON.stringify({ files }),
          });
          assertPresent(Date.parse(headers.get('date')), 'the Date header');
          assertPresent(
            timeOfId((await client.send('/channels/orders', {})).instanceId),
            "the instance's id",
          );
          assert.match(engine.log, /database\.clock-differs/);
        });
      });
    }
  });
}
