/**
 * A semaphore over bytes: work on large inputs waits its turn, so that many of them at once do not fill the heap.
 *
 * G1 A small share passes a larger one that waits, but only until as many bytes have entered as the larger one has. So no
 *    share is starved, and shares of equal size enter in order. One that is larger than the whole capacity enters alone.
 * G2 Small shares that cannot enter otherwise use a reserve beside the capacity. Nobody else waits for the reserve.
 * G3 A share is held until it is given back, however long the database takes. So a holder must not wait for a worker,
 *    whose own request may be waiting here.
 */

interface Share {
  readonly bytes: number;
  /** The bytes that had entered before the share came, plus its own. The lowest rank is next. */
  readonly rank: number;
  readonly letIn: (leave: () => void) => void;
}

/** The reserve is this part of the capacity. The number is a guess. */
const RESERVE_SHARE = 1 / 16;

export class MemoryGate {
  readonly #capacityBytes: number;
  readonly #reserveBytes: number;
  readonly #heldBytes = { capacity: 0, reserve: 0 };
  /** The waiting shares are sorted by rank. */
  readonly #waiting: Share[] = [];
  #waitingBytes = 0;
  #enteredBytes = 0;

  constructor(capacityBytes: number) {
    this.#capacityBytes = capacityBytes;
    this.#reserveBytes = capacityBytes * RESERVE_SHARE;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Resolves with the function that gives the share back. */
  enter(bytes: number): Promise<() => void> {
    const rank = this.#enteredBytes + bytes;
    return new Promise((letIn) => {
      const place = this.#waiting.findLastIndex((other) => other.rank <= rank) + 1;
      this.#waiting.splice(place, 0, { bytes, rank, letIn });
      this.#waitingBytes += bytes;
      this.#admit();
    });
  }

  #admit(): void {
    const held = this.#heldBytes;
    for (let place = 0, share; (share = this.#waiting[place]) !== undefined;) {
      const fits = held.capacity === 0 || held.capacity + share.bytes <= this.#capacityBytes;
      if (place === 0 && fits) this.#letIn(place, share, 'capacity');
      // A share leaves half of the free reserve to smaller ones.
      else if (held.reserve + 2 * share.bytes < this.#reserveBytes) this.#letIn(place, share, 'reserve');
      // If even a very small share must wait, the reserve is full, and a long queue is not searched further.
      else if (this.#reserveBytes === 0 || share.bytes < this.#reserveBytes * RESERVE_SHARE) return;
      else place += 1;
    }
  }

  #letIn(place: number, { bytes, letIn }: Share, room: 'capacity' | 'reserve'): void {
    this.#waiting.splice(place, 1);
    this.#waitingBytes -= bytes;
    this.#enteredBytes += bytes;
    this.#heldBytes[room] += bytes;
    let isHeld = true;
    letIn(() => {
      if (!isHeld) return;
      isHeld = false;
      this.#heldBytes[room] -= bytes;
      this.#admit();
    });
  }
}
