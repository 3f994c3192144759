import { InvariantError } from '../../../base/invariant-error.ts';
import type { EventBasedGateway } from '../../../definitions/model/model.ts';
import { waitForEvent, waitForMessage } from '../semantics/event-waits.ts';
import type { Behaviour } from './behaviour.ts';

/** Waits for the first of the events that follow the gateway, and then stops waiting for the others. BPMN 2.0.2 §13.4.4. */
export const eventBasedGateway: Behaviour<EventBasedGateway> = {
  enter(step, token, node) {
    const { graph } = token.scope;
    for (const { targetId } of graph.facts(node.id).outgoing) {
      const target = graph.node(targetId);
      if (target.kind === 'intermediateCatchEvent') waitForEvent(step, token, target);
      else if (target.kind === 'receiveTask')
        waitForMessage(step, token, targetId, target.source, target.aliases);
      else
        throw new InvariantError(`${targetId} behind the event-based gateway ${node.id} is a ${target.kind}`);
    }
    return 'waits';
  },
};
