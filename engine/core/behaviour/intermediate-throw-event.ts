import type { IntermediateThrowEvent } from '../../../definitions/model/model.ts';
import { throwResults, undo } from '../semantics/throw-results.ts';
import type { Behaviour } from './behaviour.ts';
import { defaultLeave } from './leave.ts';

/** A throw event throws its results and continues. For compensation it first waits for the handlers. BPMN 2.0.2 §13.5.2. */
export const intermediateThrowEvent: Behaviour<IntermediateThrowEvent> = {
  enter: (step, token, node) => undo(step, token, node.results),

  complete: throwResults,

  leave(step, token, node) {
    const link = node.results.find((result) => result.kind === 'link');
    if (link?.kind !== 'link') {
      defaultLeave(step, token);
      return;
    }
    step.historyIn(token.scope, 'entered', link.targetId);
    step.moveToken(token, link.targetId, null, 'completing');
  },
};
