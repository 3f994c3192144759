/**
 * An in-memory cooldown for rows that should not be retried at once: another transaction has locked them, or their turn
 * failed without writing anything.
 *
 * A1 Each repeated cooldown of a key is longer, up to the cap.
 * A2 At most `capacity` keys are kept. The oldest is dropped, which only means that it is retried sooner.
 * A3 Keys return a few at a time while they keep being put back, so the retries of ten thousand blocked rows cost no more than
 *    those of a hundred. Each key that is not put back makes room for two more, so a backlog drains quickly once it is free.
 */
import { performance } from 'node:perf_hooks';
import { backoffDelayMs, type BackoffSettings } from '../../base/backoff.ts';

/** So many keys may return in each interval, and at most `MAX_RETURNS` at once. These are guesses. */
const MIN_RETURNS = 32;
const MAX_RETURNS = 200;
const MIN_INTERVAL_MS = 100;

/** This bounds the memory, and the keys that each page sends to the database. More blocked rows than this do delay others. */
export const MAX_SET_ASIDE = 100_000;

interface Entry {
  readonly key: string;
  readonly times: number;
  readonly until: number;
  /** This becomes false when the key is released for a retry. The entry then only remembers how often it was set aside. */
  isSetAside: boolean;
}

export class Cooldown {
  readonly #backoff: BackoffSettings;
  readonly #capacity: number;
  readonly #random: () => number;
  readonly #now: () => number;
  readonly #entries = new Map<string, Entry>();
  /** These keys were last released for a retry, and have not been set aside again. */
  readonly #returned = new Set<string>();
  #allowance = 0;
  #refillAt = -Infinity;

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
    this.#returned.delete(key);
    this.#entries.set(key, { key, times, until, isSetAside: true });
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= this.#capacity) break;
      this.#entries.delete(oldest);
    }
  }

  /** Forgets the key, and how often it was put aside. */
  release(key: string): void {
    this.#entries.delete(key);
  }

  has(key: string): boolean {
    return this.#entries.has(key);
  }

  /** Returns the keys that must wait. @param mayReturn is false while the keys that returned last may not have been tried yet. */
  keys(mayReturn = true): readonly string[] {
    if (mayReturn && this.#entries.size > 0) this.#letReturn();
    return [...this.#entries.values()].filter(({ isSetAside }) => isSetAside).map(({ key }) => key);
  }

  /** Returns the milliseconds until `keys` lets the next key return, or null if none is waiting. */
  nextMs(): number | null {
    let next = Infinity;
    for (const { until, isSetAside } of this.#entries.values()) if (isSetAside) next = Math.min(next, until);
    if (next === Infinity) return null;
    const hasAllowance = this.#allowance + this.#returned.size > 0;
    return Math.max((hasAllowance ? next : Math.max(next, this.#refillAt)) - this.#now(), 0);
  }

  #letReturn(): void {
    const now = this.#now();
    if (now >= this.#refillAt) {
      this.#allowance = MIN_RETURNS;
      this.#refillAt = now + Math.max(MIN_INTERVAL_MS, this.#backoff.baseDelayMs);
    }
    this.#allowance = Math.min(MAX_RETURNS, this.#allowance + 2 * this.#returned.size);
    this.#returned.clear();
    const due = [...this.#entries.values()].filter(({ isSetAside, until }) => isSetAside && until <= now);
    for (const entry of chosenToReturn(due, this.#allowance)) {
      entry.isSetAside = false;
      this.#returned.add(entry.key);
      this.#allowance -= 1;
    }
    // A key that returned long ago and was not put back belongs to a row that another replica has settled.
    for (const { key, isSetAside, until } of this.#entries.values()) {
      const isRecent = this.#returned.has(key) || until + this.#backoff.maxDelayMs * 2 >= now;
      if (!isSetAside && !isRecent) this.#entries.delete(key);
    }
  }
}

/**
 * Half of the places go to the keys that were blocked last, because most locks are brief and such a row must not queue behind
 * thousands that stay blocked. The other half go to the keys that have waited longest, so every key has its turn.
 */
function chosenToReturn(due: Entry[], count: number): readonly Entry[] {
  if (count === 0) return [];
  const newest = due.splice(-Math.ceil(count / 2));
  return [...newest, ...due.sort((one, other) => one.until - other.until).slice(0, count - newest.length)];
}
