/**
 * `npm run bench:console`: how long each page of the console takes to show its data, in Chromium with an empty cache, and
 * how long searches and timings take in the API. The instances are copies of real orders of the demo's shop. A tenth have
 * ended, a twentieth have failed, and the rest wait.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Browser } from 'playwright-core';
import { launchBrowser } from '../test/support/browser.ts';
import { root, runCommand, startEngine, withClient } from './engine-process.ts';
import { HttpClient } from './http-client.ts';
import { withCleanup } from './support/cleanup.ts';
import { copyOrders, ORDER_TABLES } from './support/copy-orders.ts';
import { median, Report, requireServer, spreadOf, wholeNumber } from './support/report.ts';

const SENDERS = 64;
const REAL_ORDERS = 200;
const TASKS = '/sutra/external-tasks';

async function inParallel(count: number, act: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const sender = async (): Promise<void> => {
    while (next < count) await act(next++);
  };
  await Promise.all(Array.from({ length: SENDERS }, sender));
}

async function fill(client: HttpClient, count: number): Promise<void> {
  const post = async (path: string, body: object): Promise<unknown> => {
    const { status, text } = await client.post(path, JSON.stringify(body));
    if (status >= 300) throw new Error(`${path}: ${text}`);
    return JSON.parse(text);
  };
  const order = (prefix: string, share: number, shipping: string) =>
    inParallel(count * share, (index) =>
      post('/channels/shop-orders', { orderId: `${prefix}-${index}`, amount: 20, country: 'DE', shipping }),
    );
  const work = async (channel: string): Promise<void> => {
    const request = { workerId: 'bench', channels: [channel], maxTasks: 100, asyncResponseTimeout: 'PT0S' };
    const { tasks } = (await post(`${TASKS}/fetch-and-lock`, request)) as { tasks: { id: string }[] };
    await Promise.all(
      tasks.map(({ id }) => post(`${TASKS}/${id}/complete`, { workerId: 'bench', result: {} })),
    );
    if (tasks.length > 0) await work(channel);
  };
  await order('ended', 0.1, 'standard');
  await order('failed', 0.05, 'none');
  for (const channel of ['reserve-stock', 'charge-card', 'book-parcel']) await work(channel);
  await inParallel(count * 0.1, (index) => post('/channels/parcel-delivered', { orderId: `ended-${index}` }));
  await order('waiting', 0.85, 'standard');
}

/** Milliseconds from the navigation until `selector` is there and nothing is loading any more. */
async function timeOf(browser: Browser, url: string, selector: string): Promise<number> {
  const page = await browser.newPage();
  await page.goto(url, { waitUntil: 'commit' });
  const ms: unknown = await page.evaluate(`new Promise((resolve) => {
    const isShown = () => document.querySelector('${selector}') && !document.querySelector('.loading');
    const check = () => (isShown() ? resolve(performance.now()) : setTimeout(check, 10));
    check();
  })`);
  await page.close();
  return Number(ms);
}

/** The median of the rounds, against the target. */
async function measure(name: string, belowMs: number, once: () => Promise<number>): Promise<void> {
  const times: number[] = [];
  while (times.length < wholeNumber('rounds', values.rounds)) times.push(await once());
  report.figure(name, median(times), {
    unit: 'ms',
    digits: 0,
    target: { below: belowMs },
    note: spreadOf(times, 0),
    raw: times,
  });
}

interface Answer {
  readonly instances: readonly { id: string; deploymentId: string }[];
  readonly search: { scannedCount: number };
  readonly elements: readonly unknown[];
}

