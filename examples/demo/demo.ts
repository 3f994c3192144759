/**
 * The first thing to run: `npm run demo`. Boots the engine on an embedded database in memory, deploys
 * `examples/order-scoring`, starts a worker as a process of its own, sends three orders over HTTP and prints
 * what became of each. Ends with exit code 0, or 1 when anything was not as expected. `--keep` stays up.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { loadSettings, startEngine, type RunningEngine } from '../../server/index.ts';
import { startShopTraffic } from './shop-traffic.ts';
import { formatTimeline, type HistoryEntry } from './timeline.ts';

interface DemoOrder {
  readonly order: { readonly orderId: string; readonly amount: number; readonly country: string };
  /** This review is sent once the order waits for one. If it is null, nobody reviews the order. */
  readonly approve: boolean | null;
  readonly expectedEnd: string;
}

const orders: readonly DemoOrder[] = [
  { order: { orderId: 'A-1', amount: 1200, country: 'DE' }, approve: null, expectedEnd: 'approved' },
  { order: { orderId: 'B-2', amount: 7300, country: 'FR' }, approve: true, expectedEnd: 'approved' },
  { order: { orderId: 'C-3', amount: 9900, country: 'FR' }, approve: null, expectedEnd: 'expired' },
];

/** Each of these expenses waits for a manager in the console's list of user tasks. */
const expenses = [
  { employee: 'Ada', purpose: 'a conference ticket', amount: 1450 },
  { employee: 'Ben', purpose: 'a train to Hamburg', amount: 89.9 },
];

/** The demo waits this long for an order to end, which covers the review's 3 seconds even on a slow machine. */
const patienceMs = 30_000;

async function main(): Promise<void> {
  const root = projectRoot();
  const isKept = process.argv.includes('--keep');
  const startedAt = performance.now();
  const { settings, secrets } = loadSettings({
    env: { SUTRA_HTTP_PORT: '0', SUTRA_DATA_DIR: 'memory:', SUTRA_ADMIN_OPEN: 'true' },
    cwd: join(root, 'examples'),
  });
  const engine = await startEngine({ settings, secrets, log: quietLog });
  let worker: ChildProcess | null = null;
  try {
    print(`engine ready at ${engine.url} on an embedded database in memory (${seconds(startedAt)})`);
    print(`deployed ${await deploy(engine, join(root, 'examples', 'order-scoring'))}`);
    worker = startWorker(root, engine.url);
    print(`worker started as process ${String(worker.pid ?? '?')}: examples/workers/score-worker.mjs\n`);
    const isGood = await runOrders(engine);
    if (!isGood) process.exitCode = 1;
    else if (isKept) await stayUp(engine, root);
    else tellNext(engine, false);
  } finally {
    if (worker !== null) await stopWorker(worker);
    await engine.stop('demo over');
  }
}

/** Gives the console something to show, until the demo is interrupted. */
async function stayUp(engine: RunningEngine, root: string): Promise<void> {
  for (const folder of ['demo/shop', 'expense-approval'])
    await deploy(engine, join(root, 'examples', folder));
  for (const expense of expenses) await call(engine, 'POST', '/channels/expenses', expense);
  const stopTraffic = await startShopTraffic(engine.url);
  tellNext(engine, true);
  await interrupted();
  await stopTraffic();
}

async function runOrders(engine: RunningEngine): Promise<boolean> {
  const results = await Promise.all(orders.map((order) => runOrder(engine, order)));
  for (const { lines } of results) print(lines.join('\n') + '\n');
  return results.every((result) => result.isGood);
}

async function runOrder(engine: RunningEngine, { order, approve, expectedEnd }: DemoOrder) {
  const { instanceId } = (await call(engine, 'POST', '/channels/orders', order, {
    'idempotency-key': order.orderId,
  })) as {
    instanceId: string;
  };
  if (approve !== null) {
    await until(async () => (await waitsAt(engine, instanceId)).includes('await-review'));
    await call(engine, 'POST', '/channels/reviews', { orderId: order.orderId, approve });
  }
  await until(async () => (await statusOf(engine, instanceId)) !== 'running');
  const { entries } = (await call(engine, 'GET', `/sutra/instances/${instanceId}/history`)) as {
    entries: readonly HistoryEntry[];
  };
  const end = entries.findLast(
    (entry) => entry.event === 'entered' || entry.event === 'completed',
  )?.elementId;
  const isGood = end === expectedEnd;
  const verdict = isGood ? '' : `   NOT AS EXPECTED: ended at ${end ?? 'nothing'} instead of ${expectedEnd}`;
  return {
    isGood,
    lines: [
      `order ${order.orderId}, ${String(order.amount)} from ${order.country}${verdict}`,
      ...formatTimeline(entries),
    ],
  };
}

