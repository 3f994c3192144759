import type { ParallelGateway } from '../../../definitions/model/model.ts';
import { joinByCount, takeJoining } from '../semantics/joins.ts';
import { takeFlows } from '../semantics/token-flow.ts';
import { addJoining } from '../state/live-state.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * Waits for one token on each incoming flow, consumes these, and puts one on each outgoing flow. Further
 * tokens on a flow stay for the next round; conditions on outgoing flows are not looked at. BPMN 2.0.2 §13.4.1.
 */
export const parallelGateway: Behaviour<ParallelGateway> = {
  enter(step, token, node) {
    if (node.incoming.length < 2) return 'done';
    addJoining(token);
    if (token.scope.graph.rules.joinsCountTokens) return joinByCount(step, token);
    if (token.scope.joining?.get(node.id)?.size !== node.incoming.length) return 'joins';
    // The arriving token filled the last empty incoming flow, so it is always one of the tokens that the join takes.
    for (const other of takeJoining(token.scope, node.id))
      if (other !== token) step.removeToken(other, token);
    return 'done';
  },

  leave(step, token, node) {
    takeFlows(step, token, token.scope.graph.facts(node.id).outgoing);
  },
};
