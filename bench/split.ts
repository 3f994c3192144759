/** `npm run bench:split` measures the pause of a split, with the commands of the manual. See bench/README.md. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { OwnPostgres, sql } from '../test/support/own-servers.ts';
import { follow } from '../test/system/hosting/split-steps.ts';
import { Client, Worker } from '../worker/index.ts';
import { flag, listOf, option, readArguments, wholeNumber } from './harness/arguments.ts';
import { onCleanup, withCleanup } from './harness/cleanup.ts';
import { copyInstances } from './harness/copied-instances.ts';
import { builtCommand, startEngine, type EngineProcess } from './harness/engine-process.ts';
import { HttpClient } from './harness/http-client.ts';
import { runBenchmark, type Report } from './harness/report.ts';

const [STAYING, MOVING] = ['acme', 'globex'] as const;
const TENANTS = [STAYING, MOVING];
const DURABLE = { fsync: 'on' };
const ADMIN_KEY = randomBytes(32).toString('hex');
const SETTINGS = {
  ADMIN_API_KEY: ADMIN_KEY,
  PAYLOAD_KEYS: `k1:${randomBytes(32).toString('base64')}`,
  SUTRA_AUTH_MODE: 'required',
  SUTRA_ADMIN_OPEN: 'false',
  SUTRA_ADMIN_API_KEY: 'env:ADMIN_API_KEY',
  SUTRA_ENCRYPTION_KEYS: 'env:PAYLOAD_KEYS',
};

const options = readArguments('npm run bench:split -- [options]', {
  ended: option(listOf(wholeNumber), '20000,200000', 'ended instances, half of them of each tenant'),
  live: option(wholeNumber, '200', 'running instances of each tenant'),
  deletion: flag('also wait until both sides have deleted the removed tenant'),
});

const serve = (server: OwnPostgres): Promise<EngineProcess> =>
  startEngine({ ...SETTINGS, SUTRA_DATASOURCE_URL: server.url() });

function cleanedUp(server: OwnPostgres): OwnPostgres {
  onCleanup(() => server.stop('SIGQUIT'));
  return server;
}

async function deployShop({ url }: EngineProcess, tenant: string): Promise<void> {
  const orders = `{ name: orders, transport: http, bind: POST /channels/${tenant}, ack-mode: on-persist }`;
  const files = [
    { path: 'package.yaml', text: `labels: { tenant: ${tenant}, module: shop, version: 1.0.0 }` },
    { path: 'channels.yaml', text: `channels: [${orders}, { name: check, transport: pull }]` },
    { path: 'flows/order.yaml', text: 'steps: [{ start: orders, variable: order }, { call: check }]' },
  ];
  const client = new HttpClient(url.replace('//', `//admin:${ADMIN_KEY}@`), 1);
  const answer = await client
    .post('/admin/deployments', JSON.stringify({ files }))
    .finally(() => client.close());
  if (answer.status !== 201) throw new Error(`the deployment was refused: ${answer.text}`);
}

function order({ url }: EngineProcess, tenant: string): Promise<unknown> {
  const client = new Client({ baseUrl: url, auth: ADMIN_KEY });
  return client.send(`/channels/${tenant}`, { note: 'x'.repeat(300) });
}

async function until(server: OwnPostgres, condition: string): Promise<void> {
  while ((await sql(server.url(), `SELECT WHERE ${condition}`)).length === 0) await sleep(250);
}

/** Returns a server with the installation, of which each round splits a copy. */
async function install(endedCount: number): Promise<OwnPostgres> {
  const server = cleanedUp(await OwnPostgres.start());
  const engine = await serve(server);
  for (const tenant of TENANTS) {
    await deployShop(engine, tenant);
    await order(engine, tenant);
  }
  const worker = new Worker({
    baseUrl: engine.url,
    auth: ADMIN_KEY,
    transport: 'poll',
    channels: { check: () => ({}) },
  });
  await worker.start();
  await until(server, 'NOT EXISTS (SELECT FROM instance WHERE ended_at IS NULL)');
  await worker.stop();
  await sql(server.url(), ...copyInstances(endedCount / TENANTS.length));
  for (const tenant of TENANTS)
    await Promise.all(Array.from({ length: options.live }, () => order(engine, tenant)));
  await engine.stop();
  await sql(server.url(), 'VACUUM (ANALYZE)');
  return server;
}

async function split(report: Report, name: string, installed: OwnPostgres): Promise<void> {
  const old = cleanedUp(await installed.startStandby(DURABLE));
  await sql(old.url(), 'SELECT pg_promote()');
  const standby = cleanedUp(await old.startStandby(DURABLE));
  const first = await serve(old);
  const variables = { OLD_URL: old.url(), NEW_URL: standby.url() };
  const timed = async <Result>(
    part: string,
    work: () => Promise<Result>,
    atMost?: number,
  ): Promise<Result> => {
    const startedAt = performance.now();
    const result = await work();
    report.record(
      `${name}, ${part} in s`,
      (performance.now() - startedAt) / 1000,
      atMost ? { atMost } : undefined,
    );
    return result;
  };
  // The baseline shows how much of the pause is owed to the machine.
  const running = await timed('a plain restart', () => first.stop().then(() => serve(old)));
  const page = { sutra: [builtCommand], variables };
  const pause = async (): Promise<void> => {
    await timed('beginning', () => follow('begin', { ...page, words: MOVING }));
    const started = await timed('promoting and starting', async () => {
      await follow('promote', page);
      return serve(standby);
    });
    await timed('finishing until an order is accepted', async () => {
      await follow('finish', page);
      await Promise.all([order(running, STAYING), order(started, MOVING)]);
    });
  };
  await timed('the whole pause', pause, 30);
  if (!options.deletion) return;
  const isDone = `NOT EXISTS (SELECT FROM operation WHERE state <> 'done')`;
  await timed('deleting afterwards', () => Promise.all([until(old, isDone), until(standby, isDone)]));
}

await runBenchmark('split', options, async (report) => {
  const installed = new Map<number, OwnPostgres>();
  for (const count of options.ended) installed.set(count, await install(count));
  for (let round = 0; round < options.rounds; round++)
    for (const [count, server] of installed) await withCleanup(() => split(report, `${count} ended`, server));
  for (const name of options.ended.map((count) => `${count} ended`))
    report.recordRatio(
      `${name}, the pause in restarts`,
      `${name}, the whole pause in s`,
      `${name}, a plain restart in s`,
    );
});
