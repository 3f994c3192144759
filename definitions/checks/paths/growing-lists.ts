/** Reports a list to which each message adds, in a loop without a low bound. A changed variable is stored whole, so the cost is quadratic. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Expression } from '../../feel/ast.ts';
import { isActivity, isEventSubProcess, type FlowNode } from '../../model/model.ts';
import { nextNodesOf, nodesOf, upstreamOf } from '../../model/paths.ts';
import { readsIn } from '../../model/variables/accesses.ts';
import type { PlacedWrite } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { flowsOf } from '../lint/scope-graph.ts';
import { takesMessage } from '../lint/waiting-nodes.ts';
import { callOf, pathOf } from '../nulls/guards.ts';
import { roundOf } from './loops.ts';
import type { ProcessPaths } from './process-paths.ts';

const ADDING = ['append', 'concatenate', 'flatten', 'insert before', 'union'];
const KEEPING = ['distinct values', 'flatten', 'reverse', 'sort'];
/** A list of ids stays small, and is the remedy. */
const ID = /(?:^id|_id|Id|ID)$/;
/** A higher count is no useful bound: one more message then writes tens of kilobytes, even if each entry is small. */
const MAX_BOUND = 1_000;

export function* checkGrowingLists(paths: ProcessPaths): Generator<Finding> {
  const reported = new Set<string>();
  for (const [, write] of paths.writes) {
    const list = write.path.join('.');
    if (reported.has(list) || !grows(write) || paths.isExhausted) continue;
    const holder = paths.graph.holderOf(write, write.path[0] ?? '');
    const around = paths.graph.scopesAround(write.node.id);
    const bodies = nodesOf(paths.process, around.slice(0, around.indexOf(holder))).flatMap((node) =>
      repeatedWith(paths, node),
    );
    if (!bodies.some((body) => [...body].some(takesMessage) && !isBounded(paths, body, list))) continue;
    reported.add(list);
    const message = `${labelOf(write.node)} adds to the list ${quoteText(list)} for each message, and the whole list is stored again each time; end the loop at a count of ${MAX_BOUND} or less, or store the entries elsewhere and keep only their ids`;
    yield warning('SUTRA.LINT.LIST_GROWS', write.node.place, message);
  }
}

function grows({ origin, path }: PlacedWrite): boolean {
  if (origin.kind !== 'mapping' && origin.kind !== 'script') return false;
  const { tree, text } = origin.expression;
  const adds = (node: Expression): boolean => {
    if (node.kind === 'if') return !text.includes('count(') && [node.consequent, node.alternative].some(adds);
    const [name, ...given] = callOf(node);
    const [first] = given;
    if (KEEPING.includes(name) && first?.kind === 'invocation') return adds(first);
    const args = name === 'flatten' && first?.kind === 'list' ? first.items : given;
    const others = args.filter((each) => pathOf(each, text).join('.') !== path.join('.'));
    const added = others.flatMap((each) => (each.kind === 'list' ? each.items : [each]));
    return (
      ADDING.includes(name) &&
      others.length < args.length &&
      !added.every((each) => ID.test(pathOf(each, text).at(-1) ?? ''))
    );
  };
  return adds(tree);
}

/** Lists the sets of nodes with which this one can run any number of times: in its loop, in a cycle, or for each of some events. */
function repeatedWith(paths: ProcessPaths, node: FlowNode): readonly ReadonlySet<FlowNode>[] {
  const { process } = paths;
  const isLoop =
    isActivity(node) && node.loop?.kind === 'standard' && (node.loop.maximum ?? Infinity) > MAX_BOUND;
  const start = isEventSubProcess(node) ? process.nodes.get(node.variant.startEventId) : undefined;
  const isHandler = start?.kind === 'startEvent' && !start.isInterrupting;
  const upstream = nodesOf(process, [...upstreamOf(process, node.id)]);
  paths.types.facts.spend(upstream.length);
  const isSidePath = upstream.some(
    (each) => each.kind === 'boundaryEvent' && !each.isInterrupting && takesMessage(each),
  );
  const round = roundOf(
    paths,
    node,
    nextNodesOf(process, node).map(({ id }) => id),
  );
  return [isLoop || isHandler ? [node] : [], isSidePath ? upstream : [], round].map((nodes) =>
    paths.withInner(nodes),
  );
}

/** A condition on the list or on a counter is taken for a bound, and so is a step that replaces the list. */
function isBounded(paths: ProcessPaths, body: ReadonlySet<FlowNode>, list: string): boolean {
  const writes = [...body].flatMap(({ id }) => paths.graph.at(id).writes);
  const counters = writes.flatMap(({ origin, path }) =>
    'expression' in origin && origin.expression?.tree.kind === 'arithmetic' ? [path.join('.')] : [],
  );
  const conditions = [...body].flatMap((node) => [
    isActivity(node) && node.loop?.kind === 'standard' ? node.loop.condition : null,
    ...flowsOf(paths.process, node.outgoing).map(({ condition }) => condition),
  ]);
  return (
    writes.some((write) => write.path.join('.') === list && !grows(write)) ||
    readsIn(conditions.filter((each) => each !== null && !isHighCount(each.tree))).some(({ path }) =>
      [list, 'loopCounter', ...counters].includes(path.join('.')),
    )
  );
}

/** Whether a condition only compares the length of a list with a number above `MAX_BOUND`. */
function isHighCount(node: Expression): boolean {
  if (node.kind !== 'comparison') return false;
  // A flow's `until: x` is the condition `(x) != true`.
  if (node.right.kind === 'boolean') return isHighCount(node.left);
  const sides = [node.left, node.right];
  return (
    sides.some((side) => callOf(side)[0] === 'count') &&
    sides.some((side) => side.kind === 'number' && Number(side.text) > MAX_BOUND)
  );
}
