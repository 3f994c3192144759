/** Adds up the time in which this process ran no timer, because its thread was busy or it was frozen. */

/** A pause is measured by how late a tick comes, so each one is counted up to this much too short. */
const TICK_MS = 250;

export class PauseClock {
  #tickedAt = performance.now();
  #pausedMs = 0;
  readonly #timer = setInterval(() => {
    this.#pausedMs = this.pausedMs;
    this.#tickedAt = performance.now();
  }, TICK_MS).unref();

  /** This includes a pause that has just ended, because other timers may fire before the tick. */
  get pausedMs(): number {
    return this.#pausedMs + Math.max(0, performance.now() - this.#tickedAt - TICK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
