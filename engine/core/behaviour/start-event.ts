import type { StartEvent } from '../../../definitions/model/model.ts';
import { hasCamunda8Variables } from '../data/camunda8-mappings.ts';
import { takeInputs } from '../data/data-mappings.ts';
import { armBoundaryEvents, armEventSubProcesses } from '../semantics/event-waits.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * Where a scope begins. What triggered it has been taken in before. The event sub-processes inside an event
 * sub-process wait from here on, so that a failure of theirs is one of this token. BPMN 2.0.2 §13.5.1, §13.5.4.
 */
export const startEvent: Behaviour<StartEvent> = {
  enter(step, token, node) {
    const { scope } = token;
    const parent = scope.graph.process.nodes.get(node.parentId);
    if (parent?.kind !== 'subProcess' || parent.variant.kind !== 'event') return 'done';
    // An event sub-process has no frame: its inputs are variables of its own scope.
    if (hasCamunda8Variables(scope)) takeInputs(step, token, parent);
    else armEventSubProcesses(step, scope);
    if (scope.owner !== null && scope.graph.facts(parent.id).boundaries.length > 0) {
      // An attempt that failed may have opened some of the waits.
      step.withdrawWaits(scope.owner);
      armBoundaryEvents(step, scope.owner);
    }
    return 'done';
  },
  // See `armNewScope`.
  complete(step, { scope }) {
    if (!hasCamunda8Variables(scope)) return;
    // An attempt that failed may have opened some of the waits.
    step.withdrawWaits(scope);
    armEventSubProcesses(step, scope);
  },
};
