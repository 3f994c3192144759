/** An application's open transaction locks many due rows of each kind, and the one free row behind them must still get through. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { connect } from '../../features/send/shop.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const files = (module: string) => ({
  'package.yaml': `labels: { tenant: ${module}, module: ${module}, version: 1.0.0 }`,
  'channels.yaml': `channels: [{ name: in, transport: http, bind: "POST /${module}", ack-mode: on-persist }]`,
  'flows/remind.yaml': 'steps: [{ start: in }, { wait: { timer: PT0.01S } }, { wait: { signal: go } }]',
});

const COUNTS = "(VALUES ('blocked', 150), ('free', 1)) AS m (name, count), generate_series(1, count)";

const SEEDS = `
  INSERT INTO instance (id, deployment_id, tenant, module, process_id, status, snapshot, turn)
  SELECT gen_random_uuid(), id, tenant, module, 'remind', 'running', '{}', 1
  FROM deployment, generate_series(1, 1000) WHERE tenant = 'blocked';
  INSERT INTO timer (instance_id, wait_id, element_id, due_at) SELECT id, 1, 'wait', now() FROM instance;
  INSERT INTO signal_delivery (tenant, name, payload, instance_id) SELECT tenant, 'go', 'null', id FROM instance;
  INSERT INTO waiting_message (id, tenant, module, channel, order_keys, needs_place, headers, content_type, body)
  SELECT gen_random_uuid(), 'free', 'free', 'in', '{}', needs_place, jsonb_build_object('row', name), 'application/json', '{}'
  FROM ${COUNTS}, unnest('{true,false}'::boolean[]) AS needs_place ORDER BY name;
  INSERT INTO schedule (id, tenant, module, name, cron, time_zone, overlap, channel, input, terms, due_at)
  SELECT gen_random_uuid(), tenant, module, 'copy' || n, cron, time_zone, overlap, channel, input, terms, now() - interval '1 hour'
  FROM schedule, generate_series(1, 10000) AS n;
  UPDATE schedule SET due_at = now() WHERE name = 'free';
  INSERT INTO send_queue (id, kind, tenant, module, channel, headers, body)
  SELECT gen_random_uuid(), 'message', name, name, 'in', '{}', '{}' FROM ${COUNTS} ORDER BY name`;

const LOCKS = `BEGIN;
  SELECT FROM instance FOR UPDATE;
  SELECT FROM waiting_message WHERE headers ->> 'row' = 'blocked' FOR UPDATE;
  SELECT FROM schedule WHERE name <> 'free' FOR UPDATE;
  SELECT FROM send_queue WHERE tenant = 'blocked' FOR UPDATE`;

for (const target of postgresqlOnly()) {
  describe(`blocked rows on ${target.name}`, () => {
    const log = collectingLog();
    let store, engine, application;
    const count = async (from) =>
      Number((await application.query(`SELECT count(*) FROM ${from}`)).rows[0].count);

    before(async () => {
      store = await target.create();
      engine = await TestEngine.start({ database: await store.open() });
      for (const module of ['blocked', 'free']) await engine.deploy(files(module));
      await new Client({ baseUrl: engine.url }).setSchedule('free', {
        cron: '0 0 1 1 *',
        channel: 'report',
        input: {},
      });
      await engine.stop();
      application = await connect(store.url);
      await application.query(SEEDS);
      await application.query(LOCKS);
      engine = await TestEngine.start({ database: await store.open(), log });
    });
    after(async () => {
      await engine.stop();
      await application.end();
      await store.drop();
    });

    it('a timer fires behind 1,000 blocked timers, and a signal arrives behind 1,000 blocked signals', async () => {
      const { instanceId } = (await engine.post('/free', {})).body;
      await eventually(() => count(`signal_wait WHERE instance_id = '${instanceId}'`));
      await engine.post('/sutra/signals/go?tenant=free', {});
      await eventually(() => count(`instance WHERE id = '${instanceId}' AND status = 'completed'`));
      assert.equal(await count("signal_delivery WHERE tenant = 'blocked'"), 1_000);
    });

    it('a schedule adds its job behind 10,000 blocked schedules', async () => {
      await eventually(() => count("external_task WHERE channel = 'report'"));
      assert.equal(await count("schedule WHERE outcome = 'ENQUEUED'"), 1);
    });

    it('waiting and sent messages pass the blocked ones, which follow when the lock ends', async () => {
      await eventually(async () => (await count('waiting_message')) === 300);
      await eventually(async () => (await count('send_queue')) === 150);
      await application.query(
        "DELETE FROM schedule; DELETE FROM timer; DELETE FROM signal_delivery; DELETE FROM instance WHERE snapshot = '{}'; COMMIT",
      );
      await eventually(async () => (await count('waiting_message')) + (await count('send_queue')) === 0);
      assert.equal(await count('dead_letter'), 0);
      assert.deepEqual(
        log.lines.filter((line) => line.startsWith('error')),
        [],
      );
    });
  });
}