async function measureRoutes(url: string, isSearchOnly: boolean): Promise<void> {
  const timed = (name: string, belowMs: number, path: string, isRight: (answer: Answer) => boolean) =>
    measure(name, belowMs, async () => {
      const startedAt = performance.now();
      const answer = (await (await fetch(`${url}/sutra/${path}`)).json()) as Answer;
      if (!isRight(answer)) throw new Error(`${path}: ${JSON.stringify(answer).slice(0, 500)}`);
      return performance.now() - startedAt;
    });
  const byId = 'instances?variable=order.orderId&value=';
  await timed('API: a searchable path', 100, `${byId}ended-1.1`, ({ instances }) => instances.length === 1);
  await timed(
    'API: a searchable path, no match',
    100,
    `${byId}none`,
    ({ search }) => search.scannedCount === 0,
  );
  let scannedCount = 0;
  await timed(
    'API: one request of a scan',
    1_000,
    'instances?variable=order.country&value=FR',
    ({ search }) => (scannedCount = search.scannedCount) > 0,
  );
  report.figure('instances that it read', scannedCount, { digits: 0 });
  if (isSearchOnly) return;
  await timed(
    'API: a value without its path',
    1_000,
    'instances?value=ended-1.1',
    ({ instances }) => instances.length === 1,
  );
  await timed('API: timings', 1_000, 'timings?processId=fulfilment', ({ elements }) => elements.length > 0);
}

async function measurePages(url: string, browser: Browser): Promise<void> {
  const [failed] = ((await (await fetch(`${url}/sutra/instances?key=failed-0`)).json()) as Answer).instances;
  if (failed === undefined) throw new Error('the failed order was not found');
  const process = `processes/${failed.deploymentId}/fulfilment`;
  const pages = [
    ['overview', '', '.chart'],
    ['processes', 'processes', 'td'],
    ['process', process, '.diagram-badge'],
    ['process, at an element', `${process}?elementId=shipping`, 'main:has(td) .diagram-badge'],
    ['process, what is slow', `${process}?view=timings`, 'main:has(td) .diagram .diagram-badge'],
    ['instances', 'instances', 'td'],
    ['search by value', 'instances?value=ended-1.1', 'td'],
    ['search by state', 'instances?status=completed', 'td'],
    ['instance', `instances/${failed.id}`, '.diagram-badge'],
    ['incidents', 'incidents', 'td'],
    ['queues', 'queues', 'td'],
    ['queue', 'queues/reserve-stock', 'td'],
    ['workers', 'workers', '.empty, td'],
    ['deployment', `deployments/${failed.deploymentId}`, 'td'],
  ] as const;
  for (const [name, path, selector] of pages)
    await measure(name, 1_000, () => timeOf(browser, `${url}/console/${path}`, selector));
}

const { values } = parseArgs({
  options: {
    instances: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '5' },
    // Copies only what a search reads, and opens no page.
    'search-only': { type: 'boolean', default: false },
    // The URL of a database that is filled if it is empty, and kept.
    database: { type: 'string' },
  },
});
const report = new Report('console', { ...values, database: undefined });
await withCleanup(async (cleanup) => {
  const isSearchOnly = values['search-only'];
  const copyCount = Math.ceil(wholeNumber('instances', values.instances, 2 * REAL_ORDERS) / REAL_ORDERS) - 1;
  const database = values.database ?? (await cleanup.database(requireServer()));
  const engine = await startEngine({ SUTRA_DATASOURCE_URL: database });
  cleanup.addProcess(engine.process);
  await withClient(database, async (sql) => {
    if ((await sql.query('SELECT FROM instance LIMIT 1')).rows.length > 0) return;
    await runCommand('deploy', join(root, 'examples/demo/shop'), '--url', engine.url);
    const client = new HttpClient(engine.url, SENDERS);
    await fill(client, REAL_ORDERS);
    client.close();
    await copyOrders(sql, copyCount, isSearchOnly ? ['instance', 'instance_term'] : ORDER_TABLES);
  });
  await measureRoutes(engine.url, isSearchOnly);
  if (!isSearchOnly) {
    const browser = await launchBrowser();
    cleanup.add(() => browser.close());
    await measurePages(engine.url, browser);
  }
  await report.write();
});
