/**
 * Checks on its own timer that the poll loop keeps moving.
 *
 * The loop should never stall. If it does, the worker replaces it.
 *
 * - `onStalled` is called only when the loop was overdue at several ticks in a row: after work that blocked the event loop,
 *   everything looks late for one tick.
 * - A tick that throws does not end the ticks.
 */
import { monotonicNow } from '../timing.ts';

export interface WatchdogOptions {
  /** Default: 500. */
  readonly tickMs?: number;
  /** Returns the time by which the watched work must have moved on, in monotonic milliseconds. */
  readonly overdueAt: () => number;
  readonly onStalled: () => void;
  /** This is called at each tick, whether or not the work has stalled. */
  readonly onTick: () => void;
  readonly onError: (error: unknown) => void;
}

const TICK_MS = 500;
/** The watchdog waits some ticks, so that timers and promises that are only late can still run. */
const OVERDUE_TICKS = 4;

export class Watchdog {
  readonly #options: WatchdogOptions;
  readonly #tickMs: number;
  #timer: ReturnType<typeof setInterval> | null = null;
  #lastTickAt = 0;
  #overdueTicks = 0;

  constructor(options: WatchdogOptions) {
    this.#options = options;
    this.#tickMs = options.tickMs ?? TICK_MS;
  }

  start(): void {
    this.#lastTickAt = monotonicNow();
    this.#timer = setInterval(() => this.#tick(), this.#tickMs);
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  /**
   * Returns the last moment at which the event loop was certainly free, in monotonic milliseconds. An event that is seen now may
   * have come at any time since. Unless the loop was blocked for more than a tick or two, it is the current time.
   */
  lastFreeAt(): number {
    const now = monotonicNow();
    return now - this.#lastTickAt > 2 * this.#tickMs ? this.#lastTickAt : now;
  }

  #tick(): void {
    const { overdueAt, onStalled, onTick, onError } = this.#options;
    const now = monotonicNow();
    this.#lastTickAt = now;
    try {
      this.#overdueTicks = now > overdueAt() ? this.#overdueTicks + 1 : 0;
      if (this.#overdueTicks >= OVERDUE_TICKS) {
        this.#overdueTicks = 0;
        onStalled();
      }
      onTick();
    } catch (error) {
      onError(error);
    }
  }
}
