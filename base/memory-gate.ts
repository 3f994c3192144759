/**
 * A semaphore over bytes: work on large inputs waits its turn, so that many of them at once do not fill the heap.
 *
 * G1 Callers enter in order. One that is larger than the whole capacity enters alone.
 * G2 A share lapses after about two seconds in which the thread was free. Its holder is then waiting for something else,
 *    perhaps for a worker whose own request waits here.
 */

const TICK_MS = 50;
/** Counted in ticks, not by the clock: time in which the thread is blocked does not count. */
const LAPSE_TICKS = 40;

interface Share {
  readonly bytes: number;
  ticks: number;
}

export class MemoryGate {
  readonly #capacityBytes: number;
  readonly #held = new Set<Share>();
  /** In order of arrival, each with the function that lets it in. */
  readonly #waiting = new Map<Share, () => void>();
  #heldBytes = 0;
  #waitingBytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(capacityBytes: number) {
    this.#capacityBytes = capacityBytes;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Resolves with the function that gives the share back. */
  enter(bytes: number): Promise<() => void> {
    const share = { bytes, ticks: 0 };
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
      if (this.#held.size > 0 && this.#heldBytes + share.bytes > this.#capacityBytes) {
        this.#timer ??= setInterval(() => this.#tick(), TICK_MS);
        return;
      }
      this.#waiting.delete(share);
      this.#waitingBytes -= share.bytes;
      this.#held.add(share);
      this.#heldBytes += share.bytes;
      letIn();
    }
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #tick(): void {
    for (const share of this.#held) {
      share.ticks += 1;
      if (share.ticks > LAPSE_TICKS) this.#leave(share);
    }
  }
}
