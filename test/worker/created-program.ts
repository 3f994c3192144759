/** A first worker, or a first client, for create.test.ts. test/python/created_program.py is the same in Python. */
import { once } from 'node:events';
import { createClient, createWorker, NonRetryableError } from '../../worker/index.ts';

const [role, channel, json] = process.argv.slice(2);
const { headersFunction, ...options } = JSON.parse(json);
if (headersFunction) options.headers = () => headersFunction;

async function handle({ body }) {
  if (body.card) {
    const cause = Object.assign(new Error('the bank said no\nsutra worker: forged'), { request: body });
    throw new NonRetryableError('declined', { cause });
  }
  if (body.waits) {
    process.stdout.write('working\n');
    await once(process.stdin, 'data');
  }
  return 'done';
}

if (role === 'worker') {
  await createWorker({ channels: { [channel]: handle }, ...options }).run();
  process.stdout.write('stopped\n');
} else {
  const client = createClient(options);
  const { tenant, module } = await client.getRun((await client.enqueue(channel, {})).runId);
  process.stdout.write(`${tenant}/${module}\n`);
}
