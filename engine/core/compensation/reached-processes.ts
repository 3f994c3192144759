/** Finds the processes that an instance may have run, and the elements that run inside an activity, through its calls too. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CallBinding } from '../../../definitions/model/call-binding.ts';
import {
  isActivity,
  isEventSubProcess,
  type CallActivity,
  type FlowNode,
} from '../../../definitions/model/model.ts';
import { unnamedCompletions, type HistorySummary } from '../migration/history-summary.ts';
import { endedFlowsOf } from '../migration/processes.ts';
import { historyOf } from '../migration/read-history.ts';
import { calledGraph } from '../state/called-instance.ts';
import { graphOf, type Graph } from '../state/graph.ts';
import type { DeployedGraph } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { areAlike, calledVersions, namedCallees } from './called-versions.ts';

export interface Element {
  readonly graph: Graph;
  readonly node: FlowNode;
}

export interface InnerElement extends Element {
  /** Each run of the outer activity that finishes has finished this element exactly once. */
  readonly runsOnce: boolean;
}

/** Identifies an element as the history does, which names no deployment. */
export function keyOf({ process }: Graph, elementId: string): string {
  return `${process.id} ${elementId}`;
}

/** An instance as it was before a migration. */
interface EarlierInstance {
  readonly root: DeployedGraph;
  readonly history: HistorySummary;
}

export class ReachedProcesses {
  readonly #step: Step;
  readonly #earlier: EarlierInstance | null;
  /** The keys name a deployment and a process. The first of several versions that are alike stands for all of them. */
  readonly #reached = new Map<string, DeployedGraph>();
  /** The versions of each process that are not alike, those of the snapshot first. */
  readonly #versions = new Map<string, Set<Graph>>();
  /** The instance has called no deployment with these processes, so they count with the version that a call would find now. */
  readonly #presumedIds = new Set<string>();
  readonly #callers = new Map<string, Map<FlowNode, Element>>();
  readonly #callees = new Map<string, Set<Graph>>();
  readonly #undeployed: { readonly call: Element; readonly processId: string }[] = [];

