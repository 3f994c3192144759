/** `npm run bench:mailbox` measures whether a message costs more in a long queue than in a short one. See bench/README.md. */
import { setTimeout as sleep } from 'node:timers/promises';
import { readArguments } from './harness/arguments.ts';
import { callJson } from './harness/call-json.ts';
import { Database, findServer } from './harness/database.ts';
import { startEngine } from './harness/engine-process.ts';
import { runBenchmark } from './harness/report.ts';

const SHORT = 100;
const LONG = 10_000;

const FILES = {
  'package.yaml': 'labels: { tenant: bench, module: mailbox, version: 1.0.0 }',
  'channels.yaml': `channels:
  - { name: carts, transport: http, bind: POST /carts, ack-mode: on-persist }
  - { name: items, transport: http, bind: POST /items, ack-mode: on-persist }
  - { name: opens, transport: http, bind: POST /opens, ack-mode: on-persist }`,
  'flows/cart.yaml': `steps:
  - { start: carts, variable: cart, alias: { ref: { expression: =cart.ref, unique: true } } }
  - set: { taken: 0 }
  - { wait: opens, variable: opening, alias: { ref: =opening.ref } }
  - repeat: { while: =taken < cart.count }
    steps:
      - { wait: items, variable: item, alias: { ref: =item.ref }, queue: true }
      - { id: count, set: { taken: =taken + 1 } }`,
};

interface Answer {
  readonly instanceId?: string;
  readonly status?: string;
}

interface Cost {
  readonly queueMs: number;
  readonly takeMs: number;
}

/** Returns the time for each message. One sender waits for each answer, and the instance ends only after its last message. */
async function costOf(url: string, ref: string, count: number): Promise<Cost> {
  const { instanceId = '' } = await callJson<Answer>(`${url}/carts`, { ref, count });
  const beganAt = performance.now();
  for (let number = 0; number < count; number += 1) await callJson<Answer>(`${url}/items`, { ref, number });
  const queuedAt = performance.now();
  await callJson<Answer>(`${url}/opens`, { ref });
  while ((await callJson<Answer>(`${url}/sutra/instances/${instanceId}`)).status === 'running')
    await sleep(20);
  return { queueMs: (queuedAt - beganAt) / count, takeMs: (performance.now() - queuedAt) / count };
}

const options = readArguments('npm run bench:mailbox -- [options]', {});
await runBenchmark('mailbox', options, async (report) => {
  const database = await Database.create(await findServer(report));
  const { url } = await startEngine({ SUTRA_DATASOURCE_URL: database.url });
  const files = Object.entries(FILES).map(([path, text]) => ({ path, text }));
  await callJson<Answer>(`${url}/admin/deployments`, { files });
  await costOf(url, 'warm-up', 10 * SHORT);
  for (let round = 0; round < options.rounds; round += 1) {
    const short = await costOf(url, `short-${round}`, SHORT);
    const long = await costOf(url, `long-${round}`, LONG);
    report.record(`queue one of ${LONG}, ms`, long.queueMs);
    report.record(`take one of ${LONG}, ms`, long.takeMs);
    report.record(`queue one of ${LONG} / of ${SHORT}`, long.queueMs / short.queueMs, { atMost: 1.25 });
    report.record(`take one of ${LONG} / of ${SHORT}`, long.takeMs / short.takeMs, { atMost: 1.25 });
  }
});
