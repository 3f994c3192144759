/**
 * The time of a batch's turns, which is that of its transaction by the database's clock. Many turns do not depend on it.
 *
 * T1 Whoever asks before it was read gets a stand-in, and `isLacking` says so: what was made of that is thrown away.
 */
export class TurnTime {
  /** Null: the database has not been asked. */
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
