/** Finds a place for an execution listener of Camunda 7 when no task can stand directly beside its element. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import type { DialectContext } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';

export type Side = 'before' | 'after';

/** A listener's task stands before or after its element, or on each of the element's incoming or outgoing flows. */
export type ListenerPlace = Side | 'incoming' | 'outgoing';

/**
 * Whether task listeners, and execution listeners in these places, run. A package that gives code to workers and may leave out
 * listeners has workers for them only if it names a `code-channel`.
 */
export function runsAllListeners(context: DialectContext): boolean {
  const { listeners, unboundTasks, codeChannel } = context;
  const hasNoWorker = listeners !== 'refuse' && unboundTasks === 'external-task' && codeChannel === null;
  return context.isCamunda7 && !hasNoWorker;
}

/** Whether listeners run at the end of a scope, and among the mappings of a compensated activity. */
export function runsScopeListeners(context: DialectContext): boolean {
  return context.isCamunda7Proper && runsAllListeners(context);
}

export function flowsAt(
  scope: ElementDraft,
  node: XmlElement,
  end: 'sourceRef' | 'targetRef',
): readonly XmlElement[] {
  return scope.bpmn('sequenceFlow').filter((flow) => attributeOf(flow, end) === attributeOf(node, 'id'));
}

export function isJoin(scope: ElementDraft, node: XmlElement): boolean {
  return (
    /^(?:parallel|inclusive)Gateway$/.test(node.localName) && flowsAt(scope, node, 'targetRef').length > 1
  );
}

export function leavesEventGateway(scope: ElementDraft, flow: XmlElement): boolean {
  const sourceId = attributeOf(flow, 'sourceRef');
  return scope.bpmn('eventBasedGateway').some((gateway) => attributeOf(gateway, 'id') === sourceId);
}

/** Returns null if the listener has no other place to run. */
export function otherPlaceOf(scope: ElementDraft, node: XmlElement, event: string): ListenerPlace | null {
  const [incoming, outgoing] = [flowsAt(scope, node, 'targetRef'), flowsAt(scope, node, 'sourceRef')];
  const has = (kind: string): boolean => bpmnChildren(node, `${kind}EventDefinition`).length > 0;
  const haveIds = (flows: readonly XmlElement[]): boolean =>
    flows.length > 0 && flows.every((flow) => attributeOf(flow, 'id') !== null);
  const isCatch = node.localName === 'intermediateCatchEvent';
  if (isCatch && has('link')) return /^(?:start|end)$/.test(event) ? 'after' : null;
  if (event === 'start') {
    // A join runs its start listeners for each token that arrives.
    if (isJoin(scope, node)) return haveIds(incoming) ? 'incoming' : null;
    // An event after an event-based gateway runs its start listeners only once it has occurred.
    return isCatch && incoming.some((flow) => leavesEventGateway(scope, flow)) ? 'after' : null;
  }
  if (event !== 'end') return null;
  // A gateway ends after it has chosen its flows.
  if (node.localName === 'exclusiveGateway') return haveIds(outgoing) ? 'outgoing' : null;
  if (/^(?:parallel|inclusive)Gateway$/.test(node.localName))
    return outgoing.some((flow) => bpmnChildren(flow, 'conditionExpression').length > 0) ? null : 'after';
  return node.localName === 'endEvent' && incoming.length > 0 && (has('terminate') || has('error'))
    ? 'before'
    : null;
}
