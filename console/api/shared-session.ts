/**
 * Lets tabs that share one sign-in take turns at renewing it. A duplicated tab has a copy of the refresh token, and a provider
 * that rotates these tokens ends the session when one is used twice (RFC 9700 §4.14.2).
 *
 * S1 One tab renews at a time, under a Web Lock, and passes the result to the others.
 * S2 Each tab holds a lock whose name has the number of its credential. So a tab that has missed a message still learns
 *    that its token is spent, and asks for the newer one.
 */

/** The credentials that stem from one sign-in share a lineage. Every renewal raises `turn`. */
export interface Lineage {
  id: string;
  /** Any page of the origin can list the locks, so the channel has a name of its own. */
  channel: string;
  turn: number;
}

export class SharedSession<Credential> {
  readonly id: string;
  readonly #channel: BroadcastChannel;
  #releaseTurn = (): void => {};
  #holding: Promise<unknown> = Promise.resolve();

  /** @param offer returns this tab's credential @param take is given the credentials of other tabs, even older ones */
  constructor(lineage: Lineage, offer: () => Credential | null, take: (credential: Credential) => void) {
    this.id = lineage.id;
    this.#channel = new BroadcastChannel(`sutra.session.${lineage.channel}`);
    this.#channel.addEventListener('message', ({ data }: MessageEvent<Credential | null>) => {
      const own = offer();
      if (data !== null) take(data);
      else if (own !== null) this.send(own);
    });
  }

  /** Null asks the other tabs for their credentials. */
  send(credential: Credential | null): void {
    this.#channel.postMessage(credential);
  }

  holdTurn(turn: number): void {
    this.#releaseTurn();
    const released = new Promise<void>((resolve) => (this.#releaseTurn = resolve));
    this.#holding = new Promise<void>((resolve) => {
      void navigator.locks.request(`${this.id}.${turn}`, { mode: 'shared' }, () => {
        resolve();
        return released;
      });
    });
  }

  async isSpent(turn: number): Promise<boolean> {
    const { held = [] } = await navigator.locks.query();
    return held.some(({ name = '' }) => name.startsWith(`${this.id}.`) && Number(name.split('.')[1]) > turn);
  }

  alone<Result>(work: () => Promise<Result>): Promise<Result> {
    return navigator.locks.request(this.id, async () => {
      const result = await work();
      await this.#holding;
      return result;
    });
  }

  /** The channel stays open, because a renewal that is under way must still reach the other tabs. */
  leave(): void {
    this.#releaseTurn();
  }
}
