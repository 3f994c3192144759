/**
 * Refuses a migration over an unsettled call, and names the command that settles it. A call that only waits keeps its request and
 * its key, so it migrates, and the new version says whether it is guarded.
 */
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { callAt, guardOf, isTimeout, requestOf, unsettledCallAt } from '../calls/guarded-calls.ts';
import { channelsAt } from '../semantics/send.ts';
import { isUnsettled, type InterruptedCall } from '../state/interrupted-call.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { MigrationReasons } from './reasons.ts';

/** @throws NeedsRequests */
export function checkUnsettledCalls(step: Step, reasons: MigrationReasons): void {
  const interrupted = step.interruptedCalls?.all.filter(isUnsettled) ?? [];
  for (const call of interrupted)
    reasons.add(call.elementId, null, `${call.elementId} was interrupted, and ${nextStepOf(step, call)}`);
  for (const token of step.tokens.values()) {
    const { id, elementId, waits } = token;
    const wait = callAt(token);
    const obstacle = wait === undefined ? null : obstacleAt(step, token, wait);
    if (obstacle !== null) reasons.add(elementId, id, `${elementId} ${obstacle}`);
    // Only in a failed instance does a hold outlast its calls.
    const isHeld = waits.some((each) => each.kind === 'hold' && each.blockEnd === undefined);
    if (interrupted.length === 0 && isHeld) {
      const message = `${elementId} is held until the instance is repaired; run sutra instance retry ${step.before.instanceId}, or move its tokens`;
      reasons.add(elementId, id, message);
    }
  }
}

function nextStepOf(step: Step, call: InterruptedCall): string {
  if (call.state === 'succeeded') return 'its undo steps must finish first';
  return call.state === 'awaited' ? 'its report must come first' : resolveFirst(step, call.id);
}

function resolveFirst({ before }: Step, callId: number): string {
  return `must be settled first, with sutra instance resolve ${before.instanceId} ${callId}`;
}

/** Says why the call's outcome must be known first, or returns null if the call only waits. */
function obstacleAt(step: Step, token: LiveToken, wait: WaitOf<'call'>): string | null {
  if (wait.kept !== undefined) return null;
  if (wait.incident === 'unanswered') return `has got no answer, and ${resolveFirst(step, wait.id)}`;
  if (wait.isOverdue === true) return 'has timed out, and the report of its running attempt must come first';
  const node = token.scope.graph.node(token.elementId);
  const hasTimedOut = 'timeoutMs' in node && node.timeoutMs !== null && !token.waits.some(isTimeout);
  if (!hasTimedOut || guardOf(step, token, wait) !== 'channel') return null;
  const request = requestOf(step, wait.idempotencyKey);
  if (request?.isTerminal !== true || !request.isInDoubt) return null;
  const noun = (request.delivery ?? null) === null ? 'task' : 'delivery';
  return `has ended with an unknown outcome, and must be settled first, with sutra ${noun} resolve or sutra ${noun} retry`;
}

/** Refuses to send a guarded request that may have arrived to another address, where its key may be unknown. @throws NeedsRequests */
export function checkRedirections(before: Step, after: Step, reasons: MigrationReasons): void {
  for (const old of before.tokens.values()) {
    const token = after.tokens.get(old.id);
    const wait = token && callAt(token);
    if (token === undefined || wait === undefined || wait.kept !== undefined) continue;
    const { requestChannel, idempotencyKey } = wait;
    const from = channelsAt(before, old.scope)?.outgoingOf?.(requestChannel);
    if (!isRedirected(from, channelsAt(after, token.scope)?.outgoingOf?.(requestChannel))) continue;
    if (guardOf(after, token, wait) === null || unsettledCallAt(before, old) === undefined) continue;
    if (requestOf(before, idempotencyKey) === null) continue;
    const message = `the pending request of ${old.elementId} may have had its effect, and would go to the new bind of channel ${requestChannel}, where its key may be unknown; let the call end, or look it up at the service and run sutra instance move --abandon`;
    reasons.add(old.elementId, old.id, message);
  }
}

/** With `effect: once`, no request in doubt is sent anywhere. A connector's request has its URL, unless `bind` has variables. */
function isRedirected(old: ChannelDefinition | undefined, now: ChannelDefinition | undefined): boolean {
  if (old === undefined || old.effect === 'once' || now?.effect === 'once') return false;
  return old.bind !== now?.bind && (!old.connector || old.variables !== undefined);
}