  /** @throws NeedsHistory, NeedsCalledDeployments */
  constructor(step: Step, earlier: EarlierInstance | null = null) {
    this.#step = step;
    this.#earlier = earlier;
    const ended = endedFlowsOf(step.before).map((flow) => calledGraph(step.context, flow));
    for (const each of earlier === null ? [...step.scopes.values(), ...ended] : [earlier.root])
      this.#add(each);
    for (const caller of this.#reached.values())
      for (const node of caller.graph.process.nodes.values())
        if (node.kind === 'callActivity') this.#addCall(caller, node);
  }

  get root(): Graph {
    return (this.#earlier ?? this.#step).root.graph;
  }

  /** @throws NeedsHistory */
  get history(): HistorySummary | null {
    return this.#earlier?.history ?? historyOf(this.#step);
  }

  get elements(): readonly Element[] {
    return [...this.#versions.values()]
      .flatMap((graphs) => [...graphs])
      .flatMap((graph) => [...graph.process.nodes.values()].map((node) => ({ graph, node })));
  }

  /** Describes the undo steps of each call that may have run a process which cannot be found, or which the history does not name. */
  blindSteps(isWanted: (call: Element) => boolean = () => true): readonly string[] {
    const hasRun = (processId: string): boolean => this.history?.trails.has(processId) ?? true;
    const isUnnamed = ({ id, loop }: CallActivity): boolean => {
      const { history } = this;
      const event = loop === null ? 'completed' : 'run completed';
      return history === null || unnamedCompletions(history, id, event).length > 0;
    };
    const calls = [
      ...this.#undeployed.flatMap(({ call, processId }) => (hasRun(processId) ? call : [])),
      ...this.elements.filter(
        ({ node }) => node.kind === 'callActivity' && namedCallees(node) === null && isUnnamed(node),
      ),
    ];
    return [
      ...new Set(calls.filter(isWanted).map(({ node }) => `any in the process that ${node.id} has called`)),
    ];
  }

  versionsOf({ process }: Graph): readonly Graph[] {
    return [...(this.#versions.get(process.id) ?? [])];
  }

  get(processId: string): Graph | undefined {
    return this.#versions.get(processId)?.values().next().value;
  }

  /** Returns the version by which the work of an earlier one is judged, unless any later deployment could replace it. */
  successorOf(graph: Graph): Graph | undefined {
    const { id } = graph.process;
    const like = this.versionsOf(graph).find((each) => areAlike(each, graph));
    if (like === graph) return like;
    return this.#presumedIds.has(id) ? undefined : (like ?? this.get(id));
  }

  /** Whether a process in or around the activity may have run in versions that are not alike. */
  hasMixedVersions(activity: Element): boolean {
    const inner = [...this.inside(activity).values()].map(({ graph }) => graph);
    return [...this.withCallers(activity.graph), ...inner].some((graph) => this.versionsOf(graph).length > 1);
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
  inside(outermost: Element): ReadonlyMap<string, InnerElement> {
    const found = new Map<string, InnerElement>();
    const visit = (outer: Element, runsOnce: boolean): void => {
      for (const { graph, ids, isCertain } of this.#scopesOf(outer)) {
        const isPlain = runsOnce && isCertain && ids.every((id) => leavesNoChoice(graph, id));
        for (const id of ids) {
          const [key, node] = [keyOf(graph, id), graph.node(id)];
          if (found.get(key)?.runsOnce === false) continue;
          const loops = isActivity(node) && node.loop !== null;
          const inner = { graph, node, runsOnce: isPlain && !loops && !found.has(key) };
          found.set(key, inner);
          visit(inner, inner.runsOnce);
        }
      }
    };
    visit(outermost, true);
    return found;
  }

  #scopesOf({ graph, node }: Element): { graph: Graph; ids: readonly string[]; isCertain: boolean }[] {
    if (node.kind === 'subProcess')
      return [{ graph, ids: node.children, isCertain: node.variant.kind !== 'adHoc' }];
    const isCertain = node.kind === 'callActivity' && node.called.kind === 'process';
    const callees = [...(this.#callees.get(keyOf(graph, node.id)) ?? [])];
    return callees.map((callee) => ({ graph: callee, ids: callee.process.children, isCertain }));
  }

  #add({ graph, deploymentId }: DeployedGraph): Graph {
    return getOrAdd(this.#reached, `${deploymentId} ${graph.process.id}`, () => {
      const versions = getOrAdd(this.#versions, graph.process.id, () => new Set());
      const like = [...versions].find((each) => areAlike(each, graph)) ?? graph;
      versions.add(like);
      return { graph: like, deploymentId };
    }).graph;
  }

  #addCall({ graph, deploymentId }: DeployedGraph, node: CallActivity): void {
    const rootId = (this.#earlier ?? this.#step).root.deploymentId;
    // Only the history knows the processes that an expression has chosen.
    for (const processId of namedCallees(node) ?? this.history?.trails.keys() ?? []) {
      if (processId === null) continue;
      const { versions, isIncomplete } = calledVersions(
        this.#step.context,
        rootId,
        deploymentId,
        node,
        processId,
      );
      const callees =
        versions.length > 0
          ? versions.map((each) => this.#add(each))
          : this.#presume(processId, node, deploymentId);
      if (isIncomplete || callees.length === 0) this.#undeployed.push({ call: { graph, node }, processId });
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
    // A migration to a model without calls has deleted the list of called deployments.
    if (this.#earlier !== null) return [];
    const found =
      this.#step.context.calls?.resolve(processId, fixedBindingOf(node), callerDeploymentId) ?? null;
    if (found === null) return [];
    this.#presumedIds.add(processId);
    return [this.#add({ deploymentId: found.deploymentId, graph: graphOf(found.process) })];
  }
}

function fixedBindingOf({ binding }: CallActivity): CallBinding<string> {
  if (typeof binding === 'string') return binding;
  return typeof binding.value === 'string' ? { kind: binding.kind, value: binding.value } : 'caller';
}

/** Whether the element makes no token of its scope skip or repeat another one. */
function leavesNoChoice(graph: Graph, id: string): boolean {
  const { node, outgoing } = graph.facts(id);
  if (node.kind === 'boundaryEvent') return node.triggers.every(({ kind }) => kind === 'compensation');
  if (node.kind === 'parallelGateway') return true;
  if (node.kind === 'endEvent') return node.results.every(({ kind }) => kind === 'message');
  if (node.kind.endsWith('Gateway') || isEventSubProcess(node)) return false;
  return node.incoming.length < 2 && outgoing.every(({ condition }) => condition === null);
}
