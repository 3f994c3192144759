/**
 * The loop that fetches tasks.
 *
 *            room for a task              an answer
 *   idle ─────────────────────► polling ──────────► (looks for room again)
 *     ▲  ◄─────────────────────┐    │  ▲
 *     │       no room          │    │  │ the wait is over
 *     └────────────────────────┘    ▼  │
 *                              backing-off             any ──stop──► stopped
 *
 * - At most one fetch is under way, it asks for no more than there is room for, and there is none without room.
 * - It ends by `stop` and by nothing else: whatever a step throws is a failed fetch.
 * - Each state has a time by which it must have moved on (`overdueAt`), except idle without room, which a released slot
 *   ends. The watchdog holds it to that.
 * - The first fetch, and each after a failure, does not wait for tasks, so the worker knows at once whether fetching works.
 * - An answer without tasks that did not wait for any (a server that shuts down, `pollTimeout` PT0S) is followed by a pause
 *   that grows: nothing makes the loop spin.
 * - Room on a channel that the fetch under way did not ask for ends that fetch; it is made anew, and counts as no failure.
 */
import { Backoff, type BackoffOptions } from '../backoff.ts';
import { messageOf, isError } from '../errors.ts';
import type { Demand } from '../slots.ts';
import { sleep } from '../timing.ts';

export type LoopState = 'idle' | 'polling' | 'backing-off' | 'stopped';

/** An outcome says how a fetch went. Its tasks have already been handed on. */
export type PollOutcome =
  | { readonly kind: 'answered'; readonly taskCount: number }
  /** The loop has aborted the fetch, to stop or to add a channel. That is no failure, so no pause follows. */
  | { readonly kind: 'given-up' }
  | { readonly kind: 'failed'; readonly error: Error; readonly retryAfterMs: number | null };

export interface Poll {
  readonly demand: Demand;
  /** A patient fetch waits for tasks, and any other returns at once. */
  readonly isPatient: boolean;
  readonly signal: AbortSignal;
  /** Call this when the answer begins. Tasks are then on their way, so the loop no longer aborts the fetch to add a channel. */
  readonly onHeaders: () => void;
}

export interface PollLoopOptions {
  readonly demand: () => Demand | null;
  /** Resolves when a slot was released, or the signal aborts. */
  readonly released: (signal: AbortSignal) => Promise<void>;
  readonly poll: (poll: Poll) => Promise<PollOutcome>;
  /** The number of the worker's channels, if known. A fetch that asks for all of them is never aborted to add one. */
  readonly channelCount?: number;
  /** The longest that `poll` may take, in milliseconds. */
  readonly maxPollMs: number;
  readonly backoff: BackoffOptions;
  readonly onPolled: () => void;
  readonly onFailed: (failure: PollFailure) => void;
}

export interface PollFailure {
  readonly error: Error;
  /** This many fetches have failed in a row, including this one. */
  readonly failures: number;
  readonly nextPollInMs: number;
}

/** An answer without tasks that comes sooner has not waited. */
const HASTY_MS = 100;
const HASTY_PAUSE_MS = 1_000;

export class PollLoop {
  readonly #options: PollLoopOptions;
  readonly #stopping = new AbortController();
  readonly #backoff: Backoff;
  readonly #hasty: Backoff;
  #state: LoopState = 'idle';
  #overdueAt = Number.POSITIVE_INFINITY;
  #failures = 0;
  #isPatient = false;

  constructor(options: PollLoopOptions) {
    this.#options = options;
    this.#backoff = new Backoff(options.backoff);
    this.#hasty = new Backoff({ ...options.backoff, maxMs: Math.min(options.backoff.maxMs, HASTY_PAUSE_MS) });
  }

  get state(): LoopState {
    return this.#state;
  }

  /** A loop that has not moved on by this time, in monotonic milliseconds, never will. */
  get overdueAt(): number {
    return this.#overdueAt;
  }

  /** Resolves when the loop has stopped. It never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      try {
        await this.#step(signal);
      } catch (error) {
        await this.#fail(isError(error) ? error : new Error(messageOf(error)), null, signal);
      }
    }
    this.#enter('stopped', Number.POSITIVE_INFINITY);
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #step(signal: AbortSignal): Promise<void> {
    const { demand: currentDemand, released, maxPollMs } = this.#options;
    const demand = currentDemand();
    if (demand === null) {
      this.#enter('idle', Number.POSITIVE_INFINITY);
      await released(signal);
      return;
    }
    const { now } = this.#options.backoff;
    this.#enter('polling', maxPollMs);
    const startedAt = now();
    const wasPatient = this.#isPatient;
    const outcome = await this.#poll(demand, signal);
    if (signal.aborted || outcome.kind === 'given-up') return;
    if (outcome.kind === 'failed') {
      await this.#fail(outcome.error, outcome.retryAfterMs, signal);
      return;
    }
    this.#backoff.reset();
    this.#failures = 0;
    this.#isPatient = true;
    this.#options.onPolled();
    if (outcome.taskCount > 0 || !wasPatient || now() - startedAt >= HASTY_MS) this.#hasty.reset();
    else await this.#pause(this.#hasty.next(null), signal);
  }

  async #poll(demand: Demand, stopping: AbortSignal): Promise<PollOutcome> {
    const fetching = new AbortController();
    const watching = new AbortController();
    const giveUp = (): void => fetching.abort();
    stopping.addEventListener('abort', giveUp);
    if (demand.channels.length !== this.#options.channelCount)
      void this.#watchForRoom(demand, giveUp, watching.signal);
    try {
      return await this.#options.poll({
        demand,
        isPatient: this.#isPatient,
        signal: fetching.signal,
        onHeaders: () => watching.abort(),
      });
    } finally {
      watching.abort();
      stopping.removeEventListener('abort', giveUp);
    }
  }

  async #watchForRoom(requested: Demand, giveUp: () => void, signal: AbortSignal): Promise<void> {
    const names = new Set(requested.channels.map(({ name }) => name));
    for (;;) {
      await this.#options.released(signal);
      if (signal.aborted) return;
      const demand = this.#options.demand();
      if (demand?.channels.some(({ name }) => !names.has(name)) === true) {
        giveUp();
        return;
      }
    }
  }

  async #fail(error: Error, retryAfterMs: number | null, signal: AbortSignal): Promise<void> {
    this.#failures += 1;
    this.#isPatient = false;
    const nextPollInMs = this.#backoff.next(retryAfterMs);
    const pause = this.#pause(nextPollInMs, signal);
    try {
      this.#options.onFailed({ error, failures: this.#failures, nextPollInMs: Math.round(nextPollInMs) });
    } catch {
      // The listener for failures has thrown too. The loop only needs the pause that has already begun.
    }
    await pause;
  }

  async #pause(ms: number, signal: AbortSignal): Promise<void> {
    this.#enter('backing-off', ms);
    await sleep(ms, signal);
  }

  /** The loop may stay in the new state for `maxMs`. */
  #enter(state: LoopState, maxMs: number): void {
    this.#state = state;
    this.#overdueAt = this.#options.backoff.now() + maxMs;
  }
}
