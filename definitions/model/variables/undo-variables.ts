/** Works out which variables an instance must keep for its undo steps, which may run much later. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { enclosingIdsOf } from '../compensation.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../model.ts';
import { allAccessesOf, MESSAGE_NAMES, overlap, readsIn } from './accesses.ts';
import { namesWrittenBy, readsAndWrites, takesAnyVariables } from './reads-and-writes.ts';
import { ownerOf, runScopesOf } from './run-scopes.ts';

type Path = readonly string[];

export interface UndoReads {
  readonly paths: readonly Path[];
  /** The handler has a snapshot, but sees the latest values of these variables. */
  readonly latestNames: readonly string[];
  /** `q:compensate keep` keeps these variables whole. */
  readonly keptNames: readonly string[];
  /** A step of the handler sends all variables. */
  readonly readsAll: boolean;
}

export interface UndoVariables {
  /** What each compensation handler reads, by its id. */
  readonly reads: ReadonlyMap<string, UndoReads>;
  /** Undo steps get these names from one another, or may mean a property by them. */
  readonly givenNames: ReadonlySet<string>;
  /**
   * For each compensation handler with `q:compensate snapshot`, the variables and properties that it sees as they were when its
   * activity completed. No path lies inside another.
   */
  readonly snapshots: ReadonlyMap<string, readonly Path[]>;
  /**
   * For each loop whose runs have their own variables, and for a process with `inputs`, the names that undo steps inside it use.
   * One that is absent keeps all.
   */
  readonly runNames: ReadonlyMap<string, ReadonlySet<string>>;
}

const NONE: UndoVariables = {
  reads: new Map(),
  givenNames: new Set(),
  snapshots: new Map(),
  runNames: new Map(),
};

export function undoVariablesOf(process: ProcessDefinition): UndoVariables {
  const nodes = [...process.nodes.values()];
  const handlers = nodes
    .flatMap((node) => (node.kind === 'boundaryEvent' ? node.triggers : []))
    .filter((each) => each.kind === 'compensation');
  const holderIds = [...runScopesOf(process).byLoopId.keys(), ...(process.inputs ? [process.id] : [])];
  if (handlers.length + holderIds.length === 0) return NONE;
  const undoing = undoingNodesOf(process, nodes);
  const changed = new Set(
    (undoing.get(process.id) ?? []).flatMap((node) =>
      namesWritten(process, node).map((name) => `${ownerOf(process, node.id, name)} ${name}`),
    ),
  );
  const changing = changingNames(process, nodes).map((name) => [name]);
  const snapshots = new Map<string, readonly Path[]>();
  const reads = new Map<string, UndoReads>();
  for (const { handlerId: id, hasSnapshot = false, keptNames = [] } of handlers) {
    if (id === null) continue;
    const inside = undoing.get(id) ?? [];
    // A wait for a condition would never end if its variables stood still.
    const watched = readsIn(inside.map(conditionsOf)).map(({ path }) => path[0]);
    const read = inside.flatMap((node) => pathsRead(process, node));
    const paths = readsAll(inside) ? [...read.map((path) => path.slice(0, 1)), ...changing] : read;
    const isLatest = ([name = '']: Path): boolean =>
      changed.has(`${ownerOf(process, id, name)} ${name}`) ||
      watched.includes(name) ||
      process.variables.get(name)?.isTransient === true;
    if (hasSnapshot) snapshots.set(id, outermost(paths.filter((path) => !isLatest(path))));
    const latest = hasSnapshot ? paths.filter(isLatest).flatMap((path) => path.slice(0, 1)) : [];
    const latestNames = latest.filter((name) => !keptNames.includes(name));
    reads.set(id, { paths: outermost(paths), latestNames, keptNames, readsAll: readsAll(inside) });
  }
  const runNames = holderIds.flatMap((id) => {
    const inside = undoing.get(id) ?? [];
    const names = inside.flatMap((node) => [
      ...pathsRead(process, node).flatMap((path) => path.slice(0, 1)),
      ...namesWritten(process, node),
    ]);
    return readsAll(inside) ? [] : [[id, new Set(names)] as const];
  });
  const givenNames = new Set((undoing.get(process.id) ?? []).flatMap((node) => namesGiven(process, node)));
  return { reads, givenNames, snapshots, runNames: new Map(runNames) };
}

