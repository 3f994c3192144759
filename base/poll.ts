/** Runs work again and again, with a pause before each run. Runs never overlap, and the timer keeps no process alive. */
import { clearTimeout, setTimeout } from 'node:timers';

export class Poll {
  readonly #pauseMs: number;
  readonly #work: () => Promise<void>;
  readonly #isNeeded: () => boolean;
  /** Set during the pause and the run that follows it. */
  #timer: NodeJS.Timeout | undefined;
  #running: Promise<void> | undefined;
  #isStopped = false;

  /** @param work never rejects @param isNeeded false: the polling rests until `resume` */
  constructor(pauseMs: number, work: () => Promise<void>, isNeeded = (): boolean => true) {
    this.#pauseMs = pauseMs;
    this.#work = work;
    this.#isNeeded = isNeeded;
  }

  /** Does nothing while it is polling, and after `stop`. */
  resume(): void {
    if (this.#isStopped || this.#timer !== undefined || !this.#isNeeded()) return;
    this.#timer = setTimeout(() => {
      this.#running = this.#work().then(() => {
        this.#timer = undefined;
        this.resume();
      });
    }, this.#pauseMs).unref();
  }

  /** Resolves when no run is under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#running;
  }
}
