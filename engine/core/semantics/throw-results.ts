/** Carries out the results of throw events, in the three phases of their token. */
import type { EndEvent, IntermediateThrowEvent, ThrowDefinition } from '../../../definitions/model/model.ts';
import type { CodeOptions } from '../../../definitions/model/vendor-model.ts';
import { throwCompensation } from '../compensation/compensation.ts';
import { keepStoppedSteps } from '../compensation/nested-compensation.ts';
import { evaluateName, tryAhead } from '../data/evaluate.ts';
import { unwind } from '../depth-first/unwinding.ts';
import { causeOf } from '../secrets/site-marks.ts';
import { isGone, type LiveToken } from '../state/live-state.ts';
import type { BpmnError } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { throwEscalation } from './bpmn-error.ts';
import { removeTokensOf } from './interrupt.ts';
import { sendReply } from './replies.ts';
import { sendMessage } from './send.ts';
import { throwSignal } from './signals.ts';

/**
 * Starts the compensation that a throw or end event asks for. A cancel event first ends everything else in its transaction. BPMN
 * 2.0.2 §10.7.2, §13.5.5.
 */
export function undo(step: Step, token: LiveToken, results: readonly ThrowDefinition[]): 'done' | 'waits' {
  for (const result of results) {
    if (result.kind === 'compensation') return throwCompensation(step, token, result);
    if (result.kind === 'cancel') {
      endOthers(step, token);
      return throwCompensation(step, token, { activityId: null, waitsForCompletion: true });
    }
  }
  return 'done';
}

function endOthers(step: Step, token: LiveToken): void {
  const { scope } = token;
  scope.tokens.delete(token);
  for (const other of scope.tokens) keepStoppedSteps(step, other);
  if (!unwind(step, scope, scope.tokens)) removeTokensOf(step, scope);
  scope.tokens.add(token);
  step.withdrawWaits(scope);
}

/** Sends an event's reply, and throws its messages, signals and escalations in document order. It stops if one of them interrupts the token itself. */
export function throwResults(step: Step, token: LiveToken, node: EndEvent | IntermediateThrowEvent): void {
  const { reply, results } = node;
  if (reply !== null || results.length > 1) tryAhead(step, token, results);
  sendReply(step, token, node);
  for (const result of results) {
    if (isGone(token) || token.ending !== null) return;
    if (result.kind === 'message') {
      sendMessage(step, token, result.send);
    } else if (result.kind === 'signal') {
      throwSignal(step, token, result);
    } else if (result.kind === 'escalation') {
      throwEscalation(step, token, computedCode(step, token, result) ?? { code: result.escalationCode });
    }
  }
}

/** Evaluates the code of an error or escalation. Returns null if the code is a constant. @throws ElementFailure */
export function computedCode(
  step: Step,
  token: LiveToken,
  { computedCode: expression }: CodeOptions,
): Pick<BpmnError, 'code' | 'codeHiddenBy'> | null {
  if (expression === undefined) return null;
  const code = evaluateName(step, token, expression, 'code');
  const cause = causeOf(token, expression);
  return cause === null ? { code } : { code, codeHiddenBy: cause };
}
