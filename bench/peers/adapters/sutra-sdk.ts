/** Drives Sutra as docs/workers.md shows it: the built SDK's `Client` sends the orders or jobs, and its `Worker` does their tasks. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Sdk from '../../../worker/index.ts';
import { root } from '../../harness/engine-process.ts';
import type { Adapter, AdapterEvents, AdapterOptions } from '../adapter.ts';
import { batchSends } from '../batch-sends.ts';
import { numberOf } from '../settings.ts';
import {
  FIVE_CALLS,
  LargeOrders,
  LAST_CALL,
  order,
  outcome,
  scoreOrder,
  SMALL_ORDER,
  type LargeOrder,
} from '../unit.ts';

/** A job finds its channel by the labels of bench/package. */
const PLACE = { tenant: 'bench', module: 'orders' };

export function makeAdapter(options: AdapterOptions, events: AdapterEvents): Adapter {
  const { url: baseUrl, settings, isLatency } = options;
  // Only `sutra-jobs` has this setting.
  const sendsJobs = 'batchSends' in settings;
  const largeOrders = LargeOrders.of(settings);
  const { path, pull } = largeOrders === null ? SMALL_ORDER : FIVE_CALLS;
  let client: Sdk.Client | undefined;
  let worker: Sdk.Worker | undefined;
  const handler = (task: { readonly body: unknown }): typeof outcome => {
    events.begun();
    return settings['readBody'] ? scoreOrder((task.body as { order: LargeOrder }).order) : outcome;
  };
  const enqueueInBulk = batchSends({ input: order }, async (jobs) => client?.enqueueMany(pull, jobs));
  return {
    async start() {
      // `bench:builds` names the checkout.
      const load = createRequire(join(String(settings['checkout'] ?? root), 'package.json'));
      const { Client, Worker } = (await import(
        pathToFileURL(load.resolve('sutra-engine/worker')).href
      )) as typeof Sdk;
      // 0.2.0 has no transport 'auto', and 0.3.0 has neither batchSends nor lazyValues.
      const { version } = load('./package.json') as { version: string };
      const isOld = version === '0.2.0';
      const isNew = !isOld && version !== '0.3.0';
      client = new Client({
        baseUrl,
        ...(!isOld && { transport: 'auto' }),
        ...(isNew && { batchSends: true }),
        ...(sendsJobs && PLACE),
      });
      worker = new Worker({
        baseUrl,
        transport: isOld ? 'stream' : 'auto',
        ...(isNew && { lazyValues: true }),
        concurrency: numberOf(settings, 'concurrency'),
        channels: { [pull]: handler },
      });
      worker.on('completed', ({ task }) => {
        if (largeOrders === null || task.elementId === LAST_CALL) events.recorded(1);
      });
      await worker.start();
      await worker.ready({ timeout: 'PT30S' });
    },
    async send() {
      if (!sendsJobs) await client?.send(path, largeOrders?.next() ?? order);
      else if (settings['batchSends'] && !isLatency) await enqueueInBulk();
      else await client?.enqueue(pull, order);
    },
    async stop() {
      await worker?.stop();
    },
  };
}
