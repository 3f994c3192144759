/**
 * Notes when each variable of a saga was last overwritten. A compensation record keeps only what its undo steps read, so a
 * migration must know whether a variable still has the rest (migration/undo-data.ts).
 *
 * The notes go by name, whatever the scope. If a saga is stored without notes, every variable is assumed to be overwritten.
 */
import { heldRecords, withInnerRecords } from './long-lists.ts';
import type { Snapshot } from './snapshot.ts';

/** No variable has this name. Its note tells when all variables were assumed to be overwritten. */
const ASSUMED = '';

export class Overwrites {
  /** No compensation record has a higher id. */
  newestId: number;
  readonly #idsByName: Map<string, number>;

  constructor(snapshot: Snapshot) {
    this.newestId = snapshot.nextSequence - 1;
    this.#idsByName = new Map(snapshot.overwrites);
    if (snapshot.overwrites !== undefined || !hasUndoWork(snapshot)) return;
    this.note(ASSUMED);
    for (const { variables = {} } of [...snapshot.scopes, ...heldRecords(snapshot).flatMap(withInnerRecords)])
      for (const name of Object.keys(variables)) this.note(name);
  }

  note(name: string): void {
    this.#idsByName.set(name, this.newestId);
  }

  isUnchangedSince(recordId: number, name: string): boolean {
    return (this.#idsByName.get(name) ?? -1) < recordId;
  }

  /** Whether the variable's note may come from that assumption, and not from a write. */
  isAssumed(name: string): boolean {
    return this.#idsByName.get(name) === this.#idsByName.get(ASSUMED);
  }

  /** Adds the notes to a snapshot, unless it has nothing left to undo. */
  addTo(snapshot: Snapshot): Snapshot {
    return hasUndoWork(snapshot) ? { overwrites: [...this.#idsByName], ...snapshot } : snapshot;
  }
}

/** The result does not depend on the parts that are loaded. */
export function hasUndoWork({ compensations, tokens }: Snapshot): boolean {
  return (
    compensations !== undefined ||
    tokens.some(({ compensating, loop }) => compensating !== undefined || loop?.hasUndoInParts)
  );
}
