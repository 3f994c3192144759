import type { ConditionalGateway } from '../../../definitions/model/model.ts';
import { firstFlowThatHolds } from '../semantics/flow-choice.ts';
import { takeFlows } from '../semantics/token-flow.ts';
import type { Behaviour } from './behaviour.ts';

/** Passes each token on over one flow, without joining any. BPMN 2.0.2 §13.4.2. */
export const exclusiveGateway: Behaviour<ConditionalGateway> = {
  enter: () => 'done',

  leave(step, token, node) {
    takeFlows(step, token, firstFlowThatHolds(step, token, node.defaultFlowId));
  },
};
