import { InvariantError } from '../../../base/invariant-error.ts';
import type { BoundaryEvent } from '../../../definitions/model/model.ts';
import type { Behaviour } from './behaviour.ts';

/** A boundary event gets a token only when it is triggered (`occurrences.ts`, `catchers.ts`), never by a flow. BPMN 2.0.2 §13.5.3. */
export const boundaryEvent: Behaviour<BoundaryEvent> = {
  enter(_step, _token, node) {
    throw new InvariantError(`a token came to the boundary event ${node.id} over a sequence flow`);
  },
};
