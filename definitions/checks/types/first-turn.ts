/** Tells which nodes an instance can reach in the turn of its start, so that a sender finds them done or waiting at once. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { mayWait } from '../lint/waiting-nodes.ts';
import { MAX_DEPTH, type PackageFacts } from './package-facts.ts';

export interface PlacedNode {
  readonly process: ProcessDefinition;
  readonly node: FlowNode;
}

export class FirstTurn {
  readonly #facts: PackageFacts;
  readonly #delaying = new Map<FlowNode, boolean>();

  constructor(facts: PackageFacts) {
    this.#facts = facts;
  }

  /** Whether some path leads from a start to one of the nodes without passing a node that may wait. */
  reachesAny(targets: readonly PlacedNode[]): boolean {
    return this.#before(targets, ({ process, node }) => !this.#delays(process, node)).some(
      (each) => this.#predecessorsOf(each) === null,
    );
  }

  /** Whether some path from a start passes a step that may wait, before it has come to one of the nodes. */
  mayMiss(targets: readonly PlacedNode[]): boolean {
    const own = new Set(targets.map(({ node }) => node));
    const earlier = this.#before(targets, () => true).flatMap((each) =>
      each.node.incoming.length === 0 ? [] : (this.#predecessorsOf(each) ?? []),
    );
    // A handler begins only after a wait, which may be that of the node itself.
    const steps = earlier.filter(({ node }) => !own.has(node) && node.incoming.length > 0);
    return this.reachesAny(steps.filter(({ process, node }) => this.#delays(process, node)));
  }

  /** Counts the nodes, and the calls of the flows that lead to them. */
  placeCountOf(targets: readonly PlacedNode[]): number {
    const processes = new Set(this.#before(targets, () => true).map(({ process }) => process));
    return targets.length + [...processes].flatMap((process) => this.#facts.callsOf(process)).length;
  }

  /** Walks back from the targets, through the earlier nodes that `passes` accepts, and out of blocks and called flows. */
  #before(targets: readonly PlacedNode[], passes: (earlier: PlacedNode) => boolean): readonly PlacedNode[] {
    const reached = new Map(targets.map((each) => [each.node, each]));
    for (const each of reached.values())
      for (const earlier of this.#predecessorsOf(each) ?? [])
        if (each.node.incoming.length === 0 || passes(earlier)) reached.set(earlier.node, earlier);
    return [...reached.values()];
  }

  /** Returns the sources of the node's flows, or else the block, host or calls around it. Null means that an instance begins here. */
  #predecessorsOf({ process, node }: PlacedNode): readonly PlacedNode[] | null {
    const outerId = node.kind === 'boundaryEvent' ? node.attachedToId : node.parentId;
    const sourceIds = node.incoming.flatMap((id) => process.flows.get(id)?.sourceId ?? []);
    const nodes = (sourceIds.length > 0 ? sourceIds : [outerId]).flatMap((id) => process.nodes.get(id) ?? []);
    if (nodes.length > 0) return nodes.map((each) => ({ process, node: each }));
    const calls = node.kind === 'startEvent' && node.triggers.length > 0 ? [] : this.#facts.callsOf(process);
    return calls.length === 0 ? null : calls.map(([caller, call]) => ({ process: caller, node: call }));
  }

  #delays(process: ProcessDefinition, node: FlowNode, depth = 0): boolean {
    return getOrAdd(this.#delaying, node, () => {
      // A recursive call is taken to wait.
      this.#delaying.set(node, true);
      if (node.kind === 'boundaryEvent') return true;
      if (node.kind === 'startEvent') return node.parentId !== process.id && node.triggers.length > 0;
      if (node.kind === 'eventBasedGateway') return false;
      if (node.kind !== 'subProcess' && node.kind !== 'callActivity') return mayWait(node);
      const owner = node.kind === 'subProcess' ? process : this.#facts.calledBy(node);
      if (owner === undefined || depth > MAX_DEPTH) return true;
      const { children } = node.kind === 'subProcess' ? node : owner;
      return children
        .flatMap((id) => owner.nodes.get(id) ?? [])
        .some((child) => this.#delays(owner, child, depth + 1));
    });
  }
}
