/** Tells a loop that works on every item from one that may stop at its first success, and so tries one thing in several ways. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import { isActivity, type FlowNode, type MultiInstanceLoop } from '../../../definitions/model/model.ts';
import { namesWrittenBy, readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import { nodesInside, type Graph } from '../state/graph.ts';

const verdicts = new WeakMap<MultiInstanceLoop | Graph, boolean>();

export function mayStopEarly(graph: Graph, node: FlowNode, loop: MultiInstanceLoop): boolean {
  return getOrAdd(verdicts, loop, () => {
    if (loop.completionCondition !== null) return true;
    const inside = nodesInside(graph.process, node);
    return (
      inside.some((each) => leavesLoop(graph, each, inside)) || branchesOnEarlierRuns(graph, node, inside)
    );
  });
}

/** Whether a called process can end a loop of its caller. Its `break` and `end` reach no further than itself. */
export function mayStopCaller(graph: Graph): boolean {
  const terminates = (node: FlowNode): boolean =>
    node.kind === 'endEvent' && node.results.every(({ kind }) => kind === 'terminate');
  return getOrAdd(verdicts, graph, () => {
    const nodes = [...graph.process.nodes.values()];
    return nodes.some((node) => !terminates(node) && leavesLoop(graph, node, nodes));
  });
}

/** Whether the node can end the loop by `break`, `end`, an escalation, a signal, or an error of the model that nothing inside catches. */
function leavesLoop(graph: Graph, node: FlowNode, inside: readonly FlowNode[]): boolean {
  const enclosingIds = enclosingIdsOf(graph.process, node.id);
  const around = inside.filter(({ id }) => id === node.id || enclosingIds.includes(id));
  const isUncaught = ({ errorCode }: { readonly errorCode: string }): boolean =>
    !around
      .flatMap(({ id }) => graph.facts(id).boundaries)
      .flatMap(({ triggers }) => triggers)
      .some((trigger) => trigger.kind === 'error' && (trigger.errorCode ?? errorCode) === errorCode);
  if (node.kind === 'serviceTask') return node.throws.some(isUncaught);
  if (node.kind !== 'endEvent' && node.kind !== 'intermediateThrowEvent') return false;
  return node.results.some((result) => {
    // A rethrow passes a failure on, so it cannot stand for a success.
    if (result.kind === 'error') return result.catcherId === undefined && isUncaught(result);
    if (result.kind !== 'terminate') return result.kind === 'escalation' || result.kind === 'signal';
    const scope = result.isAll === true ? 'process' : result.exit?.scope;
    const isInInnerLoop = around.some((each) => isActivity(each) && each.loop !== null);
    return scope === 'process' || (scope === 'loop' && !isInInnerLoop);
  });
}

/** Whether a gateway in the loop, or a conditional event, depends on an outer variable that the loop may write, such as a flag `paid`. */
function branchesOnEarlierRuns(graph: Graph, loop: FlowNode, inside: readonly FlowNode[]): boolean {
  const conditions = [
    ...inside.flatMap(({ id }) => graph.facts(id).outgoing).flatMap(({ condition }) => condition ?? []),
    ...[...graph.process.nodes.values()]
      .flatMap((node) => ('triggers' in node ? node.triggers : []))
      .flatMap((trigger) => (trigger.kind === 'conditional' ? trigger.condition : [])),
  ];
  const deciding = new Set(conditions.flatMap(({ names }) => names));
  const writers = [loop, ...inside];
  // The set grows during the iteration, so this follows a flag through any number of copies.
  for (const name of deciding)
    for (const node of inside.filter((each) => namesWrittenBy(each).after.includes(name)))
      for (const source of readsAndWrites(node).expressions.flatMap(({ names }) => names))
        deciding.add(source);
  const written = new Set(writers.flatMap((node) => namesWrittenBy(node).after));
  const writesAnyName = writers
    .flatMap((node) => readsAndWrites(node).writes)
    .some(({ path, origin }) => path.length === 0 && origin.kind !== 'error-report');
  // In a loop without variables of its own, all but its item and its counter are outer ones.
  const outer = graph.runScopes.get(loop.id)?.outer;
  const { locals } = readsAndWrites(loop);
  return [...deciding].some(
    (name) => (writesAnyName || written.has(name)) && (outer?.has(name) ?? !locals.includes(name)),
  );
}
