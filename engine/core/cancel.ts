/**
 * Cancels an instance, at once or after its compensation.
 *
 * K1 With `compensates`, all work is interrupted as by an event around the whole process. A token outside the sequence flow then
 *    runs the owed handlers, and the instance is terminated when it ends.
 * K2 Meanwhile no event sub-process of the process starts, and a second such cancellation changes nothing.
 * K3 The history names the undo steps that the cancellation leaves.
 */
import { endedRefusal, isEnded, run, type StimulusOf } from './apply-stimulus.ts';
import { undoAtEnd } from './compensation/compensation.ts';
import { owedUndoSteps, unreachableUndoSteps } from './compensation/left-undo-steps.ts';
import { keepForCancellation } from './compensation/nested-compensation.ts';
import { stepListText } from './compensation/undo-steps.ts';
import { runLastWork } from './depth-first/cancelled-instance.ts';
import { applyPostponed } from './depth-first/postponed.ts';
import { removeTokensOf } from './semantics/interrupt.ts';
import { closeScope, endScope } from './semantics/token-flow.ts';
import type { AdvanceResult } from './state/effect.ts';
import type { Step } from './state/step.ts';

/** @throws NeedsParts, NeedsRequests */
export function cancel(step: Step, { reason, lastWork, compensates }: StimulusOf<'cancel'>): AdvanceResult {
  const { before, root } = step;
  if (isEnded(before)) return endedRefusal(before);
  step.requireParts();
  if (compensates === true) return root.isCancelling ? step.finish() : compensateAndEnd(step, reason);
  step.history('cancelled', null, { reason, ...leftDetail(owedUndoSteps(step)) });
  if (lastWork !== undefined && root.graph.rules.finishesInterruptedElements)
    runLastWork(step, root, lastWork);
  step.compensations.causedBy('operator', () => removeTokensOf(step, root));
  closeScope(step, root, 'terminated');
  return run(step);
}

function compensateAndEnd(step: Step, reason: string): AdvanceResult {
  const { root } = step;
  step.history('cancelling', null, { reason, ...leftDetail(unreachableUndoSteps(step)) });
  root.isCancelling = true;
  for (const token of root.tokens) {
    applyPostponed(step, token);
    keepForCancellation(step, token);
  }
  removeTokensOf(step, root);
  step.failures.length = 0;
  const records = step.compensations.take(root.id, null).toSorted((one, other) => one.id - other.id);
  if (records.length > 0) undoAtEnd(step, root, records, 'terminated');
  else endScope(step, root, 'terminated');
  return run(step);
}

function leftDetail(stepIds: readonly string[]): { readonly undoStepsLeft?: string } {
  return stepIds.length === 0 ? {} : { undoStepsLeft: stepListText(stepIds) };
}
