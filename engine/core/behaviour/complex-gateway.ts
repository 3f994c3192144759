import type { Value } from '../../../definitions/data/values/value.ts';
import type { ComplexGateway } from '../../../definitions/model/model.ts';
import { holds } from '../data/evaluate.ts';
import { takeJoining } from '../semantics/joins.ts';
import { addJoining, markWaitingForReset, type LiveToken } from '../state/live-state.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * A complex gateway fires when its activation condition holds. It consumes one token from each incoming flow that has any, and
 * takes every outgoing flow whose condition holds. It cannot fire again until `joins.ts` resets it. BPMN 2.0.2 §13.4.5.
 */
export const complexGateway: Behaviour<ComplexGateway> = {
  enter(step, token, node) {
    if (node.incoming.length < 2 || node.activationCondition === null) return 'done';
    const { scope } = token;
    const isWaitingForReset = scope.complexGateways?.has(node.id) === true;
    const fires =
      !isWaitingForReset && holds(step, token, node.activationCondition, node.id, arrivals(token, node));
    addJoining(token);
    if (!fires) return 'joins';
    const flowIds = new Set(scope.joining?.get(node.id)?.keys());
    const taken = takeJoining(scope, node.id);
    if (flowIds.size < node.incoming.length) markWaitingForReset(scope, node.id, flowIds);
    // If an older token waits on the same flow, the gateway consumes the older token, and the new token stays for the next round.
    const onward = taken.includes(token) ? token : taken[0];
    for (const other of taken) if (other !== onward) step.removeToken(other, onward);
    if (onward === token || onward === undefined) return 'done';
    step.enqueue(onward, 'completing');
    return 'joins';
  },
};

/** Counts the tokens for the activation condition, in total and for each incoming flow. This token is included. */
function arrivals(token: LiveToken, node: ComplexGateway): Record<string, Value> {
  const byFlow = token.scope.joining?.get(node.id);
  const counts: Record<string, Value> = {};
  let activationCount = 0;
  for (const flowId of node.incoming) {
    const count = (byFlow?.get(flowId)?.length ?? 0) + (flowId === token.arrivedByFlowId ? 1 : 0);
    counts[flowId] = count;
    activationCount += count;
  }
  return { ...counts, activationCount };
}