function namesGiven(process: ProcessDefinition, node: FlowNode): readonly string[] {
  const doubtful = allAccessesOf(process, node).filter(({ isDoubtful }) => isDoubtful);
  return [
    ...namesWritten(process, node),
    ...readsAndWrites(node).locals,
    ...doubtful.flatMap(({ path }) => path.slice(0, 1)),
    ...MESSAGE_NAMES,
  ];
}

/** Lists the nodes that are part of a compensation handler, under their own id and that of each scope around them. */
function undoingNodesOf(process: ProcessDefinition, nodes: readonly FlowNode[]): Map<string, FlowNode[]> {
  const handlerIds = new Set(
    nodes.flatMap((node) => {
      if (node.kind !== 'startEvent') return isActivity(node) && node.isForCompensation ? [node.id] : [];
      return node.triggers.some(({ kind }) => kind === 'compensation') ? [node.parentId] : [];
    }),
  );
  const inside = new Map<string, FlowNode[]>();
  for (const node of nodes) {
    const ids = [node.id, ...enclosingIdsOf(process, node.id)];
    if (ids.some((id) => handlerIds.has(id))) for (const id of ids) getOrAdd(inside, id, () => []).push(node);
  }
  return inside;
}

/** Lists the names that the model may write more than once. Undo steps that send all variables keep only these. */
function changingNames(process: ProcessDefinition, nodes: readonly FlowNode[]): readonly string[] {
  const isLoop = (node?: FlowNode): boolean => node !== undefined && isActivity(node) && node.loop !== null;
  // A merged result or a person may overwrite any variable, also an input.
  if (
    process.inputs !== undefined &&
    nodes.some((node) => node.kind !== 'boundaryEvent' && namesWrittenBy(node).isOpen)
  )
    return [...process.variables.keys(), ...nodes.flatMap((node) => namesWritten(process, node))];
  const mayBeGiven = takesAnyVariables(process) || nodes.some((node) => node.kind === 'userTask');
  const written = new Set(process.variables.keys());
  return nodes.flatMap((node) => {
    const isInLoop = enclosingIdsOf(process, node.id).some((id) => isLoop(process.nodes.get(id)));
    return namesWritten(process, node).filter((name) => {
      const isRepeated = written.has(name) || isInLoop || mayBeGiven;
      written.add(name);
      return isRepeated;
    });
  });
}

function namesWritten(process: ProcessDefinition, node: FlowNode): readonly string[] {
  return allAccessesOf(process, node).flatMap(({ kind, path }) => (kind === 'read' ? [] : path.slice(0, 1)));
}

function pathsRead(process: ProcessDefinition, node: FlowNode): readonly Path[] {
  const named = allAccessesOf(process, node).filter(({ kind }) => kind === 'read');
  // A template's tree shows only some of the properties that it reads.
  const isTemplate = 'implementation' in node && node.implementation.kind === 'template';
  return [...named, ...readsIn(node)].map(({ path }) => (isTemplate ? path.slice(0, 1) : path));
}

function readsAll(nodes: readonly FlowNode[]): boolean {
  return nodes.some((node) => readsAndWrites(node).readsAll);
}

function conditionsOf(node: FlowNode): unknown {
  return 'triggers' in node ? node.triggers.filter(({ kind }) => kind === 'conditional') : null;
}

function outermost(paths: readonly Path[]): readonly Path[] {
  const byName = new Map<string | undefined, Path[]>();
  for (const path of paths.toSorted((one, other) => one.length - other.length)) {
    const kept = getOrAdd(byName, path[0], () => []);
    if (!kept.some((other) => overlap(other, path))) kept.push(path);
  }
  return [...byName.values()].flat();
}
