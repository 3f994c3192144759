/**
 * Channels on which the database had nothing to fetch a moment ago, and of which nothing was heard since. A worker that
 * comes back for more need not have it asked again: it waits at once, and so gets its next task from the commit that makes it.
 * And the claim for a worker of many channels asks only for the others.
 *
 * E1 Only an answer of the database makes a channel empty, and not if something was heard while it was asked.
 * E2 It holds for `FRESH_MS` from the question. So what nobody tells of (a lock that runs out, a lost ring) is not
 *    overtaken by newer tasks for longer.
 * E3 Only channels of live deployments are kept.
 */

/** Several times the delay after which the wake clock looks for a fetch that has begun to wait, so that its looks renew it. */
const FRESH_MS = 250;

interface Knowledge {
  heardAt: number;
  /** When the last question began that found nothing. */
  emptyAt: number;
}

/** Times are milliseconds of a monotonic clock. */
export class EmptyChannels {
  #channels: ReadonlyMap<string, Knowledge> = new Map();
  /** By the arrays of `channel-lists.ts`. */
  #ofLists = new WeakMap<readonly string[], readonly (Knowledge | undefined)[]>();

  /** Forgets everything: another deployment may bring tasks along. */
  bind(channels: Iterable<string>, nowMs: number): void {
    this.#channels = new Map([...channels].map((name) => [name, { heardAt: nowMs, emptyAt: -Infinity }]));
    this.#ofLists = new WeakMap();
  }

  /** There is, or may be, something to fetch. */
  heard(channel: string, nowMs: number): void {
    const known = this.#channels.get(channel);
    if (known !== undefined) known.heardAt = nowMs;
  }

  foundEmpty(channel: string, askedAt: number): void {
    const known = this.#channels.get(channel);
    if (known !== undefined) known.emptyAt = Math.max(known.emptyAt, askedAt);
  }

  /** Those of `channels` that are not known as empty. */
  without(channels: readonly string[], nowMs: number): readonly string[] {
    const known = this.#knowledgeOf(channels);
    return channels.filter((_, index) => !isEmpty(known[index], nowMs));
  }

  #knowledgeOf(channels: readonly string[]): readonly (Knowledge | undefined)[] {
    let known = this.#ofLists.get(channels);
    if (known === undefined) {
      known = channels.map((channel) => this.#channels.get(channel));
      this.#ofLists.set(channels, known);
    }
    return known;
  }
}

function isEmpty(known: Knowledge | undefined, nowMs: number): boolean {
  return known !== undefined && known.emptyAt > known.heardAt && nowMs - known.emptyAt < FRESH_MS;
}
