/** A call is guarded if it matters whether its work was done, so that the flow must not go on as if an unsettled one had failed. */
import { hasOnlyOneStep } from '../../../definitions/model/calls/undoable-calls.ts';
import { effectOf, type ChannelEffect } from '../../../definitions/notations/channels/channel-effect.ts';
import { transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { callersUpToHandler } from '../compensation/called-flows.ts';
import { channelsAt } from '../semantics/send.ts';
import { NeedsRequests } from '../state/incomplete.ts';
import { NOT_BEGUN, OUTCOME_UNKNOWN, type RequestState } from '../state/interrupted-call.ts';
import { isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

type Request = Pick<WaitOf<'call'>, 'requestChannel' | 'onlyReads'>;

/**
 * Tells what guards a call: its undo steps, or else its channel. Returns null if nothing does.
 *
 * If a block's undo steps cover other steps too, they cannot follow the failure of its last call. They only tell that its work
 * matters, as an `effect` would.
 */
export function guardOf(step: Step, token: LiveToken, request: Request): 'undo-steps' | 'channel' | null {
  if (hasOwnUndoSteps(token)) return 'undo-steps';
  const { graph } = token.scope;
  const channel = channelsAt(step, token.scope)?.definitionOf?.(request.requestChannel);
  const effect = request.onlyReads === true && channel?.effect === undefined ? 'harmless' : effectOf(channel);
  if (effect === 'harmless') return null;
  if (callersUpToHandler(token) !== null) return 'channel';
  if (effect !== 'guarded') return null;
  // Another engine's workers and connectors keep that engine's rules.
  const isForeign = transportKindOf(channel)?.hasWorkers === true || channel?.connector?.isOfModel === true;
  return isForeign && graph.rules.isOfOtherEngine ? null : 'channel';
}

/** Whether the call at the token has undo steps that cover no other step. */
export function hasOwnUndoSteps(token: LiveToken): boolean {
  return callersUpToHandler(token) !== null && isUndoneAlone(token);
}

function isUndoneAlone(token: LiveToken): boolean {
  const { scope, elementId } = token;
  if (scope.graph.facts(elementId).compensationHandlerId !== null) return true;
  if (scope.owner === null) return false;
  const { process } = scope.graph;
  const holder = scope.called === undefined ? scope.graph.node(scope.elementId) : process;
  return (isRun(token) || hasOnlyOneStep(process, holder)) && isUndoneAlone(scope.owner);
}

export function effectAt(step: Step, scope: LiveScope, channel: string): ChannelEffect {
  return effectOf(channelsAt(step, scope)?.definitionOf?.(channel));
}

export function callAt({ waits }: LiveToken): WaitOf<'call'> | undefined {
  return waits.find((wait) => wait.kind === 'call');
}

export function isTimeout(wait: Wait): boolean {
  return wait.kind === 'timer' && wait.purpose === 'call-timeout';
}

/**
 * Returns the state of a call's request, or null if it has been delivered to a service that responds later.
 * @throws NeedsRequests
 */
export function requestOf({ context }: Step, idempotencyKey: string): RequestState | null {
  const request = context.requestOf === undefined ? NOT_BEGUN : context.requestOf(idempotencyKey);
  if (request === undefined) throw new NeedsRequests();
  return request;
}

/** Returns the guarded call at which the token waits, if its work is under way, may have been done, or has an unread result. */
export function unsettledCallAt(step: Step, token: LiveToken): WaitOf<'call'> | undefined {
  const wait = callAt(token);
  // A call that was made in this turn has not been sent.
  if (wait === undefined || wait.id >= step.before.nextSequence) return undefined;
  if (guardOf(step, token, wait) === null || step.interruptedCalls?.get(wait.id) !== undefined)
    return undefined;
  const { kept } = wait;
  if (kept !== undefined)
    return kept.kind === 'result' || kept.error.code === OUTCOME_UNKNOWN ? wait : undefined;
  const request = requestOf(step, wait.idempotencyKey);
  return request === null || request.busyUntilMs !== null || request.isInDoubt ? wait : undefined;
}
