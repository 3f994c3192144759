/**
 * The current time for a batch's turns: the time of its transaction, by the database's clock. Many turns do not need it.
 *
 * - A caller that asks before the time was read gets a placeholder, and `isLacking` is set. Results that were computed
 *   from the placeholder are discarded.
 */
export class TurnTime {
  /** This is null until the database has been asked for the time. */
  readMs: number | null = null;
  #wasAsked = false;

  /** Milliseconds since the epoch. */
  get nowMs(): number {
    this.#wasAsked = true;
    return this.readMs ?? 0;
  }

  get wasAsked(): boolean {
    return this.#wasAsked;
  }

  get isLacking(): boolean {
    return this.#wasAsked && this.readMs === null;
  }
}
