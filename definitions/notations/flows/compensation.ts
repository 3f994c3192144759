/** Which steps of a flow can be undone, and which of them each `compensate` step reaches. */
import type { Written } from '../../data/xml/source-text.ts';
import { isVariableName } from '../bpmn/q-values.ts';
import { interrupts } from './early-ends.ts';
import { allIn, partsOf } from './flow-parts.ts';
import type { CompensateStep, Flow, Step, Steps, Trigger } from './flow.ts';

export interface FlowCompensation {
  /** From each id that a `compensate` step may name to the id of the BPMN activity that it means. */
  readonly activityIds: ReadonlyMap<string, string>;
  /** Of those ids, these have something to undo only if a flow that they call has. */
  readonly callerIds: ReadonlySet<string>;
  /** Each `compensate` step, with the ids of the `try` steps whose handlers it is in, innermost first. */
  readonly throws: ReadonlyMap<CompensateStep, readonly string[]>;
  /** For each undoable step in a loop, the variables that hold its results: the next run overwrites them. */
  readonly keptNames: ReadonlyMap<Step, readonly string[]>;
  /** Whether any compensation is inside a block. If not, BPMN's own rules give the same result as those of flows. */
  readonly isNested: boolean;
  /** A handler with `continue: true` may have to reach into a called flow that still runs. */
  readonly hasHandlerBesideFlow: boolean;
  /** A call that can be undone has a timeout, so it can be interrupted even outside a block. */
  readonly hasTimedCall: boolean;
  /** Whether the author may have written ordinary steps that undo those of an interrupted `try`. */
  readonly mayUndoByHand: boolean;
}

export function compensationOf(flow: Flow): FlowCompensation {
  const activityIds = new Map<string, string>();
  const callerIds = new Set<string>();
  const throws = new Map<CompensateStep, readonly string[]>();
  const keptNames = new Map<Step, readonly string[]>();
  const transient = new Set(
    flow.variables.flatMap(({ name, isTransient }) => (isTransient === true ? [name.text] : [])),
  );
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
      if (step.verb === 'try' && callsFlow(step)) hasHandlerBesideFlow ||= !step.handlers.every(interrupts);
      if (step.verb === 'for-each' || step.verb === 'repeat') {
        for (const inner of allIn(step.steps)) {
          if (inner.verb !== 'try' || inner.compensation === null) continue;
          keptNames.set(
            inner,
            [...new Set(allIn(inner.steps).flatMap(resultsOf))].filter((name) => !transient.has(name)),
          );
        }
      }
      for (const part of partsOf(step)) {
        if (!isBlock(step)) visit(part.steps, tryIds, isInBlock);
        else if (part.id !== null) visit(part.steps, [step.id.text, ...tryIds], isInBlock);
        else visit(part.steps, passesOn(step) ? tryIds : [], true);
      }
    }
  };
  visit(flow.steps, [], false);
  return {
    activityIds,
    callerIds,
    hasHandlerBesideFlow,
    throws,
    keptNames,
    isNested,
    hasTimedCall: allIn(flow.steps).some(undoesTimedCall),
    mayUndoByHand: allIn(flow.steps).some(leavesUndoOpen),
  };
}

/** Whether the step is a `try` around steps that can be undone, with a handler that does not leave them to `compensate`. */
function leavesUndoOpen(step: Step): boolean {
  if (step.verb !== 'try' || !allIn(step.steps).some(hasOwnUndo)) return false;
  return step.handlers.filter(interrupts).some(({ steps }) => {
    return !steps.some(({ verb }) => verb === 'compensate') || allIn(steps).some(givesOutWork);
  });
}

function undoesTimedCall(step: Step): boolean {
  const last = step.verb === 'try' && hasOwnUndo(step) ? step.steps.at(-1) : undefined;
  return last?.verb === 'call' && last.timeout !== null;
}

function givesOutWork(step: Step): boolean {
  if (step.verb === 'end') return step.message !== null;
  return ['call', 'send', 'signal', 'flow', 'user-task'].includes(step.verb);
}

/** The variables that take the step's answer or message. `set` has none: its undo may have to change a running total. */
function resultsOf(step: Step): readonly string[] {
  const names = (...each: readonly (Written | null | undefined)[]): string[] =>
    each.flatMap((name) => name?.text ?? []);
  const ofTrigger = (trigger: Trigger): string[] =>
    names(
      trigger.kind === 'message'
        ? trigger.source.variable
        : trigger.kind === 'signal'
          ? trigger.variable
          : null,
    );
  if (step.verb === 'call') return names(step.output, step.response?.variable);
  if (step.verb === 'decide' || step.verb === 'render' || step.verb === 'user-task')
    return names(step.output);
  if (step.verb === 'flow')
    return names(step.resultVariable, ...step.output.map(({ name }) => name)).filter(isVariableName);
  if (step.verb === 'wait-first') return step.alternatives.flatMap(({ trigger }) => ofTrigger(trigger));
  return step.verb === 'wait' ? ofTrigger(step.trigger) : [];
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

/** Whether the block or a step inside it has `compensate`. The handlers of a `try` count as outside, like boundary events. */
function canBeUndone(block: Step): boolean {
  if (hasOwnUndo(block)) return true;
  return partsOf(block).some(({ id, steps }) => id === null && allIn(steps).some(hasOwnUndo));
}

/** Whether the step is a `flow`, or a block with one inside. */
function callsFlow(step: Step): boolean {
  const inside = isBlock(step)
    ? partsOf(step).flatMap(({ id, steps }) => (id === null ? allIn(steps) : []))
    : [];
  return [step, ...inside].some(({ verb }) => verb === 'flow');
}

/** The id that the author knows the step by. */
function writtenId(step: Step): string {
  return ((step.verb === 'try' && step.isImplicit === true ? step.steps[0] : undefined) ?? step).id.text;
}
