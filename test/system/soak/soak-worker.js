/**
 * The built SDK as a program, with a worker for each replica. A handler has its effect by appending a line to the ledger
 * (ledger.ts). Arguments: the transport, the lock duration, the ledger's file, and the replicas' URLs.
 */
import { openSync, writeSync } from 'node:fs';
import { RetryableError, Worker } from '../../../dist/worker/index.js';

const NOT_STARTED = { outcome: 'not_started', retryAfter: 'PT1S' };
const [transport, lockDuration, file, ...urls] = process.argv.slice(2);
const ledger = openSync(file, 'a');
const markOf = (task) => `${process.pid}.${task.attempts}`;

function note(kind, task) {
  const line = [kind, task.channel, task.body.n, task.attempts, markOf(task), task.idempotencyKey];
  writeSync(ledger, `${line.join(' ')}\n`);
}

function act(task) {
  // A failure that says that nothing has happened is retried, also with `effect: once`.
  if (task.body.n % 50 === 0 && task.attempts === 1) throw new RetryableError('busy', NOT_STARTED);
  note('effect', task);
  return { mark: markOf(task) };
}

process.once('disconnect', () => process.exit(1));
for (const baseUrl of urls) {
  const worker = new Worker({
    baseUrl,
    transport,
    channels: { 'reserve@1.0.0': act, 'charge@1.0.0': act },
    concurrency: transport === 'stream' ? 200 : 25,
    lockDuration,
    maxBackoff: 'PT0.5S',
    log: () => {},
  });
  worker.on('completed', ({ task }) => note('accepted', task));
  await worker.start();
}
process.send('started');
