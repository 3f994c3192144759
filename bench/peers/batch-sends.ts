/** The setting `batchSends`. The queues do not combine concurrent sends, but an application can do so with their bulk inserts. */
import { setImmediate as nextIteration } from 'node:timers/promises';

/** Returns a function that sends `job`. All its calls in one iteration of the event loop share one `insert`. */
export function batchSends<Job>(job: Job, insert: (jobs: Job[]) => Promise<unknown>): () => Promise<void> {
  const jobs: Job[] = [];
  let inserted: Promise<unknown> = Promise.resolve();
  return async () => {
    if (jobs.length === 0) inserted = nextIteration().then(() => insert(jobs.splice(0)));
    jobs.push(job);
    await inserted;
  };
}
