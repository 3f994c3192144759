/** Runs the worker and the web server. They share nothing, so in production each can be a program of its own. */
import { createClient, createWorker, stopOnSignals } from 'sutra-engine/worker';
import type { Types } from './generated/types.ts';
import { createHandlers } from './handlers.ts';
import { askModel } from './model.ts';
import { createApp } from './server.ts';

const port = Number(process.env.PORT ?? 3000);

const orders = new Map([
  ['A-1', 'Order A-1 is a desk lamp for 49 euros, delivered on Monday.'],
  ['A-2', 'Order A-2 is a chair for 120 euros, and is on its way.'],
]);

const worker = createWorker<Types>({
  // This worker polls, because a broken stream would leave the outcome of a refund unknown.
  transport: 'poll',
  channels: createHandlers(askModel, {
    describeOrder: async (orderId) => orders.get(orderId) ?? null,
    refund: async (orderId) => console.log(`refunding ${orderId}`),
  }),
});
stopOnSignals(worker, { exit: true });
await worker.start();

const client = createClient<Types>({ tenant: 'acme', module: 'agent' });
createApp(client).listen(port, '127.0.0.1', () => console.log(`the chat is at http://127.0.0.1:${port}`));
