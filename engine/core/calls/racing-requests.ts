/**
 * Stops a timer that does not interrupt from repeating a guarded call that still waits.
 *
 * A new package is refused for such a race (SUTRA.LINT.CALLS_RACE), but a stored one still runs.
 */
import { timerHostsOf } from '../../../definitions/model/calls/timer-paths.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import { tokensWithin } from '../compensation/undo-steps.ts';
import { newIdempotencyKey } from '../semantics/send.ts';
import { heldScopeOf } from '../state/interrupted-call-book.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { callAt, effectAt, guardOf } from './guarded-calls.ts';
import { channelsOf } from './holds.ts';
import { addCall, unnamedCall } from './stored-doubts.ts';

const MARK = 'CALLS_RACE';

/** Raises an incident, which holds the token, if the request of its node would race with such a call on its channel. */
export function doubtRacingRequest(step: Step, token: LiveToken, node: FlowNode): void {
  const [requestChannel = null] = channelsOf(node);
  if (requestChannel === null || token.callKey !== null || !isRacing(step, token, requestChannel)) return;
  // The key marks the token, so that it passes once a person has let the doubt go.
  token.callKey = newIdempotencyKey(step, token, 'call');
  const heldScopeId = heldScopeOf(token.scope).id;
  addCall(step, {
    ...unnamedCall(step),
    storedDoubt: 'race',
    elementId: node.id,
    requestChannel,
    heldScopeId,
  });
}

function isRacing(step: Step, token: LiveToken, channel: string): boolean {
  for (let path: LiveToken | null = token; path !== null; path = path.scope.owner) {
    const { scope, elementId } = path;
    const hostIds = timerHostsOf(scope.graph.process).get(elementId);
    if (hostIds === undefined) continue;
    if (effectAt(step, token.scope, channel) !== 'guarded' || isIntended(token)) return false;
    const hosts = [...scope.tokens].filter((each) => hostIds.has(each.elementId));
    if (hosts.some((host) => waitsOn(step, host, channel))) return true;
  }
  return false;
}

/** Whether a guarded call on the channel waits at the token, or inside its activity. */
function waitsOn(step: Step, host: LiveToken, channel: string): boolean {
  return [host, ...[...(host.childScopes ?? [])].flatMap(tokensWithin)].some((token) => {
    const call = callAt(token);
    return call?.requestChannel === channel && guardOf(step, token, call) !== null;
  });
}

function isIntended(token: LiveToken): boolean {
  for (let each: LiveToken | null = token; each !== null; each = each.scope.owner) {
    const { process } = each.scope.graph;
    if ([process, process.nodes.get(each.elementId)].some((marked) => marked?.intended?.includes(MARK)))
      return true;
  }
  return false;
}
