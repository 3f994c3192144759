/** Describes the mistakes in an expression by their offsets. */
import type { Span } from '../ast.ts';

export type FeelCode =
  | 'SUTRA.FEEL.NAME_UNKNOWN'
  | 'SUTRA.FEEL.FUNCTION_UNKNOWN'
  | 'SUTRA.FEEL.TYPE_UNKNOWN'
  | 'SUTRA.FEEL.PATH_UNKNOWN'
  | 'SUTRA.FEEL.ARGUMENTS_INVALID'
  | 'SUTRA.FEEL.TYPE_MISMATCH'
  | 'SUTRA.FEEL.VALUE_INVALID'
  | 'SUTRA.FEEL.CONDITION_CONSTANT';

/** An `error` has no value, or never holds, whatever the data. A `warning` is probably a mistake. */
export type Severity = 'error' | 'warning';

export interface FeelFinding extends Span {
  readonly severity: Severity;
  readonly code: FeelCode;
  /** One sentence without a full stop. It may mention names, types and a remedy. */
  readonly message: string;
}

/** JSON has no dates, so a field that an author has declared as a date surprises them as a string. */
export const DATE_HINT = '; a date field holds a string, so read it with date(text) or date and time(text)';
