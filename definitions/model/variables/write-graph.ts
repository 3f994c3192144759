/**
 * The order in which a process can write its variables, as a graph of points. Walking backwards from an expression finds the
 * writes whose values it may see. In doubt the graph has an edge, because an extra write only makes a type wider.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { enclosingIdsOf } from '../compensation.ts';
import { endedScopeOf } from '../exits.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../model.ts';
import { readsAndWrites, type Write } from './reads-and-writes.ts';
import { runScopesOf } from './run-scopes.ts';

export class Point {
  readonly previous: Point[] = [];
  readonly next: Point[] = [];
  write: PlacedWrite | null = null;

  leadTo(other = new Point()): Point {
    this.next.push(other);
    other.previous.push(this);
    return other;
  }
}

/** A site is where variables are read: after any of the points, and inside the node or process `scopeId`. */
export interface Site {
  readonly points: readonly Point[];
  readonly scopeId: string;
}

export interface PlacedWrite extends Write {
  readonly node: FlowNode;
  /** The value is computed here. */
  readonly site: Site;
}

class NodePoints {
  readonly entry = new Point();
  /** The inputs have been written. */
  readonly begun = new Point();
  /** The steps inside a sub-process have ended, and the node's results are not written yet. */
  readonly worked = new Point();
  /** One run has ended with its outputs. */
  readonly ran = new Point();
  /** A loop has had its last run, or has none. */
  readonly ended = new Point();
  readonly exit = new Point();
  /** Every point inside the node leads here, so this is what an interruption sees. */
  readonly anywhere = new Point();
  readonly writes: PlacedWrite[] = [];
  readonly locals = new Set<string>();
}

export class WriteGraph {
  readonly process: ProcessDefinition;
  /** The points of all writes are listed by variable. Those that may write any variable are under `undefined`. */
  readonly writesByName = new Map<string | undefined, Point[]>();
  /** These points run beside the others, at any time: in an event sub-process, or after an event that does not interrupt. */
  readonly untimed: ReadonlySet<Point>;
  readonly hasParallelPaths: boolean;
  readonly #points = new Map<string, NodePoints>();
  /** Every compensation handler leads here, and this leads to each event that waits for one. */
  readonly #undone = new Point();
  #readingSites: ReadonlyMap<string, readonly Site[]> | undefined;

  constructor(process: ProcessDefinition) {
    this.process = process;
    const nodes = [...process.nodes.values()];
    for (const node of nodes) this.#addWrites(node);
    for (const { sourceId, targetId } of process.flows.values())
      this.at(sourceId).exit.leadTo(this.at(targetId).entry);
    for (const node of nodes) this.#addEntries(node);
    this.untimed = this.#untimedPoints(nodes);
    for (const node of nodes) this.#addExits(node);
    for (const name of [...process.variables.keys(), ...(process.messageVariables ?? [])])
      this.at(process.id).locals.add(name);
    this.hasParallelPaths = process.start.length > 1 || nodes.some(forks);
  }

