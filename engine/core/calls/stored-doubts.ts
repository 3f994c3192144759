/**
 * Reads the doubts that releases up to 0.8.0 have stored, and makes each an interrupted call with an incident.
 *
 * D1 Every turn begins here, and stores the new form. So a doubt is read once, and no other code knows the old form.
 * D2 An instance that gets no other turn is woken by a timer, which the upgrade sets (migrations/0108-stored-doubts.ts).
 */
import { newIdempotencyKey } from '../semantics/send.ts';
import { heldScopeOf, InterruptedCallBook } from '../state/interrupted-call-book.ts';
import {
  isUnsettled,
  isWaitedFor,
  OUTCOME_UNKNOWN,
  type InterruptedCall,
} from '../state/interrupted-call.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { CallInDoubt, Failure, Snapshot } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { channelOf } from './call-target.ts';
import { guardOf } from './guarded-calls.ts';
import { scopesAround } from './holds.ts';

/** The timer of D2 has this id, which is that of the root scope, and so of no wait. */
export const WAKE_UP_ID = 0;

/** Whether the instance may need a turn. The snapshot need not have its parts. */
export function mayHaveStoredDoubts({ callsInDoubt, interruptedCalls = [], failure }: Snapshot): boolean {
  const isHidden = (call: InterruptedCall): boolean =>
    call.heldScopeId === undefined && isUnsettled(call) && !isWaitedFor(call);
  return callsInDoubt !== undefined || interruptedCalls.some(isHidden) || isUnanswered(failure);
}

/** @throws NeedsParts */
export function readStoredDoubts(step: Step): void {
  const { callsInDoubt = [], failure } = step.before;
  readInterruptedCalls(step);
  // A call in doubt may still wait in any part.
  if (callsInDoubt.length > 0) step.requireParts();
  const ended = callsInDoubt.filter((call) => !isWaiting(step, call));
  for (const call of ended) readCallInDoubt(step, call);
  // Every turn that could repeat the call loads the part of its token.
  const token = isUnanswered(failure) ? step.tokens.get(failure?.tokenId ?? -1) : undefined;
  if (token !== undefined) readFailedCall(step, token, ended);
}

function isUnanswered(failure: Failure | null): boolean {
  return failure?.code === OUTCOME_UNKNOWN || failure?.code === 'SUTRA.CALL.TIMEOUT';
}

function readInterruptedCalls({ interruptedCalls: calls, scopes, root }: Step): void {
  for (const call of calls?.all ?? []) {
    if (call.heldScopeId !== undefined) continue;
    // A part has the id of its run's scope.
    const heldScopeId = call.partId ?? heldScopeOf(scopes.get(call.scopeId) ?? root).id;
    calls?.set({ ...call, heldScopeId, ...(call.state === 'unknown' && { state: 'incident' }) });
  }
}

/** A failed instance keeps the wait of a request that was given up, but no outcome will come for it. */
function isWaiting({ waits }: Step, { id }: CallInDoubt): boolean {
  const wait = waits.get(id ?? -1);
  return wait?.kind === 'call' && (wait.kept?.kind !== 'error' || wait.kept.request === undefined);
}

function readCallInDoubt(step: Step, { id, tokenId, elementId, channel, idempotencyKey }: CallInDoubt): void {
  const isNamed = id !== null && id !== 0;
  if (isNamed && step.interruptedCalls?.get(id) !== undefined) return;
  const token = step.tokens.get(tokenId);
  addCall(step, {
    ...(isNamed ? { id, idempotencyKey, storedDoubt: 'named' } : unnamedCall(step)),
    elementId,
    requestChannel: channel,
    // The instance's calls do not hold an undo step, so one that was held needs the hold on its handler.
    heldScopeId: (token && scopesAround(token).at(-1)?.id) ?? step.root.id,
  });
}

/** A token that has timed out at a guarded call has lost its key, so a retry could repeat the call's work. */
function readFailedCall(step: Step, token: LiveToken, ended: readonly CallInDoubt[]): void {
  const { id, state, phase, callKey, scope, elementId } = token;
  if (state !== 'failed' || phase !== 'entering' || callKey !== null) return;
  const requestChannel = channelOf(scope.graph.node(elementId));
  if (requestChannel === null || guardOf(step, token, { requestChannel }) !== 'channel') return;
  // The retry takes this key, after a person has let the call go. It also marks the token as read (D1).
  token.callKey = newIdempotencyKey(step, token, 'call');
  if (ended.some(({ tokenId }) => tokenId === id)) return;
  addCall(step, { ...unnamedCall(step), elementId, requestChannel, heldScopeId: heldScopeOf(scope).id });
}

type CallName = Pick<InterruptedCall, 'id' | 'idempotencyKey' | 'storedDoubt'>;

/** An incident is found by its call's key, so the call gets one that no other has. */
export function unnamedCall(step: Step): CallName {
  const id = step.allocate();
  return { id, idempotencyKey: `${step.before.instanceId}:unknown-${id}`, storedDoubt: 'unnamed' };
}

export function addCall(
  step: Step,
  call: CallName & Pick<InterruptedCall, 'elementId' | 'requestChannel' | 'heldScopeId'>,
): void {
  const { id: interruptedCallId, elementId, idempotencyKey, requestChannel: channel } = call;
  (step.interruptedCalls ??= new InterruptedCallBook(step.before)).set({
    ...call,
    state: 'incident',
    lacksUndo: true,
    scopeId: step.root.id,
    channel,
    aliases: [],
    variables: {},
    timer: null,
  });
  step.history('outcomeUnknown', elementId, { interruptedCallId, idempotencyKey });
}
