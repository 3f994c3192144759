/**
 * Interns the lists of channels that fetches name. A worker sends the same list again and again. With many channels, a
 * lookup by name misses the CPU cache, and looking up every name would cost more than the rest of the fetch.
 *
 * L1 The same names in the same order give the same array while it is cached, so callers can use it as a key for their
 *    own lookups. Only speed depends on this.
 * L2 Memory is bounded, because a client can send any name: the cache is cleared when it holds `MAX_NAMES` names.
 */

/** A guess: the lists of some thousand kinds of workers. */
export const MAX_NAMES = 16_384;

export interface ChannelList {
  /** Without repetitions, in the order of the request. */
  readonly channels: readonly string[];
  /** The same for all lists of the same channels. */
  readonly key: string;
}

export class ChannelLists {
  readonly #lists = new Map<string, ChannelList>();
  #nameCount = 0;

  /** @param names none has a NUL */
  of(names: readonly string[]): ChannelList {
    const text = names.join('\0');
    const known = this.#lists.get(text);
    if (known !== undefined) return known;
    if (this.#nameCount + names.length > MAX_NAMES) {
      this.#lists.clear();
      this.#nameCount = 0;
    }
    const channels = [...new Set(names)];
    const list = { channels, key: `${channels.toSorted().join('\0')}\0` };
    this.#lists.set(text, list);
    this.#nameCount += names.length;
    return list;
  }
}
