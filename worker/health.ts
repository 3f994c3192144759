/**
 * Tracks and reports whether a worker can fetch.
 *
 * A worker becomes unhealthy when all its fetches have failed for `unhealthyAfterMs`, and healthy again when one succeeds.
 * `onUnhealthy` and `onHealthy` are called alternately, once for each change.
 */
import { minutesHint, parseDuration } from './duration.ts';
import { messageOf, WaitTimeoutError } from './errors.ts';
import { monotonicNow, startTimer } from './timing.ts';

export type WorkerState = 'new' | 'idle' | 'polling' | 'backing-off' | 'draining' | 'stopped';

export interface WorkerHealth {
  /** A worker is not healthy before its first successful fetch, when fetching has failed for too long, and once it has stopped. */
  readonly healthy: boolean;
  readonly state: WorkerState;
  /** The last successful fetch was at this time, if there was one. */
  readonly lastPollAt: Date | null;
  /** Fetches have failed since this time. It is null if the last one succeeded. */
  readonly failingSince: Date | null;
  readonly lastError: string | null;
  /** This many tasks are being worked on. */
  readonly inFlight: number;
  /** This many handlers still run although their signal was aborted. */
  readonly abandoned: number;
}

export interface HealthRecordOptions {
  readonly unhealthyAfterMs: number;
  readonly onUnhealthy: (reason: string, since: Date) => void;
  readonly onHealthy: () => void;
}

export interface HealthFacts {
  readonly state: WorkerState;
  readonly inFlight: number;
  readonly abandoned: number;
  /** This says why the worker cannot work although it can fetch, and is otherwise null. */
  readonly reason: string | null;
}

interface Failing {
  /** The time is in monotonic milliseconds. */
  readonly sinceMs: number;
  readonly since: Date;
}

export class HealthRecord {
  readonly #options: HealthRecordOptions;
  readonly #waiting = new Set<{ readonly resolve: () => void; readonly reject: (error: Error) => void }>();
  #lastPollAt: Date | null = null;
  #failing: Failing | null = null;
  #stuckSince: Failing | null = null;
  #lastError: string | null = null;
  #isToldUnhealthy = false;
  #isStopped = false;
  #rejection: Error | null = null;

  constructor(options: HealthRecordOptions) {
    this.#options = options;
  }

  polled(): void {
    this.#lastPollAt = new Date();
    this.#failing = null;
    this.#lastError = null;
    for (const { resolve } of this.#waiting) resolve();
    this.#waiting.clear();
    this.judge(null);
  }

  failed(error: unknown): void {
    this.#failing ??= { sinceMs: monotonicNow(), since: new Date() };
    this.#lastError = messageOf(error);
  }

  /** Notes that the engine has refused the worker's stream permanently. Before the first registration, `ready` then rejects. */
  rejected(error: Error): void {
    this.#rejection = error;
    for (const { reject } of this.#waiting) reject(error);
    this.#waiting.clear();
  }

  /** The cause is null if the program asked the worker to stop. */
  stopped(cause: Error | null): void {
    this.#isStopped = true;
    this.#lastError = cause?.message ?? this.#lastError;
    for (const { reject } of this.#waiting)
      reject(cause ?? new Error('the worker stopped before it was ready'));
    this.#waiting.clear();
  }

  async ready({
    timeout,
    signal,
  }: {
    readonly timeout?: string;
    readonly signal?: AbortSignal;
  }): Promise<void> {
    const timeoutMs = timeout === undefined ? Infinity : parseDuration(timeout);
    if (timeoutMs === null)
      throw new TypeError(`timeout takes an ISO-8601 duration such as "PT30S"${minutesHint(timeout)}`);
    if (this.#lastPollAt !== null) return;
    if (this.#rejection !== null) throw this.#rejection;
    if (this.#isStopped) throw new Error('the worker has stopped');
    signal?.throwIfAborted();
    let cleanUp = (): void => {};
    await new Promise<void>((resolve, reject) => {
      const waiter = { resolve, reject };
      const onAbort = (): void => reject(signal?.reason as Error);
      const onLate = (): void =>
        reject(
          new WaitTimeoutError(
            `the worker is not ready after ${timeout ?? ''}: ${this.#lastError ?? 'no answer yet'}`,
          ),
        );
      const cancelTimer = timeout === undefined ? null : startTimer(timeoutMs, onLate);
      signal?.addEventListener('abort', onAbort);
      this.#waiting.add(waiter);
      cleanUp = () => {
        cancelTimer?.();
        signal?.removeEventListener('abort', onAbort);
        this.#waiting.delete(waiter);
      };
    }).finally(cleanUp);
  }

  /** Announces a change of health. `stuck` says why the worker cannot work although it can fetch, and is otherwise null. */
  judge(stuck: string | null): void {
    this.#stuckSince =
      stuck === null ? null : (this.#stuckSince ?? { sinceMs: monotonicNow(), since: new Date() });
    const trouble = this.#trouble();
    if ((trouble !== null) === this.#isToldUnhealthy) return;
    this.#isToldUnhealthy = trouble !== null;
    if (trouble === null) this.#options.onHealthy();
    else this.#options.onUnhealthy(stuck ?? `no fetch succeeds: ${this.#lastError ?? ''}`, trouble.since);
  }

  read({ state, inFlight, abandoned, reason }: HealthFacts): WorkerHealth {
    return {
      healthy: !this.#isStopped && this.#lastPollAt !== null && this.#trouble() === null,
      state,
      lastPollAt: this.#lastPollAt,
      failingSince: this.#failing?.since ?? null,
      lastError: this.#lastError ?? reason,
      inFlight,
      abandoned,
    };
  }

  #trouble(): Failing | null {
    const { unhealthyAfterMs } = this.#options;
    const isLong = (failing: Failing | null): boolean =>
      failing !== null && monotonicNow() - failing.sinceMs >= unhealthyAfterMs;
    return [this.#failing, this.#stuckSince].find(isLong) ?? null;
  }
}
