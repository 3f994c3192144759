/** A parallel multi-instance call activity, 1,000 wide against 100 wide: the cost of one instance from its start to its end. */
import { performance } from 'node:perf_hooks';
import type { MeasuredEngine } from '../engine-process.ts';
import { HttpClient } from '../http-client.ts';
import { ratio, say, spread } from './figures.ts';
import type { GrowthOptions } from './options.ts';
import { CALLS, callsPackage } from './packages.ts';
import { checkAllEnded, deploy, holdDatabase, withEngine } from './resources.ts';

const [NARROW, WIDE] = [100, 1_000];
const WORKERS = 16;

type Children = keyof typeof CALLS.paths;

/** For one instance. */
interface Cost {
  readonly ms: number;
  readonly engineCpuMs: number;
}

export async function measureCalls(server: string, options: GrowthOptions): Promise<unknown> {
  const database = await holdDatabase(server, 'calls');
  const figures = await withEngine(database, options.engineEnv, async (engine) => {
    await deploy(engine, [callsPackage()]);
    return {
      task: await compare(engine, 'task', options.rounds),
      empty: await compare(engine, 'empty', options.rounds),
    };
  });
  await checkAllEnded(database);
  await database.drop();
  return figures;
}

async function compare({ url }: MeasuredEngine, children: Children, rounds: number): Promise<unknown> {
  const client = new HttpClient(url, WORKERS);
  const narrow: Cost[] = [];
  const wide: Cost[] = [];
  // The first round warms up.
  for (let round = 0; round <= rounds; round += 1) {
    narrow.push(await costOf(client, children, NARROW));
    wide.push(await costOf(client, children, WIDE));
  }
  client.close();
  for (const key of ['ms', 'engineCpuMs'] as const) {
    const [few = [], many = []] = [narrow, wide].map((costs) => costs.slice(1).map((cost) => cost[key]));
    say(
      'calls',
      `${children === 'task' ? 'a task each' : 'end at once'}, ${key === 'ms' ? 'time      ' : 'engine CPU'}`,
      `${String(NARROW)} wide ${spread(few, 1)} ms`,
      `${String(WIDE)} wide ${spread(many, 1)} ms`,
      `ratio ${ratio(many, few).toFixed(1)}   target <= 12`,
    );
  }
  return { narrow, wide };
}

/** Runs instances one after another, with as many children in all whatever the width. */
async function costOf(client: HttpClient, children: Children, width: number): Promise<Cost> {
  const count = (children === 'task' ? WIDE : 5 * WIDE) / width;
  const body = JSON.stringify({ items: Array.from({ length: width }, (_, sku) => ({ sku, count: 1 })) });
  const cpuBefore = await cpuMs(client);
  const startedAt = performance.now();
  for (let index = 0; index < count; index += 1) {
    await post(client, CALLS.paths[children], body, 202);
    if (children === 'task') await Promise.all(Array.from({ length: WORKERS }, () => work(client)));
  }
  const ms = (performance.now() - startedAt) / count;
  return { ms, engineCpuMs: ((await cpuMs(client)) - cpuBefore) / count };
}

async function work(client: HttpClient): Promise<void> {
  const workerId = 'growth-calls';
  const fetch = JSON.stringify({
    workerId,
    channels: [CALLS.pull],
    maxTasks: 5,
    asyncResponseTimeout: 'PT0S',
  });
  for (;;) {
    const text = await post(client, '/sutra/external-tasks/fetch-and-lock', fetch, 200);
    const { tasks } = JSON.parse(text) as { tasks: readonly { id: string; lockToken: string }[] };
    if (tasks.length === 0) return;
    for (const { id, lockToken } of tasks) {
      const completion = JSON.stringify({ workerId, lockToken, result: 72 });
      await post(client, `/sutra/external-tasks/${id}/complete`, completion, 200);
    }
  }
}

async function post(client: HttpClient, path: string, body: string, expected: number): Promise<string> {
  const { status, text } = await client.post(path, body);
  if (status !== expected) throw new Error(`${path} was answered ${String(status)}: ${text}`);
  return text;
}

async function cpuMs(client: HttpClient): Promise<number> {
  const { text } = await client.get('/metrics');
  return 1000 * Number(/^process_cpu_seconds_total (\S+)/m.exec(text)?.[1]);
}
