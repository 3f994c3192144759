/**
 * The fetches that wait at a closed gate. They are not idle: a wake-up for a new task would be wasted on them, and the wake
 * timer would keep finding tasks that they may not take.
 */
import { clearTimeout, setTimeout } from 'node:timers';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { TICK_MS } from './wake-timer.ts';

interface Closed<Fetch> {
  readonly fetches: Set<Fetch>;
  readonly timer: NodeJS.Timeout;
}

export class ClosedGates<Fetch> {
  readonly #retry: (fetch: Fetch) => void;
  readonly #byKey = new Map<string, Closed<Fetch>>();
  /** The gates that opened during the running claim, whose counts may be outdated. It is null between claims. */
  #openedMeanwhile: Set<string> | null = null;

  /** @param retry also gets fetches that were answered meanwhile */
  constructor(retry: (fetch: Fetch) => void) {
    this.#retry = retry;
  }

  claimBegins(): void {
    this.#openedMeanwhile = new Set();
  }

  claimEnded(): void {
    this.#openedMeanwhile = null;
  }

  /** Holds a fetch at a gate for one tick at most, because a gate that opens on another replica is not announced here. */
  hold(fetch: Fetch, key: string, forMs: number): void {
    if (forMs <= 0 || this.#openedMeanwhile?.has(key) === true) {
      this.#retry(fetch);
      return;
    }
    getOrAdd(this.#byKey, key, () => ({
      fetches: new Set<Fetch>(),
      timer: setTimeout(() => this.reopen(key), Math.ceil(Math.min(forMs, TICK_MS))).unref(),
    })).fetches.add(fetch);
  }

  reopen(key: string): void {
    this.#openedMeanwhile?.add(key);
    const closed = this.#byKey.get(key);
    if (closed === undefined) return;
    this.#byKey.delete(key);
    clearTimeout(closed.timer);
    closed.fetches.forEach(this.#retry);
  }

  stop(): void {
    for (const { timer } of this.#byKey.values()) clearTimeout(timer);
    this.#byKey.clear();
  }
}
