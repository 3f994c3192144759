/** Finds the steps of a process with `inputs` that go on beside its main path, as those of a handler with `continue: true` do. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from './model.ts';
import { nodesOf } from './paths.ts';

const known = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

/** Returns the ids of the outermost nodes that a token reaches only over a non-interrupting boundary event. */
export function sidePathIdsOf(process: ProcessDefinition): ReadonlySet<string> {
  return getOrAdd(known, process, () => {
    const nodes = process.inputs === undefined ? [] : nodesOf(process, process.children);
    const main = reachedFrom(
      process,
      nodes.filter(({ kind, incoming }) => kind !== 'boundaryEvent' && incoming.length === 0),
    );
    const side = [...reachedFrom(process, nodes.filter(beginsSidePath))];
    return new Set(side.flatMap((node) => (main.has(node) ? [] : node.id)));
  });
}

function beginsSidePath(node: FlowNode): boolean {
  return node.kind === 'boundaryEvent' && !node.isInterrupting;
}

function reachedFrom(process: ProcessDefinition, first: readonly FlowNode[]): ReadonlySet<FlowNode> {
  const reached = new Set(first);
  for (const node of reached) {
    const targetIds = node.outgoing.flatMap((id) => process.flows.get(id)?.targetId ?? []);
    for (const next of nodesOf(process, [...targetIds, ...(isActivity(node) ? node.boundaryEventIds : [])]))
      if (!beginsSidePath(next)) reached.add(next);
  }
  return reached;
}
