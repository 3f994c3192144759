/**
 * One element of the author's model can be several tokens here: one that owns a frame for its inputs, one at a sub-process
 * that wraps its listeners, and one that does its work. These functions lead from one to the others.
 */
import { isActivity, type FlowNode } from '../../../definitions/model/model.ts';
import { isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import { hasFrames } from '../state/loop-facts.ts';
import type { Step } from '../state/step.ts';

export function isWrapper(scope: LiveScope): boolean {
  return scope.kind === undefined && scope.graph.marks.wrappedIds.has(scope.elementId);
}

/** Returns the element's outermost token, which has its boundary events and outgoing flows. In a loop it stops at the current run. */
export function outermost(token: LiveToken): LiveToken {
  const { scope } = token;
  const isInner = isRun(token) ? scope.index === undefined : isWrapper(scope);
  return isInner && scope.owner !== null ? outermost(scope.owner) : token;
}

/** Whether the token only surrounds the one that does the element's work. */
export function isShell(token: LiveToken, node: FlowNode): boolean {
  if (isActivity(node) && hasFrames(node) && !isRun(token)) return node.loop === null;
  return token.scope.graph.marks.wrappedIds.has(node.id);
}

/** The token that does the element's work. There is none before the work has begun, or after it has ended. */
export function workingToken(step: Step, token: LiveToken): LiveToken | undefined {
  if (!hasBegun(step, token) || token.scope.graph.marks.listeners.has(token.elementId)) return undefined;
  const node = token.scope.graph.node(token.elementId);
  if (node.kind === 'startEvent' || node.kind === 'endEvent') return undefined;
  if (!isShell(token, node)) return token;
  const [scope] = token.childScopes ?? [];
  const [inner] = scope?.tokens ?? [];
  return inner && workingToken(step, inner);
}

export function hasBegun(step: Step, token: LiveToken): boolean {
  if (token.state === 'failed') return token.phase !== 'entering';
  return step.arriving !== token && step.agenda?.itemOf(token.id)?.action !== 'entering';
}

/** Lists the ids of the tasks that run the end listeners of a process or event sub-process. No sequence flow leads to them. */
export function endListenersOfScope(scope: LiveScope): readonly string[] {
  const { graph, kind, parent } = scope;
  if (kind !== undefined && kind !== 'called') return [];
  const id = parent === null || kind === 'called' ? graph.process.id : scope.elementId;
  return (graph.marks.endListenerIds.get(id) ?? []).filter((each) => graph.node(each).parentId === id);
}
