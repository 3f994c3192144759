/**
 * The compensation records of a loop may all keep the same large value, such as the lines of an order. The snapshot
 * holds that value once. In a record the variable is then null, and `shared` has the index of its value.
 * A stored record without `shared` has its own copies.
 *
 * A turn cannot tell which values are still needed without opening all chunks and parts, so they stay until nothing is left to undo.
 */
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import { isSame } from '../calls/shared-inputs.ts';
import { hasUndoWork } from '../state/overwrites.ts';
import type { CompensationRecord, Snapshot } from '../state/snapshot.ts';
import { storageSizes } from '../state/storage-sizes.ts';

/** Every turn looks up all the values, so a variable that differs in each run must not add one for each. The number is a guess. */
const MAX_VALUES_OF_NAME = 16;

export class UndoValues {
  #entries: NonNullable<Snapshot['undoValues']>;

  constructor({ undoValues = [] }: Snapshot) {
    this.#entries = undoValues;
  }

  /** Returns the record with references in place of its large variables. */
  share(record: CompensationRecord): CompensationRecord {
    const { variables } = record;
    if (variables === undefined || memorySize(variables) < storageSizes.sharedFromBytes) return record;
    const indexes = Object.entries(variables)
      .map(([name, value]) => [name, this.#indexOf(name, value)] as const)
      .filter(([, index]) => index >= 0);
    if (indexes.length === 0) return record;
    return {
      ...record,
      variables: { ...variables, ...Object.fromEntries(indexes.map(([name]) => [name, null])) },
      shared: { ...record.shared, ...Object.fromEntries(indexes) },
    };
  }

  /** Returns the record with all its values. Its inner records keep their references. */
  restore(record: CompensationRecord): CompensationRecord {
    if (record.shared === undefined) return record;
    const { shared, ...rest } = record;
    const values = Object.entries(shared).map(
      ([name, index]) => [name, this.#entries[index]?.[1] ?? null] as const,
    );
    return { ...rest, variables: { ...rest.variables, ...Object.fromEntries(values) } };
  }

  variablesOf(record: CompensationRecord): Context {
    return this.restore(record).variables ?? {};
  }

  addTo(snapshot: Snapshot): Snapshot {
    return this.#entries.length > 0 && hasUndoWork(snapshot)
      ? { ...snapshot, undoValues: this.#entries }
      : snapshot;
  }

  /** Returns -1 if the record must keep the value itself. */
  #indexOf(name: string, value: Value): number {
    if (value === null || memorySize(value) < storageSizes.sharedFromBytes) return -1;
    const index = this.#entries.findIndex(([other, known]) => other === name && isSame(known, value));
    if (index >= 0 || this.#entries.filter(([other]) => other === name).length >= MAX_VALUES_OF_NAME)
      return index;
    this.#entries = [...this.#entries, [name, value]];
    return this.#entries.length - 1;
  }
}
