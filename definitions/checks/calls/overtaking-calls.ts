/**
 * Advises `stable-keys` where calls can overtake each other. Without it, keys are counted in the order in which steps begin.
 *
 * The first calls of parallel branches begin together, in a fixed order. So only a branch that sends again after a wait is reported.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { nextNodesOf, nodesOf } from '../../model/paths.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { gaveUp, warning } from '../lint/lint-check.ts';
import { flowsOf, placeOf, reachableFrom, scopesOf, type ScopeGraph } from '../lint/scope-graph.ts';

/** The search of a scope passes at most this many nodes. The number is a guess at half a second. */
const MAX_WORK = 1_000_000;
const TOO_LARGE =
  'There are too many branches here for lint to tell whether calls can overtake each other; add stable-keys: true to package.yaml';
const WAITING: ReadonlySet<FlowNode['kind']> = new Set(['userTask', 'receiveTask', 'intermediateCatchEvent']);

/** Describes a node, with all that is inside it, or a group of nodes. */
interface Traffic {
  readonly sends: boolean;
  readonly waits: boolean;
  readonly sendsAfterWait: boolean;
}

const NO_TRAFFIC: Traffic = { sends: false, waits: false, sendsAfterWait: false };

/** Reports only the first place, because one key mends the whole package. */
export function checkOvertakingCalls(model: PackageModel): readonly Finding[] {
  const search = new TrafficSearch(model);
  const unsearched: Finding[] = [];
  for (const scope of [...model.processes.values()].flatMap(scopesOf)) {
    const node = search.findOvertaking(scope);
    if (node === null) unsearched.push(gaveUp(placeOf(scope), TOO_LARGE));
    if (node === undefined || node === null) continue;
    const message =
      'Calls can overtake each other here, so after a restore of the database one may get the idempotency key of another; add stable-keys: true to package.yaml';
    return [warning('SUTRA.LINT.KEYS_NOT_STABLE', node.place, message)];
  }
  return unsearched;
}

class TrafficSearch {
  readonly #model: PackageModel;
  readonly #ofRuns = new Map<FlowNode, Traffic>();

  constructor(model: PackageModel) {
    this.#model = model;
  }

  /** Returns null if the search gives up. */
  findOvertaking(scope: ScopeGraph): FlowNode | null | undefined {
    let work = 0;
    for (const node of scope.nodes.values()) {
      if (this.#runsOvertake(scope.process, node)) return node;
      const firstIds = branchesAt(scope.process, node);
      work += firstIds.length * scope.nodes.size;
      if (work <= MAX_WORK && this.#branchesOvertake(scope, node, firstIds)) return node;
    }
    return work > MAX_WORK ? null : undefined;
  }

  #runsOvertake(process: ProcessDefinition, node: FlowNode): boolean {
    const { sends, waits, sendsAfterWait } = this.#ofRun(process, node);
    if (node.kind === 'subProcess' && node.variant.kind === 'event') {
      const start = process.nodes.get(node.variant.startEventId);
      return start?.kind === 'startEvent' && !start.isInterrupting && sendsAfterWait;
    }
    if (!isActivity(node) || node.loop?.kind !== 'multiInstance' || node.loop.isSequential) return false;
    return sendsAfterWait || (sends && waits && node.loop.maxActiveRuns !== undefined);
  }

  #branchesOvertake(scope: ScopeGraph, split: FlowNode, firstIds: readonly string[]): boolean {
    const reached = firstIds.map((id) => [...reachableFrom(scope, [id], (each) => each === split.id)]);
    const counts = new Map<string, number>();
    for (const id of reached.flat()) counts.set(id, (counts.get(id) ?? 0) + 1);
    const branches = reached
      .map((ids) => ids.filter((id) => counts.get(id) === 1))
      .map((ids) => this.#ofGroup(scope.process, ids))
      .filter(({ sends, waits }) => sends && waits);
    return branches.length > 1 && branches.some(({ sendsAfterWait }) => sendsAfterWait);
  }

  #ofGroup(process: ProcessDefinition, ids: readonly string[]): Traffic {
    const members = new Map(nodesOf(process, ids).map((node) => [node, this.#ofNode(process, node)]));
    const after = (node: FlowNode): readonly FlowNode[] =>
      nextNodesOf(process, node).filter((next) => members.has(next));
    const later = new Set([...members].flatMap(([node, { waits }]) => (waits ? after(node) : [])));
    for (const node of later) for (const next of after(node)) later.add(next);
    return together(
      [...members].map(([node, traffic]) =>
        later.has(node) && traffic.sends ? { ...traffic, sendsAfterWait: true } : traffic,
      ),
    );
  }

  #ofNode(process: ProcessDefinition, node: FlowNode): Traffic {
    const run = this.#ofRun(process, node);
    const loop = isActivity(node) ? node.loop : null;
    const repeats = loop !== null && (loop.kind === 'standard' || loop.isSequential);
    return repeats && run.sends && run.waits ? { ...run, sendsAfterWait: true } : run;
  }

  /** Describes one run of the node, whether or not it loops. */
  #ofRun(process: ProcessDefinition, node: FlowNode): Traffic {
    const known = this.#ofRuns.get(node);
    if (known !== undefined) return known;
    // This entry ends the search of a process that calls itself.
    this.#ofRuns.set(node, NO_TRAFFIC);
    const calledIds = node.kind === 'callActivity' ? calledIdsOf(node) : [];
    const traffic = together([
      ownTraffic(process, node),
      this.#ofGroup(process, node.kind === 'subProcess' ? node.children : []),
      ...calledIds
        .flatMap((id) => this.#model.processes.get(id) ?? [])
        .map((called) => this.#ofGroup(called, called.children)),
    ]);
    this.#ofRuns.set(node, traffic);
    return traffic;
  }
}

/** An undo step counts as a later send, because steps are undone in the order of their answers. */
function ownTraffic(process: ProcessDefinition, node: FlowNode): Traffic {
  const calls = node.kind === 'serviceTask' && ['channel', 'registered'].includes(node.implementation.kind);
  const isUndone = nodesOf(process, isActivity(node) ? node.boundaryEventIds : []).some(
    (event) => event.kind === 'boundaryEvent' && event.triggers.some(({ kind }) => kind === 'compensation'),
  );
  return {
    sends: calls || sendsOf(node).length > 0,
    waits: calls || WAITING.has(node.kind),
    sendsAfterWait: isUndone,
  };
}

function together(all: readonly Traffic[]): Traffic {
  const sends = all.some((each) => each.sends);
  const waits = all.some((each) => each.waits);
  return { sends, waits, sendsAfterWait: sends && waits && all.some((each) => each.sendsAfterWait) };
}

/** Returns the first nodes of the paths that run side by side from this node on, or none if it does not split. */
function branchesAt(process: ProcessDefinition, node: FlowNode): readonly string[] {
  if (node.kind === 'exclusiveGateway' || node.kind === 'eventBasedGateway') return [];
  const ids = flowsOf(process, node.outgoing).map(({ targetId }) => targetId);
  if (node.kind === 'boundaryEvent' && !node.isInterrupting) ids.push(node.attachedToId);
  return ids.length > 1 ? ids : [];
}
