/** Walks along the graph of writes, and tells what is read and written at its points. Every walk spends the package's budget. */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { accessesOf, overlap, readsIn, readsWhileWaiting } from '../../model/variables/accesses.ts';
import { placedExpressionsOf } from '../../model/variables/placed-expressions.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { PlacedWrite, Point, WriteGraph } from '../../model/variables/write-graph.ts';
import type { VariableTypes } from '../types/variable-types.ts';

/** A point of a walk costs about twice as much as one of the search for types. */
const POINT_WORK = 2;

/** A path names a variable and properties inside it. */
export type Path = readonly string[];

export type PathCheck = (paths: ProcessPaths) => Iterable<Finding>;

/** Whether the value is what a service, a called process, a decision table or a person has answered. */
export function isResult({ origin }: PlacedWrite): boolean {
  return ['answer', 'called', 'decision', 'person'].includes(origin.kind);
}

export class ProcessPaths {
  readonly types: VariableTypes;
  readonly graph: WriteGraph;
  readonly process: ProcessDefinition;
  readonly writes: readonly (readonly [Point, PlacedWrite])[];
  readonly nodesByEntry = new Map<Point, FlowNode>();
  readonly nodesByExit = new Map<Point, FlowNode>();
  /** Aliases and conditional events read these names at any time. */
  readonly watchedNames = new Set<string>();
  readonly #reads = new Map<Point, Path[]>();
  readonly #outputNames: ReadonlySet<string | undefined>;
  readonly #interruptions = new Set<Point>();
  /** The ordinary course leaves out these edges: past a loop without a run, and from an error to the step after its scope. */
  readonly #shortcuts = new Map<Point, Point>();
  /** These edges lead from the end of a loop's run to the next run. */
  readonly #repeats = new Map<Point, Point | undefined>();

  constructor(types: VariableTypes) {
    this.types = types;
    this.graph = types.graph;
    this.process = types.graph.process;
    this.writes = [...this.graph.writesByName.values()]
      .flat()
      .flatMap((point) => (point.write === null ? [] : [[point, point.write] as const]));
    this.#outputNames = new Set(this.writes.flatMap(([, write]) => (isResult(write) ? write.path : [])));
    for (const node of this.process.nodes.values()) {
      this.#addEdges(node);
      this.#addReads(node);
    }
  }

  /** Once this is true, walks reach nothing and findings are not to be trusted. */
  get isExhausted(): boolean {
    return this.types.facts.isExhausted;
  }

  walk(starts: Iterable<Point>, stepFrom: (point: Point) => readonly Point[]): ReadonlySet<Point> {
    const reached = new Set(this.isExhausted ? [] : starts);
    for (const point of reached) for (const other of stepFrom(point)) reached.add(other);
    this.types.facts.spend(POINT_WORK * reached.size);
    return reached;
  }

  /** Returns the next points of the ordinary course, on which nothing is interrupted. */
  after(point: Point): readonly Point[] {
    return point.next.filter((next) => !this.#interruptions.has(next) && this.#shortcuts.get(point) !== next);
  }

  before(point: Point): readonly Point[] {
    return point.previous.filter(
      (each) => !this.#interruptions.has(each) && this.#shortcuts.get(each) !== point,
    );
  }

  /** Follows the ordinary course from the points, without beginning another run of a loop. */
  inThisRun(starts: readonly Point[]): ReadonlySet<Point> {
    return this.walk(starts, (point) => this.after(point).filter((next) => !this.beginsNextRun(point, next)));
  }

  /** Lists the nodes that begin at these points. */
  nodesAt(points: Iterable<Point>): readonly FlowNode[] {
    return [...points].flatMap((point) => this.nodesByEntry.get(point) ?? []);
  }

  /** Lists the loops around the node that repeat under a condition, or until a `break`. */
  repeatsAround({ parentId }: FlowNode): readonly string[] {
    return nodesOf(this.process, this.graph.scopesAround(parentId))
      .filter((scope) => isActivity(scope) && scope.loop?.kind === 'standard')
      .map(({ id }) => id);
  }

  beginsNextRun(from: Point, to: Point): boolean {
    return this.#repeats.get(from) === to;
  }

  /** Whether an expression, a decision or a loop's `collect` names the value at this point. */
  isReadAt(point: Point, path: Path): boolean {
    return this.#reads.get(point)?.some((read) => overlap(read, path)) === true;
  }

  /** Lists the values that the write is known to set. */
  targetsOf(write: PlacedWrite): readonly Path[] {
    return write.path.length > 0 ? [write.path] : this.types.fieldsOf(write).fields.map(({ path }) => path);
  }

  /**
   * Whether a write that names no variable may set this one. A step that merges its result is not taken to replace the named
   * output of another step, and neither are the variables that a worker sends with an error.
   */
  mayMerge(write: PlacedWrite, name: string): boolean {
    if (write.path.length > 0 || write.origin.kind === 'error-report') return false;
    return (
      (this.process.isForeign === true || !this.#outputNames.has(name)) && this.types.fieldsOf(write).isOpen
    );
  }

  /** Returns the nodes, and all nodes inside them. */
  withInner(nodes: Iterable<FlowNode>): ReadonlySet<FlowNode> {
    const all = new Set(nodes);
    for (const node of all) {
      const ids = node.kind === 'subProcess' ? [...node.children, ...node.eventSubProcessIds] : [];
      for (const inner of ids.flatMap((id) => this.process.nodes.get(id) ?? [])) all.add(inner);
    }
    this.types.facts.spend(all.size);
    return all;
  }

  #addEdges(node: FlowNode): void {
    const { entry, ran, ended, exit, anywhere } = this.graph.at(node.id);
    this.nodesByEntry.set(entry, node);
    this.nodesByExit.set(exit, node);
    this.#interruptions.add(anywhere).add(this.graph.at(node.parentId).anywhere);
    if (node.kind === 'endEvent' && node.results.some(({ kind }) => kind === 'error' || kind === 'cancel'))
      this.#shortcuts.set(exit, this.graph.at(node.parentId).worked);
    if (!isActivity(node) || node.loop === null) return;
    this.#shortcuts.set(entry, ended);
    this.#repeats.set(
      ran,
      ran.next.find((next) => next !== ended && next !== anywhere),
    );
  }

  #addReads(node: FlowNode): void {
    const { entry, begun, ran } = this.graph.at(node.id);
    const add = (point: Point, reads: readonly { readonly path: Path }[]): void => {
      for (const { path } of reads) getOrAdd(this.#reads, point, () => []).push(path);
    };
    for (const { expression, points } of placedExpressionsOf(this.graph, node))
      for (const point of points) add(point, readsIn(expression));
    const { beforeRuns, atBegin } = accessesOf(this.process, node);
    add(entry, beforeRuns);
    add(
      begun,
      atBegin.filter(({ kind }) => kind === 'read'),
    );
    for (const { origin } of readsAndWrites(node).writes) {
      if (origin.kind === 'collected' && origin.variable !== null) add(ran, [{ path: [origin.variable] }]);
    }
    for (const {
      path: [name = ''],
    } of readsWhileWaiting(node))
      this.watchedNames.add(name);
  }
}
