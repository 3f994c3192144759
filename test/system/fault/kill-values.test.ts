/** `kill -9` of an engine whose tasks refer to large values that are overwritten, and whose instances are deleted before them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, Worker } from '../../../worker/index.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { killCount } from '../../support/kill-count.ts';
import { startKillStage } from './kill-stage.ts';

const input = { order: '=order' };
const STEPS = [
  { send: '$note', id: 'first', body: '=order' },
  { call: '$streamed', id: 'read', input, output: 'answer' },
  { call: '$streamed', id: 'change', input, output: 'order' },
  { send: '$note', id: 'second', body: '=order' },
  { call: '$polled', id: 'last', input, output: 'answer' },
];
const IS_CHANGED = { first: false, read: false, change: false, second: true, last: true };
const orderOf = (n, isChanged) => ({ n, lines: Array(300).fill({ note: `${n} ü ${isChanged}` }) });

for (const target of postgresqlOnly()) {
  test(`every task has its whole body under kills on ${target.name}`, { timeout: 480_000 }, async (t) => {
    let isSending = true;
    t.after(() => (isSending = false));
    const { engine, api, database, clients } = await startKillStage(t, target, {
      ...keysEnv('k1'),
      SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: 'PT2S',
      SUTRA_INSTANCE_RETENTION: 'PT0S',
      SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT1S',
    });
    const count = async (table) => (await database.knex(table).count())[0].count;
    const stage = await Stage.deploy(api, { note: null, streamed: null, polled: null }, STEPS);

    const [seen, wrong] = [new Set(), []];
    const handler = ({ elementId, body }) => {
      const order = body.order ?? body;
      seen.add(`${order.n} ${elementId}`);
      if (JSON.stringify(order) !== JSON.stringify(orderOf(order.n, IS_CHANGED[elementId])))
        wrong.push(elementId);
      order.lines.length = 0;
      return elementId === 'change' ? orderOf(order.n, true) : {};
    };
    const startWorker = (name, transport, lazyValues?) => {
      const channels = { [stage.channel(name)]: handler };
      const times = { maxBackoff: 'PT0.1S', pollTimeout: 'PT2S' };
      clients.push(
        new Worker({ baseUrl: engine.url, transport, lazyValues, channels, log: () => {}, ...times }),
      );
      return clients.at(-1).start();
    };
    await Promise.all([startWorker('streamed', 'stream', true), startWorker('polled', 'poll')]);

    const client = new Client({ baseUrl: engine.url, retryFor: 'PT5M' });
    let orderCount = 0;
    const send = async () => {
      while (isSending) {
        const n = (orderCount += 1);
        await client.send(`/channels/${stage.module}`, orderOf(n, false));
        await eventually(() => !isSending || seen.has(`${n} change`));
      }
    };
    const senders = Array.from({ length: 8 }, send);
    for (let kills = 0; kills < killCount(3); kills += 1) {
      const wanted = seen.size + 40;
      await eventually(() => seen.size >= wanted);
      await engine.kill();
      await engine.start();
    }
    isSending = false;
    await Promise.all(senders);
    await eventually(async () => (await count('instance')) === 0);
    assert.deepEqual([await count('instance_value'), await count('task_value')], [0, 2 * orderCount]);

    await startWorker('note', 'stream');
    await eventually(async () => (await count('external_task')) === 0);
    assert.deepEqual([seen.size, wrong], [STEPS.length * orderCount, []]);
    await eventually(async () => (await count('task_value')) === 0, 'the sweep');
  });
}
