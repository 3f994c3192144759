/** A conflict is a way in which a new version of a package may harm the work of a version that is running. */
import type { Place } from '../../../base/engine-error.ts';
import type { Mismatch } from './compare-schemas.ts';

export type ConflictKind =
  | 'request'
  | 'answer'
  | 'effect'
  | 'message'
  | 'refused-message'
  | 'channel-gone'
  | 'inputs'
  | 'result'
  | 'process-gone'
  | 'key'
  | 'module'
  | 'dedup'
  | 'concurrency'
  | 'timer'
  | 'sender'
  | 'reply'
  | 'reply-schema'
  | 'needs'
  | 'key-value'
  | 'key-length'
  | 'address'
  | 'start'
  | 'start-gone'
  | 'called-start'
  | 'called-gone'
  | 'start-needs'
  | 'start-form'
  | 'branch'
  | 'early'
  | 'slow-reply'
  | 'job'
  | 'called-job'
  | 'schedule'
  | 'connector'
  | 'repeat';

export interface Difference extends Mismatch {
  /** The text is a whole clause, with its own subject. */
  readonly isClause?: true;
}

export interface Conflict {
  readonly kind: ConflictKind;
  /** The name of the channel or module, or the id of the process. */
  readonly name: string;
  readonly mismatches: readonly Difference[];
  /** The running version has the conflict in this process. With null, its jobs have it. */
  readonly processId: string | null;
  /** Only an instance that can still come to this element has the conflict. Without it, every instance of the process has. */
  readonly nodeId?: string | undefined;
  /** Senders have the conflict, so it needs no work. It is reported once, for the version that is replaced. */
  readonly isOfSenders?: true;
  /** A conflict of such a kind and the same name already reports this change. */
  readonly coveredBy?: readonly ConflictKind[];
  /** This is a place in the new version. */
  readonly place: Place;
}

/** Makes a difference of each clause. False stands for a setting that has not changed. */
export function differences(clauses: readonly (string | false)[]): readonly Difference[] {
  return clauses.flatMap((text) =>
    text === false ? [] : { kind: 'invalid', path: [], text, isClause: true },
  );
}
