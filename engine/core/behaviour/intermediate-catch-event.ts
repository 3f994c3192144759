import { InvariantError } from '../../../base/invariant-error.ts';
import type { IntermediateCatchEvent } from '../../../definitions/model/model.ts';
import { waitForEvent } from '../semantics/event-waits.ts';
import type { Behaviour } from './behaviour.ts';

/** A catch event waits for its trigger. A link catch event is reached only from a link throw event. BPMN 2.0.2 §13.5.2. */
export const intermediateCatchEvent: Behaviour<IntermediateCatchEvent> = {
  enter(step, token, node) {
    if (node.triggers.some(({ kind }) => kind === 'link')) {
      throw new InvariantError(`a token came to the link event ${node.id} over a sequence flow`);
    }
    waitForEvent(step, token, node);
    return 'waits';
  },
};
