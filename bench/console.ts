/**
 * `npm run bench:console`: how long each page of the console takes to show its data, in Chromium with an empty cache.
 * The instances are real orders of the demo's shop. A tenth have ended, a twentieth have failed, and the rest wait.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Browser } from 'playwright-core';
import { launchBrowser } from '../test/support/browser.ts';
import { root, runCommand, startEngine } from './engine-process.ts';
import { HttpClient } from './http-client.ts';
import { withCleanup } from './support/cleanup.ts';
import { median, Report, requireServer, spreadOf, wholeNumber } from './support/report.ts';

const SENDERS = 64;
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

const { values } = parseArgs({
  options: { instances: { type: 'string', default: '100000' }, rounds: { type: 'string', default: '5' } },
});
await withCleanup(async (cleanup) => {
  const engine = await startEngine({ SUTRA_DATASOURCE_URL: await cleanup.database(requireServer()) });
  cleanup.addProcess(engine.process);
  await runCommand('deploy', join(root, 'examples/demo/shop'), '--url', engine.url);
  const client = new HttpClient(engine.url, SENDERS);
  await fill(client, wholeNumber('instances', values.instances, 20));
  client.close();
  const found = await fetch(`${engine.url}/sutra/instances?key=failed-0`);
  const [failed] = ((await found.json()) as { instances: { id: string; deploymentId: string }[] }).instances;
  if (failed === undefined) throw new Error('the failed order was not found');
  const process = `processes/${failed.deploymentId}/fulfilment`;
  const pages = [
    ['overview', '', '.chart'],
    ['processes', 'processes', 'td'],
    ['process', process, '.diagram-badge'],
    ['process, at an element', `${process}?elementId=shipping`, 'main:has(td) .diagram-badge'],
    ['instances', 'instances', 'td'],
    ['search by key', 'instances?key=ended-1', 'td'],
    ['search by state', 'instances?status=completed', 'td'],
    ['instance', `instances/${failed.id}`, '.diagram-badge'],
    ['incidents', 'incidents', 'td'],
    ['queues', 'queues', 'td'],
    ['queue', 'queues/reserve-stock', 'td'],
    ['workers', 'workers', '.empty'],
    ['deployment', `deployments/${failed.deploymentId}`, 'td'],
  ] as const;
  const browser = await launchBrowser();
  cleanup.add(() => browser.close());
  const report = new Report('console', values);
  for (const [name, path, selector] of pages) {
    const times: number[] = [];
    while (times.length < wholeNumber('rounds', values.rounds))
      times.push(await timeOf(browser, `${engine.url}/console/${path}`, selector));
    report.figure(name, median(times), {
      unit: 'ms',
      digits: 0,
      target: { below: 1_000 },
      note: spreadOf(times, 0),
      raw: times,
    });
  }
  await report.write();
});
