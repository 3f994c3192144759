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
  | 'process-gone';

export interface Conflict {
  readonly kind: ConflictKind;
  /** The name of the channel, or the id of the called process. */
  readonly name: string;
  readonly mismatches: readonly Mismatch[];
  /** The running version has the conflict in this process. With null, its jobs have it. */
  readonly processId: string | null;
  /** This is a place in the new version. */
  readonly place: Place;
  /** A conflict that the last release did not report, and that has an older code, needs this (`new-findings.ts`). */
  readonly countsFrom?: number;
}
