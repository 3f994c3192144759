/** Finds joins that can never fire. Their instance would otherwise hang without any sign. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { interruptedCallsOf } from '../compensation/compensation.ts';
import { graphOf } from '../state/graph.ts';
import { isWaitedFor } from '../state/interrupted-call.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Snapshot, Token } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

/**
 * Lists the parallel joins at which a token waits although some incoming flow can no longer get a token, whatever other work is left.
 * It covers the process and its sub-processes, but not called processes.
 * A path over a boundary event counts even if the event is no longer armed.
 */
export function deadJoins(process: ProcessDefinition, { tokens, parts = [] }: Snapshot): readonly string[] {
  const graph = graphOf(process);
  const byScope = new Map<number, Token[]>();
  for (const token of [...tokens, ...parts.flatMap((part) => part.tokens)]) {
    getOrAdd(byScope, token.scopeId, () => []).push(token);
  }
  const dead = new Set<string>();
  for (const there of byScope.values()) {
    for (const { elementId, state } of there) {
      const node = process.nodes.get(elementId);
      if (state !== 'joining' || node?.kind !== 'parallelGateway') continue;
      const reach = graph.reachOf(elementId);
      const coming = new Set(there.flatMap((token) => flowsTo(token, elementId, reach)));
      if (node.incoming.some((flowId) => !coming.has(flowId))) dead.add(elementId);
    }
  }
  return [...dead].sort();
}

/** Lists the join's incoming flows over which the token has arrived or can still arrive. */
function flowsTo(
  { elementId, state, arrivedByFlowId }: Token,
  joinId: string,
  reach: ReadonlyMap<string, ReadonlySet<string>>,
): readonly string[] {
  if (state === 'joining' && elementId === joinId) return arrivedByFlowId === null ? [] : [arrivedByFlowId];
  return [...(reach.get(elementId) ?? [])];
}

/**
 * Fails an instance whose last tokens are stuck at joins.
 * If it still listens for events that do not interrupt it, it goes on taking them, and the log warns instead.
 */
export function reportStuckJoins(step: Step): void {
  const isListening = step.waits.size > 0;
  const tokens = stuckTokensOf(step);
  const [stuck] = isListening && tokens.length > 0 ? beyondEvents(step, tokens) : tokens;
  if (stuck === undefined) return;
  const { elementId, scope } = stuck;
  if (isListening) {
    const detail = { processId: scope.graph.process.id };
    step.effects.push({ kind: 'warning', event: 'joinStuck', elementId, detail });
    return;
  }
  const code = 'SUTRA.CORE.JOIN_STUCK';
  const message = `the join ${elementId} waits for a token that cannot come`;
  step.historyOf(scope, 'failed', elementId, { code });
  step.failures.push({ code, message, elementId, tokenId: null, atMs: step.context.nowMs });
}

/** Lists the tokens at joins, if no other token can go on. */
function stuckTokensOf(step: Step): readonly LiveToken[] {
  for (const wait of step.waits.values()) {
    const node = step.scopeOf(wait).graph.process.nodes.get(wait.elementId);
    if ((node?.kind !== 'boundaryEvent' && node?.kind !== 'startEvent') || node.isInterrupting) return [];
  }
  const stuck: LiveToken[] = [];
  for (const token of step.tokens.values()) {
    // A token that compensates may wait for an interrupted call, which is not among the waits.
    if (token.state === 'failed' || interruptedCallsOf(step, token).some(isWaitedFor)) return [];
    if (token.state === 'joining') stuck.push(token);
  }
  return stuck.length === 0 || step.hasAbsentParts() ? [] : stuck;
}

/** A boundary event can send a token to a join beside its activity, and any handler can make a complex gateway's condition true. */
function beyondEvents(step: Step, tokens: readonly LiveToken[]): readonly LiveToken[] {
  const others = [...step.tokens.values()].filter(({ state }) => state !== 'joining');
  const activeScopes = new Set(others.map(({ scope }) => scope));
  return tokens.filter(
    ({ scope, elementId }) =>
      !activeScopes.has(scope) && scope.graph.node(elementId).kind !== 'complexGateway',
  );
}
