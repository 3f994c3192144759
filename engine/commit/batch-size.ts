/** Bounds the memory of a batch: hundreds of turns of large instances do not fit into the heap together. */
import { heapLimits } from '../../base/heap-limits.ts';
import { memorySize } from '../../definitions/values/memory-size.ts';
import { instanceSize, storedEffectsSize } from '../core/data/instance-size.ts';
import type { AdvanceResult } from '../core/state/effect.ts';
import type { Snapshot } from '../core/state/snapshot.ts';

const SMALL_BYTES = 16_384;

/** The batch is rolled back and runs again in two halves. */
export class BatchTooLarge extends Error {
  override readonly name = 'BatchTooLarge';
}

/** Counts bytes as `memorySize` estimates them. A batch of one turn is bounded by the limit on an instance instead. */
export class BatchSize {
  readonly #canSplit: boolean;
  #bytes = 0;

  constructor(turnCount: number) {
    this.#canSplit = turnCount > 1;
  }

  /** Adds what a turn has made. @throws BatchTooLarge */
  addTurn(
    before: Snapshot | null,
    { snapshot, effects }: Extract<AdvanceResult, { kind: 'advanced' }>,
  ): void {
    if (!this.#canSplit) return;
    const size = instanceSize(snapshot);
    // A small instance is not measured a second time.
    const growth = before === null || size < SMALL_BYTES ? size : Math.max(0, size - instanceSize(before));
    let bytes = growth + storedEffectsSize(effects);
    for (const effect of effects) if (effect.kind === 'send') bytes += memorySize(effect.body);
    this.add(bytes);
  }

  /** @throws BatchTooLarge */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#canSplit && this.#bytes > heapLimits.batchBytes) throw new BatchTooLarge();
  }
}