async function waitsAt(engine: RunningEngine, instanceId: string): Promise<string[]> {
  const instance = (await call(engine, 'GET', `/sutra/instances/${instanceId}`)) as {
    tokens: readonly { elementId: string }[];
  };
  return instance.tokens.map((token) => token.elementId);
}

async function statusOf(engine: RunningEngine, instanceId: string): Promise<string> {
  return ((await call(engine, 'GET', `/sutra/instances/${instanceId}`)) as { status: string }).status;
}

async function deploy(engine: RunningEngine, folder: string): Promise<string> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files: { path: string; text: string }[] = [];
  for (const entry of entries) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    files.push({ path: relative(folder, path).split(sep).join('/'), text: await readFile(path, 'utf8') });
  }
  const answer = (await call(engine, 'POST', '/admin/deployments', { files })) as { deploymentId: string };
  return `examples/order-scoring as ${answer.deploymentId}`;
}

function startWorker(root: string, url: string): ChildProcess {
  const script = join(root, 'examples', 'workers', 'score-worker.mjs');
  return spawn(process.execPath, [script, url, 'scorer-1'], { stdio: ['ignore', 'ignore', 'inherit'] });
}

/** Stops the worker and waits for its exit. Call it before the engine stops, so that the worker sees no outage. */
async function stopWorker(worker: ChildProcess): Promise<void> {
  if (worker.exitCode !== null || worker.signalCode !== null) return;
  const gone = once(worker, 'exit');
  worker.kill('SIGTERM');
  await gone;
}

async function call(
  engine: RunningEngine,
  method: string,
  path: string,
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<unknown> {
  const response = await fetch(`${engine.url}${path}`, {
    method,
    ...(body === undefined
      ? { headers }
      : { headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) }),
  });
  const answer: unknown = await response.json();
  if (!response.ok)
    throw new Error(`${method} ${path} answered ${String(response.status)}: ${JSON.stringify(answer)}`);
  return answer;
}

async function until(isTrue: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + patienceMs;
  while (!(await isTrue())) {
    if (performance.now() > deadline) throw new Error('an order did not get on in time');
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

function tellNext(engine: RunningEngine, isKept: boolean): void {
  print('All three orders ended as expected. What to try next:\n');
  if (!isKept) {
    print('  npm run demo -- --keep      the same, and stays up with a web console to explore');
    print('  npm start                   serve, with a database in .sutra/data');
    print('  npx sutra serve --help      every way to configure it');
    print('  npx sutra lint examples/order-scoring');
    print('  docs/tutorial.md            make a project with a process and a worker');
    return;
  }
  print(
    `  curl -s ${engine.url}/channels/orders -H 'content-type: application/json' -d '{"orderId":"D-4","amount":800,"country":"DE"}'`,
  );
  print(`  curl -s '${engine.url}/sutra/instances?limit=5'`);
  print(`  curl -s ${engine.url}/sutra/external-tasks`);
  print(`  curl -s ${engine.url}/metrics`);
  print(`\nOpen the console at ${engine.url}/console and search for the failed order ORD-1013.`);
  print('Running until Ctrl+C.');
}

function interrupted(): Promise<void> {
  return new Promise((resolve) => {
    process.once('SIGINT', resolve);
    process.once('SIGTERM', resolve);
  });
}

function projectRoot(): string {
  let folder = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(folder, 'package.json'))) folder = dirname(folder);
  return folder;
}

function seconds(startedAt: number): string {
  return `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

const quietLog = {
  info: () => {},
  warn: (event: string, fields?: Readonly<Record<string, unknown>>) => {
    // The demo's first line already says that the database is embedded.
    process.stderr.write(`warning: ${event} ${JSON.stringify(fields ?? {})}\n`);
  },
  error: (event: string, fields?: Readonly<Record<string, unknown>>) => {
    process.stderr.write(`error: ${event} ${JSON.stringify(fields ?? {})}\n`);
  },
};

try {
  await main();
} catch (error) {
  process.stderr.write(`demo failed: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
