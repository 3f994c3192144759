import type { StartEvent } from '../../../definitions/model/model.ts';
import { takeInputs } from '../data/data-mappings.ts';
import { writeHeldPayload } from '../data/ordered-mappings.ts';
import { armBoundaryEvents, armEventSubProcesses } from '../semantics/event-waits.ts';
import type { Step } from '../state/step.ts';
import { checkCalendarEnd } from '../timers/calendar-times.ts';
import type { Behaviour } from './behaviour.ts';

/**
 * A start event begins a scope; its trigger has already been handled. In an event sub-process it opens the waits of nested event
 * sub-processes, so that a failure to open them fails this token. BPMN 2.0.2 §13.5.1, §13.5.4.
 */
export const startEvent: Behaviour<StartEvent> = {
  enter(step, token, node) {
    const { scope } = token;
    const parent = scope.graph.process.nodes.get(node.parentId);
    if (parent === undefined) checkStartCalendar(step, node);
    if (parent?.kind !== 'subProcess' || parent.variant.kind !== 'event') return 'done';
    // An event sub-process has no frame: its inputs are variables of its own scope.
    if (scope.graph.rules.mapsEventSubProcessInputs) takeInputs(step, token, parent);
    if (!scope.graph.rules.listensAfterStartEvent) armEventSubProcesses(step, scope);
    if (scope.owner !== null && scope.graph.facts(parent.id).boundaries.length > 0) {
      // An attempt that failed may have opened some of the waits.
      step.withdrawWaits(scope.owner);
      armBoundaryEvents(step, scope.owner);
    }
    return 'done';
  },

  complete(step, token) {
    const { scope } = token;
    if (scope.graph.rules.mapsInputsBeforePayload) writeHeldPayload(token);
    if (!scope.graph.rules.listensAfterStartEvent) return;
    // An attempt that failed may have opened some of the waits.
    step.withdrawWaits(scope);
    armEventSubProcesses(step, scope);
  },
};

/** A start timer has no instance that could get an incident. So it goes on after its calendar's end, and each instance fails here. */
function checkStartCalendar(step: Step, { id, triggers }: StartEvent): void {
  if (!triggers.every(({ kind }) => kind === 'timer')) return;
  for (const trigger of triggers) {
    if (trigger.kind === 'timer' && trigger.timer.calendar !== undefined)
      checkCalendarEnd(id, trigger.timer.calendar, step.context.nowMs);
  }
}
