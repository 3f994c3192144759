import type { StartEvent } from '../../../definitions/model/model.ts';
import { hasCamunda8Variables } from '../data/ordered-mappings.ts';
import { takeInputs } from '../data/data-mappings.ts';
import { armBoundaryEvents, armEventSubProcesses } from '../semantics/event-waits.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * A start event begins a scope; its trigger has already been handled. In an event sub-process it opens the waits of nested event
 * sub-processes, so that a failure to open them fails this token. BPMN 2.0.2 §13.5.1, §13.5.4.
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
  // In Camunda 8, a scope's event sub-processes begin to wait only when its start event completes (see `armNewScope`).
  complete(step, { scope }) {
    if (!hasCamunda8Variables(scope)) return;
    // An attempt that failed may have opened some of the waits.
    step.withdrawWaits(scope);
    armEventSubProcesses(step, scope);
  },
};
