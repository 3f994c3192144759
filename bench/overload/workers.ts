/**
 * A child process of `run.ts` with polling workers, which repeat a refused call after `Retry-After`. Any message from the parent
 * stops them.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpClient, type HttpAnswer } from '../harness/http-client.ts';

export interface OverloadWorkerOptions {
  readonly url: string;
  readonly workers: number;
  readonly maxTasks: number;
}

export type WorkerMessage =
  | { readonly kind: 'progress'; readonly completedCount: number }
  | {
      readonly kind: 'done';
      readonly refusedCount: number;
      readonly completionMs: readonly number[];
      /** The latencies of the fetches that returned tasks. */
      readonly fetchMs: readonly number[];
      readonly failures: readonly string[];
    };

interface Task {
  readonly id: string;
  readonly lockToken: string;
}

/** The delay that the engine's 429 responses ask for. */
const RETRY_AFTER_MS = 1000;

const { url, workers, maxTasks } = JSON.parse(process.env['LOAD_OPTIONS'] ?? '{}') as OverloadWorkerOptions;
const client = new HttpClient(url, workers);
const completionMs: number[] = [];
const fetchMs: number[] = [];
const failures: string[] = [];
let refusedCount = 0;
let isOver = false;

async function work(workerId: string): Promise<void> {
  const fetchBody = JSON.stringify({
    workerId,
    channels: ['bench-score'],
    maxTasks,
    asyncResponseTimeout: 'PT1S',
  });
  while (!isOver) {
    const startedAt = performance.now();
    const answer = await post('/sutra/external-tasks/fetch-and-lock', fetchBody);
    if (answer?.status !== 200) {
      if (answer?.status === 429) refusedCount += 1;
      else fail(answer);
      await sleep(RETRY_AFTER_MS);
      continue;
    }
    const { tasks } = JSON.parse(answer.text) as { readonly tasks: readonly Task[] };
    if (tasks.length > 0) fetchMs.push(performance.now() - startedAt);
    for (const task of tasks) await complete(workerId, task);
  }
}

async function complete(workerId: string, { id, lockToken }: Task): Promise<void> {
  const body = `{"workerId":"${workerId}","lockToken":"${lockToken}","result":{"score":72}}`;
  for (;;) {
    const startedAt = performance.now();
    const answer = await post(`/sutra/external-tasks/${id}/complete`, body);
    if (answer?.status === 429) {
      refusedCount += 1;
      await sleep(RETRY_AFTER_MS);
      continue;
    }
    if (answer?.status === 200) completionMs.push(performance.now() - startedAt);
    else fail(answer);
    return;
  }
}

/** Returns null if the connection fails. */
async function post(path: string, body: string): Promise<HttpAnswer | null> {
  try {
    return await client.post(path, body);
  } catch {
    return null;
  }
}

function fail(answer: HttpAnswer | null): void {
  failures.push(answer === null ? 'no answer' : `${String(answer.status)} ${answer.text.slice(0, 200)}`);
}

function sendToParent(message: WorkerMessage): void {
  process.send?.(message);
}

process.once('message', () => (isOver = true));
process.once('disconnect', () => process.exit(1));
setInterval(() => sendToParent({ kind: 'progress', completedCount: completionMs.length }), 200);
await Promise.all(Array.from({ length: workers }, (_, index) => work(`bench-${String(index)}`)));
sendToParent({ kind: 'done', refusedCount, completionMs, fetchMs, failures });
