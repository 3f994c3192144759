/**
 * A worker that speaks the Weave worker protocol with nothing but `fetch`. It records one customer at the target, prints
 * its lease, and completes the task when a line arrives on its standard input.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';

const { ENGINE, TOKEN, RELEASE, TARGET } = process.env;

async function post(url, body, headers) {
  const answer = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });
  if (!answer.ok) throw new Error(await answer.text());
  return answer.json();
}

const engine = (path, body) => post(`${ENGINE}/${path}`, body, { authorization: `Bearer ${TOKEN}` });

const { id } = await engine('workers', { release_id: RELEASE, task_types: ['record@1.0.0'], capacity: 1 });
let leases = [];
while (leases.length === 0) {
  await setTimeout(100);
  leases = await engine('tasks/claim', { worker_id: id, limit: 1 });
}
const [lease] = leases;
const output = await post(TARGET, lease.input, { 'idempotency-key': lease.operation_key });
process.stdout.write(`${JSON.stringify(lease)}\n`);
await once(process.stdin, 'data');
await engine('tasks/complete', { lease: lease.proof, completion_id: randomUUID(), output });
