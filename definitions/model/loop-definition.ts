/** These types describe activities that run more than once. */
import type { Place } from '../../base/engine-error.ts';
import type { CompiledExpression } from '../feel.ts';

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
  readonly place: Place;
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
  /** This condition is evaluated after each completed run, and can read the loop's counters. True ends the other runs. */
  readonly completionCondition: CompiledExpression | null;
  readonly place: Place;
}
