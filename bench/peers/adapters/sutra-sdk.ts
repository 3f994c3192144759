/** Drives Sutra as a new project does: the built SDK's `Client` sends the orders or jobs, and its `Worker` does their tasks. */
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Sdk from '../../../worker/index.ts';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { batchSends } from '../batch-sends.ts';
import { FIVE_CALLS_PATH, ORDER_PATH, PLACE, projectOptions, PULL_CHANNEL } from '../project.ts';
import { numberOf } from '../settings.ts';
import {
  itemsOf,
  LargeOrders,
  LAST_CALL,
  order,
  outcome,
  scoreOrder,
  type Items,
  type LargeOrder,
} from '../unit.ts';

export function makeAdapter(options: AdapterOptions, events: AdapterEvents): Adapter {
  const { url: baseUrl, settings, isLatency } = options;
  // Only `sutra-jobs` has this setting.
  const sendsJobs = 'batchSends' in settings;
  const largeOrders = LargeOrders.of(settings);
  const path = largeOrders === null ? ORDER_PATH : FIVE_CALLS_PATH;
  const itemCount = Number(settings['itemsPerJob'] ?? 0);
  const input = itemCount === 0 ? order : itemsOf(itemCount);
  let client: Sdk.Client | undefined;
  const workers: Sdk.Worker[] = [];
  const handler = (task: { readonly body: unknown }): object => {
    events.begun();
    if (itemCount > 0) return { ...outcome, outcomes: (task.body as Items).items.map(() => outcome) };
    return settings['readBody'] ? scoreOrder((task.body as { order: LargeOrder }).order) : outcome;
  };
  const enqueueInBulk = batchSends(settings, { input }, async (jobs) =>
    client?.enqueueMany(PULL_CHANNEL, jobs),
  );
  return {
    async start() {
      const checkout = String(settings['checkout']);
      const load = createRequire(join(checkout, 'package.json'));
      const { createClient, createWorker } = (await import(
        pathToFileURL(load.resolve('sutra-engine/worker')).href
      )) as typeof Sdk;
      const concurrency = numberOf(settings, 'concurrency');
      client = createClient({
        baseUrl,
        ...PLACE,
        ...(await projectOptions('client', checkout)),
      });
      while (workers.length < numberOf(settings, 'workerCount')) {
        const worker = createWorker({
          baseUrl,
          ...(await projectOptions('worker', checkout)),
          ...(concurrency > 0 && { concurrency }),
          channels: { [PULL_CHANNEL]: handler },
        });
        workers.push(worker);
        worker.on('completed', ({ task }) => {
          if (largeOrders === null || task.elementId === LAST_CALL) events.recorded(1);
        });
        await worker.start();
        await worker.ready({ timeout: 'PT30S' });
      }
    },
    async send() {
      if (!sendsJobs) await client?.send(path, largeOrders?.next() ?? { ...order, id: randomUUID() });
      else if (settings['batchSends'] && !isLatency) await enqueueInBulk();
      else await client?.enqueue(PULL_CHANNEL, input);
    },
    async stop() {
      await Promise.all(workers.map((worker) => worker.stop()));
    },
  };
}
