/** Finds where a token can go along sequence flows and links. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { endedScopeOf } from './exits.ts';
import {
  firstNodesOf,
  isActivity,
  isEventSubProcess,
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
} from './model.ts';

export function nodesOf({ nodes }: ProcessDefinition, ids: readonly string[]): readonly FlowNode[] {
  return ids.flatMap((id) => nodes.get(id) ?? []);
}

export function linkTargetsOf(node: FlowNode): readonly string[] {
  if (node.kind !== 'intermediateThrowEvent') return [];
  return node.results.flatMap((result) => (result.kind === 'link' ? [result.targetId] : []));
}

export function successorsOf({ flows }: ProcessDefinition, node: FlowNode): readonly string[] {
  return [...node.outgoing.flatMap((id) => flows.get(id)?.targetId ?? []), ...linkTargetsOf(node)];
}

/** Returns the node's successors and its boundary events. */
export function nextNodesOf(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  return nodesOf(process, [
    ...successorsOf(process, node),
    ...(isActivity(node) ? node.boundaryEventIds : []),
  ]);
}

/** Whether the event is non-interrupting, so that it keeps waiting after it has occurred. */
export function staysOpen(node: FlowNode): boolean {
  if (node.kind === 'boundaryEvent') return !node.isInterrupting;
  return node.kind === 'startEvent' && !node.isInterrupting;
}

export function isExclusive(node: FlowNode): boolean {
  return node.kind === 'subProcess' && node.variant.kind === 'event' && node.variant.isExclusive === true;
}

const predecessors = new WeakMap<ProcessDefinition, ReadonlyMap<string, readonly string[]>>();

/** Returns the ids of the node and of all nodes from which a token can reach it, by default without a boundary event. */
export function upstreamOf(
  process: ProcessDefinition,
  nodeId: string,
  { passesBoundaries = false } = {},
): ReadonlySet<string> {
  const sources = getOrAdd(predecessors, process, () => {
    const byTarget = new Map<string, string[]>();
    for (const node of process.nodes.values())
      for (const id of successorsOf(process, node)) getOrAdd(byTarget, id, () => []).push(node.id);
    return byTarget;
  });
  const found = new Set([nodeId]);
  for (const id of found) {
    for (const sourceId of sources.get(id) ?? []) found.add(sourceId);
    const node = process.nodes.get(id);
    if (passesBoundaries && node?.kind === 'boundaryEvent') found.add(node.attachedToId);
  }
  return found;
}

const repeatables = new WeakMap<FlowNode, boolean>();

/** Tells whether one path can come to the node again in one run of its scope: by a cycle, or in an ad hoc sub-process. */
export function isRepeatable(process: ProcessDefinition, node: FlowNode): boolean {
  return getOrAdd(repeatables, node, () => {
    const parent = process.nodes.get(node.parentId);
    if (parent?.kind === 'subProcess' && parent.variant.kind === 'adHoc') return true;
    const upstream = upstreamOf(process, node.id, { passesBoundaries: true });
    return successorsOf(process, node).some((id) => upstream.has(id));
  });
}

const JOINS: ReadonlySet<FlowNode['kind']> = new Set([
  'parallelGateway',
  'inclusiveGateway',
  'complexGateway',
]);
const overlaps = new WeakMap<FlowNode, ReadonlySet<string>>();

/**
 * Returns the ids of the first nodes of those branches of a split whose tokens can pass a node side by side with another token.
 * These are all branches if two merge without a join. In a cycle, they are the branches that each round leaves behind.
 */
export function overlappingBranchesOf(process: ProcessDefinition, split: FlowNode): ReadonlySet<string> {
  return getOrAdd(overlaps, split, () => {
    const firstIds = successorsOf(process, split);
    if (mergesUnjoined(process, split)) return new Set(firstIds);
    const upstream = upstreamOf(process, split.id, { passesBoundaries: true });
    const isInCycle = firstIds.some((id) => upstream.has(id));
    return new Set(isInCycle ? firstIds.filter((id) => !upstream.has(id)) : []);
  });
}

/** Tells whether two branches of the split can meet at a node that lets each of their tokens pass. */
function mergesUnjoined(process: ProcessDefinition, split: FlowNode): boolean {
  const firsts = nodesOf(process, successorsOf(process, split));
  const branchOf = new Map<FlowNode, number | 'several'>();
  const pending: [number | 'several', FlowNode][] = [...firsts.entries()];
  for (const [branch, node] of pending) {
    const known = branchOf.get(node);
    if (node === split || known === branch || known === 'several') continue;
    const found = known === undefined ? branch : 'several';
    branchOf.set(node, found);
    for (const next of nextNodesOf(process, node)) pending.push([found, next]);
  }
  const isShared = (node: FlowNode): boolean => branchOf.get(node) === 'several';
  const ofOneBranch = [...branchOf.keys()].filter((node) => !isShared(node));
  const entered = [...firsts, ...ofOneBranch.flatMap((node) => nextNodesOf(process, node))];
  return entered.some((node) => isShared(node) && !JOINS.has(node.kind) && !onlyEnds(node));
}

function onlyEnds(node: FlowNode): boolean {
  return (
    node.kind === 'endEvent' && node.results.every(({ kind }) => kind === 'error' || kind === 'terminate')
  );
}

const sidePaths = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

