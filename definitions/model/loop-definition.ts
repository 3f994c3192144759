/** Activities that run more than once. */
import type { Place } from '../../base/engine-error.ts';
import type { CompiledExpression } from '../feel.ts';

/** BPMN 2.0.2 §10.3.8, §13.3.6, §13.3.7. */
export type LoopDefinition = StandardLoop | MultiInstanceLoop;

export interface StandardLoop {
  readonly kind: 'standard';
  /** Asked before each run instead of after it. */
  readonly isTestedBefore: boolean;
  /** The condition can read `loopCounter`. A loop without one runs until its maximum. */
  readonly condition: CompiledExpression | null;
  /** Most runs, at least 1, or null. Never null together with `condition`. */
  readonly maximum: number | null;
  readonly place: Place;
}

export interface MultiInstanceLoop {
  readonly kind: 'multiInstance';
  readonly isSequential: boolean;
  /** Exactly one of `cardinality` and `collection` is set. */
  readonly cardinality: CompiledExpression | null;
  readonly collection: CompiledExpression | null;
  /** The variable that holds the item, local to each instance. Null: none. */
  readonly itemVariable: string | null;
  /** The variable, local to each instance, whose value goes into the output collection. */
  readonly outputItemVariable: string | null;
  /** Gives the output item at the end of each instance, in place of the value of `outputItemVariable`. */
  readonly outputElement?: CompiledExpression;
  /** This variable gets the output items when the loop ends, one for each item and in their order. */
  readonly outputCollection: string | null;
  /** Asked after each instance that completes; true ends the rest. Sees the loop's counters. */
  readonly completionCondition: CompiledExpression | null;
  readonly place: Place;
}
