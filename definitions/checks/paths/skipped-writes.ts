/**
 * Reports a read of a variable that a handler, or one branch of a choice or a race, reaches without a write.
 *
 * Conditions are often correlated, so the path from there to the read must be certain: it passes another split only if all
 * branches lead on to the read. No write may precede that handler or choice, or run beside it.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { exitOf } from '../../model/exits.ts';
import { isActivity, type BoundaryEvent, type CatchDefinition, type FlowNode } from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { readsWhileWaiting } from '../../model/variables/accesses.ts';
import { placedExpressionsOf } from '../../model/variables/placed-expressions.ts';
import { takesAnyVariables } from '../../model/variables/reads-and-writes.ts';
import type { PlacedWrite, Point } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { flowsOf } from '../lint/scope-graph.ts';
import { mayWait } from '../lint/waiting-nodes.ts';
import { isExhaustive } from '../tables/exhaustive-conditions.ts';
import type { ProcessPaths } from './process-paths.ts';

export function* checkSkippedWrites(paths: ProcessPaths): Generator<Finding> {
  const { process, graph, writes } = paths;
  if (process.isForeign === true) return;
  const namesOf = ([, write]: (typeof writes)[number]): readonly string[] =>
    paths.targetsOf(write).flatMap((path) => path[0] ?? []);
  const given = new Set([
    ...process.variables.keys(),
    ...writes.filter(([, { node }]) => node.kind === 'startEvent').flatMap(namesOf),
  ]);
  // A name is taken out once it is reported, because one repair mends all its reads.
  const names = new Set(writes.flatMap(namesOf).filter((name) => !given.has(name)));
  const mayBeUnset = unsetTestOf(paths);
  for (const node of process.nodes.values()) {
    if (node.kind === 'boundaryEvent' || node.kind === 'startEvent') continue;
    for (const { expression, points } of placedExpressionsOf(graph, node)) {
      // These expressions may read the properties of an answer.
      const seesAnswer =
        'throws' in node &&
        node.implementation.kind !== 'data' &&
        node.dropsAnswer === true &&
        !points.includes(graph.at(node.id).begun);
      for (const name of seesAnswer ? [] : neededNamesOf(expression)) {
        if (!names.has(name) || paths.isExhausted || isAwaitedAt(node, name)) continue;
        if (!mayBeUnset(name, points)) continue;
        const cause = new Search(paths, name, node, points).cause();
        if (cause === undefined) continue;
        names.delete(name);
        const way =
          cause.kind === 'boundaryEvent'
            ? `the path through ${labelOf(cause)}`
            : `one branch of ${labelOf(cause)}`;
        const message = `${labelOf(node)} reads ${quoteText(name)}, which no step writes on ${way}; end that path before the read, set the variable on it, or test the variable with != null`;
        yield warning('SUTRA.LINT.WRITE_SKIPPED', node.place, message);
      }
    }
  }
}

/** Spares most searches for a variable that many steps read: from its second read on, one walk from the start answers for all. */
function unsetTestOf(paths: ProcessPaths): (name: string, points: readonly Point[]) => boolean {
  const asked = new Set<string>();
  const unset = new Map<string, ReadonlySet<Point>>();
  const { begun } = paths.graph.at(paths.process.id);
  return (name, points) => {
    const isFirst = !asked.has(name);
    asked.add(name);
    if (isFirst) return true;
    const sets = ({ write }: Point): boolean =>
      write !== null && write.stage !== 'input' && paths.targetsOf(write).some((path) => path[0] === name);
    const reached = getOrAdd(unset, name, () =>
      paths.walk([begun], (point) => (sets(point) ? [] : point.next)),
    );
    return points.some((point) => reached.has(point));
  };
}

function isAwaitedAt(node: FlowNode, name: string): boolean {
  return readsWhileWaiting(node).some(({ path }) => path[0] === name);
}

/** Lists the variables that the expression reads whatever their values, and without a test for null. */
function neededNamesOf({ tree, names, dialect, templateReads }: CompiledExpression): readonly string[] {
  if (templateReads !== undefined)
    return templateReads.some(({ isConditional }) => isConditional) ? [] : names;
  const needed = (node: Expression): readonly string[] => {
    if (node.kind === 'name') return [node.name];
    const children = childExpressions(node);
    if (
      node.kind === 'instance-of' ||
      (node.kind === 'comparison' && children.some(({ kind }) => kind === 'null'))
    )
      return [];
    const isLazy = ['if', 'conjunction', 'disjunction', 'filter', 'for', 'quantified'].includes(node.kind);
    return (isLazy ? children.slice(0, 1) : children).flatMap(needed);
  };
  return dialect === 'standard' ? [...new Set(needed(tree))].filter((name) => names.includes(name)) : [];
}

