/**
 * Batches writes. Items that arrive while a batch is being written form the next batch, so there is no delay when idle
 * and callers share a statement under load.
 *
 * B1 At most one batch is written at a time, with at most `maxItems` items.
 * B2 `submit` resolves when the item's batch is written, and rejects with its error.
 * B3 A failed batch is written again item by item, so that only the bad item fails. This is skipped if the error would
 *    fail every item (`isCommonFailure`).
 */
import { setImmediate } from 'node:timers/promises';

export interface BatcherOptions<Item> {
  readonly write: (items: readonly Item[]) => Promise<unknown>;
  readonly maxItems: number;
  readonly isCommonFailure: (error: unknown) => boolean;
  /** A batch begins after the current round of I/O events, so that the items of one request are written together. */
  readonly waitsForRound?: boolean;
}

interface Waiting<Item> {
  readonly item: Item;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** The number of waiting items is bounded by the callers: each waits for its own. */
export class Batcher<Item> {
  readonly #options: BatcherOptions<Item>;
  #waiting: Waiting<Item>[] = [];
  #isWriting = false;

  constructor(options: BatcherOptions<Item>) {
    this.#options = options;
  }

  submit(item: Item): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ item, resolve, reject });
      if (!this.#isWriting) void this.#writeAll();
    });
  }

  /** This never rejects, because each error goes to the caller that submitted the item. */
  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) {
      if (this.#options.waitsForRound === true) await setImmediate();
      const batch = this.#waiting.splice(0, this.#options.maxItems);
      await this.#writeBatch(batch);
    }
    this.#isWriting = false;
  }

  async #writeBatch(batch: readonly Waiting<Item>[]): Promise<void> {
    try {
      await this.#options.write(batch.map((waiting) => waiting.item));
      for (const waiting of batch) waiting.resolve();
    } catch (error) {
      if (batch.length === 1 || this.#options.isCommonFailure(error)) {
        for (const waiting of batch) waiting.reject(error);
        return;
      }
      for (const waiting of batch) await this.#writeBatch([waiting]);
    }
  }
}
