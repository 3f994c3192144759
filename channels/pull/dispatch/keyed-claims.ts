/**
 * Runs the claims of queues with concurrency keys. A queue whose claim has passed over many keys without room gets a watch
 * (`engine/store/tasks/key-watches.ts`). Replicas share the watches, and each learns of one by such a claim.
 */
import { sha256 } from '../../../base/sha256.ts';
import type { Connection } from '../../../engine/store/driver/database.ts';
import { fetchAndLock, type FetchRequest, type FetchResult } from '../../../engine/store/tasks/fetch.ts';
import {
  beginKeyWatch,
  MIN_BLOCKED_KEYS,
  updateKeyWatch,
  type KeyedQueue,
} from '../../../engine/store/tasks/key-watches.ts';

/** A watch checks a key about so often for each of its tasks, which is no gain if a claim passes over fewer keys for each. */
const CHECKS_PER_TASK = 4;

export class KeyedClaims {
  /** The keys of the queues that probably have a watch. */
  readonly #watched = new Set<string>();

  async claim(transaction: Connection, request: FetchRequest): Promise<FetchResult> {
    const watchIds = new Map<string, string>();
    for (const key of this.#watched) {
      const queue = keyedQueueOf(request, key);
      if (queue === null) continue;
      const watch = await updateKeyWatch(transaction, queue);
      if (watch === null) this.#watched.delete(key);
      else if (watch.isComplete) watchIds.set(key, watch.id);
    }
    const result = await fetchAndLock(transaction, { watchIds, ...request });
    for (const [key, count] of result.blockedKeyCounts ?? []) {
      if (this.#watched.has(key) || count < MIN_BLOCKED_KEYS + CHECKS_PER_TASK * result.tasks.length)
        continue;
      const queue = keyedQueueOf(request, key);
      if (queue !== null) await beginKeyWatch(transaction, queue);
      this.#watched.add(key);
    }
    return result;
  }
}

/** Returns null if the claim does not ask for the queue. */
function keyedQueueOf(request: FetchRequest, key: string): KeyedQueue | null {
  const [first, ...others] = request.pairs.filter(({ queue }) => queue === key);
  const limit = first?.limit?.perKey;
  if (first === undefined || limit === undefined) return null;
  const pairs = [first, ...others] as const;
  const deploymentIds = pairs.map(({ deploymentId }) => deploymentId).sort();
  const name = sha256(JSON.stringify([first.channel, deploymentIds, limit])).toString('base64');
  return { name, pairs, limit };
}
