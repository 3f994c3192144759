/**
 * The barrier: nothing in a failed or paused instance moves on, and no finished work is lost meanwhile. Only a deadline around the
 * failed token gets past it (meet-deadline.ts), unless the instance is paused (pause.ts).
 *
 * - A terminal task with `on-terminal: suspend` fails its instance. Its token keeps waiting, so the task keeps its id and
 *   its idempotency key.
 * - A failed instance keeps the outcome of a task or of an HTTP request in the call's wait. All kept outcomes are applied by the
 *   turn that removes the last failure, before any timer that became due meanwhile.
 * - A paused instance keeps every answer to a call, however it comes, until it is resumed.
 * - Resuming one call leaves every other failure as it is.
 * - A blocked instance is failed permanently. It can only be abandoned.
 */
import {
  admissionOf,
  callGone,
  endedRefusal,
  haltedRefusal,
  isEnded,
  refusal,
  run,
  tokenOf,
  type StimulusOf,
} from './apply-stimulus.ts';
import { suspend, SUSPENDED, suspension } from './calls/awaited-outcomes.ts';
import { callTarget } from './calls/call-target.ts';
import { guardOf, requestOf } from './calls/guarded-calls.ts';
import { findCall, findWait } from './data/correlation.ts';
import { endFailedAttempt } from './semantics/call-attempts.ts';
import { startCall } from './semantics/call.ts';
import { newIdempotencyKey } from './semantics/send.ts';
import { setFailureVariables } from './set-variables.ts';
import type { CoreCode } from './state/codes.ts';
import type { AdvanceResult } from './state/effect.ts';
import { isSuspended, type LiveToken } from './state/live-state.ts';
import type { KeptOutcome, Snapshot, Wait, WaitOf } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { Stimulus } from './state/stimulus.ts';

export const BLOCKED = 'SUTRA.CORE.BLOCKED' satisfies CoreCode;

/** A blocked instance refuses these stimuli as any failed instance does, so a timer, signal or buffered message is not dropped. */
const HELD_KINDS: ReadonlySet<Stimulus['kind']> = new Set(['message', 'timer', 'signal', 'callFailed']);

/** Refuses or keeps a stimulus for a halted instance. Returns null if the stimulus is to be applied as usual. */
export function meetBarrier(step: Step, stimulus: Stimulus): AdvanceResult | null {
  const { instanceId, failure } = step.before;
  if (failure?.code === BLOCKED) {
    // No repair follows, so an outcome that waited for one would have its request sent again and again.
    const isHeld = HELD_KINDS.has(stimulus.kind) && !('isKept' in stimulus);
    if ((stimulus.kind === 'cancel' && stimulus.compensates !== true) || isHeld) return null;
    const command = `sutra instance cancel ${instanceId} --abandon`;
    return refusal(BLOCKED, `instance ${instanceId} is blocked, so it can only be abandoned: ${command}`);
  }
  if (stimulus.kind !== 'message' && stimulus.kind !== 'callError') return null;
  if (stimulus.heedsSuspension === true && step.pause?.isSuspension === true)
    return haltedRefusal(step.before);
  const wait = callToKeep(step, stimulus);
  if (wait === undefined) return null;
  const admission = stimulus.kind === 'message' ? admissionOf(step, wait, stimulus.message) : null;
  if (admission?.kind === 'refused') return admission;
  if (wait.isSuspended !== true) step.historyOf(step.scopeOf(wait), 'outcomeKept', wait.elementId);
  const { idempotencyKey, elementId } = wait;
  // An answer that an alias has matched leaves its request open.
  if (stimulus.key !== idempotencyKey)
    step.effects.push({ kind: 'callWithdrawn', idempotencyKey, elementId });
  const { incident, ...answered } = wait;
  // The outcome is known from now on, although the flow takes it only after the repair.
  if (incident !== undefined) step.closeIncident(wait, tokenOf(step, wait));
  return release(step, { ...answered, kept: keptOutcome(stimulus, step.allocate()) });
}

/** Finds the call whose outcome the instance must keep. @throws NeedsParts */
function callToKeep(step: Step, stimulus: StimulusOf<'message' | 'callError'>): WaitOf<'call'> | undefined {
  if (stimulus.isKept === true) return stimulus.key === null ? undefined : findCall(step, stimulus.key);
  if (step.pause === undefined || step.before.failure?.code === BLOCKED) return undefined;
  if (stimulus.kind === 'message' && stimulus.processes !== undefined) return undefined;
  const wait = stimulus.kind === 'message' ? findWait(step, stimulus) : findCall(step, stimulus.key);
  return wait?.kind === 'call' && wait.kept === undefined ? wait : undefined;
}

function keptOutcome(stimulus: StimulusOf<'message' | 'callError'>, sequence: number): KeptOutcome {
  if (stimulus.kind === 'message') return { sequence, kind: 'result', message: stimulus.message };
  const { code, message, variables } = stimulus;
  return { sequence, kind: 'error', error: { code, message, variables } };
}

export function suspendCall(step: Step, { key, variables }: StimulusOf<'callSuspended'>): AdvanceResult {
  const wait = findCall(step, key);
  if (wait === undefined) return callGone(step);
  if (variables !== undefined) setFailureVariables(step, tokenOf(step, wait), variables);
  // Setting the variables replaces the wait.
  suspend(step, findCall(step, key) ?? wait);
  return step.finish();
}

export function resumeCall(step: Step, { key, channel }: StimulusOf<'callResumed'>): AdvanceResult {
  const wait = findCall(step, key);
  if (wait === undefined) return callGone(step);
  return release(step, channel === undefined ? wait : { ...wait, requestChannel: channel });
}

