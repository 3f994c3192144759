/** The request that reaches the engine last decides a key's job, so a client's requests for one key must not overtake each other. */
export class KeyOrder {
  /** For each channel and key with requests under way, this settles when all of them have been answered. */
  readonly #latest = new Map<string, Promise<unknown>>();

  inTurn<Answer>(channel: string, key: unknown, send: () => Promise<Answer>): Promise<Answer> {
    const name = JSON.stringify([channel, key]);
    const answered = this.#latest.get(name)?.then(send) ?? send();
    const settled = Promise.allSettled([answered]).then(() => {
      if (this.#latest.get(name) === settled) this.#latest.delete(name);
    });
    this.#latest.set(name, settled);
    return answered;
  }
}
