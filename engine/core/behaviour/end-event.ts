import { InvariantError } from '../../../base/invariant-error.ts';
import type { EndEvent, Exit } from '../../../definitions/model/model.ts';
import { evaluate } from '../data/evaluate.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import { unwindOthers } from '../depth-first/unwinding.ts';
import { holdBlockEnd } from '../mailbox/block-ends.ts';
import { causeOf } from '../secrets/site-marks.ts';
import { rethrowBpmnError, throwBpmnError } from '../semantics/bpmn-error.ts';
import { triggerBoundaryEvent } from '../semantics/interrupt.ts';
import { endRun } from '../semantics/loops.ts';
import { computedCode, throwResults, undo } from '../semantics/throw-results.ts';
import { endToken, terminateScope } from '../semantics/token-flow.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import { activityAt } from '../state/loop-facts.ts';
import type { Step } from '../state/step.ts';
import type { Behaviour } from './behaviour.ts';

/** An end event throws its results, such as a message or an error, and consumes the token. BPMN 2.0.2 §13.5.6. */
export const endEvent: Behaviour<EndEvent> = {
  enter: (step, token, node) => undo(step, token, node.results),

  complete: throwResults,

  leave(step, token, node) {
    for (const result of node.results) {
      if (result.kind === 'terminate') {
        if (result.exit !== undefined) exitFrom(step, token, result.exit);
        else if (unwindOthers(step, token)) step.enqueue(token, 'leaving');
        else terminateScope(step, result.isAll === true ? step.root : token.scope);
        return;
      }
      if (result.kind === 'cancel') {
        cancelTransaction(step, token);
        return;
      }
      if (result.kind === 'error' && result.catcherId !== undefined) {
        rethrowBpmnError(step, token, result.catcherId);
        return;
      }
      if (result.kind === 'error') {
        const ownMessage = result.message === undefined ? null : evaluate(step, token, result.message);
        const cause = result.message === undefined ? null : causeOf(token, result.message);
        const defaultMessage = token.scope.graph.rules.omitsDefaultErrorMessage
          ? null
          : `thrown by the end event ${node.id}`;
        throwBpmnError(step, token, {
          ...(computedCode(step, token, result) ?? { code: result.errorCode }),
          message: typeof ownMessage === 'string' ? ownMessage : defaultMessage,
          // An author's message may quote variables, which the history must not show.
          ...(typeof ownMessage === 'string' ? { reported: 'withheld' } : {}),
          ...(cause !== null && { messageHiddenBy: cause }),
          uncaughtAs: 'SUTRA.BPMN_ERROR.UNCAUGHT',
        });
        return;
      }
    }
    endToken(step, token);
  },
};

/** Ends the token's process, its loop, or its run of that loop, with all that runs inside. */
function exitFrom(step: Step, token: LiveToken, { scope: reach, status }: Exit): void {
  const scope = reach === 'process' ? runningPartOfProcess(token) : bodyOfLoop(token);
  if (holdBlockEnd(step, token, scope)) return;
  const run = scope.owner;
  terminateScope(step, scope, status);
  if (reach !== 'loop' || run === null) return;
  step.historyIn(run.scope, 'completed', run.elementId, { loopCounter: (run.scope.index ?? 0) + 1 });
  endRun(step, run, true);
}

function bodyOfLoop(token: LiveToken): LiveScope {
  let { scope } = token;
  while (scope.owner !== null && activityAt(scope.owner).loop === null) scope = scope.owner.scope;
  if (scope.owner === null) throw new InvariantError(`${token.elementId} stands in no loop`);
  return scope;
}

/**
 * Of a called flow that its caller is undoing, of a cancelled instance, and of the undoing of a late success, only the token's own
 * compensation handler runs. The rest must go on.
 */
function runningPartOfProcess(token: LiveToken): LiveScope {
  const process = processScopeOf(token.scope);
  let { scope } = token;
  const isOutside = (owner: LiveToken): boolean =>
    owner === process.owner || owner.scope.isCancelling || owner.compensating?.isBesideFlow === true;
  while (scope.owner !== null && !isOutside(scope.owner)) scope = scope.owner.scope;
  return scope;
}

/** Triggers the cancel boundary event of a transaction that has been compensated. BPMN 2.0.2 §13.3.4, §10.7.2. */
function cancelTransaction(step: Step, token: LiveToken): void {
  const inside = token.scope.owner;
  // The boundary events of a looping transaction belong to the activity as a whole.
  const transaction = inside !== null && isRun(inside) ? inside.scope.owner : inside;
  const boundary = transaction?.scope.graph
    .facts(transaction.elementId)
    .boundaries.find(({ triggers }) => triggers.some(({ kind }) => kind === 'cancel'));
  if (transaction === null || boundary === undefined) {
    throw new ElementFailure(
      'SUTRA.CORE.CANCEL_UNCAUGHT',
      `${token.elementId} cancels a transaction that has no cancel boundary event`,
    );
  }
  triggerBoundaryEvent(step, transaction, boundary);
}