class Search {
  readonly #paths: ProcessPaths;
  readonly #name: string;
  readonly #scopeIds: readonly string[];
  /** From these points a token is certain to come to the read without a write. */
  readonly #unwritten = new Set<Point>();
  /** The search has stopped at these writes. */
  readonly #found: Point[] = [];
  readonly #splits = new Set<FlowNode>();

  constructor(paths: ProcessPaths, name: string, reader: FlowNode, points: readonly Point[]) {
    this.#paths = paths;
    this.#name = name;
    this.#scopeIds = paths.graph.scopesAround(reader.id);
    paths.walk(points, (point) => {
      if (this.#sets(point.write)) {
        this.#found.push(point);
        return [];
      }
      this.#unwritten.add(point);
      return paths.before(point).filter((each) => !paths.beginsNextRun(each, point) && this.#passes(each));
    });
  }

  /** Returns the boundary event, the choice or the sub-process of the race that skips the write. */
  cause(): FlowNode | undefined {
    // A loop that ends before the read may well repeat until it has the value.
    const isFinal = (node: FlowNode): boolean =>
      this.#paths.repeatsAround(node).every((id) => this.#scopeIds.includes(id));
    const nodes = this.#paths.nodesAt(this.#unwritten);
    const splits = [...this.#splits].filter(isFinal);
    return (
      nodes.find((node) => node.kind === 'boundaryEvent' && isFinal(node) && this.#isSkippedByEvent(node)) ??
      splits.find((node) => this.#isSkippedByChoice(node)) ??
      this.#paths.process.nodes.get(splits.find((node) => this.#isSkippedByRace(node))?.parentId ?? '')
    );
  }

  #passes(point: Point): boolean {
    const node = this.#paths.nodesByExit.get(point);
    if (node === undefined || node.outgoing.length < 2) return true;
    this.#splits.add(node);
    this.#paths.types.facts.spend(node.outgoing.length);
    return this.#entriesAfter(node).every((entry) => this.#unwritten.has(entry));
  }

  #entriesAfter({ outgoing }: FlowNode): readonly Point[] {
    return flowsOf(this.#paths.process, outgoing).map(({ targetId }) => this.#paths.graph.at(targetId).entry);
  }

  #sets(write: PlacedWrite | null): boolean {
    return write !== null && (this.#names(write) || this.#paths.mayMerge(write, this.#name));
  }

  #names(write: PlacedWrite | null): boolean {
    const paths = this.#paths;
    return (
      write !== null &&
      paths.targetsOf(write).some(([name]) => name === this.#name) &&
      this.#scopeIds.includes(paths.graph.holderOf(write, this.#name))
    );
  }

  /** Whether no write comes before the points. A caller may have given a variable that is read there. */
  #isUnsetAt(points: readonly Point[]): boolean {
    const paths = this.#paths;
    const earlier = paths.walk(points, (point) =>
      point.previous.filter((each) => !paths.beginsNextRun(each, point)),
    );
    return ![...earlier].some((point) => this.#sets(point.write) || paths.isReadAt(point, [this.#name]));
  }

  #precedesWrites(starts: readonly Point[]): boolean {
    const paths = this.#paths;
    const later = paths.walk(starts, (point) =>
      point.next.filter((each) => !paths.beginsNextRun(point, each)),
    );
    return this.#found.every((point) => later.has(point));
  }

  #isSkippedByEvent(event: BoundaryEvent): boolean {
    const paths = this.#paths;
    const inside = paths.withInner(nodesOf(paths.process, [event.attachedToId]));
    const isWrittenInside = [...inside].some(({ id }) =>
      paths.graph.at(id).writes.some((write) => this.#names(write)),
    );
    const isWrittenLater = this.#found.some(({ write }) => this.#names(write));
    // The path of an event that does not interrupt runs beside the write.
    if (isWrittenLater ? !event.isInterrupting : !isWrittenInside) return false;
    const points = interruptionsOf(paths, event, inside);
    return (
      points.length > 0 &&
      this.#isUnsetAt(points) &&
      this.#precedesWrites([paths.graph.at(event.attachedToId).entry])
    );
  }

  /** Whether a branch without the write can terminate its sub-process, as the winner of a `parallel` with `any` does. */
  #isSkippedByRace(split: FlowNode): boolean {
    const paths = this.#paths;
    if (split.kind !== 'parallelGateway' || !this.#found.some(({ write }) => this.#names(write)))
      return false;
    const entries = this.#entriesAfter(split);
    const unjoined = paths.walk(entries, (point) => {
      const node = paths.nodesByEntry.get(point);
      return !this.#unwritten.has(point) || (node !== undefined && mayNeverEnd(node))
        ? []
        : paths.after(point);
    });
    const wins = (node: FlowNode): boolean =>
      node.kind === 'endEvent' &&
      node.parentId === split.parentId &&
      node.results.some(({ kind }) => kind === 'terminate') &&
      exitOf(node) === undefined &&
      this.#unwritten.has(paths.graph.at(node.id).entry);
    if (!paths.nodesAt(unjoined).some(wins)) return false;
    const waits = lastWaitsOf(
      paths,
      split.parentId,
      paths.withInner(nodesOf(paths.process, [split.parentId])),
    );
    return waits.length > 0 && this.#isUnsetAt(waits) && this.#precedesWrites(entries);
  }

  #isSkippedByChoice(choice: FlowNode): boolean {
    const { process, graph } = this.#paths;
    if (
      choice.kind !== 'eventBasedGateway' &&
      (choice.kind !== 'exclusiveGateway' || takesAnyVariables(process))
    )
      return false;
    const flows = flowsOf(process, choice.outgoing);
    const conditions = flows.flatMap(({ condition }) => condition ?? []);
    // Such a condition may tell the first round of a loop from the others.
    const changes = (name: string): boolean =>
      name === 'loopCounter' || (graph.writesByName.get(name)?.length ?? 0) > 1;
    if (conditions.some(({ names }) => names.length === 0 || names.some(changes))) return false;
    const skips = flows.some(({ condition, targetId }) => {
      if (!this.#unwritten.has(graph.at(targetId).entry)) return false;
      if (condition !== null || conditions.length < 2) return true;
      // Several cases without a step for the rest are taken to cover all values.
      return process.nodes.get(targetId)?.incoming.length === 1 && isExhaustive(conditions) === false;
    });
    return (
      skips &&
      this.#found.some(({ write }) => this.#names(write)) &&
      this.#precedesWrites(this.#entriesAfter(choice).filter((entry) => !this.#unwritten.has(entry))) &&
      this.#isUnsetAt([graph.at(choice.id).exit])
    );
  }
}

/** A join waits for other branches, and a loop beside a wait often only reminds until that ends. */
function mayNeverEnd(node: FlowNode): boolean {
  return isActivity(node)
    ? node.loop?.kind === 'standard'
    : node.kind.endsWith('Gateway') && node.incoming.length > 1 && mayWait(node);
}

/** Returns the points at which the event is expected: where the model throws it, or else at the last waits of its activity. */
function interruptionsOf(
  paths: ProcessPaths,
  { triggers, attachedToId }: BoundaryEvent,
  inside: ReadonlySet<FlowNode>,
): readonly Point[] {
  const { graph } = paths;
  const throwers = [...inside].filter((node) => triggers.some((trigger) => throws(node, trigger)));
  if (throwers.length > 0) return throwers.map(({ id }) => graph.at(id).ran);
  return lastWaitsOf(paths, attachedToId, inside);
}

function lastWaitsOf(
  paths: ProcessPaths,
  activityId: string,
  inside: ReadonlySet<FlowNode>,
): readonly Point[] {
  const { graph } = paths;
  const isWait = (node: FlowNode): boolean =>
    mayWait(node) && node.kind !== 'subProcess' && !node.kind.endsWith('Gateway');
  const waits = new Set([...inside].filter(isWait).map(({ id }) => graph.at(id).begun));
  const { begun, worked } = graph.at(activityId);
  const last = paths.walk([worked], (point) =>
    waits.has(point) || point === begun ? [] : paths.before(point),
  );
  return [...last].filter((point) => waits.has(point));
}

function throws(node: FlowNode, trigger: CatchDefinition): boolean {
  const results = node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent' ? node.results : [];
  if (trigger.kind !== 'error')
    return results.some(({ kind }) => kind === trigger.kind && kind !== 'message');
  const codes = [
    ...results.flatMap((result) => (result.kind === 'error' ? result.errorCode : [])),
    ...('throws' in node ? node.throws.map(({ errorCode }) => errorCode) : []),
    ...(isActivity(node) && node.loop?.kind === 'standard' ? [node.loop.maximumError ?? []].flat() : []),
  ];
  return codes.some((code) => code === '' || code === (trigger.errorCode ?? code));
}
