/** Finds joins that can never fire although the instance still has other work. Without other work, `execute.ts` fails the instance. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { graphOf } from '../state/graph.ts';
import type { Snapshot, Token } from '../state/snapshot.ts';

/**
 * Lists the parallel joins at which a token waits although some incoming flow can no longer get a token. It covers the process
 * and its sub-processes, but not called processes. A path over a boundary event counts even if the event is no longer armed.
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
