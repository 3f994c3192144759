// A worker for the channel `score-request`, in plain JavaScript with fetch and nothing else.
// Any language that speaks HTTP and JSON can do the same: fetch and lock, work, complete or fail.
//
//   node examples/workers/score-worker.mjs http://127.0.0.1:8080

import { setTimeout as sleep } from 'node:timers/promises';

const baseUrl = process.argv[2] ?? 'http://127.0.0.1:8080';
const workerId = process.argv[3] ?? `scorer-${process.pid}`;

/** The engine would refuse the same call again. After any other error, such as a proxy's 502, the call may be repeated. */
class Refusal extends Error {}

async function post(path, body, signal) {
  const response = await fetch(`${baseUrl}/sutra/external-tasks/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal,
  });
  if (response.ok) return response.json();
  const text = await response.text();
  if (response.status === 429 || response.status >= 500) throw new Error(`status ${response.status}`);
  // A refusal says why in `code` and `detail`; a lost lock means: discard the result, someone else has the task.
  throw new Refusal(text);
}

/** Repeats a task's report for about as long as its lock lasts. The lockToken and the completionId make that safe. */
async function report(task, verb, fields) {
  const body = { workerId, lockToken: task.lockToken, ...fields };
  for (const giveUpAt = performance.now() + 30_000; ; await sleep(1000)) {
    try {
      return await post(`${task.id}/${verb}`, body, AbortSignal.timeout(10_000));
    } catch (error) {
      if (error instanceof Refusal || performance.now() > giveUpAt) throw error;
    }
  }
}

function score({ amount, country }) {
  if (typeof amount !== 'number') throw new Error('the order has no amount');
  return { score: Math.max(0, Math.min(100, Math.round(100 - amount / 100 - (country === 'DE' ? 0 : 10)))) };
}

async function work(task) {
  let result;
  try {
    result = score(task.body);
  } catch (error) {
    console.error(`${workerId}: ${error.message}`);
    // Scoring changes nothing. Work that may have had its effect must report 'unknown'.
    await report(task, 'failure', { errorMessage: error.message, outcome: 'failed' });
    return;
  }
  await report(task, 'complete', { completionId: `${task.id}-${task.attempts}`, result });
  console.log(`${workerId}: scored ${task.body.orderId} ${result.score}`);
}

const stopping = new AbortController();
process.once('SIGTERM', () => stopping.abort());
process.once('SIGINT', () => stopping.abort());

while (!stopping.signal.aborted) {
  try {
    // The engine holds this request until it has a task or the wait ends. Our own timeout detects a dead connection.
    const body = { workerId, channels: ['score-request'], maxTasks: 5, asyncResponseTimeout: 'PT20S' };
    const signal = AbortSignal.any([stopping.signal, AbortSignal.timeout(30_000)]);
    const { tasks } = await post('fetch-and-lock', body, signal);
    await Promise.all(tasks.map(work));
  } catch (error) {
    if (stopping.signal.aborted) break;
    console.error(`${workerId}: ${error.message}; trying again`);
    await sleep(1000);
  }
}
