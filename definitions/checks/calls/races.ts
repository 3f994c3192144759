/** Finds the parallel branches of which the first to finish cancels the others. A flow's `any` becomes such a split. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { nextNodesOf, nodesOf, successorsOf } from '../../model/paths.ts';

/** A branch has the number of its flow out of the split. Branches may merge, and then share their further nodes. */
type Branch = number | 'shared';

export interface Race {
  readonly split: FlowNode;
  /** Has the nodes of the split's own scope. */
  readonly branchOf: ReadonlyMap<FlowNode, Branch>;
  /** These end events cancel the branches that still run. */
  readonly ends: readonly FlowNode[];
}

const races = new WeakMap<ProcessDefinition, readonly Race[]>();

export function racesOf(process: ProcessDefinition): readonly Race[] {
  return getOrAdd(races, process, () =>
    [...process.nodes.values()].flatMap((split) => {
      const isSplit = split.kind === 'parallelGateway' && split.outgoing.length > 1;
      const branchOf = isSplit ? unjoinedBranchesOf(process, split) : null;
      const ends = [...(branchOf?.keys() ?? [])].filter(cancelsOthers);
      return branchOf === null || ends.length === 0 ? [] : [{ split, branchOf, ends }];
    }),
  );
}

export function cancelsOthers(node: FlowNode): boolean {
  return (
    node.kind === 'endEvent' && node.results.some(({ kind }) => kind === 'terminate' || kind === 'error')
  );
}

/** Returns null if a gateway joins two of the branches, because then one waits for the other. */
function unjoinedBranchesOf(process: ProcessDefinition, split: FlowNode): Race['branchOf'] | null {
  const branchOf = new Map<FlowNode, Branch>();
  const pending: [Branch, FlowNode][] = [...nodesOf(process, successorsOf(process, split)).entries()];
  for (const [branch, node] of pending) {
    const known = branchOf.get(node);
    if (node === split || known === branch || known === 'shared') continue;
    if (known !== undefined && (node.kind === 'parallelGateway' || node.kind === 'inclusiveGateway'))
      return null;
    const found = known === undefined ? branch : 'shared';
    branchOf.set(node, found);
    for (const next of nextNodesOf(process, node)) pending.push([found, next]);
  }
  return branchOf;
}

/** A flow's author sees the `parallel` step, and not the gateway inside it. */
export function shownNodeOf(process: ProcessDefinition, { split }: Race): FlowNode {
  return (split.id === `${split.parentId}-split` ? process.nodes.get(split.parentId) : undefined) ?? split;
}
