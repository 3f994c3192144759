/**
 * `npm run bench:tenants`: what one tenant's flood does to another's latency, without and with limits for each tenant.
 * The quiet tenant sends at fixed times, so a stall delays many of its messages, not one. The flood ignores Retry-After.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startEngine } from './engine-process.ts';
import { HttpClient } from './http-client.ts';
import { withCleanup, type Cleanup } from './support/cleanup.ts';
import { median, quantile, Report, requireServer, spreadOf, wholeNumber } from './support/report.ts';

const { values: options } = parseArgs({
  options: {
    connections: { type: 'string', default: '256' },
    'per-minute': { type: 'string', default: '3000' },
    seconds: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '3' },
  },
});
const connections = wholeNumber('connections', options.connections);
const perMinute = wholeNumber('per-minute', options['per-minute']);
const seconds = wholeNumber('seconds', options.seconds);
const rounds = wholeNumber('rounds', options.rounds);

const QUIET_EVERY_MS = 10;
const BODY = JSON.stringify({ note: 'x'.repeat(280) });

async function bench(cleanup: Cleanup, report: Report, isLimited: boolean): Promise<void> {
  const url = await setUp(cleanup, isLimited);
  const quiet = new HttpClient(url, 64);
  cleanup.add(() => Promise.resolve(quiet.close()));
  await quietTimesMs(quiet, seconds);
  const results = [];
  for (let round = 0; round < rounds; round += 1) {
    const usualMs = quantile(await quietTimesMs(quiet, seconds), 0.99);
    const stopFlood = flood(url);
    // Apart, because this second has the flood's new connections and the burst that the limit allows.
    const onsetMs = Math.max(...(await quietTimesMs(quiet, 1)));
    const floodedMs = quantile(await quietTimesMs(quiet, seconds), 0.99);
    results.push({ usualMs, onsetMs, floodedMs, ...(await stopFlood()) });
  }
  const name = isLimited ? 'with limits' : 'without limits';
  for (const [field, label] of [
    ['usualMs', 'usual p99, ms'],
    ['onsetMs', "slowest in the flood's first second, ms"],
    ['floodedMs', 'p99 in the flood, ms'],
    ['takenRate', 'flood taken a second'],
    ['refusedRate', 'flood refused a second'],
  ] as const)
    report.figure(`${name}: ${label}`, median(results.map((result) => result[field])), { digits: 1 });
  const ratios = results.map(({ usualMs, floodedMs }) => floodedMs / usualMs);
  report.figure(`${name}: p99 in the flood, times the usual`, median(ratios), {
    note: spreadOf(ratios),
    raw: ratios,
    ...(isLimited && { target: { atMost: 2 } }),
  });
}

/** From the time at which a message was due until its commit is acknowledged. */
async function quietTimesMs(client: HttpClient, forSeconds: number): Promise<number[]> {
  const sends: Promise<number>[] = [];
  const beganAt = performance.now();
  for (let atMs = 0; atMs < forSeconds * 1_000; atMs += QUIET_EVERY_MS) {
    await sleep(Math.max(0, beganAt + atMs - performance.now()));
    const dueAt = Math.min(performance.now(), beganAt + atMs);
    // A message that is refused has no latency that would do.
    sends.push(
      client
        .post('/quiet', BODY)
        .then(({ status }) => (status === 202 ? performance.now() - dueAt : Infinity)),
    );
  }
  return Promise.all(sends);
}

/** Returns the function that ends it. */
function flood(url: string): () => Promise<{ readonly takenRate: number; readonly refusedRate: number }> {
  const client = new HttpClient(url, connections);
  const beganAt = performance.now();
  const state = { takenCount: 0, refusedCount: 0, isOver: false };
  const senders = Array.from({ length: connections }, async () => {
    while (!state.isOver) {
      const { status, text } = await client.post('/loud', BODY);
      if (status === 202) state.takenCount += 1;
      else if (status === 429) state.refusedCount += 1;
      else throw new Error(`the flood was answered ${status}: ${text}`);
    }
  });
  return async () => {
    state.isOver = true;
    const lasted = (performance.now() - beganAt) / 1_000;
    const rates = { takenRate: state.takenCount / lasted, refusedRate: state.refusedCount / lasted };
    await Promise.all(senders);
    client.close();
    return rates;
  };
}

async function setUp(cleanup: Cleanup, isLimited: boolean): Promise<string> {
  const engine = await startEngine({
    SUTRA_DATASOURCE_URL: await cleanup.database(requireServer()),
    ...(isLimited && {
      SUTRA_TENANTS_MAX_MESSAGES_PER_MINUTE: `60000,loud=${perMinute}`,
      SUTRA_TENANTS_MAX_LIVE_INSTANCES: '1000000',
    }),
  });
  cleanup.addProcess(engine.process);
  const client = new HttpClient(engine.url, 1);
  for (const tenant of ['quiet', 'loud']) {
    const files = Object.entries({
      'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: 1.0.0 }`,
      'channels.yaml': `channels:
  - { name: in, transport: http, bind: POST /${tenant}, ack-mode: on-persist }
  - { name: work, transport: pull }`,
      'flows/order.yaml': 'steps: [{ start: in }, { call: work }]',
    }).map(([path, text]) => ({ path, text }));
    const deployed = await client.post('/admin/deployments', JSON.stringify({ files }));
    if (deployed.status !== 201) throw new Error(deployed.text);
  }
  client.close();
  return engine.url;
}

const report = new Report('tenants', options);
for (const isLimited of [false, true]) await withCleanup((cleanup) => bench(cleanup, report, isLimited));
await report.write();
