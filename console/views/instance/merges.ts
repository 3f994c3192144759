/** Completes an instance's path at gateways. The history names a gateway only if it has chosen between several flows. */
import type { ProcessDiagram } from '../../api/responses.ts';

type Element = ProcessDiagram['elements'][number];

/**
 * Returns the gateways that the instance has reached, and the flows after those that it has passed.
 * @param visited the elements and sequence flows that the history names, and the elements that have a token
 * @param waiting the elements that have a token
 */
export function pathThroughMerges(
  elements: readonly Element[],
  visited: ReadonlySet<string>,
  waiting: ReadonlySet<string>,
): readonly string[] {
  const targets = new Map(
    elements.flatMap((element) => element.incoming.map((id) => [id, element] as const)),
  );
  const path = new Set(visited);
  const leadsToVisited = (gateway: Element): boolean => {
    const chain = new Set([gateway]);
    for (const { outgoing } of chain) {
      const next = targets.get(outgoing[0] ?? '');
      if (next !== undefined && visited.has(next.id)) return true;
      if (next !== undefined && isMerge(next)) chain.add(next);
    }
    return false;
  };
  const isPassed = (gateway: Element): boolean => {
    if (gateway.kind === 'parallelGateway') return gateway.incoming.every((id) => path.has(id));
    return !waiting.has(gateway.id) && (gateway.kind === 'exclusiveGateway' || leadsToVisited(gateway));
  };
  // The loop also visits the flows that it adds, and so passes one merge after another.
  for (const flowId of path) {
    const gateway = targets.get(flowId);
    if (gateway === undefined || !isMerge(gateway)) continue;
    path.add(gateway.id);
    if (isPassed(gateway)) for (const id of gateway.outgoing) path.add(id);
  }
  return [...path].filter((id) => !visited.has(id));
}

function isMerge({ kind, outgoing }: Element): boolean {
  return kind.endsWith('Gateway') && outgoing.length <= 1;
}
