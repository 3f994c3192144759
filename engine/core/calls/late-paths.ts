/**
 * Tells whether a token is on a path that a timer has begun, and so may react to a call that is only slow.
 * A call has no mark of a timer that fired before it began, or before a migration made it heed doubt.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import { upstreamOf } from '../../../definitions/model/paths.ts';
import { isWithin, type LiveToken } from '../state/live-state.ts';

const timersByNode = new WeakMap<FlowNode, readonly FlowNode[]>();

export function followsTimer(token: LiveToken): boolean {
  return withOwners(token).some((each) => timersBefore(each).length > 0);
}

/** Whether that timer is on an activity, or in a scope, in which the caller still waits. */
export function followsTimerAround(token: LiveToken, caller: LiveToken): boolean {
  const hosts = withOwners(caller);
  const watches = (timer: FlowNode, own: LiveToken): boolean => {
    const { scope } = own;
    if (timer.parentId !== scope.graph.node(own.elementId).parentId) return false;
    if (timer.kind === 'boundaryEvent')
      return hosts.some(
        (host) => host !== own && host.scope === scope && host.elementId === timer.attachedToId,
      );
    const around = timer.kind === 'startEvent' ? scope.parent : null;
    return around !== null && isWithin(caller.scope, around) && !isWithin(caller.scope, scope);
  };
  return withOwners(token).some((own) => timersBefore(own).some((timer) => watches(timer, own)));
}

/** Tokens at the same place follow the same timers. */
export function placeOf(token: LiveToken): string {
  return JSON.stringify(withOwners(token).map(({ elementId }) => elementId));
}

function withOwners(token: LiveToken): readonly LiveToken[] {
  return [token, ...(token.scope.owner === null ? [] : withOwners(token.scope.owner))];
}

/** Includes the timers inside the sub-processes that the token has passed. */
function timersBefore({ scope: { graph }, elementId }: LiveToken): readonly FlowNode[] {
  const { process } = graph;
  return getOrAdd(timersByNode, graph.node(elementId), () => {
    const upstream = upstreamOf(process, elementId, { passesBoundaries: true });
    const isPassed = (id: string): boolean => id !== elementId && upstream.has(id);
    return [...process.nodes.values()]
      .filter((node) => 'triggers' in node && node.triggers.some(({ kind }) => kind === 'timer'))
      .filter(({ id }) => upstream.has(id) || enclosingIdsOf(process, id).some(isPassed));
  });
}
