/**
 * A background loop that runs one pass of work whenever a call or its single timer wakes it. All periodic work of the
 * engine is built on it. Its timer keeps no process alive.
 *
 *   stopped --start--> idle --wake--> passing --done--> idle
 *                                        |--failed--> recovering --its delay--> passing
 *
 * W1 At most one pass runs. Any number of wake-ups during a pass cause exactly one more pass.
 * W2 A failed pass is retried with capped backoff, and wake-ups are ignored until then. Neither an outage nor a bug can
 *    make the loop spin or end it.
 * W3 `stop` resolves when no pass runs and no timer is left.
 */
import { performance } from 'node:perf_hooks';
import { setTimeout, clearTimeout } from 'node:timers';
import { backoffDelayMs } from './backoff.ts';

/** A loop backs off like this after a failed pass. The cap bounds how late work resumes after an outage; both numbers are guesses. */
const RECOVERY = { baseDelayMs: 100, maxDelayMs: 2_000, jitter: true } as const;

/** A timer may fire a fraction of a millisecond early, and would then find nothing due. */
const TIMER_SLACK_MS = 2;

/** The longest delay that `setTimeout` takes. A longer sleep uses several timers in turn. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export interface WakeLoopOptions {
  /**
   * Runs one pass, and returns the milliseconds until the next, or null to sleep until woken. `isTimed` means that the timer
   * fired. The timer keeps only its earliest due time, so later ones must then be set again.
   */
  readonly pass: (isTimed: boolean) => Promise<number | null>;
  readonly onFailure: (error: unknown, failures: number, delayMs: number) => void;
  /** The first pass runs so long after `start`. Without it, the loop sleeps until it is woken. */
  readonly firstDelayMs?: number | undefined;
  /** Spreads the delays after failures. Default: `Math.random`. */
  readonly random?: () => number;
}

export class WakeLoop {
  readonly #options: WakeLoopOptions;
  #isStarted = false;
  #isStopped = false;
  #isWoken = false;
  #isTimed = false;
  #failures = 0;
  #isRecovering = false;
  #running: Promise<void> | null = null;
  #timer: NodeJS.Timeout | null = null;
  #timerDueAt = 0;

  constructor(options: WakeLoopOptions) {
    this.#options = options;
  }

  start(): Promise<void> {
    this.#isStarted = true;
    const { firstDelayMs } = this.#options;
    if (firstDelayMs === 0) this.wake();
    else if (firstDelayMs !== undefined) this.wakeIn(firstDelayMs);
    return Promise.resolve();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#isWoken = false;
    this.#clearTimer();
    await this.#running;
    this.#clearTimer();
  }

  /** True once `stop` has been called. A running pass should then finish soon. */
  get isStopping(): boolean {
    return this.#isStopped;
  }

  /** Asks for a pass. Legal in every state; does nothing before `start`, after `stop` and while recovering. */
  wake(): void {
    if (!this.#isStarted || this.#isStopped || this.#isRecovering) return;
    this.#isWoken = true;
    // The run begins in a later microtask, so that a pass that wakes its own loop finds it running.
    this.#running ??= Promise.resolve().then(() => this.#run());
  }

  /** Asks for a timed pass after `delayMs`, unless one is due sooner. */
  wakeIn(delayMs: number): void {
    if (!this.#isStarted || this.#isStopped || this.#isRecovering) return;
    this.#arm(delayMs);
  }

  async #run(): Promise<void> {
    while (this.#isWoken) {
      const isTimed = this.#isTimed;
      this.#isWoken = false;
      this.#isTimed = false;
      try {
        const nextMs = await this.#options.pass(isTimed);
        this.#failures = 0;
        if (nextMs !== null) this.wakeIn(nextMs);
      } catch (error) {
        this.#recover(error);
      }
    }
    this.#running = null;
  }

  #recover(error: unknown): void {
    this.#failures += 1;
    const delayMs = backoffDelayMs(RECOVERY, this.#failures, this.#options.random ?? Math.random);
    this.#options.onFailure(error, this.#failures, delayMs);
    this.#isWoken = false;
    if (this.#isStopped) return;
    this.#clearTimer();
    this.#arm(delayMs);
    this.#isRecovering = true;
  }

  #arm(delayMs: number): void {
    const dueAt = performance.now() + Math.max(delayMs, 0);
    if (this.#timer !== null && this.#timerDueAt <= dueAt) return;
    this.#clearTimer();
    this.#timerDueAt = dueAt;
    const sleepMs = Math.min(Math.ceil(Math.max(delayMs, 0)) + TIMER_SLACK_MS, MAX_TIMER_MS);
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.#isRecovering = false;
      this.#isTimed = true;
      this.wake();
    }, sleepMs);
    this.#timer.unref();
  }

  #clearTimer(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }
}

/** A poll is a loop with a fixed pause before each pass, for work that reports its own failures. */
export class Poll extends WakeLoop {
  readonly #pauseMs: number;

  /** @param isNeeded is asked after each pass. If it returns false, the poll sleeps until `resume`. */
  constructor(pauseMs: number, work: () => Promise<void> | void, isNeeded = (): boolean => true) {
    super({
      pass: async () => {
        await work();
        return isNeeded() ? pauseMs : null;
      },
      onFailure: (error) => {
        throw error;
      },
    });
    this.#pauseMs = pauseMs;
    void this.start();
  }

  /** Asks for a pass after the pause, unless one is due sooner. */
  resume(): void {
    this.wakeIn(this.#pauseMs);
  }
}
