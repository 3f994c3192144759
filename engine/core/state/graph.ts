/** Derives look-up tables from a process definition once, and caches them for as long as the definition lives. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import {
  catchesCompensation,
  sharesUndoSteps,
  undoableCallsOf,
  undoesLateResults,
} from '../../../definitions/model/calls/undoable-calls.ts';
import type { CompensationThrow } from '../../../definitions/model/compensation.ts';
import { NO_MARKS, type ElementMarks } from '../../../definitions/model/element-marks.ts';
import {
  isActivity,
  isConditional,
  messageTriggersOf,
  type Activity,
  type BoundaryEvent,
  type CallActivity,
  type FlowNode,
  type ProcessDefinition,
  type ScopeStart,
  type SequenceFlow,
  type StartEvent,
  type SubProcess,
} from '../../../definitions/model/model.ts';
import { isReply } from '../../../definitions/model/paths.ts';
import type { Rules } from '../../../definitions/model/rules.ts';
import { followedNamesOf } from '../../../definitions/model/time/following-timers.ts';
import { readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import { runScopesOf, type RunScope } from '../../../definitions/model/variables/run-scopes.ts';
import { startedByNamesOf } from '../../../definitions/model/variables/started-by.ts';
import { undoVariablesOf, type UndoVariables } from '../../../definitions/model/variables/undo-variables.ts';

export interface NodeFacts {
  readonly node: FlowNode;
  /** The node's outgoing sequence flows, in document order. */
  readonly outgoing: readonly SequenceFlow[];
  readonly boundaries: readonly BoundaryEvent[];
  /** The id of the activity that undoes this node, as linked by its compensation boundary event, or null. */
  readonly compensationHandlerId: string | null;
  /**
   * The call activities inside a parallel multi-instance activity whose runs may be stored as separate parts (S6 in snapshot.ts). `parts.ts`
   * must still check the processes that they call. It is null for any other node.
   */
  readonly callsInParts: readonly CallActivity[] | null;
  /** Whether the runs of this parallel loop fit into parts that may hold compensation records. Its calls are checked as they begin. */
  readonly fitsInUndoParts: boolean;
  /** The output collection that the runs of this loop see while it grows, or null. */
  readonly shownList: string | null;
}

/** An event sub-process and its start event. */
export interface EventHandler {
  readonly subProcess: SubProcess;
  readonly start: StartEvent;
}

/** Describes how the scope of a process or sub-process begins, and which event sub-processes it has. */
export interface ScopeFacts {
  readonly start: ScopeStart;
  readonly handlers: readonly EventHandler[];
  /** The names of the scope's declared variables, which start as null. */
  readonly declared: readonly string[];
}

/** All graphs share one empty array, as the models do (`definitions/notations/bpmn/shared-parts.ts`). */
const NONE: readonly never[] = [];

const NO_SCOPE: ScopeFacts = { start: NONE, handlers: NONE, declared: NONE };

export class Graph {
  readonly process: ProcessDefinition;
  readonly rules: Rules;
  readonly marks: ElementMarks;
  readonly root: ScopeFacts;
  readonly transientVariables: readonly string[];
  readonly startedByNames: readonly string[];
  /** Whether a write of a variable must be noted for the conditional events (`condition-changes.ts`). */
  readonly notesChanges: boolean;
  /** The variables whose updates matter to a conditional event, under `checksConditionsAtEachUpdate`. */
  readonly watchedNames: ReadonlySet<string> | null;
  /** Maps each variable that a timer follows to the sub-processes around those timers. It is null if there is none. */
  readonly followedNames: ReadonlyMap<string, ReadonlySet<string>> | null;
  /** Whether the process has a reply, or calls a process that may have one. */
  readonly mayReply: boolean;
  /** The ids of the events whose errors a `q:rethrow` may throw again. */
  readonly rethrownIds: readonly string[];
  /** Whether the process compensates by the rules of flows: see `nested-compensation.ts`. */
  readonly hasNestedCompensation: boolean;
  /** Whether the rule of this name applies. Nested compensation needs a record of each run, and so turns it off. */
  readonly compensatesWithoutSnapshots: boolean;
  /** Whether the process undoes its remaining interrupted calls before it ends. They may be those of a called flow. */
  readonly undoesLateResults: boolean;
  /** Whether the process has undo steps, or calls a process that may have some. */
  readonly mayOweUndo: boolean;
  /** The calls that compensation can undo after an interruption, by element id. It is null if the process does not undo such calls. */
  readonly undoableCalls: ReadonlyMap<string, readonly Activity[]> | null;
  /** The process's call activities, or null if the process cannot run inside a separately stored part of a parallel loop. */
  readonly callsInParts: readonly CallActivity[] | null;
  /** Whether the process can run in a part that may hold compensation records. */
  readonly fitsInUndoParts: boolean;
  /** The loops whose runs have their own variables, by element id. */
  readonly runScopes: ReadonlyMap<string, RunScope>;
  readonly undoVariables: UndoVariables;
  readonly #facts: ReadonlyMap<string, NodeFacts>;
  readonly #scopes: ReadonlyMap<string, ScopeFacts>;
  /** For each join: node id to the incoming flows of the join that a token there can still reach. */
  readonly #reach = new Map<string, ReadonlyMap<string, ReadonlySet<string>>>();
  /** Maps the id of a link catch event to the ids of the events that throw to it. */
  readonly #linkSources = new Map<string, string[]>();

