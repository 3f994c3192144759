/**
 * The channels that fetches name. A worker names the same ones again and again; with many channels in all, whatever is kept
 * by a channel's name is not in the processor's caches, and to look each of them up costs more than the rest of a fetch.
 *
 * L1 The same names in the same order give the same array, for as long as it is kept: others remember by it what they have
 *    looked up. Nothing but speed depends on that.
 * L2 Memory is bounded, for any name can be asked for: when the lists have `MAX_NAMES`, all are forgotten.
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