  /** Returns the points of a node, or of the process itself. */
  at(id: string): NodePoints {
    return getOrAdd(this.#points, id, () => new NodePoints());
  }

  /** Returns the node and the scopes around it, innermost first. */
  scopesAround(id: string): readonly string[] {
    return [id, ...enclosingIdsOf(this.process, id)];
  }

  /** Returns the id of the scope that gets the variable, by the rules of engine/core/data/scope-variables.ts. */
  holderOf({ node, stage }: PlacedWrite, name: string): string {
    const isOutputItem =
      isActivity(node) && node.loop?.kind === 'multiInstance' && node.loop.outputItemVariable === name;
    const leaves = stage === 'collect' || (stage === 'output' && !isOutputItem);
    const holder = this.scopesAround(leaves ? node.parentId : node.id).find((id) => {
      const scope = this.process.nodes.get(id);
      return (
        this.at(id).locals.has(name) || (scope !== undefined && isActivity(scope) && scope.data.isClosed)
      );
    });
    return holder ?? this.process.id;
  }

  /** Returns a site that sees every write of the process, for an expression that has no fixed time. */
  anyTimeIn(scopeId: string): Site {
    return { points: [this.at(this.process.id).anywhere], scopeId };
  }

  beginOf({ id }: FlowNode): Site {
    return { points: [this.at(id).begun], scopeId: id };
  }

  /** A reply is computed once its node has run. */
  replyOf({ id }: FlowNode): Site {
    return { points: [this.at(id).ran], scopeId: id };
  }

  /** Equal texts share one compiled expression, so an expression may stand at several points of its node. */
  sitesIn(node: FlowNode): ReadonlyMap<CompiledExpression, Site> {
    const { begun, ran, exit, writes } = this.at(node.id);
    const { atBegin, atEnd } = readsAndWrites(node);
    const points = new Map<CompiledExpression, Point[]>();
    const add = (expression: CompiledExpression, ...more: readonly Point[]): number =>
      getOrAdd(points, expression, () => []).push(...more);
    for (const { origin, site } of writes) {
      if (origin.kind === 'mapping' || origin.kind === 'item') add(origin.expression, ...site.points);
    }
    const placed = new Set(points.keys());
    for (const expression of atBegin) if (!placed.has(expression)) add(expression, begun);
    for (const expression of atEnd) if (!placed.has(expression)) add(expression, ran, exit);
    return new Map([...points].map(([expression, own]) => [expression, { points: own, scopeId: node.id }]));
  }

  /** Lists the sites of the steps and conditions whose expressions read the variable. */
  sitesReading(name: string): readonly Site[] {
    this.#readingSites ??= this.#findReadingSites();
    return this.#readingSites.get(name) ?? [];
  }

  #findReadingSites(): ReadonlyMap<string, readonly Site[]> {
    const sites = new Map<string, Site[]>();
    const add = ({ names }: CompiledExpression, site: Site): void => {
      for (const name of names) getOrAdd(sites, name, () => []).push(site);
    };
    for (const node of this.process.nodes.values())
      for (const [expression, site] of this.sitesIn(node)) add(expression, site);
    for (const { condition, sourceId } of this.process.flows.values())
      if (condition !== null) add(condition, { points: [this.at(sourceId).exit], scopeId: sourceId });
    return sites;
  }

  /** This runs before the ends of scopes are connected, so that the walk does not leave the scope of an event. */
  #untimedPoints(nodes: readonly FlowNode[]): ReadonlySet<Point> {
    const inner = new Map(
      [...this.#points.values()].map(({ begun, worked, anywhere }) => [begun, [worked, anywhere]]),
    );
    const events = nodes.filter((node) => runsAtAnyTime(node, this.process));
    const reached = new Set(events.map(({ id }) => this.at(id).entry));
    for (const point of reached) {
      for (const other of [...point.next, ...(inner.get(point) ?? [])]) reached.add(other);
    }
    return reached;
  }

  #addWrites(node: FlowNode): void {
    const own = this.at(node.id);
    const { locals, writes } = readsAndWrites(node);
    for (const name of [...locals, ...(node.kind === 'subProcess' ? node.variables.keys() : [])])
      own.locals.add(name);
    for (const name of runScopesOf(this.process).byLoopId.get(node.id)?.own ?? []) own.locals.add(name);
    const chain = (from: Point, ...stages: readonly Write['stage'][]): Point =>
      writes
        .filter(({ stage }) => stages.includes(stage))
        .reduce((last, write) => this.#addWrite(node, write, last), from);
    const run = own.entry.leadTo();
    chain(run, 'input').leadTo(own.begun);
    chain(own.worked, 'work', 'output').leadTo(own.ran);
    const ended = own.ran.leadTo(own.ended);
    chain(ended, 'collect').leadTo(own.exit);
    if (node.kind !== 'subProcess' || node.start.length === 0) own.begun.leadTo(own.worked);
    if (isActivity(node) && node.loop !== null) {
      own.ran.leadTo(run);
      own.entry.leadTo(ended);
    }
  }

