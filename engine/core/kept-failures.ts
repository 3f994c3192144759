/**
 * Keeps the failure of a request that was given up while its instance had failed elsewhere, so that the call's handler gets it
 * after the repair. A task does the same with a held timer, because its row stays. A request's row is deleted by this turn.
 */
import { keepFailedAttempt } from './compensation/interrupted-calls.ts';
import { attempt } from './execute.ts';
import { failAttempt, hasNextAttempt } from './semantics/call-attempts.ts';
import { failTerminalRequest, keepTerminalRequest, redactedMessages } from './semantics/call.ts';
import type { LiveToken } from './state/live-state.ts';
import type { CallError, KeptRequest, WaitOf } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { Stimulus } from './state/stimulus.ts';

const SETTLED = { uncaughtAs: 'SUTRA.CALL.FAILED', isSettled: true } as const;

/**
 * @param handledCode the code under which a handler takes the failure, or null if the call's `q:retry` does
 * @throws NeedsRequests
 */
export function keepCallFailure(
  step: Step,
  token: LiveToken,
  wait: WaitOf<'call'>,
  { code, message, shownMessage, doubt }: Extract<Stimulus, { readonly kind: 'callFailed' }>,
  handledCode: string | null,
): void {
  const node = token.scope.graph.node(wait.elementId);
  if (handledCode === null && 'retry' in node && hasNextAttempt(token, node, wait, code)) {
    // This only sets the timer of the next attempt, which is held until the repair.
    failAttempt(step, token, node, { code, message, shownMessage, doubt, ...SETTLED });
    return;
  }
  // Only the row knows whether an attempt may have had its effect, so compensation must learn that now.
  if (handledCode === null) keepFailedAttempt(step, token, doubt);
  else keepTerminalRequest(step, token);
  // The repair may replace a sensitive value that the message quotes.
  const redacted = handledCode === null ? null : redactedMessages(step, message, shownMessage);
  const error = {
    code: handledCode ?? code,
    message,
    variables: {},
    ...(shownMessage && { shownMessage }),
    ...redacted,
  };
  const request = { code, isHandled: handledCode !== null };
  step.historyOf(token.scope, 'outcomeKept', wait.elementId);
  step.replaceWait({ ...wait, kept: { sequence: step.allocate(), kind: 'error', error, request } });
}

export function takeKeptFailure(step: Step, token: LiveToken, error: CallError, request: KeptRequest): void {
  const node = token.scope.graph.node(token.elementId);
  const failure = { code: request.code, message: error.message ?? '', shownMessage: error.shownMessage };
  attempt(step, token, () => {
    if (!request.isHandled && 'retry' in node) failAttempt(step, token, node, { ...failure, ...SETTLED });
    else failTerminalRequest(step, token, error.code, failure);
  });
}
