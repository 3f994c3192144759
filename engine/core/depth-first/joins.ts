/**
 * The joins of a depth-first process count tokens, over whichever flows they came, and consume all of them.
 * Source: Camunda 7, ParallelGatewayActivityBehavior and InclusiveGatewayActivityBehavior.
 */
import { upstreamOf } from '../../../definitions/model/paths.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

/** An inclusive join does not wait for a token that could only come over a boundary event. */
export function isJoinComplete(scope: LiveScope, joinId: string): boolean {
  const { kind, incoming } = scope.graph.node(joinId);
  const arrived = new Set(tokensAt(scope, joinId));
  if (arrived.size >= incoming.length) return true;
  if (kind !== 'inclusiveGateway') return false;
  const upstream = upstreamOf(scope.graph.process, joinId);
  return [...scope.tokens].every((token) => arrived.has(token) || !upstream.has(token.elementId));
}

/** Nested joins in a cycle can wait for each other. Camunda 7 stays there for ever; here BPMN's rule then decides. */
export function waitsOnlyForJoins({ graph, tokens }: LiveScope, joinId: string): boolean {
  const upstream = upstreamOf(graph.process, joinId);
  return [...tokens].every(({ state, elementId }) => state === 'joining' || !upstream.has(elementId));
}

/** Fires a depth-first join if the token that has just arrived completes it, and consumes all other tokens that wait there. */
export function joinByCount(step: Step, token: LiveToken): 'done' | 'joins' {
  const { scope, elementId } = token;
  if (!isJoinComplete(scope, elementId)) return 'joins';
  for (const other of tokensAt(scope, elementId)) if (other !== token) step.removeToken(other, token);
  scope.joining?.delete(elementId);
  return 'done';
}

function tokensAt({ joining }: LiveScope, joinId: string): readonly LiveToken[] {
  return [...(joining?.get(joinId)?.values() ?? [])].flat();
}
