/**
 * Fires the joins that can become ready without a token arriving: inclusive gateways, the reset of complex gateways, and parallel
 * gateways after a migration.
 *
 * They are checked only when no token can move, because a moving token may still arrive.
 */
import { upstreamOf } from '../../../definitions/model/paths.ts';
import type { NodeFacts } from '../state/graph.ts';
import { isWithin, keepsReturnedFlow, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { endScope, isAdHoc } from './token-flow.ts';

/**
 * Lets one join that has become ready go on. A parallel or inclusive one consumes one token of each flow that has any,
 * and the oldest of them continues; a complex one is reset.
 * @returns false when none was ready
 */
export function fireJoin(step: Step, within?: LiveScope): boolean {
  for (const scope of step.changedScopes) {
    if (within !== undefined && !isWithin(scope, within)) continue;
    if (fireReadyJoin(step, scope) || resetComplexGateway(step, scope)) return true;
    step.changedScopes.delete(scope);
  }
  return false;
}

function fireReadyJoin(step: Step, scope: LiveScope): boolean {
  for (const joinId of scope.joining?.keys() ?? []) {
    if (!isReady(scope, joinId)) continue;
    const [first, ...others] = [...takeJoining(scope, joinId)].sort((left, right) => left.id - right.id);
    if (first === undefined) continue;
    for (const token of others) step.removeToken(token, first);
    step.enqueue(first, 'completing');
    return true;
  }
  return false;
}

/**
 * Whether a join can fire. A parallel join normally fires when its last token arrives (`parallel-gateway.ts`), so it is ready
 * here only after a migration to a model in which fewer flows lead to it.
 */
function isReady(scope: LiveScope, joinId: string): boolean {
  const { kind, incoming } = scope.graph.node(joinId);
  if (kind !== 'complexGateway' && scope.graph.rules.joinsCountTokens) {
    if (isJoinComplete(scope, joinId)) return true;
    if (!waitsOnlyForJoins(scope, joinId)) return false;
  }
  const arrived = scope.joining?.get(joinId);
  if (kind === 'parallelGateway') return arrived?.size === incoming.length;
  return kind === 'inclusiveGateway' && isSettled(scope, joinId, new Set(arrived?.keys()));
}

/**
 * Resets a complex gateway that has fired. It waits for the tokens of its other flows, by the rule of the inclusive gateway, and
 * consumes them without firing again. BPMN 2.0.2 §13.4.5, waitingForReset.
 */
function resetComplexGateway(step: Step, scope: LiveScope): boolean {
  for (const [gatewayId, taken] of scope.complexGateways ?? []) {
    const waiting = scope.joining?.get(gatewayId);
    const late = [...(waiting?.keys() ?? [])].filter((flowId) => !taken.has(flowId));
    if (!isSettled(scope, gatewayId, new Set([...taken, ...late]))) continue;
    scope.complexGateways?.delete(gatewayId);
    for (const token of takeJoining(scope, gatewayId, (flowId) => !taken.has(flowId)))
      step.removeToken(token);
    // A further token on a flow that was taken belongs to the next round.
    for (const tokens of scope.joining?.get(gatewayId)?.values() ?? []) {
      for (const token of tokens) step.enqueue(token, 'entering');
    }
    scope.joining?.delete(gatewayId);
    if (scope.tokens.size === 0 && !isAdHoc(scope)) endScope(step, scope, 'completed');
    return true;
  }
  return false;
}

/**
 * Whether an inclusive join need wait no longer. That is so if every other token in the scope that can reach an empty incoming
 * flow can also reach one that has a token. Paths through the gateway itself or out of the scope do not count. BPMN 2.0.2
 * §13.4.3.
 */
function isSettled(scope: LiveScope, joinId: string, arrived: ReadonlySet<string>): boolean {
  if (arrived.size === scope.graph.node(joinId).incoming.length) return true;
  for (const token of scope.tokens) {
    if (token.elementId === joinId && token.state === 'joining') continue;
    let reachesEmpty = false;
    let reachesArrived = false;
    for (const flowId of reachableFrom(token, joinId)) {
      if (arrived.has(flowId)) reachesArrived = true;
      else reachesEmpty = true;
    }
    if (reachesEmpty && !reachesArrived) return false;
  }
  return true;
}

/**
 * Lists the join's incoming flows that the token can still reach. A boundary event of its activity counts only if it can still be
 * triggered: it has a wait, or it catches an error, an escalation or a cancellation.
 */
function reachableFrom(token: LiveToken, joinId: string): Iterable<string> {
  if (keepsReturnedFlow(token)) return [];
  const { graph } = token.scope;
  const reach = graph.reachOf(joinId);
  const facts = graph.facts(token.elementId);
  if (facts.boundaries.length === 0) return reach.get(token.elementId) ?? [];
  const flowIds = new Set<string>();
  for (const flow of facts.outgoing) {
    if (flow.targetId === joinId) flowIds.add(flow.id);
    else for (const flowId of reach.get(flow.targetId) ?? []) flowIds.add(flowId);
  }
  for (const boundaryId of openBoundaries(token, facts)) {
    for (const flowId of reach.get(boundaryId) ?? []) flowIds.add(flowId);
  }
  return flowIds;
}

function openBoundaries(token: LiveToken, facts: NodeFacts): readonly string[] {
  return facts.boundaries
    .filter(
      ({ id, triggers }) =>
        triggers.some(({ kind }) => kind === 'error' || kind === 'escalation' || kind === 'cancel') ||
        token.waits.some((wait) => wait.elementId === id),
    )
    .map(({ id }) => id);
}

/** Counts tokens, over whichever flows they came. An inclusive join does not wait for a token that could only come over a boundary event. */
function isJoinComplete(scope: LiveScope, joinId: string): boolean {
  const { kind, incoming } = scope.graph.node(joinId);
  const arrived = new Set(tokensAt(scope, joinId));
  if (arrived.size >= incoming.length) return true;
  if (kind !== 'inclusiveGateway') return false;
  const upstream = upstreamOf(scope.graph.process, joinId);
  return [...scope.tokens].every((token) => arrived.has(token) || !upstream.has(token.elementId));
}

/** Nested joins in a cycle can wait for each other's count for ever, so BPMN's rule then decides. */
function waitsOnlyForJoins({ graph, tokens }: LiveScope, joinId: string): boolean {
  const upstream = upstreamOf(graph.process, joinId);
  return [...tokens].every(({ state, elementId }) => state === 'joining' || !upstream.has(elementId));
}

/** Fires a join under the rule `joinsCountTokens` if the token that has just arrived completes it, and consumes all other tokens that wait there. */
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

/** Removes and returns the tokens that a join consumes when it fires: the oldest of each incoming flow that has any. */
export function takeJoining(
  scope: LiveScope,
  joinId: string,
  from: (flowId: string) => boolean = () => true,
): readonly LiveToken[] {
  const byFlow = scope.joining?.get(joinId) ?? new Map<string, LiveToken[]>();
  const taken: LiveToken[] = [];
  for (const [flowId, waiting] of byFlow) {
    if (!from(flowId)) continue;
    const oldest = waiting.shift();
    if (oldest !== undefined) taken.push(oldest);
    if (waiting.length === 0) byFlow.delete(flowId);
  }
  if (byFlow.size === 0) scope.joining?.delete(joinId);
  return taken;
}
