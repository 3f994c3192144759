/**
 * Holds the budget, the problems and the recorded steps of one evaluation of a decision.
 *
 * - A muted evaluation, which only probes a value, reports no problems.
 * - At most MAX_PROBLEMS of each severity are kept, because thousands of rules may each report the same problem.
 */
import type { Place } from '../../base/engine-error.ts';
import type { Meter } from '../feel/budget.ts';
import { Evaluation } from '../feel/compile/evaluation.ts';
import type { Failures, PlacedText } from '../feel/failures.ts';
import type { FeelValue } from '../feel/runtime.ts';
import type { DmnCode } from './codes.ts';

/** The error codes for decisions and their FEEL expressions. */
export type DecisionCode = DmnCode | 'SUTRA.FEEL.SYNTAX_INVALID' | 'SUTRA.FEEL.NAME_UNKNOWN';

/** Explains why a decision, or an expression in it, gave no value. */
export interface DecisionProblem {
  /**
   * An `error` means that there is no result: a hit policy is violated, or a value has the wrong type or is not allowed. A
   * `warning` means that a FEEL expression gave null.
   */
  readonly severity: 'error' | 'warning';
  readonly code: string;
  /** The message never contains the values of variables. */
  readonly message: string;
  readonly place: Place;
}

/** An evaluation keeps at most this many errors, and as many warnings. The number is a guess. */
const MAX_PROBLEMS = 50;
/** The budget units for building and storing the message of one problem. */
const PROBLEM_UNITS = 10;

/** The problems so far, in the order in which they came up. */
export class Problems {
  readonly #all: DecisionProblem[] = [];
  readonly #counts = { error: 0, warning: 0 };

  get all(): readonly DecisionProblem[] {
    return this.#all;
  }

  /** Adds a problem unless the limit is reached. `placeOf` is slow, so it is called only for problems that are kept. */
  add(severity: DecisionProblem['severity'], code: string, message: string, placeOf: () => Place): void {
    this.#counts[severity] += 1;
    if (this.#counts[severity] > MAX_PROBLEMS) return;
    this.#all.push({ severity, code, message, place: placeOf() });
  }
}

/** The record of one evaluated table. A decision with other logic is recorded too, without inputs and hits. */
export interface DecisionStep {
  /** Identifies the table or expression by its place in the file (`placeKey`). */
  readonly key: string;
  /** The value of each input column. */
  readonly inputs: readonly FeelValue[];
  /** The rules that match. Their numbers count from 1. */
  readonly hits: readonly { readonly ruleNumber: number; readonly value: FeelValue }[];
  readonly value: FeelValue;
}

/** At most this many evaluation steps are recorded, as a loop may evaluate a table thousands of times. The number is a guess. */
const MAX_STEPS = 50;

/** Records an evaluation step if the caller has asked for steps, and returns the step's value. */
export function noteStep(run: Evaluation, step: DecisionStep): FeelValue {
  const steps = run instanceof DecisionRun && !run.isMuted ? run.steps : undefined;
  if (steps !== undefined && steps.length < MAX_STEPS) steps.push(step);
  return step.value;
}

export class DecisionRun extends Evaluation {
  readonly problems: Problems;
  steps: DecisionStep[] | undefined;

  constructor(meter: Meter, failures?: Failures) {
    const problems = new Problems();
    super(
      meter,
      ({ code, message, from }, text) =>
        problems.add('warning', code, message, () => text?.placeAt(from) ?? {}),
      failures,
    );
    this.problems = problems;
  }
}

/** Records an error that leaves the decision without a result, and returns null as the value. */
export function fail(
  { run }: { readonly run: Evaluation },
  code: DecisionCode,
  place: Place,
  message: string,
  severity: DecisionProblem['severity'] = 'error',
): null {
  run.meter.spend(PROBLEM_UNITS);
  if (run instanceof DecisionRun && !run.isMuted) {
    run.problems.add(severity, code, message, () => place);
  }
  return null;
}

/** Makes a stand-in text for a construct that has a place in the file but no text of its own. */
export function textAt(place: Place): PlacedText {
  return { placeAt: () => place };
}
