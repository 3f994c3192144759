/** A client sends batches of messages to an engine that gets `kill -9`, and to one that is too old for batches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client } from '../../worker/index.ts';
import { Stage } from '../contracts/stage.ts';
import { hasReleases, releases } from '../release/release-build.ts';
import { postgresqlOnly } from '../support/database.ts';
import { eventually } from '../support/eventually.ts';
import { killCount } from '../support/kill-count.ts';
import { sql } from '../support/own-servers.ts';
import { startKillStage } from './kill-stage.ts';

async function startSending(t, target, command?) {
  const { engine, api, database } = await startKillStage(t, target, {}, command);
  const stage = await Stage.deploy(api, { idle: null }, [{ call: '$idle' }]);
  const client = new Client({ baseUrl: engine.url, retryFor: 'PT2M', transport: 'auto', batchSends: true });
  const acknowledged = [];
  const send = async () => acknowledged.push((await client.send(`/channels/${stage.module}`, {})).instanceId);
  await send();
  return {
    engine,
    sendMany: () => Promise.all(Array.from({ length: 20 }, send)),
    metrics: async () => (await fetch(`${engine.url}/metrics`)).text(),
    assertStoredOnce: async () =>
      assert.deepEqual((await database.knex('instance').pluck('id')).sort(), acknowledged.sort()),
  };
}

for (const target of postgresqlOnly()) {
  test(
    `each message of a batch is stored once under kills on ${target.name}`,
    { timeout: 480_000 },
    async (t) => {
      let isSending = true;
      t.after(() => (isSending = false));
      const { engine, sendMany, metrics, assertStoredOnce } = await startSending(t, target);
      const senders = Array.from({ length: 3 }, async () => {
        while (isSending) await sendMany();
      });
      for (let kills = 0; kills < killCount(2); kills += 1) {
        await eventually(async () => (await metrics()).includes('/sutra/messages/batch'));
        await engine.kill();
        await engine.start();
      }
      isSending = false;
      await Promise.all(senders);
      await assertStoredOnce();
    },
  );

  if (hasReleases) {
    test(`an engine of release 0.3.0 gets the messages one by one on ${target.name}`, async (t) => {
      const { program } = releases.find(({ version }) => version === '0.3.0');
      const create = async () => {
        const store = await target.create();
        await sql(store.url, 'DROP SCHEMA public CASCADE; CREATE SCHEMA public');
        return store;
      };
      const { sendMany, metrics, assertStoredOnce } = await startSending(t, { create }, [program]);
      await sendMany();
      await sendMany();
      assert.match(await metrics(), /^sutra_http_requests_total\{.*status="404".*\} 1$/m);
      await assertStoredOnce();
    });
  }
}
