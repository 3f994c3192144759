/**
 * `npm run bench:streams -- [throughput] [idle] [query]`: streams against long polls, idle slots, and the time of a query.
 * It needs `npm run build` and SUTRA_TEST_DATABASE_URL. See bench/README.md.
 */
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { Worker } from '../worker/index.ts';
import { createDatabase, root, runCommand, startEngine, stopEngine } from './engine-process.ts';
import { HttpClient } from './http-client.ts';

const seconds = Number(process.env['SUTRA_TEST_BENCH_SECONDS'] ?? 8);
const rounds = Number(process.env['SUTRA_TEST_BENCH_ROUNDS'] ?? 3);
const CHANNEL = 'bench-score';
const ORDER = JSON.stringify({ orderId: '0123456789', amount: 129.5, country: 'DE', note: 'x'.repeat(232) });
const SENDERS = 32;
const MAX_OPEN = 200;

const median = (values: readonly number[]): number =>
  values.toSorted((left, right) => left - right)[Math.floor(values.length / 2)] ?? Number.NaN;

async function metric(client: HttpClient, name: string): Promise<number> {
  return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec((await client.get('/metrics')).text)?.[1]);
}

async function order(client: HttpClient): Promise<string> {
  const { status, text } = await client.post('/channels/bench-orders', ORDER);
  if (status !== 202) throw new Error(`an order was answered with ${status}: ${text}`);
  return (JSON.parse(text) as { instanceId: string }).instanceId;
}

/** A closed loop through one worker of the SDK. */
async function tasksPerSecond(
  baseUrl: string,
  client: HttpClient,
  transport: 'poll' | 'stream',
): Promise<number> {
  const worker = new Worker({
    baseUrl,
    transport,
    concurrency: 32,
    channels: { [CHANNEL]: () => ({ score: 72 }) },
  });
  const waiting: (() => void)[] = [];
  let [sent, completed, isOver] = [0, 0, false];
  worker.on('completed', () => {
    completed += 1;
    waiting.shift()?.();
  });
  await worker.start();
  const senders = Array.from({ length: SENDERS }, async () => {
    while (!isOver) {
      if (sent - completed >= MAX_OPEN) await new Promise<void>((resolve) => waiting.push(resolve));
      sent += 1;
      await order(client);
    }
  });
  await pause(2_000);
  const [before, startedAt] = [completed, performance.now()];
  await pause(seconds * 1_000);
  const perSecond = ((completed - before) * 1_000) / (performance.now() - startedAt);
  isOver = true;
  await Promise.all(senders);
  while (completed < sent) await pause(20);
  await worker.stop();
  return perSecond;
}

async function throughput(url: string, client: HttpClient): Promise<string> {
  const [polled, streamed]: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round += 1) {
    polled.push(await tasksPerSecond(url, client, 'poll'));
    streamed.push(await tasksPerSecond(url, client, 'stream'));
  }
  const shown = (values: readonly number[]): string => values.map((value) => value.toFixed(0)).join(', ');
  return `tasks/s: polls ${shown(polled)}; streams ${shown(streamed)}; ratio ${(median(streamed) / median(polled)).toFixed(2)}`;
}

async function idle(url: string, client: HttpClient): Promise<string> {
  const [streamCount, slots] = [1_000, 100];
  const sockets: WebSocket[] = [];
  for (let index = 0; index < streamCount; index += 1) {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/sutra/streams`);
    sockets.push(socket);
    await once(socket, 'open');
    const fetch = `{"type":"fetch","id":1}\n${JSON.stringify({ channels: [CHANNEL] })}`;
    socket.on('message', (data: Buffer) => socket.send(data.includes('"ping"') ? '{"type":"pong"}' : fetch));
    socket.send(
      `{"type":"register","version":1}\n${JSON.stringify({ workerId: `idle-${index}`, channels: [CHANNEL], slots })}`,
    );
  }
  await pause(2_000);
  const [before, startedAt] = [await metric(client, 'process_cpu_seconds_total'), performance.now()];
  // Long enough for pings and renewed fetches.
  await pause(5 * seconds * 1_000);
  const cpuSeconds = (await metric(client, 'process_cpu_seconds_total')) - before;
  const percent = (cpuSeconds * 100_000) / (performance.now() - startedAt);
  const megabytes = (await metric(client, 'process_resident_memory_bytes')) / 2 ** 20;
  const registered = await metric(client, 'sutra_stream_slots');
  for (const socket of sockets) socket.terminate();
  return `${registered} idle slots on ${streamCount} streams: ${percent.toFixed(1)} % of a core, ${megabytes.toFixed(0)} MB`;
}

async function query(baseUrl: string, client: HttpClient): Promise<string> {
  const worker = new Worker({
    baseUrl,
    transport: 'stream',
    channels: {},
    queries: { echo: ({ input }) => input },
  });
  await worker.start();
  await worker.ready();
  const path = `/sutra/instances/${await order(client)}/queries/echo`;
  const times: number[] = [];
  while (times.length < 250 * seconds) {
    const startedAt = performance.now();
    const { text } = await client.post(path, '1');
    if (text !== '{"result":1}') throw new Error(`a query was answered with ${text}`);
    times.push(performance.now() - startedAt);
  }
  await worker.stop();
  return `query: ${median(times).toFixed(2)} ms at p50`;
}

const server = process.env['SUTRA_TEST_DATABASE_URL'];
if (server === undefined) throw new Error('set SUTRA_TEST_DATABASE_URL');
const database = await createDatabase(server);
const engine = await startEngine({ SUTRA_DATASOURCE_URL: database.url });
const client = new HttpClient(engine.url, SENDERS + 2);
try {
  await runCommand('deploy', join(root, 'bench/package'), '--url', engine.url);
  const asked = process.argv.slice(2);
  for (const [name, part] of Object.entries({ idle, throughput, query })) {
    if (asked.length === 0 || asked.includes(name)) console.log(await part(engine.url, client));
  }
} finally {
  client.close();
  await stopEngine(engine);
  await database.drop();
}
