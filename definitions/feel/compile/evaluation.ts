/**
 * Holds the state that compiled code uses while it runs.
 *
 * V1 An evaluation is synchronous, and ends when its budget is spent. It is never continued after an exception.
 * V2 A variable is looked up once, when it is first read. Variables do not change during an evaluation.
 * V3 Nested calls add up their estimated stack use (their height), so that no recursion overflows the stack.
 * V4 Code that evaluates another source text sets `text` and restores it afterwards, so a position always refers to `text`.
 */
import type { Span } from '../ast.ts';
import type { Meter } from '../budget.ts';
import { FeelEvaluationError } from '../errors.ts';
import { Failures, type PlacedText } from '../failures.ts';
import type { FeelValue, Run, WarningCode } from '../runtime.ts';

/** Gives the value of a variable, or undefined when there is none of that name. */
export type ValueLookup = (name: string) => FeelValue | undefined;

/** Explains why a value is null, and points at the part of the expression that caused it. */
export interface Warning extends Span {
  readonly code: WarningCode;
  readonly message: string;
}

/**
 * The limit on an evaluation's estimated stack use, in the height units of cost.ts. It is about half of the 1 MB stack. The rest
 * is for the caller, and for walking deep values.
 */
export const MAX_RUNNING_HEIGHT = 4_000;
/** A call adds this to the height of the function's body, also when a built-in function makes it from a loop. */
const CALL_HEIGHT = 9;

export const nowhere: Span = { from: 0, to: 0 };

function ignore(): void {}

/** The state of one evaluation, including its source position and its stack use. */
export class Evaluation implements Run {
  readonly meter: Meter;
  /** The source position that the next warning refers to. Set it before calling `warn`. */
  place: Span = nowhere;
  /** The source text that `place` refers to, or null if the evaluation has only one text. */
  text: PlacedText | null = null;
  readonly failures: Failures;
  readonly #onWarning: (warning: Warning, text: PlacedText | null) => void;
  #height = 0;
  #isMuted = false;

  constructor(
    meter: Meter,
    onWarning: (warning: Warning, text: PlacedText | null) => void = ignore,
    failures = new Failures(),
  ) {
    this.meter = meter;
    this.failures = failures;
    this.#onWarning = onWarning;
  }

  /** Returns the run if it is an `Evaluation`, and otherwise wraps it in one whose count of stack use starts at zero. */
  static of(run: Run): Evaluation {
    if (run instanceof Evaluation) return run;
    return new Evaluation(run.meter, ({ code, message }) => run.warn(code, message));
  }

  /** @param operand the part that is null or missing, if that is the cause */
  warn(code: WarningCode, message: string, reason = message, operand: Span | null = null): void {
    if (this.#isMuted) return;
    this.noteFailure(this.place, reason, operand);
    const { from, to } = this.place;
    this.#onWarning({ code, message, from, to }, this.text);
  }

  /** Notes a failure without a warning. */
  noteFailure(part: Span, reason: string, operand: Span | null = null, source = this.text): void {
    if (!this.#isMuted) this.failures.first ??= { part, reason, operand, source };
  }

  /** A muted evaluation gives no warnings. */
  get isMuted(): boolean {
    return this.#isMuted;
  }

  /** Evaluates code with warnings suppressed, for a caller that only probes its value. */
  evaluateMuted(code: Code, frame: Frame): FeelValue {
    const wasMuted = this.#isMuted;
    this.#isMuted = true;
    const value = code(frame);
    this.#isMuted = wasMuted;
    return value;
  }

  /** Adds the stack use of a function or program that begins. @throws FeelEvaluationError if calls are nested too deeply */
  enter(height: number): void {
    this.#height += height + CALL_HEIGHT;
    if (this.#height > MAX_RUNNING_HEIGHT) {
      throw new FeelEvaluationError(
        'the functions of the expression call each other, or themselves, too deep',
      );
    }
  }

  /** Subtracts the stack use that `enter` added, when the function or program has ended. */
  leave(height: number): void {
    this.#height -= height + CALL_HEIGHT;
  }
}

/** Caches the variables of one evaluation (V2). Functions that the evaluation creates keep reading the same variables. */
export class Variables {
  readonly #names: readonly string[];
  readonly #lookup: ValueLookup;
  readonly #values: (FeelValue | undefined)[];

  constructor(names: readonly string[], lookup: ValueLookup) {
    this.#names = names;
    this.#lookup = lookup;
    this.#values = new Array<FeelValue | undefined>(names.length);
  }

  /** Returns the variable at this index in the program's list of names, or undefined if no such variable exists. */
  read(index: number): FeelValue | undefined {
    const known = this.#values[index];
    if (known !== undefined) return known;
    const name = this.#names[index];
    return name === undefined ? undefined : (this.#values[index] = this.#lookup(name));
  }
}

/** Holds the state on which the code of a program, or of a function's body, works. */
export class Frame {
  readonly run: Evaluation;
  readonly variables: Variables;
  /** Values of the names that the expression declares, by the numbers that its scopes give them (scope.ts). */
  readonly slots: (FeelValue | undefined)[];

  constructor(run: Evaluation, variables: Variables, slots: (FeelValue | undefined)[]) {
    this.run = run;
    this.variables = variables;
    this.slots = slots;
  }
}

/** A compiled expression. */
export type Code = (frame: Frame) => FeelValue;

/** Wraps the operand of a test for null or for a type, which forgives its failures. */
export function guarded(code: Code): Code {
  return (frame) => {
    const { failures } = frame.run;
    const before = failures.first;
    const value = code(frame);
    failures.first = before;
    return value;
  };
}

export function evaluateAll(codes: readonly Code[], frame: Frame): FeelValue[] {
  const values: FeelValue[] = [];
  for (const code of codes) values.push(code(frame));
  return values;
}
