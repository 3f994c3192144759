/** Lists the ways in which a flow can answer a waiting request: the first reply on each path, also in called flows and callers. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FlowNode, ProcessDefinition, ReplyDefinition } from '../../model/model.ts';
import { reachedFrom, undoes, type Point, type WriteGraph } from '../../model/variables/write-graph.ts';
import { mayWait, takesMessage } from '../lint/waiting-nodes.ts';
import { MAX_DEPTH, type PackageFacts } from '../types/package-facts.ts';
import type { Receiver } from './receivers.ts';
import type { Step } from './step-conditions.ts';

export interface Reply extends ReplyDefinition, Step {
  readonly node: FlowNode;
}

/** A step, or a part of a process, can do these things on some path before it has replied. */
interface Course {
  readonly ends: boolean;
  readonly waits: boolean;
  readonly replies: boolean;
}

const LONG_WAITS: readonly FlowNode['kind'][] = ['userTask', 'receiveTask', 'intermediateCatchEvent'];

export class Responses {
  readonly replies = new Map<FlowNode, Reply>();
  /** A path ends without a reply. */
  mayEnd = false;
  /** A path waits for a person or an event before it replies. */
  mayWait = false;
  /** A request can reach these ends and waits before it has a reply. */
  readonly ends: Step[] = [];
  readonly waits: Step[] = [];
  readonly #facts: PackageFacts;
  readonly #called = new Map<ProcessDefinition, Course>();

  constructor(facts: PackageFacts, receivers: readonly Receiver[]) {
    this.#facts = facts;
    const origins = new Map(receivers.map(({ node, process }) => [node, process]));
    for (const [node, process] of origins) {
      if (this.#addReply(process, node) || facts.isExhausted) continue;
      if (!this.#walk(process, facts.graphOf(process).at(node.id).ran, 0).ends) continue;
      const calls = receivers[0]?.isStart ? [] : facts.callsOf(process);
      this.mayEnd ||= calls.length === 0;
      for (const [caller, call] of calls) origins.set(call, caller);
    }
  }

  #walk(process: ProcessDefinition, from: Point, depth: number): Course {
    const graph = this.#facts.graphOf(process);
    const waits: Point[] = [];
    const replies: Point[] = [];
    const reached = pointsAfter(graph, from, (node) => {
      const course = this.#courseOf(process, node, depth);
      if (course.waits) waits.push(graph.at(node.id).exit);
      if (course.replies) replies.push(graph.at(node.id).entry);
      if (depth === 0 && course.ends && graph.at(node.id).exit.next.includes(graph.at(process.id).worked))
        this.ends.push({ process, id: node.id });
      return course.ends;
    });
    const late = reachedFrom(waits, 'next');
    this.mayWait ||= replies.some((point) => late.has(point));
    this.#facts.spend(process.nodes.size + reached.size + late.size);
    return {
      ends: reached.has(graph.at(process.id).worked),
      waits: waits.length > 0,
      replies: replies.length > 0,
    };
  }

  #courseOf(process: ProcessDefinition, node: FlowNode, depth: number): Course {
    const replies = this.#addReply(process, node);
    const own = { ends: !replies, waits: LONG_WAITS.includes(node.kind) && mayWait(node), replies };
    if (own.waits) this.waits.push({ process, id: node.id });
    const called = node.kind === 'callActivity' && depth < MAX_DEPTH ? this.#facts.calledBy(node) : undefined;
    if (called === undefined) return own;
    return getOrAdd(this.#called, called, () => {
      this.#called.set(called, own);
      return this.#walk(called, this.#facts.graphOf(called).at(called.id).begun, depth + 1);
    });
  }

  #addReply(process: ProcessDefinition, node: FlowNode): boolean {
    if ('reply' in node && node.reply) this.replies.set(node, { ...node.reply, process, node, id: node.id });
    return this.replies.has(node);
  }
}

/** Follows a request through the nodes that `passes` lets it pass. */
function pointsAfter(
  graph: WriteGraph,
  from: Point,
  passes: (node: FlowNode) => boolean,
): ReadonlySet<Point> {
  const { nodes, flows, id } = graph.process;
  const byEntry = new Map([...nodes.values()].map((node) => [graph.at(node.id).entry, node]));
  const interruptions = new Set([id, ...nodes.keys()].map((each) => graph.at(each).anywhere));
  let hasForked = false;
  const reached = new Set([from]);
  const isOpen = (point: Point, next: Point): boolean => {
    // A handler gets the request only from a step that can fail or wait before the reply.
    if (interruptions.has(next)) {
      const kind = byEntry.get(point)?.kind;
      return kind === undefined ? interruptions.has(point) : kind !== 'subProcess' && kind !== 'startEvent';
    }
    const node = byEntry.get(next);
    // The end of a path beside the steps, such as a reminder, does not end the process.
    if (node === undefined) return !graph.untimed.has(point) || graph.untimed.has(next);
    // A handler that a message starts replies to that message's sender.
    if (undoes(node) || (takesMessage(node) && !mayWait(node))) return false;
    if (node.kind !== 'parallelGateway') return true;
    // After a join, the request has its reply if any of its branches has replied.
    const exits = node.incoming.map((flow) => graph.at(flows.get(flow)?.sourceId ?? '').exit);
    return !hasForked || exits.every((exit) => reached.has(exit));
  };
  for (const point of reached) {
    const node = byEntry.get(point);
    if (node !== undefined && !passes(node)) continue;
    hasForked ||= node?.kind === 'parallelGateway' && node.outgoing.length > 1;
    for (const next of point.next) if (isOpen(point, next)) reached.add(next);
  }
  return reached;
}
