/**
 * Tracks one turn's writes to data stores, and its open transactions.
 *
 * - While a transaction is open, only its own tokens run. So all writes since it began are its own, and nobody else sees them.
 * - No transaction is open when the step ends.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Effect, RecordKey } from './effect.ts';
import { isWithin, type LiveScope, type LiveToken } from './live-state.ts';

export type WriteEffect = Extract<Effect, { readonly kind: 'recordWritten' }>;

interface Transaction {
  readonly scope: LiveScope;
  /** The number of record writes before the transaction began. A rollback undoes all later writes. */
  readonly mark: number;
  /** The transaction's tokens that are ready to run, oldest first. */
  readonly queue: LiveToken[];
}

export class RecordBook {
  /** Writes that were rolled back. */
  readonly undone = new Set<Effect>();
  readonly #log: WriteEffect[] = [];
  /** The turn's writes to each record, keyed by `recordName`, oldest first. */
  readonly #writes = new Map<string, WriteEffect[]>();
  /** The open transactions, with the innermost last. */
  readonly #open: Transaction[] = [];
  #phaseMark = 0;

  get transaction(): Pick<Transaction, 'scope' | 'queue'> | undefined {
    return this.#open.at(-1);
  }

  writesOf(key: Omit<RecordKey, 'isForUpdate'>): readonly WriteEffect[] {
    return this.#writes.get(recordName(key)) ?? [];
  }

  add(write: WriteEffect): void {
    getOrAdd(this.#writes, recordName(write), () => []).push(write);
    this.#log.push(write);
  }

  beginPhase(): void {
    this.#phaseMark = this.#log.length;
  }

  /** Undoes the record writes of a token's failed phase, because a retry repeats that phase from its beginning. */
  rollBackPhase(): void {
    this.#rollBack(this.#phaseMark);
  }

  begin(scope: LiveScope): void {
    this.#open.push({ scope, mark: this.#log.length, queue: [] });
  }

  /** Commits or rolls back the innermost open transaction. It does nothing if `scope` is not that transaction's scope. */
  end(scope: LiveScope, isCommitted: boolean): void {
    const ended = this.transaction?.scope === scope ? this.#open.pop() : undefined;
    if (ended !== undefined && !isCommitted) this.#rollBack(ended.mark);
  }

  /** Returns the queue of the innermost transaction around the token, or undefined if the token is in no transaction. */
  queueOf(token: LiveToken): LiveToken[] | undefined {
    return this.#open.findLast(({ scope }) => isWithin(token.scope, scope))?.queue;
  }

  #rollBack(mark: number): void {
    for (const write of this.#log.splice(mark)) {
      this.#writes.get(recordName(write))?.pop();
      this.undone.add(write);
    }
  }
}

export function recordName({ store, key, table }: Omit<RecordKey, 'isForUpdate'>): string {
  return JSON.stringify(table === undefined ? [store, key] : [store, key, table.schema]);
}
