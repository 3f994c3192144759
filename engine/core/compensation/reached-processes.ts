/** Finds the processes that an instance may have run, and the elements that run inside an activity, through its calls too. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CallActivity, FlowNode } from '../../../definitions/model/model.ts';
import { fixedBindingOf } from '../calls/find-steps.ts';
import { endedFlowsOf } from '../migration/processes.ts';
import { calledGraph } from '../state/called-instance.ts';
import { graphOf, type Graph } from '../state/graph.ts';
import type { DeployedGraph } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { calledVersions, namedCallees } from './called-versions.ts';

export interface Element {
  readonly graph: Graph;
  readonly node: FlowNode;
}

/** Identifies an element as the history does, which names no deployment. */
export function keyOf({ process }: Graph, elementId: string): string {
  return `${process.id} ${elementId}`;
}

export class ReachedProcesses {
  readonly #step: Step;
  readonly #chosenIds: () => Iterable<string | null>;
  /** The keys name a deployment and a process. */
  readonly #reached = new Map<string, DeployedGraph>();
  /** The first version of each process, which is that of the snapshot if it has one. */
  readonly #first = new Map<string, Graph>();
  /** The instance has called no deployment with these processes, so they count with the version that a call would find now. */
  readonly #presumedIds = new Set<string>();
  readonly #callers = new Map<string, Map<FlowNode, Element>>();
  readonly #callees = new Map<string, Set<Graph>>();
  readonly #blindCalls = new Set<FlowNode>();

  /**
   * @param chosenIds lists the processes that an expression may have chosen
   * @throws NeedsCalledDeployments
   */
  constructor(step: Step, chosenIds: () => Iterable<string | null> = () => []) {
    this.#step = step;
    this.#chosenIds = chosenIds;
    const ended = endedFlowsOf(step.before).map((flow) => calledGraph(step.context, flow));
    for (const each of [...step.scopes.values(), ...ended]) this.#add(each);
    for (const caller of this.#reached.values())
      for (const node of caller.graph.process.nodes.values())
        if (node.kind === 'callActivity') this.#addCall(caller, node);
  }

  get elements(): readonly Element[] {
    return [...this.#reached.values()].flatMap(({ graph }) =>
      [...graph.process.nodes.values()].map((node) => ({ graph, node })),
    );
  }

  /** Whether the element may call a process that cannot be found, or that an expression chooses. */
  hasUnknownCallee(node: FlowNode): boolean {
    return this.#blindCalls.has(node);
  }

  get(processId: string): Graph | undefined {
    return this.#first.get(processId);
  }

  /** Returns the version by which the work of an earlier one is judged, unless any later deployment could replace it. */
  successorOf({ process: { id } }: Graph): Graph | undefined {
    return this.#presumedIds.has(id) ? undefined : this.get(id);
  }

  /** Lists the call activities that may call the process. */
  callsOf({ process }: Graph): readonly Element[] {
    return [...(this.#callers.get(process.id)?.values() ?? [])];
  }

  /** Lists the process, and those through which the instance may have called it. */
  withCallers(graph: Graph): readonly Graph[] {
    const chain = new Set([graph]);
    for (const each of chain) for (const call of this.callsOf(each)) chain.add(call.graph);
    return [...chain];
  }

  /** Returns the elements inside an activity by their keys. */
  inside(outermost: Element): ReadonlyMap<string, Element> {
    const found = new Map<string, Element>();
    const blocks = [outermost];
    for (const block of blocks)
      for (const inner of this.#childrenOf(block)) {
        const key = keyOf(inner.graph, inner.node.id);
        if (!found.has(key)) blocks.push(inner);
        found.set(key, inner);
      }
    return found;
  }

  #childrenOf({ graph, node }: Element): readonly Element[] {
    if (node.kind === 'subProcess') return node.children.map((id) => ({ graph, node: graph.node(id) }));
    return [...(this.#callees.get(keyOf(graph, node.id)) ?? [])].flatMap((callee) =>
      callee.process.children.map((id) => ({ graph: callee, node: callee.node(id) })),
    );
  }

  #add({ graph, deploymentId }: DeployedGraph): Graph {
    getOrAdd(this.#first, graph.process.id, () => graph);
    return getOrAdd(this.#reached, `${deploymentId} ${graph.process.id}`, () => ({ graph, deploymentId }))
      .graph;
  }

  #addCall({ graph, deploymentId }: DeployedGraph, node: CallActivity): void {
    const namedIds = namedCallees(node);
    if (namedIds === null) this.#blindCalls.add(node);
    for (const processId of namedIds ?? this.#chosenIds()) {
      if (processId === null) continue;
      const { versions, isIncomplete } = calledVersions(this.#step, deploymentId, node, processId);
      const callees =
        versions.length > 0
          ? versions.map((each) => this.#add(each))
          : this.#presume(processId, node, deploymentId);
      if (isIncomplete || callees.length === 0) this.#blindCalls.add(node);
      for (const callee of callees) {
        getOrAdd(this.#callers, processId, () => new Map()).set(node, { graph, node });
        getOrAdd(this.#callees, keyOf(graph, node.id), () => new Set()).add(callee);
      }
    }
  }

  /** Such a process may still have done work: before an import, or in the instance's own package before a migration. */
  #presume(processId: string, node: CallActivity, callerDeploymentId: string): readonly Graph[] {
    const known = this.get(processId);
    if (known !== undefined) return [known];
    const found =
      this.#step.context.calls?.resolve(processId, fixedBindingOf(node) ?? 'caller', callerDeploymentId) ??
      null;
    if (found === null) return [];
    this.#presumedIds.add(processId);
    return [this.#add({ deploymentId: found.deploymentId, graph: graphOf(found.process) })];
  }
}
