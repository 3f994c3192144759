/** A behaviour defines how one kind of flow node handles a token. */
import type { FlowNode } from '../../../definitions/model/model.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

/**
 * The result of entering a node. `done`: the token completes at once. `waits`: it stays until one of its waits is satisfied or
 * its child scope ends. `joins`: it waits at a gateway for other tokens.
 */
export type Entered = 'done' | 'waits' | 'joins';

/**
 * The phases of a token at one kind of node. `execute.ts` handles the features that all activities share: loops, data, boundary
 * events and compensation. A phase may throw ElementFailure, and a retry begins with the phase that threw. So a phase must
 * evaluate everything that can fail before it changes anything.
 */
export interface Behaviour<Node extends FlowNode = FlowNode> {
  /** Runs when a token arrives over a sequence flow, or when the node is the start of a scope. */
  enter(step: Step, token: LiveToken, node: Node): Entered;
  /** Takes the result of the activity's work, before its outputs are mapped. */
  collect?(step: Step, token: LiveToken, node: Node): void;
  /** Runs when the node's work is done, for example to send a reply or throw an event. By default nothing happens. */
  complete?(step: Step, token: LiveToken, node: Node): void;
  /** Moves the token out of the node. By default it takes every outgoing flow whose condition holds. */
  leave?(step: Step, token: LiveToken, node: Node): void;
}
