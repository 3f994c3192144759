/** Tells whether a token is on a path that a timer has begun, and so may react to a call that is only slow. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import { nodesOf, upstreamOf } from '../../../definitions/model/paths.ts';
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
    if (timer.kind === 'boundaryEvent')
      return hosts.some(
        (host) => host !== own && host.scope === scope && host.elementId === timer.attachedToId,
      );
    const around = timer.kind === 'startEvent' ? scope.parent : null;
    return around !== null && isWithin(caller.scope, around) && !isWithin(caller.scope, scope);
  };
  return withOwners(token).some((own) => timersBefore(own).some((timer) => watches(timer, own)));
}

function withOwners(token: LiveToken): readonly LiveToken[] {
  return [token, ...(token.scope.owner === null ? [] : withOwners(token.scope.owner))];
}

function timersBefore({ scope: { graph }, elementId }: LiveToken): readonly FlowNode[] {
  const { process } = graph;
  return getOrAdd(timersByNode, graph.node(elementId), () =>
    nodesOf(process, [...upstreamOf(process, elementId, { passesBoundaries: true })]).filter(
      (node) => 'triggers' in node && node.triggers.some(({ kind }) => kind === 'timer'),
    ),
  );
}
