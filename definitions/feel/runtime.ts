/**
 * Defines FEEL's values, and the state that an evaluation passes to functions.
 *
 * - A FEEL value is immutable. A variable's value (`Value` of values/value.ts) is used as it is, never copied.
 * - A wrong argument or operand gives null and a warning, never an exception; only the budget throws.
 */
import type { FeelNumber } from '../data/values/number.ts';
import type { Temporal } from '../data/values/value.ts';
import type { Meter } from './budget.ts';

export type FeelValue =
  | null
  | boolean
  | string
  | FeelNumber
  | Temporal
  | readonly FeelValue[]
  | FeelRange
  | FeelFunction
  | FeelContext;

/** A FEEL context. Only its own enumerable properties count, and `__proto__` is an ordinary key. */
export interface FeelContext {
  readonly [key: string]: FeelValue;
}

/** A range as a value; a bound that is null is open-ended. DMN 1.5 §10.3.2.7. */
export class FeelRange {
  readonly start: FeelValue;
  readonly isStartIncluded: boolean;
  readonly end: FeelValue;
  readonly isEndIncluded: boolean;
  /** Set for `(= 5)` and `(!= 5)`. Both have 5 as start and end, and neither equals `[5..5]`. */
  readonly operator: '=' | '!=' | null;

  constructor(
    start: FeelValue,
    isStartIncluded: boolean,
    end: FeelValue,
    isEndIncluded: boolean,
    operator: '=' | '!=' | null = null,
  ) {
    this.operator = operator;
    this.start = start;
    this.isStartIncluded = isStartIncluded;
    this.end = end;
    this.isEndIncluded = isEndIncluded;
  }
}

/**
 * Calls a function. `args` are in the order of the matching signature, and omitted ones are undefined. `byNames` is that
 * signature if the call has named arguments.
 */
export type Invoke = (args: readonly (FeelValue | undefined)[], run: Run, byNames?: Signature) => FeelValue;

/** A function as a value: a built-in, or one that an expression or a decision model defines. */
export class FeelFunction {
  /** The lists of parameter names that it may be called with; positional arguments fit any of the same length. */
  readonly signatures: readonly Signature[];
  readonly invoke: Invoke;

  constructor(signatures: readonly Signature[], invoke: Invoke) {
    this.signatures = signatures;
    this.invoke = invoke;
  }
}

export interface Signature {
  readonly names: readonly string[];
  /** The number of required arguments. Default: all parameters are required. */
  readonly least?: number;
  /** The last name takes any number of arguments, as one list. */
  readonly isVariadic?: boolean;
}

/** Holds the state of one evaluation. */
export interface Run {
  /** Holds the turn's time and the evaluation's remaining budget. */
  readonly meter: Meter;
  /**
   * Reports why a value is null. The evaluation adds the source position.
   * @param message is printed by `sutra explain` and lint, and must keep its words
   * @param reason is the wording for an incident. Default: the message
   */
  warn(code: WarningCode, message: string, reason?: string): void;
}

/** The codes of FEEL warnings. They must not change, because authors and tools rely on them. */
export type WarningCode =
  | 'ARGUMENT' // an argument of a function is of a wrong type or out of its range
  | 'CALL' // the callee is not a function, or does not take these arguments
  | 'OPERAND' // an operator does not take these types
  | 'COMPARE' // two values have no order
  | 'NAME' // there is no variable of this name
  | 'PROPERTY' // the value has no such property
  | 'INDEX' // a list has no such element
  | 'CONDITION' // a condition is neither true nor false
  | 'NUMBER'; // there is no numeric result, as after a division by zero or an overflow
