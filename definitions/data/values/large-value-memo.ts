/**
 * Remembers one fact about each large value, such as its JSON. An order that five turns pass on is then walked once, not five times.
 *
 * It takes only values that `memorySize` has measured. Those are finished and never change, unlike a list that an expression is still building.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { knownMemorySize } from './memory-size.ts';

export class LargeValueMemo<Fact> {
  readonly #facts = new WeakMap<object, Fact>();

  get(value: object): Fact | undefined {
    return this.#facts.get(value);
  }

  /** Returns the fact, which is computed each time for a small value, and once for a large one. */
  of(value: object, compute: () => Fact): Fact {
    return knownMemorySize(value) > 0 ? getOrAdd(this.#facts, value, compute) : compute();
  }

  /** Keeps the fact for as long as the value lives, if the value is large. */
  offer(value: object, fact: Fact): void {
    if (knownMemorySize(value) > 0) this.#facts.set(value, fact);
  }
}
