/** Finds the processes that an instance may have run, and the elements that run inside an activity, through its calls too. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CallBinding } from '../../../definitions/model/call-binding.ts';
import {
  isActivity,
  isEventSubProcess,
  type CallActivity,
  type FlowNode,
} from '../../../definitions/model/model.ts';
import { unnamedCompletions } from '../migration/history-summary.ts';
import { endedFlowsOf } from '../migration/processes.ts';
import { historyOf } from '../migration/read-history.ts';
import { calledGraph } from '../state/called-instance.ts';
import { graphOf, type Graph } from '../state/graph.ts';
import type { DeployedGraph } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';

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

export class ReachedProcesses {
  readonly #step: Step;
  readonly #processes = new Map<string, DeployedGraph>();
  readonly #callers = new Map<string, Element[]>();
  readonly #callees = new Map<string, Graph[]>();
  readonly #undeployed: { readonly callId: string; readonly processId: string }[] = [];

  /** A process that has left nothing in the snapshot counts with the version that a call would find now. @throws NeedsHistory */
  constructor(step: Step) {
    this.#step = step;
    const ended = endedFlowsOf(step.before).map((flow) => calledGraph(step.context, flow));
    for (const each of [...step.scopes.values(), ...ended])
      getOrAdd(this.#processes, each.graph.process.id, () => each);
    for (const caller of this.#processes.values())
      for (const node of caller.graph.process.nodes.values())
        if (node.kind === 'callActivity') this.#addCall(caller, node);
  }

  get elements(): readonly Element[] {
    return [...this.#processes.values()].flatMap(({ graph }) =>
      [...graph.process.nodes.values()].map((node) => ({ graph, node })),
    );
  }

  /** Lists the call activities that may have run a process which is no longer deployed, or which the history does not name. */
  blindCallIds(): readonly string[] {
    const hasRun = (processId: string): boolean => historyOf(this.#step)?.trails.has(processId) ?? true;
    const isUnnamed = ({ id, loop }: CallActivity): boolean => {
      const history = historyOf(this.#step);
      const event = loop === null ? 'completed' : 'run completed';
      return history === null || unnamedCompletions(history, id, event).length > 0;
    };
    const ids = [
      ...this.#undeployed.flatMap(({ callId, processId }) => (hasRun(processId) ? callId : [])),
      ...this.elements.flatMap(({ node }) =>
        node.kind === 'callActivity' && isComputed(node) && isUnnamed(node) ? node.id : [],
      ),
    ];
    return [...new Set(ids)];
  }

  get(processId: string): Graph | undefined {
    return this.#processes.get(processId)?.graph;
  }

  /** Lists the call activities that may call the process. */
  callsOf({ process }: Graph): readonly Element[] {
    return this.#callers.get(process.id) ?? [];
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
    const callees = this.#callees.get(keyOf(graph, node.id)) ?? [];
    return callees.map((callee) => ({ graph: callee, ids: callee.process.children, isCertain }));
  }

  #addCall({ graph, deploymentId }: DeployedGraph, node: CallActivity): void {
    for (const processId of this.#calledIds(node)) {
      const found = this.#step.context.calls?.resolve(processId, fixedBindingOf(node), deploymentId) ?? null;
      if (found !== null)
        getOrAdd(this.#processes, processId, () => ({ ...found, graph: graphOf(found.process) }));
      const callee = this.get(processId);
      if (callee === undefined) {
        this.#undeployed.push({ callId: node.id, processId });
        continue;
      }
      getOrAdd(this.#callers, processId, () => []).push({ graph, node });
      getOrAdd(this.#callees, keyOf(graph, node.id), () => []).push(callee);
    }
  }

  /** Only the history knows the processes that an expression has chosen. */
  #calledIds({ called }: CallActivity): readonly string[] {
    if (called.kind === 'process') return [called.processId];
    const ids =
      called.kind === 'dispatch'
        ? [...called.cases.map(({ processId }) => processId), called.defaultProcessId]
        : (historyOf(this.#step)?.trails.keys() ?? []);
    return [...new Set(ids)].filter((id) => id !== null);
  }
}

function isComputed({ called }: CallActivity): boolean {
  return called.kind !== 'process' && called.kind !== 'dispatch';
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
