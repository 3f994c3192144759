/** Finds the steps of a compensation handler as an operator knows them. */
import { isActivity, type FlowNode } from '../../../definitions/model/model.ts';
import type { EventHandler, Graph } from '../state/graph.ts';
import { isUndoScope } from '../state/interrupted-call-book.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';

/** A message names so many different steps, and counts the rest. It is a guess at what a person reads. */
const MAX_NAMED_STEPS = 50;

export function stepListText(ids: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
  const names = [...counts].map(([id, count]) => (count === 1 ? id : `${id} (${count} times)`));
  const restCount = names.length - MAX_NAMED_STEPS;
  return names.slice(0, MAX_NAMED_STEPS).join(', ') + (restCount > 0 ? ` and ${restCount} more` : '');
}

/** Lists the ids of the steps in an element, or its own id if it is a step. Gateways and plain starts and ends are none. */
export function undoStepIds(graph: Graph, elementId: string): readonly string[] {
  const node = graph.process.nodes.get(elementId);
  if (node?.kind === 'subProcess') return node.children.flatMap((id) => undoStepIds(graph, id));
  return node === undefined || isStep(node) ? [elementId] : [];
}

function isStep(node: FlowNode): boolean {
  if (node.kind === 'endEvent') return node.results.some(({ kind }) => kind === 'message');
  return isActivity(node) || node.kind === 'intermediateThrowEvent' || node.kind === 'intermediateCatchEvent';
}

/** Whether the element changes something outside its instance. A listener's task is part of another element. */
export function hasEffect({ marks }: Graph, node: FlowNode): boolean {
  if ('results' in node && node.kind !== 'callActivity')
    return node.results.some(({ kind }) => kind === 'message' || kind === 'signal');
  if (!isActivity(node) || marks.listeners.has(node.id)) return false;
  if (node.data.outputs.some(({ to }) => to.kind === 'store')) return true;
  if ('implementation' in node) return ['channel', 'registered'].includes(node.implementation.kind);
  return node.kind === 'sendTask' || node.kind === 'userTask';
}

/** Returns the id of the activity or event sub-process that undoes the element, or null. */
export function handlerOf(graph: Graph, id: string): string | null {
  if (!graph.process.nodes.has(id)) return null;
  return graph.facts(id).compensationHandlerId ?? innerHandlerOf(graph, id);
}

/** Returns the id of the event sub-process with which a sub-process undoes itself, or null. */
export function innerHandlerOf(graph: Graph, id: string): string | null {
  return compensationHandlerIn(graph.scopeFacts(id).handlers)?.subProcess.id ?? null;
}

/** Lists the steps that the token could still reach in its own scope. */
export function stepIdsAfter({ scope: { graph }, elementId }: LiveToken): readonly string[] {
  const reachedIds = new Set([elementId]);
  for (const id of reachedIds) for (const { targetId } of graph.facts(id).outgoing) reachedIds.add(targetId);
  return [...reachedIds].slice(1).flatMap((id) => undoStepIds(graph, id));
}

/** Lists the tokens of a scope, and those inside their activities. */
export function tokensWithin({ tokens }: LiveScope): readonly LiveToken[] {
  return [...tokens].flatMap((token) => [token, ...[...(token.childScopes ?? [])].flatMap(tokensWithin)]);
}

/** Returns the innermost scope around the token in which something is being undone, or null. */
export function undoScopeOf({ scope }: LiveToken): LiveScope | null {
  if (isUndoScope(scope)) return scope;
  return scope.owner && undoScopeOf(scope.owner);
}

/** Finds the event sub-process with a compensation start event among a scope's handlers. */
export function compensationHandlerIn(handlers: readonly EventHandler[]): EventHandler | undefined {
  return handlers.find(({ start }) => start.triggers.some(({ kind }) => kind === 'compensation'));
}
