/** The setting `batchSends`. The queues do not combine concurrent sends, but an application can do so with their bulk inserts. */
import { setImmediate as nextIteration } from 'node:timers/promises';
import { numberOf, type Settings } from './settings.ts';

/** Returns a function that sends `job`. Up to `listSize` of its calls in one iteration of the event loop share one `insert`. */
export function batchSends<Job>(
  settings: Settings,
  job: Job,
  insert: (jobs: Job[]) => Promise<unknown>,
): () => Promise<void> {
  let jobs: Job[] = [];
  let inserted: Promise<unknown> = Promise.resolve();
  return async () => {
    if (jobs.length === numberOf(settings, 'listSize')) jobs = [];
    const list = jobs;
    if (list.length === 0) inserted = nextIteration().then(() => insert(list.splice(0)));
    list.push(job);
    await inserted;
  };
}
