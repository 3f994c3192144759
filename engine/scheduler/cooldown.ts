/**
 * An in-memory cooldown for rows that should not be retried at once: another transaction has locked them, or their turn
 * failed without writing anything.
 *
 * A1 Each repeated cooldown of a key is longer, up to the cap.
 * A2 At most `capacity` keys are kept. The oldest is dropped, which only means that it is retried sooner.
 */
import { performance } from 'node:perf_hooks';
import { backoffDelayMs, type BackoffSettings } from '../../base/backoff.ts';

interface Entry {
  readonly times: number;
  readonly until: number;
  /** False once `keys` has let it back: it counts as tried, and is kept only for its `times`. */
  isAway: boolean;
}

export class Cooldown {
  readonly #backoff: BackoffSettings;
  readonly #capacity: number;
  readonly #random: () => number;
  readonly #now: () => number;
  readonly #entries = new Map<string, Entry>();

  /** @param now a monotonic clock in milliseconds. */
  constructor(
    backoff: BackoffSettings,
    capacity: number,
    random: () => number,
    now: () => number = () => performance.now(),
  ) {
    this.#backoff = backoff;
    this.#capacity = capacity;
    this.#random = random;
    this.#now = now;
  }

  put(key: string): void {
    const times = (this.#entries.get(key)?.times ?? 0) + 1;
    const until = this.#now() + backoffDelayMs(this.#backoff, times, this.#random);
    this.#entries.delete(key);
    this.#entries.set(key, { times, until, isAway: true });
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= this.#capacity) break;
      this.#entries.delete(oldest);
    }
  }

  /** Forgets the key, and how often it was put aside. */
  release(key: string): void {
    this.#entries.delete(key);
  }

  /**
   * The keys that must wait; the others are let back. Forgets those that were let back long ago: nobody
   * put them aside again.
   */
  keys(): readonly string[] {
    const now = this.#now();
    const keys: string[] = [];
    for (const [key, entry] of this.#entries) {
      entry.isAway = entry.until > now;
      if (entry.isAway) keys.push(key);
      else if (entry.until + this.#backoff.maxDelayMs * 2 < now) this.#entries.delete(key);
    }
    return keys;
  }

  /** Milliseconds until `keys` lets the next key back (0: it would at once), or null when none is away. */
  nextMs(): number | null {
    const now = this.#now();
    let next: number | null = null;
    for (const { until, isAway } of this.#entries.values()) {
      if (isAway) next = Math.min(next ?? Infinity, Math.max(until - now, 0));
    }
    return next;
  }
}
