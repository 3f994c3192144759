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
    const reached = new Map(targets.map(({ node, process }) => [node, process]));
    for (const [node, process] of reached) {
      const outer = process.nodes.get(node.kind === 'boundaryEvent' ? node.attachedToId : node.parentId);
      if (node.incoming.length > 0) {
        for (const id of node.incoming) {
          const before = process.nodes.get(process.flows.get(id)?.sourceId ?? '');
          if (before !== undefined && !this.#delays(process, before)) reached.set(before, process);
        }
      } else if (outer !== undefined) reached.set(outer, process);
      else if (node.kind === 'startEvent' && node.triggers.length > 0) return true;
      else if (this.#facts.callsOf(process).length === 0) return true;
      else for (const [caller, call] of this.#facts.callsOf(process)) reached.set(call, caller);
    }
    return false;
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
