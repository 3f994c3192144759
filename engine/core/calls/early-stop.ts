/** Tells a loop that works on every item from one that may stop at its first success, and so tries one thing in several ways. */
import { isActivity, type FlowNode, type MultiInstanceLoop } from '../../../definitions/model/model.ts';
import { nodesOf } from '../../../definitions/model/paths.ts';
import { namesWrittenBy } from '../../../definitions/model/variables/reads-and-writes.ts';
import type { Graph } from '../state/graph.ts';

export function mayStopEarly(graph: Graph, node: FlowNode, loop: MultiInstanceLoop): boolean {
  return loop.completionCondition !== null || leavesLoop(graph, node) || branchesOnEarlierRuns(graph, node);
}

/** Whether the node is or contains an event that can end the loop around it: `break`, `end` or an escalation. */
function leavesLoop(graph: Graph, node: FlowNode, isInInnerLoop = false): boolean {
  if (node.kind !== 'endEvent' && node.kind !== 'intermediateThrowEvent')
    return childrenOf(graph, node).some((child) =>
      leavesLoop(graph, child, isInInnerLoop || (isActivity(child) && child.loop !== null)),
    );
  return node.results.some((result) => {
    if (result.kind !== 'terminate') return result.kind === 'escalation';
    const scope = result.isAll === true ? 'process' : result.exit?.scope;
    return scope === 'process' || (scope === 'loop' && !isInInnerLoop);
  });
}

/** Whether a condition in the loop reads an outer variable that the loop writes, such as a flag that skips the remaining items. */
function branchesOnEarlierRuns(graph: Graph, loop: FlowNode): boolean {
  const inside = descendantsOf(graph, loop);
  // In a loop without variables of its own, all variables are outer ones.
  const outer = graph.runScopes.get(loop.id)?.outer;
  const written = new Set(inside.flatMap((node) => namesWrittenBy(node).after));
  return inside
    .flatMap(({ id }) => graph.facts(id).outgoing)
    .flatMap(({ condition }) => condition?.names ?? [])
    .some((name) => written.has(name) && (outer?.has(name) ?? true));
}

function descendantsOf(graph: Graph, node: FlowNode): readonly FlowNode[] {
  return childrenOf(graph, node).flatMap((child) => [child, ...descendantsOf(graph, child)]);
}

function childrenOf({ process }: Graph, node: FlowNode): readonly FlowNode[] {
  return node.kind === 'subProcess' ? nodesOf(process, node.children) : [];
}
