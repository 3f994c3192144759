/** Leaves a node over every outgoing flow whose condition holds. It is used if the node's behaviour has no `leave`. */
import { flowsThatHold } from '../semantics/flow-choice.ts';
import { takeFlows } from '../semantics/token-flow.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

export function defaultLeave(step: Step, token: LiveToken): void {
  const node = token.scope.graph.node(token.elementId);
  const defaultFlowId = 'defaultFlowId' in node ? node.defaultFlowId : null;
  takeFlows(step, token, flowsThatHold(step, token, defaultFlowId));
}
