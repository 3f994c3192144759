/**
 * Polls for tasks that become fetchable as time passes: a lock expires, or a retry is due. All waiting fetches of a
 * replica share one timer and one statement.
 *
 * - While fetches wait, polls are at most `tickMs` apart. This covers lost notifications.
 * - While no fetch waits, there is no timer and no statement.
 * - Polls are at least `MIN_SPACING_MS` apart, whatever is due, and only one runs at a time.
 * - A failed poll is repeated at the next tick. Only the first of consecutive failures is logged.
 */
import { performance } from 'node:perf_hooks';
import { asError } from '../../../base/as-error.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { startLongTimer, type LongTimer } from './long-timer.ts';

export const TICK_MS = 1_000;

/** Bounds the statements when locks and retries come due one after the other: 100 a second. */
const MIN_SPACING_MS = 10;

/** A timer may fire a fraction of a millisecond early, and would then find nothing due. */
const TIMER_SLACK_MS = 2;

export interface WakeTimerOptions {
  /** Polls once. Returns the milliseconds until the next task becomes fetchable, or null if none will. */
  readonly poll: () => Promise<number | null>;
  readonly hasIdleFetches: () => boolean;
  readonly log: Log;
  readonly tickMs?: number;
}

export class WakeTimer {
  readonly #options: WakeTimerOptions;
  readonly #tickMs: number;
  #timer: LongTimer | null = null;
  #dueAt = Infinity;
  /** This due time was announced during a poll, which may not have seen it. */
  #dueAfterPoll = Infinity;
  #lastPollAt = -Infinity;
  #polling: Promise<void> | null = null;
  #failures = 0;
  #isStopped = false;

  constructor(options: WakeTimerOptions) {
    this.#options = options;
    this.#tickMs = options.tickMs ?? TICK_MS;
  }

  /** Schedules a poll after `delayMs`, or at the next tick if that is sooner. */
  expect(delayMs: number): void {
    const now = performance.now();
    this.#arm(
      Math.max(now + Math.min(delayMs + TIMER_SLACK_MS, this.#tickMs), this.#lastPollAt + MIN_SPACING_MS),
    );
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#disarm();
    await this.#polling;
  }

  #arm(at: number): void {
    if (this.#polling !== null) {
      this.#dueAfterPoll = Math.min(this.#dueAfterPoll, at);
      return;
    }
    if (this.#isStopped || at >= this.#dueAt || !this.#options.hasIdleFetches()) {
      return;
    }
    this.#disarm();
    this.#dueAt = at;
    this.#timer = startLongTimer(Math.ceil(at - performance.now()), () => {
      this.#disarm();
      if (this.#options.hasIdleFetches()) {
        this.#polling = this.#poll();
      }
    });
  }

  #disarm(): void {
    this.#dueAt = Infinity;
    if (this.#timer !== null) {
      this.#timer.cancel();
      this.#timer = null;
    }
  }

  async #poll(): Promise<void> {
    this.#lastPollAt = performance.now();
    let nextMs: number | null = null;
    try {
      nextMs = await this.#options.poll();
      this.#failures = 0;
    } catch (error) {
      this.#failures += 1;
      if (this.#failures === 1) {
        const message = asError(error).message;
        this.#options.log.warn('fetch-desk.look-failed', { error: message });
      }
    }
    this.#polling = null;
    const dueAfterPoll = this.#dueAfterPoll;
    this.#dueAfterPoll = Infinity;
    this.#arm(dueAfterPoll);
    this.expect(nextMs ?? this.#tickMs);
  }
}
