/** Estimates from the notation which steps continue to the next. Unreachable steps are found later, when the BPMN is built. */
import type { Step, Steps } from '../flow.ts';

/** Whether any path can continue past the last of the steps. */
export function isOpen(steps: Steps): boolean {
  return steps.every(goesOn);
}

/** A step that becomes a sub-process always continues, because an end inside it ends only that block. */
function goesOn(step: Step): boolean {
  switch (step.verb) {
    case 'end':
    case 'fail':
    case 'rethrow':
    case 'break':
    case 'next':
      return false;
    case 'choose':
      return (
        step.otherwise === null || isOpen(step.otherwise) || step.cases.some(({ steps }) => isOpen(steps))
      );
    case 'wait-first':
      return step.alternatives.some(({ steps }) => isOpen(steps));
    case 'parallel':
      return step.until === 'any' || step.branches.some(({ steps }) => isOpen(steps));
    default:
      return true;
  }
}
