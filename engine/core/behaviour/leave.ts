/** The way out of a node that says nothing else: every outgoing flow whose condition holds. */
import { flowsThatHold } from '../semantics/flow-choice.ts';
import { takeFlows } from '../semantics/token-flow.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

export function defaultLeave(step: Step, token: LiveToken): void {
  const node = token.scope.graph.node(token.elementId);
  const defaultFlowId = 'defaultFlowId' in node ? node.defaultFlowId : null;
  takeFlows(step, token, flowsThatHold(step, token, defaultFlowId));
}
