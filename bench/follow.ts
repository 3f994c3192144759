/** `npm run bench:follow` measures what idle followers cost, and how soon an event reaches its follower. See bench/README.md. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, type StreamEvent } from '../worker/index.ts';
import { option, positiveNumber, readArguments, wholeNumber } from './harness/arguments.ts';
import { onCleanup } from './harness/cleanup.ts';
import { cpuMs } from './harness/cpu.ts';
import { Database, findServer } from './harness/database.ts';
import { NO_REFUSALS, readMetrics, startEngine, type EngineProcess } from './harness/engine-process.ts';
import { runBenchmark, type Report } from './harness/report.ts';

const FILES = [
  { path: 'package.yaml', text: 'labels: { tenant: bench, module: follow, version: 1.0.0 }' },
  { path: 'channels.yaml', text: 'channels: [{ name: speak, transport: pull }]' },
  { path: 'flows/idle.yaml', text: 'steps: [wait: { timer: P1D }]' },
  { path: 'flows/speak.yaml', text: 'steps: [{ call: speak, input: none }]' },
];
const CONCURRENT_STARTS = 50;
/** The engine polls a stream often for two seconds after its last event. */
const QUIET_MS = 2_100;

const options = readArguments('npm run bench:follow -- [options]', {
  followers: option(wholeNumber, '1000', 'idle followers, each of its own instance'),
  seconds: option(positiveNumber, '3', 'the length of each count of statements'),
  events: option(wholeNumber, '40', 'events for each latency in each round'),
});

async function post<Answer>(url: string, body: unknown): Promise<Answer> {
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  };
  const response = await fetch(url, request);
  if (!response.ok) throw new Error(`${url} answered ${response.status}: ${await response.text()}`);
  return (await response.json()) as Answer;
}

async function recordIdleCost(report: Report, name: string, { url, pid }: EngineProcess): Promise<void> {
  const read = async (): Promise<number> => (await readMetrics(url))('sutra_database_statements');
  const [statements, cpu, startedAt] = [await read(), cpuMs([pid]), performance.now()];
  await sleep(options.seconds * 1000);
  const seconds = (performance.now() - startedAt) / 1000;
  report.record(`${name}, ms of the engine's CPU a second`, (cpuMs([pid]) - cpu) / seconds);
  report.record(`${name}, statements a second`, ((await read()) - statements) / seconds);
}

async function addIdleFollowers({ url }: EngineProcess, signal: AbortSignal): Promise<void> {
  const client = new Client({ baseUrl: url });
  const follow = async (): Promise<void> => {
    await client.follow((await client.start('idle')).instanceId, { signal }).next();
  };
  for (let left = options.followers; left > 0; left -= CONCURRENT_STARTS)
    await Promise.all(Array.from({ length: Math.min(left, CONCURRENT_STARTS) }, follow));
}

/** A locked task that publishes through one replica, and its follower on that or another replica. */
interface Speaker {
  /** Returns the time from the start of the request to the event. */
  readonly measure: () => Promise<number>;
}

async function speaker(writer: EngineProcess, reader: EngineProcess, signal: AbortSignal): Promise<Speaker> {
  const { instanceId } = await new Client({ baseUrl: writer.url }).start('speak');
  const tasksUrl = `${writer.url}/sutra/external-tasks`;
  const demand = {
    workerId: 'bench',
    channels: ['speak'],
    lockDuration: 'PT10M',
    asyncResponseTimeout: 'PT10S',
  };
  const { tasks } = await post<{ tasks: { id: string }[] }>(`${tasksUrl}/fetch-and-lock`, demand);
  const events = new Client({ baseUrl: reader.url }).follow(instanceId, { signal });
  await events.next();
  const nextValue = async (): Promise<StreamEvent> => {
    const { value: event } = await events.next();
    if (event === undefined) throw new Error('the stream has ended');
    return event.type === 'published' ? event : nextValue();
  };
  return {
    measure: async () => {
      const startedAt = performance.now();
      const published = post(`${tasksUrl}/${tasks[0]?.id ?? ''}/publish`, {
        workerId: 'bench',
        values: ['word'],
      });
      await Promise.all([published, nextValue()]);
      return performance.now() - startedAt;
    },
  };
}

/** The pauses vary, so that events do not keep step with the engine's polls. */
async function recordLatencies(report: Report, name: string, { measure }: Speaker): Promise<void> {
  await sleep(Math.random() * 250);
  report.record(`${name}, first event after a quiet time in ms`, await measure());
  const latencies: number[] = [];
  while (latencies.length < options.events) {
    await sleep(10 + Math.random() * 40);
    latencies.push(await measure());
  }
  report.recordLatencies(name, latencies);
}

await runBenchmark('follow', options, async (report) => {
  const database = await Database.create(await findServer(report));
  const env = {
    SUTRA_DATASOURCE_URL: database.url,
    SUTRA_EXTERNAL_TASK_MAX_PUBLISH_RATE: '1000',
    ...NO_REFUSALS,
  };
  const reader = await startEngine({ ...env, SUTRA_HTTP_MAX_FOLLOWERS: String(options.followers + 2) });
  await post(`${reader.url}/admin/deployments`, { files: FILES });
  const other = await startEngine(env);
  const done = new AbortController();
  setMaxListeners(0, done.signal);
  onCleanup(() => Promise.resolve(done.abort()));
  for (let round = 0; round < options.rounds; round += 1) await recordIdleCost(report, 'no follower', reader);
  await addIdleFollowers(reader, done.signal);
  const [near, far] = [await speaker(reader, reader, done.signal), await speaker(other, reader, done.signal)];
  for (let round = 0; round < options.rounds; round += 1) {
    await sleep(QUIET_MS);
    await recordIdleCost(report, `${options.followers} idle followers`, reader);
    await recordLatencies(report, 'same replica', near);
    await recordLatencies(report, 'another replica', far);
  }
  const open = (await readMetrics(reader.url))('sutra_followers');
  if (open !== options.followers + 2) report.fail(`${open} followers were connected at the end`);
});