/** Makes the call again from the current variables. @throws ElementFailure if they give no valid request, so that the old one stays */
export function renewCall(step: Step, { key, isDelivery }: StimulusOf<'callRenewed'>): AdvanceResult {
  const wait = findCall(step, key);
  if (wait === undefined) return callGone(step);
  if (step.before.status === 'failed' && wait.isSuspended !== true) return haltedRefusal(step.before);
  const token = tokenOf(step, wait);
  const node = token.scope.graph.node(token.elementId);
  const target = node.kind === 'serviceTask' && node.job === undefined ? callTarget(node) : null;
  if (node.kind !== 'serviceTask' || target === null)
    return refusal('SUTRA.CORE.CALL_NOT_RENEWABLE', `${node.id} is another engine's task or listener`);
  const refused = isDelivery === true ? deliveryRefusal(step, wait) : taskRefusal(step, token, wait);
  if (refused !== null) return refused;
  endFailedAttempt(step, token, isDelivery === true ? undefined : {});
  // This continues a call that was allowed to start, so no interrupted call holds it.
  startCall(step, token, node, target, { attempt: 1, key: newIdempotencyKey(step, token, 'call') });
  if (wait.isSuspended === true) return resume(step, wait);
  return step.pause === undefined ? run(step) : step.finish();
}

/** The new request has a new key, so the service could not tell it from a second one. @throws NeedsRequests */
function deliveryRefusal(step: Step, { idempotencyKey, elementId }: WaitOf<'call'>): AdvanceResult | null {
  const standing = requestOf(step, idempotencyKey)?.delivery ?? null;
  if (standing === null) return callGone(step);
  if (standing === 'not-done') return null;
  const risk = 'so a request with a new key could do the work twice';
  return standing === 'in-flight'
    ? refusal('SUTRA.CORE.REQUEST_IN_FLIGHT', `the request of ${elementId} is in flight, ${risk}`, true)
    : refusal(
        'SUTRA.CORE.REQUEST_IN_DOUBT',
        `an attempt of ${elementId} may have had its effect, ${risk}; look it up at the service, then run sutra delivery resolve, or else repeat the step with sutra instance move --abandon`,
      );
}

/** @throws NeedsRequests */
function taskRefusal(step: Step, token: LiveToken, wait: WaitOf<'call'>): AdvanceResult | null {
  if (guardOf(step, token, wait) === null || requestOf(step, wait.idempotencyKey)?.isInDoubt !== true)
    return null;
  const text = `an attempt of ${wait.elementId} may have had its effect, so a task with a new key could do the work twice; look it up at its target, then run sutra task resolve, or else repeat the step with sutra instance move --abandon`;
  return refusal('SUTRA.CORE.REQUEST_IN_DOUBT', text);
}

/** A retry may have overtaken an operator's resolution, and its request could then contradict that outcome. @throws NeedsRequests */
export function resolutionRefusal(step: Step, stimulus: Stimulus): AdvanceResult | null {
  const key = 'isResolution' in stimulus ? stimulus.key : null;
  if (key === null || findCall(step, key) === undefined) return null;
  if (requestOf(step, key)?.isTerminal === true) return null;
  return refusal(
    'SUTRA.CORE.REQUEST_IN_FLIGHT',
    'the delivery has just been retried, so it cannot be resolved',
    true,
  );
}

function release(step: Step, { isSuspended: wasSuspended, ...wait }: WaitOf<'call'>): AdvanceResult {
  step.replaceWait(wait);
  return wasSuspended === true ? resume(step, wait) : step.finish();
}

/** Follows the end of a call's suspension. The instance continues if it has no other failure and is not paused. */
function resume(step: Step, { elementId }: Wait): AdvanceResult {
  step.requireParts();
  step.history('resumed', elementId);
  // `keepOtherFailures` adds the remaining suspensions back to the list, after the failed tokens.
  const others = step.failures.filter(({ code }) => code !== SUSPENDED);
  step.failures.splice(0, step.failures.length, ...others);
  if (keepOtherFailures(step) || others.length > 0 || step.pause !== undefined) return step.finish();
  step.isRepairing = true;
  return run(step, true);
}

export function blockInstance(step: Step, { reason, actor }: StimulusOf<'block'>): AdvanceResult {
  if (isEnded(step.before)) return endedRefusal(step.before);
  step.history('blocked', null, { reason, actor });
  step.effects.push({ kind: 'blocked', reason, actor });
  step.failures.unshift({
    code: BLOCKED,
    message: `an administrator has blocked the instance: ${reason}`,
    elementId: step.before.processId,
    tokenId: null,
    atMs: step.context.nowMs,
  });
  return step.finish();
}

/**
 * Adds a failure for each token that is still failed or suspended, because a snapshot stores only the first failure.
 * @returns whether there is such a token
 */
export function keepOtherFailures(step: Step): boolean {
  const known = new Set(step.failures.map(({ tokenId }) => tokenId));
  const failed = [...step.tokens.values()].filter(({ state }) => state === 'failed');
  for (const { id, elementId } of failed) {
    if (known.has(id)) continue;
    const message = `${elementId} has failed too, before the first failure was moved away`;
    const code = 'SUTRA.CORE.STILL_FAILED' satisfies CoreCode;
    step.failures.push({ code, message, elementId, tokenId: id, atMs: step.context.nowMs });
  }
  const suspended = [...step.waits.values()].filter(isSuspended);
  for (const wait of suspended) if (!known.has(wait.tokenId)) step.failures.push(suspension(step, wait));
  return failed.length + suspended.length > 0;
}

export function hasKeptOutcomes({ waits, parts = [] }: Snapshot): boolean {
  const isKept = (wait: Wait): boolean => wait.kind === 'call' && wait.kept !== undefined;
  return waits.some(isKept) || parts.some((part) => part.waits.some(isKept));
}
