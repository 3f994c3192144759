/**
 * Tells a value that could not be computed from a plain null. FEEL gives null for both, so this never changes a result.
 *
 * - An absent field or list element is a plain null, and so are its fields. Every other invalid operation is a failure.
 * - A failure is forgiven inside a test for null or for a type, and where another operand decides the result.
 * - A filter leaves out an element that lacks a field which its condition reads (compile/filter-names.ts).
 */
import type { Place } from '../../base/engine-error.ts';
import type { Span } from './ast.ts';

/** An expression's source text that can map its offsets to places in its file. */
export interface PlacedText {
  readonly text?: string;
  /** The place of the character at `index` of the text. */
  readonly placeAt: (index: number) => Place;
}

export interface FailedOperation {
  readonly part: Span;
  /** The reason names kinds and names, never data. */
  readonly reason: string;
  /** The part that is null or missing, or null if the failure has another cause. */
  readonly operand: Span | null;
  /** The text that the spans refer to, or null if the evaluation has only one text. */
  readonly source: PlacedText | null;
}

/** Holds the first failure of an evaluation that nothing has forgiven. */
export class Failures {
  first: FailedOperation | null = null;
  /** A failure will stop the caller. So after an operand has failed, the next ones are evaluated, as they may forgive it. */
  readonly areFatal: boolean;

  constructor(areFatal = false) {
    this.areFatal = areFatal;
  }

  /** Removes and returns the failure that has arisen since `first` was `before`. */
  takeSince(before: FailedOperation | null): FailedOperation | null {
    const { first } = this;
    this.first = before;
    return first === before ? null : first;
  }
}

const MAX_EXCERPT_LENGTH = 100;
const PATH = /^[\p{L}_][\p{L}\p{N}_.]*$/u;

export function excerpt(text: string, { from, to }: Span): string {
  return text.slice(from, Math.min(to, from + MAX_EXCERPT_LENGTH)).toWellFormed();
}

/** Names the part of `text` that failed, its operand and the reason. */
export function explainFailure(failure: FailedOperation, text: string): string {
  const { part, reason, operand } = failure;
  const failed = excerpt(text, part);
  if (failed === '') return reason;
  if (operand === null) return `${failed} cannot be computed: ${reason}`;
  const cause = explainNull(failure, text);
  return excerpt(text, operand) === failed ? cause : `${failed} cannot be computed, because ${cause}`;
}

/** Names the null at which a failure began, and the reason. It suggests a guard for a variable or field. */
export function explainNull({ part, reason, operand }: FailedOperation, text: string): string {
  const name = excerpt(text, operand ?? part);
  const guard =
    operand !== null && PATH.test(name) ? `; if it may be missing, test ${name} != null first` : '';
  return `${name} is null: ${reason}${guard}`;
}
