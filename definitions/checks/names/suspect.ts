import type { Place } from '../../../base/engine-error.ts';
import type { LintCode } from '../lint/codes.ts';

/** A name that is probably wrong or missing. It becomes advice, unless its element already has a finding about that name. */
export interface Suspect {
  readonly code: LintCode | 'SUTRA.FEEL.NAME_UNKNOWN';
  readonly name: string;
  readonly place: Place;
  /** This is one sentence that says what to do, without its full stop. */
  readonly message: string;
}
