import { getOrAdd } from '../../../base/get-or-add.ts';

/** Records a turn's changes of the variables that timers follow. It is created at the first change, and is never stored. */
export class TimerInputs {
  /** Maps each changed variable, by the id of its scope and its name, to the number of its last change in this turn. */
  readonly changes = new Map<number, Map<string, number>>();
  /** Maps the id of a wait that began in this turn to the number of changes before it, which its time already reflects. */
  readonly #seenCounts = new Map<number, number>();
  #count = 0;

  noteChange(scopeId: number, name: string): void {
    this.#count += 1;
    getOrAdd(this.changes, scopeId, () => new Map<string, number>()).set(name, this.#count);
  }

  noteArmed(waitId: number): void {
    this.#seenCounts.set(waitId, this.#count);
  }

  /** Tells whether the scope's own variable has changed since the wait began. */
  hasChanged(scopeId: number, name: string, waitId: number): boolean {
    return (this.changes.get(scopeId)?.get(name) ?? 0) > (this.#seenCounts.get(waitId) ?? 0);
  }
}
