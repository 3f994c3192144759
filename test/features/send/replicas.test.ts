import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { postgresqlOnly } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { count, grant, taken, turnstile } from './shop.ts';

/** Without keys, so that only the queue itself keeps one from being taken twice. */
const sendOrders = (url, total) =>
  sql(url, `SELECT sutra_send('order', jsonb_build_object('n', n)) FROM generate_series(1, ${total}) AS n`);
const sendJobs = (url, total) =>
  sql(
    url,
    `SELECT sutra_enqueue(jsonb_build_object('channel', 'mail', 'input', n)) FROM generate_series(1, ${total}) AS n`,
  );

async function grantBoth(url) {
  await grant(url, 'message', 'test/gate/order');
  await grant(url, 'job', 'test/gate/mail');
}

for (const target of postgresqlOnly()) {
  describe('sutra_send with engine processes', () => {
    it('loses and doubles nothing when the engine is killed in the middle, and takes what was sent while it was down', async (t) => {
      const store = await target.create();
      const { url } = store;
      const engine = new EngineProcess(await freePort(), store.env);
      t.after(() => engine.kill().then(() => store.drop()));
      await grantBoth(url);
      await engine.start();
      await new TestEngine(engine, null).deploy(turnstile());
      await Promise.all([sendOrders(url, 2_000), sendJobs(url, 300)]);
      await eventually(async () => (await count(url, 'run')) > 0);
      await engine.kill();
      assert.ok((await count(url, 'send_queue')) > 0, 'the kill came in the middle');
      await sendOrders(url, 10);
      await engine.start();
      await taken(url);
      const counts = ['instance', 'run', 'run WHERE is_finished', 'external_task', 'dead_letter'].map(
        (from) => count(url, from),
      );
      assert.deepEqual(await Promise.all(counts), [2_010, 300, 300, 2_310, 0]);
    });
  });
}
