/**
 * Tells the followers of instances and jobs when the heads of their streams move. `InstanceWatch` runs its polls.
 *
 * F1 One statement reads the heads for all followers, and a stream that nobody follows is never read.
 * F2 A commit of this replica has its streams read at once. Other replicas' commits are found by polls, which are frequent only
 *    for a stream that has just moved.
 * F3 A follower keeps no queue, only the latest head. It reads the rows at its own pace.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readStreamHeads, type Stream, type StreamHead } from '../../store/instances/events.ts';

/** A stream is read at this interval for so long after it has moved. The time covers the pauses of a model's answer. */
const ACTIVE_POLL_MS = 40;
const ACTIVE_FOR_MS = 2_000;

/** The followers of one stream. */
interface Feed extends Stream {
  readonly followers: Set<Follower>;
  head: StreamHead;
  activeUntil: number;
}

export class Follower {
  readonly #feed: Feed;
  readonly #left = new AbortController();
  #wake: (() => void) | null = null;

  constructor(feed: Feed) {
    this.#feed = feed;
  }

  /** Aborts when the follower has left, or the engine stops. */
  get signal(): AbortSignal {
    return this.#left.signal;
  }

  /** Waits for a head other than `known`. Returns null once the signal has aborted. */
  async headAfter(known: StreamHead): Promise<StreamHead | null> {
    while (!this.signal.aborted && isSameHead(this.#feed.head, known))
      await new Promise<void>((resolve) => (this.#wake = resolve));
    return this.signal.aborted ? null : this.#feed.head;
  }

  wake(): void {
    this.#wake?.();
  }

  leave(): void {
    this.#left.abort();
    this.wake();
  }
}

export class Followers {
  readonly #database: StatementRunner;
  readonly #maxCount: number;
  readonly #wakeLoop: () => void;
  /** The feeds by the id of their instance or run, and then by their own. */
  readonly #feeds = new Map<string, Map<string, Feed>>();
  readonly #urgent = new Set<Feed>();
  readonly #active = new Set<Feed>();
  #count = 0;
  #isStopped = false;

  constructor(database: StatementRunner, maxCount: number, wakeLoop: () => void) {
    this.#database = database;
    this.#maxCount = maxCount;
    this.#wakeLoop = wakeLoop;
  }

  get count(): number {
    return this.#count;
  }

  /** The time until the next poll of the streams that have just moved. */
  get nextPollMs(): number {
    return this.#active.size > 0 ? ACTIVE_POLL_MS : Infinity;
  }

  /** @throws EngineError SUTRA.EVENTS.TOO_MANY_FOLLOWERS */
  checkRoom(): void {
    const limit = this.#maxCount;
    if (this.#count < limit) return;
    const message = `this replica has ${limit} followers, which is sutra.http.max-followers`;
    throw new EngineError('SUTRA.EVENTS.TOO_MANY_FOLLOWERS', message, { attributes: { limit } });
  }

  /** Adds a follower who has read `head`, and who must `leave` in the end. @throws as `checkRoom` */
  add({ id, instanceId }: Stream, head: StreamHead): Follower {
    this.checkRoom();
    const feeds = getOrAdd(this.#feeds, instanceId, () => new Map<string, Feed>());
    const feed = getOrAdd(feeds, id, (): Feed => ({
      id,
      instanceId,
      head,
      followers: new Set(),
      activeUntil: 0,
    }));
    const follower = new Follower(feed);
    feed.followers.add(follower);
    this.#count += 1;
    follower.signal.addEventListener('abort', () => this.#remove(feed, follower));
    // The stream may have moved since the follower read its head.
    this.#urgent.add(feed);
    this.#wakeLoop();
    if (this.#isStopped) follower.leave();
    return follower;
  }

  /** Call it after a commit that may have moved the stream of the instance, or of a job of the run. */
  changed(instanceId: string): void {
    const feeds = this.#feeds.get(instanceId);
    if (feeds === undefined) return;
    for (const feed of feeds.values()) this.#urgent.add(feed);
    this.#wakeLoop();
  }

  /** Reads the heads of the streams that this replica has changed, and also of the active ones or of all. */
  async poll(others: 'none' | 'active' | 'all'): Promise<void> {
    const feeds =
      others === 'all'
        ? this.#all()
        : [...new Set([...this.#urgent, ...(others === 'active' ? this.#active : [])])];
    this.#urgent.clear();
    if (feeds.length === 0) return;
    const heads = await readStreamHeads(this.#database, feeds);
    const now = performance.now();
    for (const [index, feed] of feeds.entries()) {
      const head = heads[index];
      if (head !== undefined && !isSameHead(head, feed.head)) {
        feed.head = head;
        feed.activeUntil = now + ACTIVE_FOR_MS;
        for (const follower of feed.followers) follower.wake();
      }
      if (feed.activeUntil > now && feed.followers.size > 0) this.#active.add(feed);
      else this.#active.delete(feed);
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const { followers } of this.#all()) for (const follower of followers) follower.leave();
  }

  #all(): Feed[] {
    return [...this.#feeds.values()].flatMap((feeds) => [...feeds.values()]);
  }

  #remove(feed: Feed, follower: Follower): void {
    this.#count -= 1;
    feed.followers.delete(follower);
    if (feed.followers.size > 0) return;
    this.#urgent.delete(feed);
    this.#active.delete(feed);
    const feeds = this.#feeds.get(feed.instanceId);
    feeds?.delete(feed.id);
    if (feeds?.size === 0) this.#feeds.delete(feed.instanceId);
  }
}

function isSameHead(one: StreamHead, other: StreamHead): boolean {
  return (
    one.turn === other.turn &&
    one.number === other.number &&
    one.endStatus === other.endStatus &&
    one.attempts === other.attempts &&
    one.isGone === other.isGone
  );
}
