/** Which steps of a flow can be undone, and which of them each `compensate` step reaches. */
import { allIn, HANDLER_SUFFIX, interrupts, isExclusivePart, partsOf, stepsOf } from './flow-parts.ts';
import type { CompensateStep, Flow, Step, Steps } from './flow.ts';

export interface FlowCompensation {
  /** From each id that a `compensate` step may name to the id of the BPMN activity that it means. */
  readonly activityIds: ReadonlyMap<string, string>;
  /** Of those ids, these have something to undo only if a flow that they call has. */
  readonly callerIds: ReadonlySet<string>;
  /** Each `compensate` step, with the ids of the running blocks that it reaches into, innermost first. */
  readonly throws: ReadonlyMap<CompensateStep, readonly string[]>;
  /** Whether any compensation is inside a block. If not, BPMN's own rules give the same result as those of flows. */
  readonly isNested: boolean;
  /** A handler with `continue: true` may have to reach into a called flow that still runs. */
  readonly hasHandlerBesideFlow: boolean;
  /** A call that can be undone has a timeout, so it can be interrupted even outside a block. */
  readonly hasTimedCall: boolean;
}

export function compensationOf(flow: Flow): FlowCompensation {
  const activityIds = new Map<string, string>();
  const callerIds = new Set<string>();
  const throws = new Map<CompensateStep, readonly string[]>();
  const outerBlockIds: string[] = [];
  let isNested = false;
  let hasHandlerBesideFlow = false;
  const visit = (steps: Steps, tryIds: readonly string[], isInBlock: boolean): void => {
    for (const step of steps) {
      if (step.verb === 'compensate') throws.set(step, tryIds);
      if (step.verb === 'compensate' || hasOwnUndo(step)) isNested ||= isInBlock;
      if (isBlock(step) && canBeUndone(step)) activityIds.set(writtenId(step), step.id.text);
      else if (callsFlow(step) && !activityIds.has(step.id.text)) {
        activityIds.set(step.id.text, step.id.text);
        callerIds.add(step.id.text);
      }
      if (!isInBlock && isBlock(step) && (canBeUndone(step) || callsFlow(step)))
        outerBlockIds.push(step.id.text);
      if (step.verb === 'try' && callsFlow(step)) hasHandlerBesideFlow ||= !step.handlers.every(interrupts);
      for (const part of partsOf(step)) {
        if (!isBlock(step)) visit(part.steps, tryIds, isInBlock);
        else if (part.id !== null)
          visit(part.steps, [step.id.text, ...tryIds], isInBlock || isExclusivePart(step, part.steps));
        else visit(part.steps, passesOn(step) ? tryIds : [], true);
      }
    }
  };
  visit(flow.steps, [], false);
  // A handler of the whole flow undoes all that has finished, also inside the blocks that still run.
  for (const handler of flow.handlers ?? []) {
    const runningIds = interrupts(handler) ? [] : outerBlockIds;
    visit(handler.steps, [handler.id.text + HANDLER_SUFFIX, ...runningIds], true);
  }
  return {
    activityIds,
    callerIds,
    hasHandlerBesideFlow,
    throws,
    isNested,
    hasTimedCall: stepsOf(flow).some(undoesTimedCall),
  };
}

function undoesTimedCall(step: Step): boolean {
  const last = step.verb === 'try' && hasOwnUndo(step) ? step.steps.at(-1) : undefined;
  return last?.verb === 'call' && last.timeout !== null;
}

/** Whether the step becomes a sub-process. */
function isBlock(step: Step): boolean {
  if (step.verb === 'parallel') return step.until === 'any';
  return step.verb === 'try' || step.verb === 'for-each' || step.verb === 'repeat';
}

/** Whether `compensate: all` in this block applies to the enclosing handler, because the block has nothing to undo. */
function passesOn(block: Step): boolean {
  return block.verb !== 'for-each' && !canBeUndone(block);
}

function hasOwnUndo(step: Step): boolean {
  return step.verb === 'try' && step.compensation !== null;
}

/** Whether the block or a step inside it has `compensate`. */
function canBeUndone(block: Step): boolean {
  if (hasOwnUndo(block)) return true;
  return stepsInside(block).some(hasOwnUndo);
}

/** The handlers of a `try` count as outside, like boundary events, unless they are exclusive. */
function stepsInside(block: Step): readonly Step[] {
  return partsOf(block).flatMap(({ id, steps }) =>
    id === null || isExclusivePart(block, steps) ? allIn(steps) : [],
  );
}

/** Whether the step is a `flow`, or a block with one inside. */
function callsFlow(step: Step): boolean {
  const inside = isBlock(step) ? stepsInside(step) : [];
  return [step, ...inside].some(({ verb }) => verb === 'flow');
}

/** The id that the author knows the step by. */
function writtenId(step: Step): string {
  return ((step.verb === 'try' && step.isImplicit === true ? step.steps[0] : undefined) ?? step).id.text;
}