  constructor(process: ProcessDefinition) {
    this.process = process;
    this.rules = process.rules;
    this.startedByNames = startedByNamesOf(process);
    this.marks = process.marks ?? NO_MARKS;
    const nodes = [...process.nodes.values()];
    this.notesChanges = this.rules.checksConditionsAtEachChange && nodes.some(isConditional);
    this.watchedNames = this.rules.checksConditionsAtEachUpdate
      ? new Set([...this.marks.conditions.values()].flatMap(({ names }) => names ?? []))
      : null;
    this.followedNames = followedNamesOf(process);
    this.#facts = new Map(nodes.map((node) => [node.id, factsOf(process, node)]));
    const isSaga =
      undoesLateResults(process) ||
      sharesUndoSteps(process) ||
      nodes.some((node) => nestedThrowsOf(node).length > 0);
    // A flow of another package may leave undo steps too. The rules of flows change nothing else for a caller that has none of its own.
    this.hasNestedCompensation = isSaga || (nodes.some(isCall) && !nodes.some(catchesCompensation));
    this.undoesLateResults = isSaga || nodes.some(isCall);
    this.mayOweUndo = nodes.some((node) => isCall(node) || catchesCompensation(node));
    this.rethrownIds = orNone(nodes.flatMap(rethrownIdsOf));
    this.compensatesWithoutSnapshots = this.rules.compensatesWithoutSnapshots && !this.hasNestedCompensation;
    this.mayReply = nodes.some((node) => isCall(node) || isReply(node));
    this.undoableCalls = this.hasNestedCompensation ? undoableCallsOf(process) : null;
    // A called process begins at its none start event, so the triggers of its other start events do not matter.
    const running = nodes.filter(({ kind, parentId }) => kind !== 'startEvent' || parentId !== process.id);
    const fitsInPart = !isSaga && !running.some((node) => isReachedInto(node) || waitsForMessage(node));
    this.callsInParts = fitsInPart ? orNone(nodes.filter(isCall)) : null;
    this.fitsInUndoParts =
      !this.rules.runsDepthFirst && !running.some((node) => listensOutside(node) || waitsForMessage(node));
    this.runScopes = runScopesOf(process).byLoopId;
    this.undoVariables = undoVariablesOf(process);
    this.root = scopeFactsOf(process, process);
    this.#scopes = new Map(
      nodes.flatMap((node) => (node.kind === 'subProcess' ? [[node.id, scopeFactsOf(process, node)]] : [])),
    );
    this.transientVariables = orNone(
      [...process.variables.values()].filter((v) => v.isTransient).map((v) => v.name),
    );
    for (const node of nodes) {
      if (node.kind !== 'intermediateThrowEvent') continue;
      for (const result of node.results) {
        if (result.kind !== 'link') continue;
        getOrAdd(this.#linkSources, result.targetId, () => []).push(node.id);
      }
    }
  }

  facts(nodeId: string): NodeFacts {
    const facts = this.#facts.get(nodeId);
    if (facts === undefined)
      throw new InvariantError(`process ${this.process.id} has no flow node ${nodeId}`);
    return facts;
  }

