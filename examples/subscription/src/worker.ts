import { stopOnSignals, Worker } from 'sutra-engine/worker';
import type { Types } from './generated/types.ts';
import { createHandlers } from './handlers.ts';

const worker = new Worker<Types>({
  baseUrl: process.env.ENGINE_URL ?? 'http://127.0.0.1:8080',
  proxy: 'env',
  transport: 'auto',
  // These services only print. Call your bank and your mail service here.
  channels: createHandlers({
    charge: async ({ subscription, cents }, idempotencyKey) => {
      console.log(`charging ${subscription} ${cents} cents`);
      return idempotencyKey;
    },
    mail: async ({ subscription, template }) => console.log(`mailing "${template}" about ${subscription}`),
  }),
});
worker.on('failed', ({ task, error }) => console.error(`${task.channel}, attempt ${task.attempts}:`, error));
stopOnSignals(worker);
await worker.start();
