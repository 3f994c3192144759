/**
 * A worker for the channel `score-request` with the SDK: locks are extended, lost answers are repeated, and SIGTERM lets
 * the tasks in hand finish.
 *
 *     node --import tsx examples/workers/score-worker.ts http://127.0.0.1:8080
 */
// In a project of your own, import these from 'sutra-engine/worker'.
import { createWorker, NonRetryableError, type Task } from '../../worker/index.ts';

interface Order {
  readonly orderId: string;
  readonly amount: number;
  readonly country: string;
}

await createWorker({
  // Without an argument, the address comes from ENGINE_URL.
  baseUrl: process.argv[2],
  concurrency: 5,
  channels: {
    'score-request': async ({ body: order }: Task<Order>) => {
      // A retry cannot help, because the order would still have no amount.
      if (typeof order.amount !== 'number')
        throw new NonRetryableError('the order has no amount', { outcome: 'not_started' });
      const score = Math.max(
        0,
        Math.min(100, Math.round(100 - order.amount / 100 - (order.country === 'DE' ? 0 : 10))),
      );
      return { score };
    },
  },
}).run();
