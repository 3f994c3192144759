/** Lets the messages that share a key take turns, in the order in which they have joined. */

export interface PlaceInOrder {
  /** Resolves when every earlier message with one of the keys has left. It is null if there is no such message. */
  readonly ahead: Promise<unknown> | null;
  /** Lets later messages proceed. Call it only after `ahead` has resolved; repeated calls are harmless. */
  readonly leave: () => void;
}

const FREE: PlaceInOrder = { ahead: null, leave: () => {} };

export class KeyOrder {
  /** Each key has the last message that has joined with it, until that message leaves. */
  readonly #last = new Map<string, Promise<void>>();

  join(keys: readonly string[]): PlaceInOrder {
    if (keys.length === 0) return FREE;
    const earlier = keys.flatMap((key) => this.#last.get(key) ?? []);
    let resolve = (): void => {};
    const left = new Promise<void>((own) => (resolve = own));
    for (const key of keys) this.#last.set(key, left);
    const leave = (): void => {
      for (const key of keys) if (this.#last.get(key) === left) this.#last.delete(key);
      resolve();
    };
    return { ahead: earlier.length === 0 ? null : Promise.all(earlier), leave };
  }
}
