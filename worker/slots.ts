/**
 * Tracks the running tasks, and the room for more.
 *
 * S1 A slot is a member of a set, not a count: it is free when its run is not in the set, so none can leak or be freed twice.
 * S2 A fetch never asks for more tasks than there is room for, in total and on each channel.
 * S3 A run whose handler is done needs no slot to report its result, so the next fetch does not wait for that commit. All runs
 *    together are at most twice the slots: a worker whose results are not taken stops fetching.
 */

export interface Running {
  readonly channel: string;
}

export interface ChannelRoom {
  readonly name: string;
  /** If this is null, the channel may use all slots of the worker. */
  readonly maxTasks: number | null;
}

/** The next fetch may ask for this many tasks, on these channels. */
export interface Demand {
  readonly maxTasks: number;
  /** Only channels that have room are listed. */
  readonly channels: readonly { readonly name: string; readonly maxTasks: number }[];
}

export class Slots<Run extends Running> {
  readonly #concurrency: number;
  readonly #channels: readonly ChannelRoom[];
  readonly #runs = new Set<Run>();
  /** The handlers of these runs have ended, and only their reports are still under way. */
  readonly #reporting = new Set<Run>();
  readonly #waiting = new Set<() => void>();

  constructor(concurrency: number, channels: readonly ChannelRoom[]) {
    this.#concurrency = concurrency;
    this.#channels = channels;
  }

  get runs(): ReadonlySet<Run> {
    return this.#runs;
  }

  get freeCount(): number {
    return this.#concurrency - this.#runs.size + Math.min(this.#reporting.size, this.#concurrency);
  }

  take(run: Run): void {
    this.#runs.add(run);
  }

  /** Notes that a run's handler is done, and only its report is left. */
  handled(run: Run): void {
    if (!this.#runs.has(run)) return;
    this.#reporting.add(run);
    this.#wakeAll();
  }

  release(run: Run): void {
    this.#reporting.delete(run);
    if (this.#runs.delete(run)) this.#wakeAll();
  }

  /** Returns null if no channel has room. */
  demand(): Demand | null {
    const channels = this.#channels
      .map(({ name, maxTasks }) => ({ name, maxTasks: this.#roomOf(name, maxTasks) }))
      .filter(({ maxTasks }) => maxTasks > 0);
    return channels.length === 0 ? null : { maxTasks: this.freeCount, channels };
  }

  /** Resolves when there may be more room, or when `signal` aborts. */
  released(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) {
        resolve();
        return;
      }
      const wake = (): void => {
        this.#waiting.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      this.#waiting.add(wake);
      signal.addEventListener('abort', wake);
    });
  }

  /** Resolves when nothing runs, or when `signal` aborts. */
  async empty(signal: AbortSignal): Promise<void> {
    while (this.#runs.size > 0 && !signal.aborted) await this.released(signal);
  }

  #wakeAll(): void {
    for (const wake of [...this.#waiting]) wake();
  }

  #roomOf(name: string, maxTasks: number | null): number {
    if (maxTasks === null) return this.freeCount;
    const running = [...this.#runs].filter((run) => run.channel === name && !this.#reporting.has(run)).length;
    return Math.min(maxTasks - running, this.freeCount);
  }
}
