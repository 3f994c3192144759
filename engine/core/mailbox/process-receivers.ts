/** Knows which message waits of a process follow which node. It follows every path, whatever its condition. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  isActivity,
  messageTriggersOf,
  type AliasDefinition,
  type CallActivity,
  type FlowNode,
  type SourceDefinition,
} from '../../../definitions/model/model.ts';
import { staysOpen, linkTargetsOf } from '../../../definitions/model/paths.ts';
import type { Graph } from '../state/graph.ts';

/** One message trigger of a node. */
export interface Receiver {
  readonly node: FlowNode;
  readonly source: SourceDefinition;
  readonly aliases: readonly AliasDefinition[];
}

/** The receivers and the calls among some nodes of a process. */
export interface Region {
  readonly receivers: readonly Receiver[];
  readonly calls: readonly CallActivity[];
}

class ProcessReceivers {
  readonly whole: Region;
  readonly #graph: Graph;
  readonly #receiversOf = new Map<string, readonly Receiver[]>();
  readonly #after = new Map<string, Region>();
  readonly #from = new Map<string, Region>();
  #repeated: ReadonlySet<Receiver> | null = null;
  #needsRecord: boolean | null = null;

  constructor(graph: Graph) {
    this.#graph = graph;
    const { id, nodes } = graph.process;
    for (const node of nodes.values()) {
      // A call takes only its answer, and the start of a process takes nothing once that runs.
      if (node.kind === 'serviceTask' || node.kind === 'businessRuleTask') continue;
      if (graph.rules.isOfOtherEngine || (node.kind === 'startEvent' && node.parentId === id)) continue;
      const own = messageTriggersOf(node).map(({ source, aliases }) => ({ node, source, aliases }));
      if (own.length > 0) this.#receiversOf.set(node.id, own);
    }
    this.whole = this.#regionOf(nodes.keys());
  }

  /** The region that a token reaches once it has left the node, or one of the node's events has occurred. */
  after(nodeId: string): Region {
    return getOrAdd(this.#after, nodeId, () => this.#reach(this.#successorsOf(nodeId)));
  }

  /** The region that a token reaches if it has yet to enter the node. */
  from(nodeId: string): Region {
    return getOrAdd(this.#from, nodeId, () => this.#reach([nodeId]));
  }

  /** Whether the receiver may wait more than once in an instance. */
  isRepeated(receiver: Receiver): boolean {
    this.#repeated ??= new Set(this.#repeatedReceivers());
    return this.#repeated.has(receiver);
  }

  /** Whether the places of the tokens cannot tell if a channel has been waited for, so that each key must record it. */
  get needsRecord(): boolean {
    const { receivers, calls } = this.whole;
    return (this.#needsRecord ??=
      calls.length > 0 ||
      new Set(receivers.map(({ source }) => source.channel)).size < receivers.length ||
      receivers.some((receiver) => this.isRepeated(receiver)));
  }

  *#repeatedReceivers(): Iterable<Receiver> {
    for (const receiver of this.whole.receivers)
      if (this.after(receiver.node.id).receivers.includes(receiver)) yield receiver;
    for (const node of this.#graph.process.nodes.values()) {
      if (staysOpen(node)) yield* this.after(node.id).receivers;
      if (isActivity(node) && node.loop !== null)
        yield* this.#regionOf(this.#withContents(node.id)).receivers;
    }
  }

  *#withContents(nodeId: string): Iterable<string> {
    yield nodeId;
    const node = this.#graph.node(nodeId);
    if (node.kind === 'subProcess') for (const id of node.children) yield* this.#withContents(id);
  }

  /** The events of a node are open while a token is at it, so only what follows them is still to come. */
  #successorsOf(nodeId: string): readonly string[] {
    const { node, outgoing, boundaries } = this.#graph.facts(nodeId);
    const targetIds = outgoing.map(({ targetId }) => targetId);
    const eventIds = boundaries.map(({ id }) => id);
    if (node.kind === 'eventBasedGateway') return targetIds.flatMap((id) => this.#successorsOf(id));
    return [...targetIds, ...linkTargetsOf(node), ...eventIds.flatMap((id) => this.#successorsOf(id))];
  }

  #reach(firstIds: readonly string[]): Region {
    const ids = new Set(firstIds);
    for (const id of ids) {
      const { node, outgoing, boundaries, compensationHandlerId } = this.#graph.facts(id);
      for (const { targetId } of outgoing) ids.add(targetId);
      for (const boundary of boundaries) ids.add(boundary.id);
      for (const targetId of linkTargetsOf(node)) ids.add(targetId);
      if (node.kind === 'subProcess') for (const childId of node.children) ids.add(childId);
      if (compensationHandlerId !== null) ids.add(compensationHandlerId);
    }
    return this.#regionOf(ids);
  }

  #regionOf(nodeIds: Iterable<string>): Region {
    const nodes = [...nodeIds].map((id) => this.#graph.node(id));
    return {
      receivers: nodes.flatMap(({ id }) => this.#receiversOf.get(id) ?? []),
      calls: nodes.filter((node) => node.kind === 'callActivity'),
    };
  }
}

const known = new WeakMap<Graph, ProcessReceivers>();

export function receiversOf(graph: Graph): ProcessReceivers {
  return getOrAdd(known, graph, () => new ProcessReceivers(graph));
}

/** Whether a key that a process registers must record the channels on which it has been waited for. */
export function recordsWaits(graph: Graph, root: Graph): boolean {
  return !graph.rules.isOfOtherEngine && (graph !== root || receiversOf(graph).needsRecord);
}
