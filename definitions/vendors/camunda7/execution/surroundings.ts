/** Finds the scopes, events and branches around a flow node, for the warnings about Camunda 7's rules. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../../model/model.ts';
import { nodesOf, successorsOf, upstreamOf } from '../../../model/paths.ts';
import { namesWrittenBy, readsAndWrites } from '../../../model/variables/reads-and-writes.ts';

/** The node and the sub-processes around it, innermost first. */
export function withAncestors(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  const parent = process.nodes.get(node.parentId);
  return parent === undefined ? [node] : [node, ...withAncestors(process, parent)];
}

export function withDescendants(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  const children = node.kind === 'subProcess' ? nodesOf(process, node.children) : [];
  return [node, ...children.flatMap((child) => withDescendants(process, child))];
}

export function boundariesOf(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  return isActivity(node) ? nodesOf(process, node.boundaryEventIds) : [];
}

/** The id of the node's compensation handler, or null if it has none. */
export function handlerIdOf(process: ProcessDefinition, node: FlowNode): string | null {
  const triggers = boundariesOf(process, node).flatMap((event) =>
    'triggers' in event ? event.triggers : [],
  );
  return triggers.find((trigger) => trigger.kind === 'compensation')?.handlerId ?? null;
}

/** The start events of the event sub-processes in the node's scope, apart from the node's own. */
export function handlersBeside(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  const parent = process.nodes.get(node.parentId);
  const { eventSubProcessIds } = parent?.kind === 'subProcess' ? parent : process;
  const startIds = nodesOf(process, eventSubProcessIds).flatMap((handler) =>
    handler !== node && handler.kind === 'subProcess' && handler.variant.kind === 'event'
      ? handler.variant.startEventId
      : [],
  );
  return nodesOf(process, startIds);
}

/** The boundary events and the start events of event sub-processes that can occur while a token is at the node. */
export function eventsAround(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  return withAncestors(process, node).flatMap((each) => [
    ...boundariesOf(process, each),
    ...handlersBeside(process, each),
  ]);
}

export function catches(node: FlowNode, ...kinds: readonly string[]): boolean {
  return 'triggers' in node && node.triggers.some(({ kind }) => kinds.includes(kind));
}

export function throws(node: FlowNode, ...kinds: readonly string[]): boolean {
  const isThrow = node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent';
  return isThrow && node.results.some(({ kind }) => kinds.includes(kind));
}

export function interrupts(event: FlowNode): boolean {
  return 'isInterrupting' in event && event.isInterrupting && !catches(event, 'compensation');
}

export function isFork({ kind, outgoing }: FlowNode): boolean {
  return outgoing.length > 1 && kind !== 'exclusiveGateway' && kind !== 'eventBasedGateway';
}

export function isParallelLoop(node: FlowNode): boolean {
  return isActivity(node) && node.loop?.kind === 'multiInstance' && !node.loop.isSequential;
}

export function isJoin({ kind, incoming }: FlowNode): boolean {
  return incoming.length > 1 && (kind === 'parallelGateway' || kind === 'inclusiveGateway');
}

/** For each outgoing flow of the node, the nodes that follow it up to the join that closes the branch. */
export function branchesOf(process: ProcessDefinition, fork: FlowNode): readonly (readonly FlowNode[])[] {
  return nodesOf(process, successorsOf(process, fork)).map((first) => {
    const branch: FlowNode[] = [];
    const openForks = new Map([[first, 1]]);
    for (const [node, before] of openForks) {
      const open = before - Number(isJoin(node));
      if (open === 0 || node === fork) continue;
      branch.push(node);
      for (const next of [...nodesOf(process, successorsOf(process, node)), ...boundariesOf(process, node)])
        if (!openForks.has(next)) openForks.set(next, open + Number(isFork(node)));
    }
    return branch;
  });
}

/** The variables that the model uses before the node begins. They exist by then, so they are no result of its work. */
export function namesUsedBefore(process: ProcessDefinition, node: FlowNode): readonly string[] {
  const earlier = withAncestors(process, node).flatMap(({ id }) =>
    nodesOf(process, [...upstreamOf(process, id)]),
  );
  return earlier.flatMap((each) => {
    const { expressions, atBegin } = readsAndWrites(each);
    const { before, after } = namesWrittenBy(each);
    const conditions = each.incoming.flatMap((id) => process.flows.get(id)?.condition ?? []);
    const read = [...(each === node ? atBegin : expressions), ...conditions].flatMap(({ names }) => names);
    return [...read, ...before, ...after];
  });
}

const branchesByJoin = new WeakMap<
  ProcessDefinition,
  ReadonlyMap<FlowNode, readonly (readonly FlowNode[])[]>
>();

/** The nodes on the branches of any fork that lead to the join. The forks of a process are walked only once. */
export function branchNodesBefore(process: ProcessDefinition, join: FlowNode): readonly FlowNode[] {
  const byJoin = getOrAdd(branchesByJoin, process, () => {
    const found = new Map<FlowNode, (readonly FlowNode[])[]>();
    for (const branch of [...process.nodes.values()]
      .filter(isFork)
      .flatMap((fork) => branchesOf(process, fork))) {
      const inside = new Set(branch);
      const next = nodesOf(
        process,
        branch.flatMap((node) => successorsOf(process, node)),
      );
      for (const end of new Set(next))
        if (!inside.has(end) || end.kind === 'inclusiveGateway') getOrAdd(found, end, () => []).push(branch);
    }
    return found;
  });
  return byJoin.get(join)?.flat() ?? [];
}
