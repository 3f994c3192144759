/** Lists the loops of a process in one form, whether an activity repeats or sequence flows lead back. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { exitOf } from '../../model/exits.ts';
import { isActivity, type FlowNode } from '../../model/model.ts';
import { nextNodesOf, nodesOf, successorsOf, upstreamOf } from '../../model/paths.ts';
import { flowsOf } from '../lint/scope-graph.ts';
import type { ProcessPaths } from './process-paths.ts';

export interface Loop {
  /** The activity that repeats, or the node that decides whether the cycle is left. */
  readonly node: FlowNode;
  /** These nodes run in each round, at any depth. */
  readonly body: ReadonlySet<FlowNode>;
  readonly conditions: readonly CompiledExpression[];
}

export function* conditionalLoopsOf(paths: ProcessPaths): Generator<Loop> {
  const { process } = paths;
  for (const node of process.nodes.values()) {
    if (isActivity(node) && node.loop?.kind === 'standard') {
      const { condition } = node.loop;
      const conditions = condition?.names.length ? [condition] : conditionsOfBreaks(paths, node);
      if (conditions.length > 0) yield { node, body: paths.withInner([node]), conditions };
    }
    const flows = flowsOf(process, node.outgoing);
    const conditions = flows.flatMap(({ condition }) => condition ?? []);
    if (conditions.length === 0) continue;
    const rounds = flows.map(({ targetId }) => roundOf(paths, node, [targetId]));
    // If another choice can leave the round, this one may well be the same each time.
    const isLeft = (round: ReadonlySet<FlowNode>): boolean =>
      [...round].some(
        (each) =>
          each !== node &&
          each.outgoing.length > 1 &&
          nodesOf(process, successorsOf(process, each)).some((next) => !round.has(next)),
      );
    const closed = rounds.filter((round) => round.size > 0 && !isLeft(round));
    if (closed.length > 0 && closed.length < rounds.length)
      yield { node, body: paths.withInner(closed.flatMap((round) => [...round])), conditions };
  }
}

/** Returns the conditions on the way to the loop's `break` steps, unless an event decides too. */
function conditionsOfBreaks({ process }: ProcessPaths, loop: FlowNode): readonly CompiledExpression[] {
  const steps = nodesOf(process, loop.kind === 'subProcess' ? loop.children : []);
  const breaks = steps.filter((step) => exitOf(step)?.scope === 'loop');
  const before = nodesOf(process, [...new Set(breaks.flatMap(({ id }) => [...upstreamOf(process, id)]))]);
  if (before.some(({ kind }) => kind === 'boundaryEvent' || kind === 'eventBasedGateway')) return [];
  return before.flatMap(({ outgoing }) =>
    flowsOf(process, outgoing).flatMap(({ condition }) => condition ?? []),
  );
}

/** Returns the node and those on the paths from `firstIds` back to it. The set is empty if no path leads back. */
export function roundOf(
  paths: ProcessPaths,
  node: FlowNode,
  firstIds: readonly string[],
): ReadonlySet<FlowNode> {
  const { process } = paths;
  if (paths.isExhausted || !hasCycle(paths)) return new Set();
  const upstream = upstreamOf(process, node.id, { passesBoundaries: true });
  const round = new Set(nodesOf(process, firstIds).filter(({ id }) => upstream.has(id)));
  for (const each of round) {
    for (const next of each === node ? [] : nextNodesOf(process, each))
      if (upstream.has(next.id)) round.add(next);
  }
  paths.types.facts.spend(upstream.size + round.size);
  return round;
}

const cyclic = new WeakMap<ProcessPaths, boolean>();

/** A process without a cycle, such as any flow, needs no search for rounds. Source: Kahn's topological sort. */
function hasCycle(paths: ProcessPaths): boolean {
  return getOrAdd(cyclic, paths, () => {
    const { process } = paths;
    const nodes = [...process.nodes.values()];
    const waiting = new Map<FlowNode, number>();
    for (const next of nodes.flatMap((node) => nextNodesOf(process, node)))
      waiting.set(next, (waiting.get(next) ?? 0) + 1);
    const sorted = nodes.filter((node) => !waiting.has(node));
    for (const node of sorted) {
      for (const next of nextNodesOf(process, node)) {
        waiting.set(next, (waiting.get(next) ?? 0) - 1);
        if (waiting.get(next) === 0) sorted.push(next);
      }
    }
    return sorted.length < nodes.length;
  });
}
