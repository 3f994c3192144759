/** Which steps of a flow can be undone, and which of them each `compensate` step reaches. */
import { partsOf } from './flow-parts.ts';
import type { CompensateStep, Flow, Step, Steps } from './flow.ts';

export interface FlowCompensation {
  /** From each id that a `compensate` step may name to the id of the BPMN activity that it means. */
  readonly activityIds: ReadonlyMap<string, string>;
  /** Each `compensate` step, with the ids of the `try` steps whose handlers it is in, innermost first. */
  readonly throws: ReadonlyMap<CompensateStep, readonly string[]>;
  /** Whether any of this is inside a block. If not, BPMN's own rules give the same result as those of flows. */
  readonly isNested: boolean;
}

export function compensationOf(flow: Flow): FlowCompensation {
  const activityIds = new Map<string, string>();
  const throws = new Map<CompensateStep, readonly string[]>();
  let isNested = false;
  const visit = (steps: Steps, tryIds: readonly string[], isInBlock: boolean): void => {
    for (const step of steps) {
      if (step.verb === 'compensate') throws.set(step, tryIds);
      if (step.verb === 'compensate' || hasOwnUndo(step)) isNested ||= isInBlock;
      if (isBlock(step) && canBeUndone(step)) activityIds.set(writtenId(step), step.id.text);
      for (const part of partsOf(step)) {
        if (!isBlock(step)) visit(part.steps, tryIds, isInBlock);
        else if (part.id !== null) visit(part.steps, [step.id.text, ...tryIds], isInBlock);
        else visit(part.steps, passesOn(step) ? tryIds : [], true);
      }
    }
  };
  visit(flow.steps, [], false);
  return { activityIds, throws, isNested };
}

/** Whether the step becomes a sub-process. */
function isBlock(step: Step): boolean {
  if (step.verb === 'parallel') return step.until === 'any';
  return step.verb === 'try' || step.verb === 'for-each' || step.verb === 'repeat';
}

/** Whether `compensate: all` in this block means the handler around the block: it has nothing of its own to undo. */
function passesOn(block: Step): boolean {
  return block.verb !== 'for-each' && !canBeUndone(block);
}

function hasOwnUndo(step: Step): boolean {
  return step.verb === 'try' && step.compensation !== null;
}

/** The handlers of a `try` are outside it, as boundary events are. */
function canBeUndone(block: Step): boolean {
  if (hasOwnUndo(block)) return true;
  return partsOf(block).some(({ id, steps }) => id === null && steps.some(containsUndo));
}

function containsUndo(step: Step): boolean {
  return hasOwnUndo(step) || partsOf(step).some(({ steps }) => steps.some(containsUndo));
}

/** The id that the author knows the step by. */
function writtenId(step: Step): string {
  return ((step.verb === 'try' && step.isImplicit === true ? step.steps[0] : undefined) ?? step).id.text;
}
