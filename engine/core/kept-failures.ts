/**
 * Keeps the failure of a request that was given up while its instance had failed elsewhere, so that the call's handler gets it
 * after the repair. A task does the same with a held timer, because its row stays. A request's row is deleted by this turn.
 */
import { keepEndedAttempt } from './compensation/interrupted-calls.ts';
import { attempt } from './execute.ts';
import { errorMarks } from './secrets/errors.ts';
import { failAttempt, hasNextAttempt } from './semantics/call-attempts.ts';
import { failTerminalRequest } from './semantics/call.ts';
import type { LiveToken } from './state/live-state.ts';
import type { CallError, KeptRequest, WaitOf } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { Stimulus } from './state/stimulus.ts';

const uncaughtAs = 'SUTRA.CALL.FAILED';

/**
 * @param handledCode the code under which a handler takes the failure, or null if the call's `q:retry` does
 * @throws NeedsRequests
 */
export function keepCallFailure(
  step: Step,
  token: LiveToken,
  wait: WaitOf<'call'>,
  failure: Extract<Stimulus, { readonly kind: 'callFailed' }>,
  handledCode: string | null,
): void {
  const { code, message } = failure;
  const node = token.scope.graph.node(wait.elementId);
  if (handledCode === null && 'retry' in node && hasNextAttempt(token, node, wait, code)) {
    // This only sets the timer of the next attempt, which is held until the repair.
    failAttempt(step, token, node, {
      code,
      message,
      uncaughtAs,
      settled: failure,
      ...errorMarks(step, token.scope, wait, code),
    });
    return;
  }
  // Only the row knows whether an attempt may have had its effect, so compensation must learn that now.
  keepEndedAttempt(step, token, failure);
  const error = { code: handledCode ?? code, message, variables: {} };
  const request = { code, isHandled: handledCode !== null };
  step.historyOf(token.scope, 'outcomeKept', wait.elementId);
  step.replaceWait({ ...wait, kept: { sequence: step.allocate(), kind: 'error', error, request } });
}

export function takeKeptFailure(
  step: Step,
  token: LiveToken,
  wait: WaitOf<'call'>,
  error: CallError,
  request: KeptRequest,
): void {
  const node = token.scope.graph.node(token.elementId);
  const failure = {
    code: request.code,
    message: error.message ?? '',
    ...errorMarks(step, token.scope, wait, request.code),
  };
  attempt(step, token, () => {
    if (!request.isHandled && 'retry' in node)
      failAttempt(step, token, node, { ...failure, uncaughtAs, settled: {} });
    else failTerminalRequest(step, token, error.code, failure);
  });
}
