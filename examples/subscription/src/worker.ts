import { createWorker } from 'sutra-engine/worker';
import type { Types } from './generated/types.ts';
import { createHandlers } from './handlers.ts';

await createWorker<Types>({
  // These services only print. Call your bank and your mail service here.
  channels: createHandlers({
    charge: async ({ subscription, cents }, idempotencyKey) => {
      console.log(`charging ${subscription} ${cents} cents`);
      return idempotencyKey;
    },
    mail: async ({ subscription, template }) => console.log(`mailing "${template}" about ${subscription}`),
  }),
}).run();
