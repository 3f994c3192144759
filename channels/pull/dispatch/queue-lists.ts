/**
 * Resolves the channels that a fetch names to the queues that it may take from, and caches the result. A worker sends the
 * same list again and again. With many channels, looking up every name would cost more than the rest of the fetch.
 *
 * L1 The same names in the same order, with the same access, give the same array while it is cached, so callers can use it
 *    as a key for their own lookups. Only speed depends on this.
 * L2 Memory is bounded, because a client can send any name: the cache is cleared when it holds `MAX_NAMES` names.
 */
import type { LiveQueues } from './live-queues.ts';
import { admits, type QueueAccess } from './queue.ts';

/** The cache holds this many channel names, which is a guess at the needs of a few thousand kinds of workers. */
export const MAX_NAMES = 16_384;

export interface QueueList {
  /** The distinct keys of the queues, in the order of the request. */
  readonly queues: readonly string[];
  /** The key is equal for all lists that have the same queues. */
  readonly key: string;
}

export class QueueLists {
  readonly #live: LiveQueues;
  readonly #lists = new Map<string, QueueList>();
  #nameCount = 0;

  constructor(live: LiveQueues) {
    this.#live = live;
  }

  /** Resolves channel names, which must not contain a NUL, to their queues. */
  of(names: readonly string[], access: QueueAccess): QueueList {
    const text = `${JSON.stringify(access)}\0${names.join('\0')}`;
    const known = this.#lists.get(text);
    if (known !== undefined) return known;
    const queues = [...new Set(names)]
      .flatMap((name) => this.#live.ofChannel(name))
      .filter((queue) => admits(queue, access))
      .map(({ key }) => key);
    const size = Math.max(names.length, queues.length);
    if (this.#nameCount + size > MAX_NAMES) this.clear();
    const list = { queues, key: JSON.stringify(queues.toSorted()) };
    this.#lists.set(text, list);
    this.#nameCount += size;
    return list;
  }

  /** Must be called when the live queues have changed. */
  clear(): void {
    this.#lists.clear();
    this.#nameCount = 0;
  }
}
