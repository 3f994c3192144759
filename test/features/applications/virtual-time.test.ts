/** In a test engine, a wait for a reply lets virtual time pass. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { createTestEngine } from '../../../server/testing/index.ts';

const HOUR_MS = 3_600_000;

const FILES = {
  'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /orders }
  - { name: price, transport: pull }`,
  'flows/order.yaml': `steps:
  - { start: orders, variable: order }
  - { call: price, input: none, output: price }
  - wait: { timer: PT1H }
  - reply: =price`,
};

it('moves the clock as far as the reply needs, and at most by its timeout', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sutra-wait-'));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'flows'));
  for (const [path, text] of Object.entries(FILES)) writeFileSync(join(folder, path), text);
  let callCount = 0;
  const engine = await createTestEngine({ packages: [folder], handlers: { price: () => ++callCount } });
  t.after(() => engine.stop());
  const startMs = engine.now.getTime();

  const { reply, duplicate } = await engine.client.sendAndWait('/orders', {}, { timeout: 'P1D' });
  assert.deepEqual([reply, duplicate, engine.now.getTime() - startMs], [1, false, HOUR_MS]);

  await assert.rejects(engine.client.sendAndWait('/orders', {}, { timeout: 'PT30M' }), {
    name: 'ReplyTimeoutError',
    message: /within PT30M of virtual time/,
    isAccepted: true,
  });
  assert.deepEqual([callCount, engine.now.getTime() - startMs], [2, 1.5 * HOUR_MS]);
});