  node(nodeId: string): FlowNode {
    return this.facts(nodeId).node;
  }

  /** Returns the facts of a sub-process. Any other id gets those of an empty scope. */
  scopeFacts(elementId: string): ScopeFacts {
    return this.#scopes.get(elementId) ?? NO_SCOPE;
  }

  /** The incoming flows of `joinId` that can still be reached from each node without visiting the join. */
  reachOf(joinId: string): ReadonlyMap<string, ReadonlySet<string>> {
    return getOrAdd(this.#reach, joinId, () => computeReach(this, joinId));
  }

  /** Lists the nodes from which a token can reach this node directly: over a flow, over a link, or as a boundary event's activity. */
  *sourcesOf(nodeId: string): Iterable<string> {
    const { node } = this.facts(nodeId);
    if (node.kind === 'boundaryEvent') yield node.attachedToId;
    yield* this.#linkSources.get(nodeId) ?? [];
    for (const flowId of node.incoming) yield flowOf(this.process, flowId).sourceId;
  }
}

const graphs = new WeakMap<ProcessDefinition, Graph>();

export function graphOf(process: ProcessDefinition): Graph {
  return getOrAdd(graphs, process, () => new Graph(process));
}

function orNone<Item>(items: readonly Item[]): readonly Item[] {
  return items.length === 0 ? NONE : items;
}

function factsOf(process: ProcessDefinition, node: FlowNode): NodeFacts {
  const boundaries = isActivity(node) ? node.boundaryEventIds.map((id) => boundaryOf(process, id)) : [];
  const shownList = shownListOf(process, node);
  const mayHaveParts = isActivity(node) && handlerIdOf(boundaries) === null && shownList === null;
  return {
    node,
    outgoing: orNone(node.outgoing.map((id) => flowOf(process, id))),
    boundaries: orNone(boundaries),
    compensationHandlerId: handlerIdOf(boundaries),
    callsInParts: mayHaveParts ? callsInParts(process, node) : null,
    fitsInUndoParts: isActivity(node) && shownList === null && fitsInUndoParts(process, node),
    shownList,
  };
}

/** A parallel loop shows its list only if an expression in it reads that, because its runs can then not be stored separately. */
function shownListOf(process: ProcessDefinition, node: FlowNode): string | null {
  if (!process.rules.showsOutputsInLoop || !isActivity(node) || node.loop?.kind !== 'multiInstance')
    return null;
  const { outputCollection, outputItemVariable, isSequential, collection } = node.loop;
  if (outputCollection === null || outputCollection === outputItemVariable) return null;
  const inside = nodesInside(process, node);
  const isRead = [
    ...[node, ...inside].flatMap((each) => readsAndWrites(each).expressions),
    ...inside.flatMap(({ outgoing }) => outgoing.flatMap((id) => flowOf(process, id).condition ?? [])),
  ].some((expression) => expression !== collection && expression.names.includes(outputCollection));
  return isSequential || isRead ? outputCollection : null;
}

function handlerIdOf(boundaries: readonly BoundaryEvent[]): string | null {
  for (const { triggers } of boundaries) {
    for (const trigger of triggers) if (trigger.kind === 'compensation') return trigger.handlerId;
  }
  return null;
}

/**
 * Lists the call activities in a parallel loop whose runs can be stored separately, or returns null if they cannot. They cannot
 * if a signal or condition is awaited inside, or if something inside can be compensated later or compensates outside.
 */
function callsInParts(process: ProcessDefinition, node: Activity): readonly CallActivity[] | null {
  const { loop } = node;
  if (loop?.kind !== 'multiInstance' || loop.isSequential) return null;
  const inside = nodesInside(process, node);
  if (inside.some((child) => isReachedInto(child) || compensatesOutside(process, child))) return null;
  const calls = inside.filter(isCall);
  return calls.length > 0 && inside.some(waitsForMessage) ? null : orNone(calls);
}

/** The runs may be compensated, and may compensate their own steps. */
function fitsInUndoParts(process: ProcessDefinition, node: Activity): boolean {
  const { loop } = node;
  if (loop?.kind !== 'multiInstance' || loop.isSequential || process.rules.runsDepthFirst) return false;
  const inside = nodesInside(process, node);
  const ids = new Set(inside.map(({ id }) => id));
  const undoneIds = inside
    .flatMap(nestedThrowsOf)
    .flatMap(({ activityId, nested }) => activityId ?? nested?.insideIds ?? []);
  if (inside.some(listensOutside) || (inside.some(isCall) && inside.some(waitsForMessage))) return false;
  return undoneIds.every((id) => ids.has(id));
}

function nodesInside(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  if (node.kind !== 'subProcess') return NONE;
  return node.children.flatMap((id) => {
    const child = process.nodes.get(id);
    return child === undefined ? [] : [child, ...nodesInside(process, child)];
  });
}

function compensatesOutside(process: ProcessDefinition, node: FlowNode): boolean {
  const isBeside = (id: string): boolean => process.nodes.get(id)?.parentId === node.parentId;
  return !nestedThrowsOf(node).every(
    ({ activityId, nested }) => activityId === null && nested?.insideIds.every(isBeside),
  );
}

function isCall(node: FlowNode): node is CallActivity {
  return node.kind === 'callActivity';
}

function isReachedInto(node: FlowNode): boolean {
  return (
    listensOutside(node) || ('triggers' in node && node.triggers.some(({ kind }) => kind === 'compensation'))
  );
}

function listensOutside(node: FlowNode): boolean {
  return 'triggers' in node && node.triggers.some(({ kind }) => kind === 'signal' || kind === 'conditional');
}

/** Such a node gains nothing from separate parts: a message loads them all, and an API that correlates by variables searches only the first hundred. */
function waitsForMessage(node: FlowNode): boolean {
  return messageTriggersOf(node).length > 0;
}

function nestedThrowsOf(node: FlowNode): readonly CompensationThrow[] {
  if (node.kind !== 'intermediateThrowEvent' && node.kind !== 'endEvent') return NONE;
  return node.results.flatMap((each) =>
    each.kind === 'compensation' && each.nested !== undefined ? [each] : [],
  );
}

function rethrownIdsOf(node: FlowNode): readonly string[] {
  return node.kind === 'endEvent'
    ? node.results.flatMap((each) => (each.kind === 'error' ? (each.catcherId ?? []) : []))
    : NONE;
}

function scopeFactsOf(process: ProcessDefinition, scope: ProcessDefinition | SubProcess): ScopeFacts {
  return {
    start: scope.start,
    handlers: orNone(scope.eventSubProcessIds.map((id) => eventHandlerOf(process, id))),
    declared: orNone([...scope.variables.keys()]),
  };
}

function eventHandlerOf(process: ProcessDefinition, id: string): EventHandler {
  const subProcess = process.nodes.get(id);
  if (subProcess?.kind === 'subProcess' && subProcess.variant.kind === 'event') {
    const start = process.nodes.get(subProcess.variant.startEventId);
    if (start?.kind === 'startEvent') return { subProcess, start };
  }
  throw new InvariantError(`${id} is not an event sub-process of ${process.id}`);
}

function flowOf(process: ProcessDefinition, id: string): SequenceFlow {
  const flow = process.flows.get(id);
  if (flow === undefined) throw new InvariantError(`process ${process.id} has no sequence flow ${id}`);
  return flow;
}

function boundaryOf(process: ProcessDefinition, id: string): BoundaryEvent {
  const node = process.nodes.get(id);
  if (node?.kind !== 'boundaryEvent')
    throw new InvariantError(`${id} is not a boundary event of ${process.id}`);
  return node;
}

/**
 * Computes which incoming flows of a join each node can reach, by walking backwards from each flow. The join itself is included,
 * as a token may loop back to it, but is never walked through. Boundary events and links count as edges.
 */
function computeReach(graph: Graph, joinId: string): ReadonlyMap<string, ReadonlySet<string>> {
  const reach = new Map<string, Set<string>>();
  for (const flowId of graph.node(joinId).incoming) {
    const pending = [flowOf(graph.process, flowId).sourceId];
    for (let id = pending.pop(); id !== undefined; id = pending.pop()) {
      const flows = reach.get(id) ?? new Set<string>();
      if (flows.has(flowId)) continue;
      reach.set(id, flows.add(flowId));
      if (id !== joinId) pending.push(...graph.sourcesOf(id));
    }
  }
  return reach;
}
