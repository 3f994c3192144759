/** Finds where a token can go along sequence flows and links, without the help of a boundary event. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { FlowNode, ProcessDefinition } from './model.ts';

export function nodesOf({ nodes }: ProcessDefinition, ids: readonly string[]): readonly FlowNode[] {
  return ids.flatMap((id) => nodes.get(id) ?? []);
}

export function linkTargetsOf(node: FlowNode): readonly string[] {
  if (node.kind !== 'intermediateThrowEvent') return [];
  return node.results.flatMap((result) => (result.kind === 'link' ? [result.targetId] : []));
}

export function successorsOf({ flows }: ProcessDefinition, node: FlowNode): readonly string[] {
  return [...node.outgoing.flatMap((id) => flows.get(id)?.targetId ?? []), ...linkTargetsOf(node)];
}

const predecessors = new WeakMap<ProcessDefinition, ReadonlyMap<string, readonly string[]>>();

/** Returns the ids of the node and of all nodes from which a token can reach it. */
export function upstreamOf(process: ProcessDefinition, nodeId: string): ReadonlySet<string> {
  const sources = getOrAdd(predecessors, process, () => {
    const byTarget = new Map<string, string[]>();
    for (const node of process.nodes.values())
      for (const id of successorsOf(process, node)) getOrAdd(byTarget, id, () => []).push(node.id);
    return byTarget;
  });
  const found = new Set([nodeId]);
  for (const id of found) for (const sourceId of sources.get(id) ?? []) found.add(sourceId);
  return found;
}
