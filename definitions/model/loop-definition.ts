/** These types describe activities that run more than once. */
import type { Place } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { compileExpression, isFeel, type CompiledExpression } from '../feel.ts';

/** Source: BPMN 2.0.2 §10.3.8, §13.3.6, §13.3.7. */
export type LoopDefinition = StandardLoop | MultiInstanceLoop;

export interface StandardLoop {
  readonly kind: 'standard';
  /** The condition is evaluated before each run instead of after it. */
  readonly isTestedBefore: boolean;
  /** The condition can read `loopCounter`. A loop without one runs until its maximum. */
  readonly condition: CompiledExpression | null;
  /** The loop runs at most this often, which is at least 1. `maximum` and `condition` are never both null. */
  readonly maximum: number | null;
  /** The loop throws a BPMN error with this code if its condition asks for more runs than `maximum`. */
  readonly maximumError?: string;
  readonly place: Place;
}

const untils = new WeakMap<CompiledExpression, CompiledExpression | null>();

/** A flow's `until: x` is the loop condition `(x) != true`, which would hide a null. Returns `x`, or null for another loop. */
export function untilOfLoop({ isTestedBefore, condition }: StandardLoop): CompiledExpression | null {
  if (isTestedBefore || condition === null) return null;
  return getOrAdd(untils, condition, () => {
    const { text, dialect } = condition;
    const inner = /^\((.*)\) != true$/s.exec(text)?.[1];
    return inner !== undefined && isFeel(inner) ? compileExpression(inner, dialect) : null;
  });
}

export interface MultiInstanceLoop {
  readonly kind: 'multiInstance';
  readonly isSequential: boolean;
  /** A parallel loop has at most this many open runs, which is at least 1. Each run that ends makes room for the next. */
  readonly maxActiveRuns?: number;
  /** Exactly one of `cardinality` and `collection` is set. */
  readonly cardinality: CompiledExpression | null;
  readonly collection: CompiledExpression | null;
  /** This variable, if there is one, holds the item and is local to each run. */
  readonly itemVariable: string | null;
  /** The variable, local to each instance, whose value goes into the output collection. */
  readonly outputItemVariable: string | null;
  /** Gives the output item at the end of each instance, in place of the value of `outputItemVariable`. */
  readonly outputElement?: CompiledExpression;
  /** This variable gets the output items when the loop ends, one for each item and in their order. */
  readonly outputCollection: string | null;
  /** `q:collect`: the lists that the loop fills besides `outputCollection`. */
  readonly moreOutputs?: readonly LoopOutput[];
  /** A name that is first written inside the loop belongs to that run (variables/run-scopes.ts). */
  readonly hasOwnVariables?: true;
  /** This condition is evaluated after each completed run, and can read the loop's counters. True ends the other runs. */
  readonly completionCondition: CompiledExpression | null;
  readonly place: Place;
}

/** The variable `list` gets the value that `variable` has after each run. */
export interface LoopOutput {
  readonly list: string;
  readonly variable: string | null;
}

export function outputsOfLoop(loop: MultiInstanceLoop): readonly LoopOutput[] {
  const { outputCollection: list, outputItemVariable: variable, moreOutputs = [] } = loop;
  return list === null ? [] : [{ list, variable }, ...moreOutputs];
}

/** The collected variables start as null in each run, unless the runs have their own variables anyway. */
export function outputLocalsOf(loop: MultiInstanceLoop): readonly string[] {
  if (loop.hasOwnVariables) return [];
  return [loop.outputItemVariable, ...(loop.moreOutputs ?? []).map(({ variable }) => variable)].filter(
    (name) => name !== null,
  );
}
