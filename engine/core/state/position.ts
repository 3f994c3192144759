/** Where an instance begins instead of at its start event. */
import type { Context } from '../../../definitions/data/values/value.ts';

/** The most elements at which one process may begin. It is a guess, far above the parallel branches of a sensible model. */
export const MAX_PLACED_ELEMENTS = 200;

export interface Position {
  /** Flow nodes or sequence flows at any depth of the process. Each entry is one token. */
  readonly elementIds: readonly string[];
  /** When timers are first due, by the id of their event. */
  readonly timers?: ReadonlyMap<string, number>;
  /** Where called processes begin, by the id of a call activity among `elementIds`. */
  readonly calls?: ReadonlyMap<string, Position>;
  /** In a called process, these overwrite the variables that the call passes. */
  readonly variables?: Context;
}
