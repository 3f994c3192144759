/**
 * Ready tokens take turns, one node each. A token that only enters or leaves a flow with `inputs` keeps its turn. Otherwise, moving steps
 * into such a flow would slow their branch down, and another branch could win a race that is decided without a wait.
 */
import { isFlowWithInputs, type LiveToken } from '../state/live-state.ts';

/** Tells whether the token is at the call activity of such a flow that has begun, or at the flow's start or plain end. */
export function passesFlowEdge({ scope, elementId, childScopes, compensating }: LiveToken): boolean {
  if (compensating !== null) return false;
  const child = childScopes?.values().next().value;
  if (child !== undefined) return isFlowWithInputs(child);
  if (!isFlowWithInputs(scope)) return false;
  const node = scope.graph.node(elementId);
  return node.kind === 'startEvent' || (node.kind === 'endEvent' && node.results.length === 0);
}