  #addWrite(node: FlowNode, write: Write, previous: Point): Point {
    const own = this.at(node.id);
    const point = previous.leadTo();
    let site: Site = { points: [previous], scopeId: node.id };
    // A loop evaluates its collection once, before its first run.
    if (write.origin.kind === 'item') site = { points: [own.entry], scopeId: node.parentId };
    if (write.origin.kind === 'collected') site = { points: [own.ran], scopeId: node.id };
    point.write = { node, site, ...write };
    own.writes.push(point.write);
    getOrAdd(this.writesByName, write.path[0], () => []).push(point);
    return point;
  }

  #addEntries(node: FlowNode): void {
    const { entry, exit } = this.at(node.id);
    const parent = this.at(node.parentId);
    if (node.kind === 'boundaryEvent') {
      this.at(node.attachedToId).anywhere.leadTo(entry);
      if (node.triggers.some(({ kind }) => kind === 'cancel')) this.#undone.leadTo(entry);
    } else if (undoes(node)) {
      this.at(this.process.id).anywhere.leadTo(entry);
      this.at(node.kind === 'startEvent' ? node.parentId : node.id).exit.leadTo(this.#undone);
    } else if (runsAtAnyTime(node, this.process)) parent.anywhere.leadTo(entry);
    else if (node.incoming.length === 0) parent.begun.leadTo(entry);
    if (node.kind !== 'endEvent' && node.kind !== 'intermediateThrowEvent') return;
    for (const result of node.results) {
      if (result.kind === 'link') exit.leadTo(this.at(result.targetId).entry);
      if (result.kind === 'compensation') this.#undone.leadTo(exit);
    }
  }

  #addExits(node: FlowNode): void {
    const { entry, begun, ran, exit, anywhere } = this.at(node.id);
    const parent = this.at(node.parentId);
    // A task can throw an error after it has written its result.
    for (const point of [entry, begun, ran, exit]) point.leadTo(anywhere);
    anywhere.leadTo(parent.anywhere);
    if (node.outgoing.length === 0 && !undoes(node) && node.kind !== 'boundaryEvent')
      exit.leadTo(this.at(endedScopeOf(this.process, node)).worked);
  }
}

const graphs = new WeakMap<ProcessDefinition, WriteGraph>();

/** Returns a graph that is kept as long as its process. */
export function writeGraphOf(process: ProcessDefinition): WriteGraph {
  return getOrAdd(graphs, process, () => new WriteGraph(process));
}

export function reachedFrom(starts: readonly Point[], direction: 'previous' | 'next'): ReadonlySet<Point> {
  const reached = new Set(starts);
  // A set's iterator also visits the points that are added meanwhile.
  for (const point of reached) for (const other of point[direction]) reached.add(other);
  return reached;
}

export function undoes(node: FlowNode): boolean {
  if (node.kind === 'startEvent') return node.triggers.some(({ kind }) => kind === 'compensation');
  return isActivity(node) && node.isForCompensation;
}

function runsAtAnyTime(node: FlowNode, { nodes }: ProcessDefinition): boolean {
  if (node.kind === 'boundaryEvent') return !node.isInterrupting;
  if (node.kind === 'subProcess' && node.variant.kind === 'event') return true;
  const parent = nodes.get(node.parentId);
  return parent?.kind === 'subProcess' && parent.variant.kind === 'adHoc';
}

function forks(node: FlowNode): boolean {
  if (node.kind === 'subProcess' && node.start.length > 1) return true;
  if (node.kind === 'eventBasedGateway') return node.isParallel;
  return node.kind !== 'exclusiveGateway' && node.outgoing.length > 1;
}
