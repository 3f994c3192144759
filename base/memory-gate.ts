/**
 * A semaphore over bytes: work on large inputs waits its turn, so that many of them at once do not fill the heap.
 *
 * G1 Callers enter in order. One that is larger than the whole capacity enters alone.
 * G2 A share is held until it is given back, however long the database takes. So a holder must not wait for a worker,
 *    whose own request may be waiting here.
 */

interface Share {
  readonly bytes: number;
}

export class MemoryGate {
  readonly #capacityBytes: number;
  readonly #held = new Set<Share>();
  /** The waiting shares are in order of arrival, each with the function that admits it. */
  readonly #waiting = new Map<Share, () => void>();
  #heldBytes = 0;
  #waitingBytes = 0;

  constructor(capacityBytes: number) {
    this.#capacityBytes = capacityBytes;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Resolves with the function that gives the share back. */
  enter(bytes: number): Promise<() => void> {
    const share = { bytes };
    return new Promise((resolve) => {
      this.#waiting.set(share, () => resolve(() => this.#leave(share)));
      this.#waitingBytes += bytes;
      this.#admit();
    });
  }

  #leave(share: Share): void {
    if (!this.#held.delete(share)) return;
    this.#heldBytes -= share.bytes;
    this.#admit();
  }

  #admit(): void {
    for (const [share, letIn] of this.#waiting) {
      if (this.#held.size > 0 && this.#heldBytes + share.bytes > this.#capacityBytes) return;
      this.#waiting.delete(share);
      this.#waitingBytes -= share.bytes;
      this.#held.add(share);
      this.#heldBytes += share.bytes;
      letIn();
    }
  }
}
