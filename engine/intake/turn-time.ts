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

interface Timed {
  readonly time: TurnTime;
}

/** One for all, so that they share a hidden class. Own and enumerable, so that a copy has the time too. */
const NOW: PropertyDescriptor = {
  enumerable: true,
  get(this: Timed) {
    return this.time.nowMs;
  },
};

/** Gives the object a `nowMs` that asks for the time only when it is read. */
export function withNow<Context extends Timed>(context: Context): Context & { readonly nowMs: number } {
  return Object.defineProperty(context, 'nowMs', NOW) as Context & { readonly nowMs: number };
}
