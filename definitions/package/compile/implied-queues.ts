/**
 * Gives `queue: true` to the waits on a channel with a `buffer` that are in a loop or follow each other, unless they say otherwise.
 *
 * Stored packages rely on the buffer to keep what comes between two rounds. A new package must say whether it wants that,
 * because a second click would approve the next round (checks/paths/undeclared-queues.ts).
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { calledIdsOf } from '../../checks/lint/called-processes.ts';
import { strongComponents } from '../../dmn/strong-components.ts';
import { messageWaitsOf } from '../../model/channel-uses.ts';
import {
  isActivity,
  messageTriggersOf,
  type FlowNode,
  type MessageTrigger,
  type ProcessDefinition,
  type SourceDefinition,
} from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { nextNodesOf, nodesOf, staysOpen, successorsOf } from '../../model/paths.ts';

export function implyQueues(
  processes: Map<string, ProcessDefinition>,
  channels: PackageModel['channels'],
): void {
  const buffered = new Set(
    [...channels.values()].flatMap(({ name, bufferMs }) => (bufferMs === undefined ? [] : name)),
  );
  if (buffered.size === 0) return;
  // A start that correlates has declared a stream already.
  for (const { isStart, source, aliases } of [...processes.values()].flatMap(messageWaitsOf)) {
    if (isStart && aliases.some(({ isUnique, onConflict }) => isUnique && onConflict === 'correlate'))
      buffered.delete(source.channel);
  }
  const withQueue = (source: SourceDefinition): SourceDefinition =>
    buffered.has(source.channel) && source.queue === undefined
      ? Object.freeze({ ...source, queue: true, isQueueImplied: true })
      : source;
  for (const [process, looped] of repeatedNodesOf(processes)) {
    if (process.rules.isOfOtherEngine) continue;
    const repeated = new Set([...looped, ...successiveWaitsOf(process, buffered)]);
    if (repeated.size === 0) continue;
    const nodes = new Map(process.nodes);
    for (const node of repeated)
      if (hasChoice(process, node)) nodes.set(node.id, withSources(node, withQueue));
    processes.set(process.id, Object.freeze({ ...process, nodes }));
  }
}

/** Whether the node's waits can have `queue`. */
function hasChoice(process: ProcessDefinition, node: FlowNode): boolean {
  if (node.kind === 'receiveTask') return !node.instantiates;
  if (node.kind === 'startEvent' && node.parentId === process.id) return false;
  return node.kind === 'userTask' || ('triggers' in node && !staysOpen(node));
}

function withSources(node: FlowNode, replace: (source: SourceDefinition) => SourceDefinition): FlowNode {
  if (node.kind === 'receiveTask' || node.kind === 'userTask')
    return node.source === null ? node : Object.freeze({ ...node, source: replace(node.source) });
  if (!('triggers' in node)) return node;
  const triggers = node.triggers.map((trigger) =>
    trigger.kind === 'message' ? { ...trigger, source: replace(trigger.source) } : trigger,
  );
  return Object.freeze({ ...node, triggers });
}

/** Finds the waits on these channels of which one follows another for the same messages. */
function successiveWaitsOf(process: ProcessDefinition, channels: ReadonlySet<string>): readonly FlowNode[] {
  const waits = [...process.nodes.values()]
    .filter((node) => hasChoice(process, node))
    .flatMap((node) => messageTriggersOf(node).map((trigger) => ({ node, ...trigger })))
    .filter(({ source }) => channels.has(source.channel));
  return waits.flatMap((first) => {
    const alike = waits.filter((other) => other.node !== first.node && takeSameMessages(first, other));
    const later = alike.length === 0 ? null : laterNodesOf(process, first.node);
    return alike.flatMap(({ node }) => (later?.has(node) === true ? [first.node, node] : []));
  });
}

function takeSameMessages(one: MessageTrigger, other: MessageTrigger): boolean {
  const types = [one, other].map(({ source: { messageType } }) => messageType);
  const exact = new Set(types.flatMap((type) => (type.kind === 'exact' ? type.value : [])));
  const sharesKey = one.aliases.some(({ name }) => other.aliases.some((alias) => alias.name === name));
  const hasKeys = one.aliases.length + other.aliases.length > 0;
  return one.source.channel === other.source.channel && exact.size < 2 && (sharesKey || !hasKeys);
}

/** Lists the nodes that may run once a token has left this one, also outside its sub-processes. */
function laterNodesOf(process: ProcessDefinition, node: FlowNode): ReadonlySet<FlowNode> {
  const later = new Set<FlowNode>();
  for (let left: FlowNode | undefined = node; left !== undefined; left = process.nodes.get(left.parentId))
    for (const next of nodesOf(process, successorsOf(process, left))) later.add(next);
  for (const each of later) {
    for (const next of nextNodesOf(process, each)) later.add(next);
    if (each.kind === 'subProcess') for (const child of nodesOf(process, each.children)) later.add(child);
  }
  return later;
}

/** Finds the nodes that one instance may reach more than once, also because a loop calls their process. */
function repeatedNodesOf(
  processes: ReadonlyMap<string, ProcessDefinition>,
): ReadonlyMap<ProcessDefinition, ReadonlySet<FlowNode>> {
  const repeated = new Map<ProcessDefinition, Set<FlowNode>>();
  const pending: (readonly [ProcessDefinition, FlowNode])[] = [];
  const add = (process: ProcessDefinition, nodes: readonly FlowNode[]): void => {
    const known = getOrAdd(repeated, process, () => new Set());
    for (const node of nodes) {
      if (!known.has(node)) pending.push([process, node]);
      known.add(node);
    }
  };
  for (const process of processes.values()) add(process, loopedNodesOf(process));
  for (const [process, node] of pending) {
    if (node.kind === 'subProcess') add(process, nodesOf(process, node.children));
    const callees =
      node.kind === 'callActivity' ? calledIdsOf(node).flatMap((id) => processes.get(id) ?? []) : [];
    for (const callee of callees) add(callee, nodesOf(callee, callee.children));
  }
  return repeated;
}

/** Lists the activities with a loop, the nodes of cycles with their events, and the nodes after an event that can recur. */
function loopedNodesOf(process: ProcessDefinition): readonly FlowNode[] {
  const nodes = [...process.nodes.values()];
  const inCycles = strongComponents(nodes, (node) => nextNodesOf(process, node))
    .filter(
      (component) =>
        component.length > 1 || component.some((node) => successorsOf(process, node).includes(node.id)),
    )
    .flat();
  const events = inCycles.flatMap((node) => {
    if (node.kind === 'eventBasedGateway') return nextNodesOf(process, node);
    return nodesOf(process, isActivity(node) ? node.boundaryEventIds : []);
  });
  const afterEvents = new Set(nodes.filter(canRecur));
  for (const node of afterEvents) for (const next of nextNodesOf(process, node)) afterEvents.add(next);
  return [
    ...nodes.filter((node) => isActivity(node) && node.loop !== null),
    ...inCycles,
    ...events,
    ...afterEvents,
  ];
}

function canRecur(node: FlowNode): boolean {
  if (!('triggers' in node) || !staysOpen(node)) return false;
  return node.triggers.some((trigger) => trigger.kind !== 'timer' || trigger.timer.kind === 'cycle');
}
