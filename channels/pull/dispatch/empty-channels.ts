/**
 * Channels on which the database had nothing to fetch a moment ago, and of which nothing was heard since. A worker that
 * comes back for more need not have it asked again: it waits at once, and so gets its next task from the commit that makes it.
 * And the claim for a worker of many channels asks only for the others.
 *
 * E1 Only an answer of the database makes a channel empty, and not if something was heard while it was asked.
 * E2 It holds for `FRESH_MS` from the question. So what nobody tells of (a lock that runs out, a lost notification) is not
 *    overtaken by newer tasks for longer.
 * E3 Only channels of live deployments are kept.
 */

/** Several times the delay after which the wake clock looks for a fetch that has begun to wait, so that its looks renew it. */
const FRESH_MS = 250;

/** The place of a channel that no live deployment has: nothing is written there. */
const NOWHERE = 0;

/** Times are milliseconds of a monotonic clock. They lie side by side, so that those of many channels stay in the processor's caches. */
export class EmptyChannels {
  #places: ReadonlyMap<string, number> = new Map();
  #heardAt = new Float64Array(1);
  /** When the last question began that found nothing. */
  #emptyAt = new Float64Array(1).fill(-Infinity);
  /** By the arrays of `channel-lists.ts`. */
  #ofLists = new WeakMap<readonly string[], readonly number[]>();

  /** Forgets everything: another deployment may bring tasks along. */
  bind(channels: Iterable<string>, nowMs: number): void {
    const names = [...channels];
    this.#places = new Map(names.map((name, index) => [name, index + 1]));
    this.#heardAt = new Float64Array(names.length + 1).fill(nowMs);
    this.#emptyAt = new Float64Array(names.length + 1).fill(-Infinity);
    this.#ofLists = new WeakMap();
  }

  /** There is, or may be, something to fetch. */
  heard(channel: string, nowMs: number): void {
    const place = this.#places.get(channel);
    if (place !== undefined) this.#heardAt[place] = nowMs;
  }

  foundEmpty(channel: string, askedAt: number): void {
    const place = this.#places.get(channel);
    if (place !== undefined) this.#emptyAt[place] = Math.max(this.#emptyAt[place] ?? -Infinity, askedAt);
  }

  /** Those of `channels` that are not known as empty. */
  without(channels: readonly string[], nowMs: number): readonly string[] {
    const places = this.#placesOf(channels);
    return channels.filter((_, index) => !this.#isEmpty(places[index] ?? NOWHERE, nowMs));
  }

  #isEmpty(place: number, nowMs: number): boolean {
    const emptyAt = this.#emptyAt[place] ?? -Infinity;
    return emptyAt > (this.#heardAt[place] ?? Infinity) && nowMs - emptyAt < FRESH_MS;
  }

  #placesOf(channels: readonly string[]): readonly number[] {
    let places = this.#ofLists.get(channels);
    if (places === undefined) {
      places = channels.map((channel) => this.#places.get(channel) ?? NOWHERE);
      this.#ofLists.set(channels, places);
    }
    return places;
  }
}