/** In a process with `inputs`, returns the ids of the outermost nodes that a token reaches only over a non-interrupting boundary event. */
export function sidePathIdsOf(process: ProcessDefinition): ReadonlySet<string> {
  return getOrAdd(sidePaths, process, () => (process.inputs === undefined ? new Set() : sideIdsOf(process)));
}

/** Finds those nodes in any process. */
export function sideIdsOf(process: ProcessDefinition): ReadonlySet<string> {
  const nodes = nodesOf(process, process.children);
  const linked = new Set(nodes.flatMap(linkTargetsOf));
  const main = reachedFrom(
    process,
    nodes.filter(
      ({ id, kind, incoming }) => kind !== 'boundaryEvent' && incoming.length === 0 && !linked.has(id),
    ),
  );
  const side = [...reachedFrom(process, nodes.filter(beginsSidePath))];
  return new Set(side.flatMap((node) => (main.has(node) ? [] : node.id)));
}

function beginsSidePath(node: FlowNode): boolean {
  return node.kind === 'boundaryEvent' && !node.isInterrupting;
}

function reachedFrom(process: ProcessDefinition, first: readonly FlowNode[]): ReadonlySet<FlowNode> {
  const reached = new Set(first);
  for (const node of reached)
    for (const next of nextNodesOf(process, node)) if (!beginsSidePath(next)) reached.add(next);
  return reached;
}

export const SPARE_REPLY = -1;

/** A path forgets older requests than these, so that a loop that never replies cannot grow its token without end. */
export const MAX_OPEN_REQUESTS = 1_000;

/** Pairs a node with the number of messages that a path to it has taken and not answered. */
type Position = readonly [node: FlowNode, unanswered: number];

export function isReply(node: FlowNode): boolean {
  return 'reply' in node && node.reply !== null;
}

/** Pairs the messages and replies that lie ahead on a path, like brackets, to find a reply that is left over. */
export class ReplyPairs {
  readonly #processOf: (id: string) => ProcessDefinition | null | undefined;
  readonly #passesUnknown: boolean;
  readonly #entered = new Set<ProcessDefinition>();
  readonly #afterCalls = new Map<string, number>();

  /**
   * @param processOf finds a process of the package
   * @param passesUnknown a path goes on after a call that is recursive, computed or of another package, as if that took no message
   */
  constructor(processOf: (id: string) => ProcessDefinition | null | undefined, passesUnknown: boolean) {
    this.#processOf = processOf;
    this.#passesUnknown = passesUnknown;
  }

  /**
   * Follows the paths from a node to the end of its process.
   * @returns `SPARE_REPLY` if a reply is left over on some path. Otherwise it is the least number of unanswered messages with which
   *   the process can complete, or Infinity if it cannot.
   */
  after(process: ProcessDefinition, from: FlowNode, unanswered = 0): number {
    const next = nodesAfter(process, from);
    return next === null ? unanswered : this.#from(process, next, unanswered);
  }

  #from(process: ProcessDefinition, firsts: readonly FlowNode[], unanswered: number): number {
    const pending = firsts.map((node): Position => [node, unanswered]);
    const leastAt = new Map<FlowNode, number>();
    let leastAtEnd = Infinity;
    for (const [node, before] of pending) {
      if (before >= (leastAt.get(node) ?? Infinity)) continue;
      leastAt.set(node, before);
      const taken = this.afterTaking(node, before);
      const count = taken - Number(isReply(node));
      if (count < 0) return SPARE_REPLY;
      const inner = node.kind === 'subProcess' ? nodesOf(process, node.start) : [];
      const next = inner.length > 0 ? inner : nodesAfter(process, node);
      if (next === null) leastAtEnd = Math.min(leastAtEnd, count);
      for (const each of next ?? []) pending.push([each, count]);
    }
    return leastAtEnd;
  }

  /** Returns the number of unanswered messages after the node has taken its message, or has run the process that it calls. */
  afterTaking(node: FlowNode, before: number): number {
    if (node.kind !== 'callActivity')
      return Math.min(before + Number(messageTriggersOf(node).length > 0), MAX_OPEN_REQUESTS);
    const { called, binding } = node;
    const process = called.kind === 'process' && binding === 'caller' && this.#processOf(called.processId);
    if (!process || this.#entered.has(process)) return this.#passesUnknown ? before : Infinity;
    return getOrAdd(this.#afterCalls, `${before} ${process.id}`, () => {
      this.#entered.add(process);
      const count = this.#from(process, nodesOf(process, firstNodesOf(process)), before);
      this.#entered.delete(process);
      return count;
    });
  }
}

/** Returns where a path goes on, also out of its sub-processes, or null if it completes its process. */
function nodesAfter(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] | null {
  const next = nodesOf(process, successorsOf(process, node));
  if (next.length > 0) return next;
  if (leadsNowhere(process, node)) return [];
  const ended = process.nodes.get(endedScopeOf(process, node));
  return ended === undefined ? null : nodesAfter(process, ended);
}

function leadsNowhere({ nodes }: ProcessDefinition, node: FlowNode): boolean {
  if (node.kind === 'endEvent')
    return node.results.some((result) =>
      result.kind === 'terminate' ? result.isAll : ['error', 'escalation', 'cancel'].includes(result.kind),
    );
  // An event sub-process that does not interrupt runs beside its scope, whose own path goes on instead.
  const start = isEventSubProcess(node) ? nodes.get(node.variant.startEventId) : undefined;
  return start?.kind === 'startEvent' && !start.isInterrupting;
}
