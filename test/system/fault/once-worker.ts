/** A worker whose handlers call a target with the task's idempotency key. Arguments: the engine's URL, the target's, and the lock. */
import { Worker } from '../../../worker/index.ts';

const [baseUrl, targetUrl, lockDuration] = process.argv.slice(2);

async function callTarget({ channel, attempts }, { idempotencyKey }) {
  const response = await fetch(targetUrl, {
    method: 'POST',
    body: JSON.stringify({ channel, attempts, idempotencyKey }),
  });
  return response.json();
}

const channels = { 'charge@1.0.0': callTarget, 'reserve@1.0.0': callTarget, ship: () => ({}) };
await new Worker({
  transport: 'poll',
  baseUrl,
  channels,
  concurrency: 4,
  lockDuration,
  maxBackoff: 'PT0.2S',
}).start();
