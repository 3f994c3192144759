/** Interrupts running activities, and continues at the boundary event or event sub-process that was triggered. */
import type { BoundaryEvent } from '../../../definitions/model/model.ts';
import { dropPending } from '../compensation/dropped-undo.ts';
import { keepCallWithoutUndo } from '../compensation/interrupted-calls.ts';
import { noteInterruptedUndo } from '../compensation/interrupted-undo.ts';
import { dropInterruptedWork } from '../compensation/interrupted-work.ts';
import { keepUnfinished } from '../compensation/nested-compensation.ts';
import { applyPostponed } from '../depth-first/postponed.ts';
import { unwind } from '../depth-first/unwinding.ts';
import { hasStableKeys, nextPlace } from '../keys/places.ts';
import type { EventHandler } from '../state/graph.ts';
import { isRun, keepsReturnedFlow, type LiveScope, type LiveToken } from '../state/live-state.ts';
import { collectsOutput } from '../state/loop-facts.ts';
import { requestsWithin } from '../state/open-requests.ts';
import type { Step } from '../state/step.ts';
import { interruptRequests } from './replies.ts';
import { sendCancelingJobs } from './task-listener-jobs.ts';

/**
 * Lets a boundary event that has been triggered continue. An interrupting one ends the activity and takes
 * its token over; a non-interrupting one gets a token of its own, and the activity goes on.
 * BPMN 2.0.2 §13.5.3, handling events attached to an activity.
 * @returns the token at the boundary event
 */
export function triggerBoundaryEvent(step: Step, token: LiveToken, boundary: BoundaryEvent): LiveToken {
  if (!boundary.isInterrupting || unwind(step, token.scope, [token])) {
    step.historyIn(token.scope, 'entered', boundary.id);
    const handler = step.newToken(token.scope, boundary.id, 'completing', null);
    if (step.tracksRequests) handler.requests = requestsWithin(token);
    handler.caught = token.caught;
    handler.path = token.path;
    if (!boundary.isInterrupting && hasStableKeys(token.scope)) handler.path = nextPlace(handler, 'path');
    return handler;
  }
  interruptActivity(step, token);
  step.historyIn(token.scope, 'entered', boundary.id);
  step.moveToken(token, boundary.id, null, 'completing');
  return token;
}

/**
 * Runs an event sub-process of the scope whose start event has occurred. An interrupting one ends all else
 * in the scope, and the other event sub-processes wait no longer. BPMN 2.0.2 §10.5.5, §13.5.4.
 * @returns the token at the start event
 */
export function triggerEventSubProcess(
  step: Step,
  scope: LiveScope,
  { subProcess, start }: EventHandler,
): LiveToken {
  const requests = step.tracksRequests ? requestsWithin(scope) : null;
  if (start.isInterrupting) {
    const tokens = tokensOfFlow(scope);
    for (const token of tokens) keepUnfinished(step, token);
    if (!unwind(step, scope, tokens)) removeTokensOf(step, scope, tokens);
    step.withdrawWaits(scope);
  }
  const handler = step.newToken(openEventSubProcess(step, scope, subProcess), start.id, 'entering', null);
  handler.requests = requests;
  return handler;
}

/** Opens the scope of an event sub-process and returns it. The caller adds the first token. */
export function openEventSubProcess(
  step: Step,
  scope: LiveScope,
  subProcess: EventHandler['subProcess'],
): LiveScope {
  step.historyIn(scope, 'entered', subProcess.id);
  const owner = step.newWaitingToken(scope, subProcess.id);
  const declared = scope.graph.scopeFacts(subProcess.id).declared;
  return step.newScope(owner, Object.fromEntries(declared.map((name) => [name, null])));
}

/** Interrupts the token's activity: withdraws its waits and calls, and removes its inner scopes. The token itself stays. */
export function interruptActivity(step: Step, token: LiveToken): void {
  const index = isRun(token) ? token.scope.index : undefined;
  step.historyAt(token, 'interrupted', index === undefined ? undefined : { loopCounter: index + 1 });
  keepUnfinished(step, token);
  sendCancelingJobs(step, token);
  removeInside(step, token);
  step.withdrawWaits(token);
}

/** Removes the inner scopes, the inner tokens and the loop state of the token's activity. @throws NeedsParts */
export function removeInside(step: Step, token: LiveToken): void {
  applyPostponed(step, token);
  noteInterruptedUndo(step, token);
  dropInterruptedWork(step, token);
  keepCallWithoutUndo(step, token);
  if (token.loop?.isParted === true) {
    for (const { id } of step.partsOf(token, collectsOutput(token))) step.parts.delete(id);
  }
  for (const scope of token.childScopes ?? []) {
    if (step.tracksRequests) interruptRequests(step, scope);
    removeTokensOf(step, scope);
    step.removeScope(scope);
  }
  token.loop = null;
  token.compensating = null;
  dropPending(step, token);
}

/** Lists the tokens of a scope that its ends and events interrupt. That leaves out those which undo a late success. */
export function tokensOfFlow({ tokens }: LiveScope): readonly LiveToken[] {
  return [...tokens].filter(({ compensating }) => compensating?.isBesideFlow !== true);
}

/** Removes tokens of a scope, by default all, together with the scopes nested in their activities. */
export function removeTokensOf(
  step: Step,
  scope: LiveScope,
  tokens: Iterable<LiveToken> = scope.tokens,
): void {
  for (const token of tokens) {
    if (!isRun(token) && !keepsReturnedFlow(token)) step.historyAt(token, 'interrupted');
    sendCancelingJobs(step, token);
    removeInside(step, token);
    step.removeToken(token);
  }
  scope.joining = null;
  scope.complexGateways = null;
}
