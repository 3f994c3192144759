/** Makes one call of a client, and prints its result or error as JSON. No name is resolved, as behind a proxy. */
import dns from 'node:dns';
import { Client } from '../../worker/index.ts';

dns.lookup = (host, _options, done) => process.nextTick(done, new Error(`no such name: ${host}`));

async function call([options, method, given]) {
  const result = await new Client(options)[method](...given);
  if (method !== 'follow') return result;
  const events = [];
  for await (const event of result) events.push(event);
  return events;
}

const outcome = await call(JSON.parse(process.argv[2])).then(
  (result) => ({ result }),
  (error: unknown) => ({ error: { message: error.message, code: error.code, attributes: error.attributes } }),
);
process.stdout.write(JSON.stringify(outcome));
