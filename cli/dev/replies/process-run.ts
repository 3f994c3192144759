/** A process as it runs inside one chain of calls, with the facts that decide where a waiting request can go in it. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { PathPlace } from '../../../definitions/model/calls/later-replies.ts';
import { endedScopeOf } from '../../../definitions/model/exits.ts';
import {
  isActivity,
  isEventSubProcess,
  type CallActivity,
  type CatchDefinition,
  type FlowNode,
  type ProcessDefinition,
} from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { nodesOf, staysOpen, successorsOf, upstreamOf } from '../../../definitions/model/paths.ts';
import {
  writeGraphOf,
  type Point,
  type WriteGraph,
} from '../../../definitions/model/variables/write-graph.ts';

/** A node in one run. */
export interface Place {
  readonly run: ProcessRun;
  readonly node: FlowNode;
}

/** A sub-process, or the process itself, in one run. */
export interface Scope {
  readonly run: ProcessRun;
  readonly id: string;
}

interface ProcessFacts {
  /** The nodes by those of their points at which something happens to a request. */
  readonly nodeAt: ReadonlyMap<Point, FlowNode>;
  readonly anywhere: ReadonlySet<Point>;
  /** These scopes can end while one of their paths waits. */
  readonly cutIds: ReadonlySet<string>;
  /** Paths run beside the steps of these scopes. */
  readonly sidePathIds: ReadonlySet<string>;
  /** Those paths end at these points. */
  readonly sideEnds: ReadonlySet<Point>;
  readonly isConcurrent: boolean;
  /** Any step may set off a handler, as by a condition. */
  readonly isRestless: boolean;
}

const factsByProcess = new WeakMap<ProcessDefinition, ProcessFacts>();

export class ProcessRun {
  readonly process: ProcessDefinition;
  readonly graph: WriteGraph;
  readonly facts: ProcessFacts;
  readonly caller: Place | null;
  readonly #called = new Map<CallActivity, Map<ProcessDefinition, ProcessRun>>();

  constructor(process: ProcessDefinition, caller: Place | null) {
    this.process = process;
    this.graph = writeGraphOf(process);
    this.facts = getOrAdd(factsByProcess, process, () => factsOf(this.graph));
    this.caller = caller;
  }

  /** Other paths may run beside this one, here or in a caller. */
  get isConcurrent(): boolean {
    return this.facts.isConcurrent || this.caller?.run.isConcurrent === true;
  }

  isWithin(process: ProcessDefinition): boolean {
    return this.process === process || this.caller?.run.isWithin(process) === true;
  }

  called(node: CallActivity, process: ProcessDefinition): ProcessRun {
    const runs = getOrAdd(this.#called, node, () => new Map<ProcessDefinition, ProcessRun>());
    return getOrAdd(runs, process, () => new ProcessRun(process, { run: this, node }));
  }
}

/** Lists the node and the scopes and calls around it, innermost first. */
export function scopesAround({ run, node }: Place): readonly Scope[] {
  const own = run.graph.scopesAround(node.id).map((id) => ({ run, id }));
  return run.caller === null ? own : [...own, ...scopesAround(run.caller)];
}

export function pathPlaceOf({ run, node }: Place, { processes }: Pick<PackageModel, 'processes'>): PathPlace {
  const parent = run.process.nodes.get(node.parentId);
  const caller = (): PathPlace | null => run.caller && pathPlaceOf(run.caller, { processes });
  return {
    process: run.process,
    node,
    isInFrame: false,
    processOf: (id) => processes.get(id),
    owner: () => (parent === undefined ? caller() : pathPlaceOf({ run, node: parent }, { processes })),
    caller,
  };
}

/** Returns the event that begins a handler. */
export function eventOf({ nodes }: ProcessDefinition, handler: FlowNode): FlowNode {
  return (isEventSubProcess(handler) ? nodes.get(handler.variant.startEventId) : undefined) ?? handler;
}

export function triggerKindsOf(node: FlowNode): readonly CatchDefinition['kind'][] {
  return 'triggers' in node ? node.triggers.map(({ kind }) => kind) : [];
}

/** Whether the steps after the node do nothing but end its scope, as those of a race's winner do. */
export function endsScopeAtOnce(process: ProcessDefinition, from: FlowNode): boolean {
  const ahead = new Set([from]);
  for (const node of ahead) {
    if (terminates(node)) continue;
    if (node.outgoing.length === 0 || (node !== from && node.kind !== 'exclusiveGateway')) return false;
    for (const next of nodesOf(process, successorsOf(process, node))) ahead.add(next);
  }
  return true;
}

function terminates(node: FlowNode): boolean {
  return node.kind === 'endEvent' && node.results.some(({ kind }) => kind === 'terminate');
}

function factsOf(graph: WriteGraph): ProcessFacts {
  const { process } = graph;
  const nodes = [...process.nodes.values()];
  const nodeAt = new Map<Point, FlowNode>();
  const cutIds = new Set<string>();
  const sidePathIds = new Set<string>();
  const isConcurrent = graph.hasParallelPaths || nodes.some((node) => runsBeside(process, node));
  for (const node of nodes) {
    const { entry, begun, worked, ran, ended } = graph.at(node.id);
    for (const point of [entry, begun, worked, ran, ended]) nodeAt.set(point, node);
    if (isConcurrent && terminates(node)) cutIds.add(endedScopeOf(process, node));
    if (endsEarly(node)) cutIds.add(node.id);
    if (staysOpen(eventOf(process, node))) sidePathIds.add(node.parentId);
    else if (isEventSubProcess(node)) cutIds.add(node.parentId);
  }
  const anywhere = new Set([process.id, ...process.nodes.keys()].map((id) => graph.at(id).anywhere));
  const isRestless =
    process.rules.isOfOtherEngine || nodes.some((node) => triggerKindsOf(node).includes('conditional'));
  const sideEnds = new Set(
    nodes.filter((node) => endsSidePath(process, node)).map(({ id }) => graph.at(id).exit),
  );
  return { nodeAt, anywhere, cutIds, sidePathIds, sideEnds, isConcurrent, isRestless };
}

function endsSidePath(process: ProcessDefinition, node: FlowNode): boolean {
  if (node.outgoing.length > 0 || node.kind === 'intermediateThrowEvent' || terminates(node)) return false;
  return nodesOf(process, [...upstreamOf(process, node.id)])
    .filter(({ incoming }) => incoming.length === 0)
    .every((first) => first.kind !== 'startEvent' && staysOpen(eventOf(process, first)));
}

function runsBeside(process: ProcessDefinition, node: FlowNode): boolean {
  if (staysOpen(eventOf(process, node)) || isAdHoc(node)) return true;
  return isActivity(node) && node.loop?.kind === 'multiInstance' && !node.loop.isSequential;
}

function endsEarly(node: FlowNode): boolean {
  if (isAdHoc(node)) return true;
  if (!isActivity(node) || node.loop?.kind !== 'multiInstance') return false;
  return !node.loop.isSequential && node.loop.completionCondition !== null;
}

function isAdHoc(node: FlowNode): boolean {
  return node.kind === 'subProcess' && node.variant.kind === 'adHoc';
}
