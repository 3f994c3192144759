/**
 * Cancels an instance, at once or after its compensation.
 *
 * K1 With `compensates`, all work is interrupted as by an event around the whole process. A token outside the sequence flow then
 *    runs the owed handlers, and the instance is terminated when it ends. Handlers that already run go on, and come first.
 * K2 Meanwhile no event sub-process of the process starts, and a second such cancellation changes nothing.
 * K3 The history names the undo steps that the cancellation leaves, with or without a record.
 */
import { endedRefusal, isEnded, run, type StimulusOf } from './apply-stimulus.ts';
import { undoAfterwards, undoAtEnd } from './compensation/compensation.ts';
import {
  leftDetail,
  owedUndoSteps,
  UnreachableUndoSteps,
  type LeftUndoSteps,
} from './compensation/left-undo-steps.ts';
import { keepForCancellation, keepStoppedSteps } from './compensation/nested-compensation.ts';
import { attachRunningUndo, detachRunningUndo } from './compensation/running-undo.ts';
import { runLastWork } from './depth-first/cancelled-instance.ts';
import { applyPostponed } from './depth-first/postponed.ts';
import { removeTokensOf } from './semantics/interrupt.ts';
import { closeScope, endScope } from './semantics/token-flow.ts';
import type { AdvanceResult } from './state/effect.ts';
import { historyEffect } from './state/history-effect.ts';
import type { Step } from './state/step.ts';

/**
 * @param owed the undo steps that were owed before the caller removed tokens
 * @throws NeedsParts, NeedsRequests, NeedsCalledDeployments, NeedsHistory, NeedsUndelivered
 */
export function cancel(
  step: Step,
  { reason, lastWork, compensates }: StimulusOf<'cancel'>,
  owed?: LeftUndoSteps,
): AdvanceResult {
  const { before, root } = step;
  if (isEnded(before)) return endedRefusal(before);
  step.requireParts();
  if (compensates === true) return root.isCancelling ? step.finish() : compensateAndEnd(step, reason);
  step.history('cancelled', null, { reason, ...leftDetail(owed ?? owedUndoSteps(step)) });
  if (lastWork !== undefined && root.graph.rules.finishesInterruptedElements)
    runLastWork(step, root, lastWork);
  step.compensations.causedBy('operator', () => removeTokensOf(step, root));
  closeScope(step, root, 'terminated');
  return run(step);
}

function compensateAndEnd(step: Step, reason: string): AdvanceResult {
  const { root } = step;
  const firstEffect = step.effects.length;
  root.isCancelling = true;
  const running = detachRunningUndo(step);
  const unreachable = new UnreachableUndoSteps(step);
  for (const token of root.tokens) {
    applyPostponed(step, token);
    keepStoppedSteps(step, token);
  }
  unreachable.noteRecords();
  for (const token of root.tokens) keepForCancellation(step, token);
  removeTokensOf(step, root);
  step.failures.length = 0;
  const runner = running && attachRunningUndo(step, running);
  const detail = { reason, ...leftDetail(unreachable.list()) };
  step.effects.splice(firstEffect, 0, historyEffect(root, 'cancelling', null, detail));
  const records = step.compensations.take(root.id, null).toSorted((one, other) => one.id - other.id);
  if (runner !== null) undoAfterwards(step, runner, records);
  else if (records.length > 0) undoAtEnd(step, root, records, 'terminated');
  else endScope(step, root, 'terminated');
  // A running undo step may have been answered while the instance was failed.
  step.isRepairing = runner !== null && step.before.status === 'failed';
  return run(step);
}
