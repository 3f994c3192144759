/**
 * Cancels an instance, at once or after its compensation.
 *
 * K1 With `compensates`, all work is interrupted as by an event around the whole process. A token outside the sequence flow then
 *    runs the owed handlers, and the instance is terminated when it ends. Handlers that already run go on, and come first.
 * K2 Meanwhile no event sub-process of the process starts, and a second such cancellation changes nothing.
 * K3 The history names the undo steps that the cancellation leaves. With `compensates`, those that are owed raise an incident.
 * K4 An instance that has nothing to undo or to settle ends as it does without `compensates`.
 */
import { endedRefusal, isEnded, run, type StimulusOf } from './apply-stimulus.ts';
import { undoAfterwards, undoAtEnd } from './compensation/compensation.ts';
import { dropScope } from './compensation/dropped-undo.ts';
import { abandonCalls } from './compensation/interrupted-calls.ts';
import { interruptedFlowsOf } from './compensation/interrupted-flows.ts';
import { leftByCancellation } from './compensation/left-undo-steps.ts';
import { keepForCancellation, keepStoppedSteps } from './compensation/nested-compensation.ts';
import { attachRunningUndo, detachRunningUndo } from './compensation/running-undo.ts';
import { runLastWork } from './depth-first/cancelled-instance.ts';
import { applyPostponed } from './depth-first/postponed.ts';
import { isHalted } from './halt.ts';
import { endPause } from './pause.ts';
import { removeTokensOf } from './semantics/interrupt.ts';
import { closeScope, endScope } from './semantics/token-flow.ts';
import type { AdvanceResult } from './state/effect.ts';
import { historyEffect } from './state/history-effect.ts';
import type { Step } from './state/step.ts';

/** @throws NeedsParts, NeedsRequests, NeedsCalledDeployments, NeedsUndelivered */
export function cancel(step: Step, { reason, lastWork, compensates }: StimulusOf<'cancel'>): AdvanceResult {
  const { before, root } = step;
  if (isEnded(before)) return endedRefusal(before);
  step.requireParts();
  if (compensates === true) return root.isCancelling ? step.finish() : compensateAndEnd(step, reason);
  const firstEffect = step.effects.length;
  abandonCalls(step);
  const left = leftByCancellation(step, 'abandons', () => {
    if (lastWork !== undefined && root.graph.rules.finishesInterruptedElements)
      runLastWork(step, root, lastWork);
    step.compensations.causedBy('operator', () => {
      removeTokensOf(step, root);
      for (const scope of [...interruptedFlowsOf(step), root]) dropScope(step, scope, false);
    });
  });
  step.effects.splice(firstEffect, 0, historyEffect(root, 'cancelled', null, { reason, ...left }));
  // The operator has given the undoing up, so no incident follows.
  step.compensations.dropped = null;
  closeScope(step, root, 'terminated');
  return run(step);
}

function compensateAndEnd(step: Step, reason: string): AdvanceResult {
  const { root } = step;
  const firstEffect = step.effects.length;
  root.isCancelling = true;
  endPause(step);
  const running = detachRunningUndo(step);
  const left = leftByCancellation(step, 'compensates', () => {
    for (const token of root.tokens) {
      applyPostponed(step, token);
      keepStoppedSteps(step, token);
    }
    for (const token of root.tokens) keepForCancellation(step, token);
    removeTokensOf(step, root);
  });
  step.failures.length = 0;
  const runner = running && attachRunningUndo(step, running);
  const detail = { reason, ...left };
  const owesNothing = Object.keys(left).length === 0;
  const records = step.compensations.take(root.id, null).toSorted((one, other) => one.id - other.id);
  const isSettled = step.interruptedCalls?.all.every(({ state }) => state === 'failed') ?? true;
  const isOver = owesNothing && isSettled && runner === null && records.length === 0;
  step.effects.splice(firstEffect, 0, historyEffect(root, isOver ? 'cancelled' : 'cancelling', null, detail));
  if (isOver) closeScope(step, root, 'terminated');
  else if (runner !== null) undoAfterwards(step, runner, records);
  else if (records.length > 0) undoAtEnd(step, root, records, 'terminated');
  else endScope(step, root, 'terminated');
  // A running undo step may have been answered while the instance was halted.
  step.isRepairing = runner !== null && isHalted(step.before);
  return run(step);
}
