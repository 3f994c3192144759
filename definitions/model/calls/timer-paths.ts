/** Finds the steps that a timer starts beside work that goes on, as `on-timeout` with `continue: true` does. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../model.ts';
import { nextNodesOf, nodesOf } from '../paths.ts';

export interface TimerPath {
  /** The boundary event, or the start event of an event sub-process. */
  readonly timer: FlowNode;
  /** The path runs beside these nodes of its own scope. */
  readonly hosts: readonly FlowNode[];
  /** The nodes of that scope that only the timer leads to, or else its event sub-process. */
  readonly nodes: ReadonlySet<FlowNode>;
}

const timerPaths = new WeakMap<ProcessDefinition, readonly TimerPath[]>();

export function timerPathsOf(process: ProcessDefinition): readonly TimerPath[] {
  return getOrAdd(timerPaths, process, () =>
    [...process.nodes.values()].flatMap((node) => (isTimer(node, false) ? pathOf(process, node) : [])),
  );
}

const timerHosts = new WeakMap<ProcessDefinition, ReadonlyMap<string, ReadonlySet<string>>>();

/** Maps the id of each node on such a path to the ids of the nodes that it runs beside. */
export function timerHostsOf(process: ProcessDefinition): ReadonlyMap<string, ReadonlySet<string>> {
  return getOrAdd(timerHosts, process, () => {
    const byId = new Map<string, Set<string>>();
    for (const { hosts, nodes } of timerPathsOf(process))
      for (const { id } of nodes) for (const host of hosts) getOrAdd(byId, id, () => new Set()).add(host.id);
    return byId;
  });
}

export function isTimer(node: FlowNode, isInterrupting: boolean): boolean {
  if (node.kind !== 'boundaryEvent' && node.kind !== 'startEvent') return false;
  return node.isInterrupting === isInterrupting && node.triggers.some(({ kind }) => kind === 'timer');
}

function pathOf(process: ProcessDefinition, timer: FlowNode): readonly TimerPath[] {
  if (timer.kind === 'boundaryEvent') {
    const hosts = nodesOf(process, [timer.attachedToId]);
    return [{ timer, hosts, nodes: nodesBehind(process, timer) }];
  }
  const handler = process.nodes.get(timer.parentId);
  if (handler === undefined) return [];
  const parent = process.nodes.get(handler.parentId);
  const { children, eventSubProcessIds } = parent?.kind === 'subProcess' ? parent : process;
  const hosts = nodesOf(process, children).filter(
    (node) => isActivity(node) && !node.isForCompensation && !eventSubProcessIds.includes(node.id),
  );
  return [{ timer, hosts, nodes: new Set([handler]) }];
}

/** Stops where the path meets one that begins elsewhere, because the steps from there on are not the timer's own. */
function nodesBehind(process: ProcessDefinition, timer: FlowNode): ReadonlySet<FlowNode> {
  const reached = new Set([timer]);
  for (const node of reached) for (const next of nextNodesOf(process, node)) reached.add(next);
  const reachedIds = new Set([...reached].map(({ id }) => id));
  const shared = new Set(
    [...reached].filter(({ incoming }) =>
      incoming.some((id) => !reachedIds.has(process.flows.get(id)?.sourceId ?? '')),
    ),
  );
  for (const node of shared)
    for (const next of nextNodesOf(process, node)) if (next !== timer) shared.add(next);
  return new Set([...reached].filter((node) => !shared.has(node)));
}
