/** Finds the new steps that lie on the way which an instance has already come. */
import { enclosingIdsOf } from '../../../../definitions/model/compensation.ts';
import type { FlowNode } from '../../../../definitions/model/model.ts';
import { undoStepIds } from '../../compensation/undo-steps.ts';
import { unreachableReason } from '../../semantics/place-tokens.ts';
import type { Graph } from '../../state/graph.ts';
import { isRun } from '../../state/live-state.ts';
import type { Step } from '../../state/step.ts';
import { withMove, type Advice } from './move-advice.ts';
import type { Progress } from './progress.ts';

/** @throws NeedsHistory */
export function passedSteps(progress: Progress): readonly FlowNode[] {
  const { graph, isAhead, isBehind } = progress;
  return [...graph.process.nodes.values()].filter((node) => {
    const { id } = node;
    if ((isAhead(id) && !isBehind(id)) || !isCheckOrStep(graph, node) || !progress.isNew(id)) return false;
    if (!hasComeTo(progress, node)) return false;
    // If the next old step has neither run nor can run, the instance has taken another branch.
    const after = [...newAround(progress, node, 'outgoing')].filter((each) => isOld(progress, each));
    if (after.some((each) => progress.has('entered', each.id))) return true;
    return !isAhead(id) && (after.length === 0 || after.some((each) => isAhead(each.id)));
  });
}

/** A new check may consist of a condition and an end alone. */
function isCheckOrStep(graph: Graph, node: FlowNode): boolean {
  if (undoStepIds(graph, node.id).includes(node.id)) return true;
  return (
    node.kind === 'endEvent' &&
    neighbours(graph, node, 'incoming').some(({ outgoing }) => outgoing.length > 1)
  );
}

function hasComeTo(progress: Progress, node: FlowNode): boolean {
  return [...newAround(progress, node, 'incoming')].some((each) => {
    if (isOld(progress, each)) return progress.has('completed', each.id);
    if (each.kind !== 'startEvent' && (each.incoming.length > 0 || unreachableReason(each) !== null))
      return false;
    const parent = progress.graph.process.nodes.get(each.parentId);
    return parent !== undefined && progress.isNew(parent.id)
      ? hasComeTo(progress, parent)
      : progress.has('entered', each.parentId);
  });
}

/** Gateways do not count, because the history has no entries for them. */
function isOld(progress: Progress, { id, kind }: FlowNode): boolean {
  return !kind.endsWith('Gateway') && !progress.isNew(id);
}

/** Walks from a new element as far as the nearest old ones, which it includes. */
function newAround(progress: Progress, node: FlowNode, side: 'incoming' | 'outgoing'): ReadonlySet<FlowNode> {
  const reached = new Set([node]);
  for (const each of reached)
    if (!isOld(progress, each))
      for (const other of neighbours(progress.graph, each, side)) reached.add(other);
  return reached;
}

function neighbours(graph: Graph, node: FlowNode, side: 'incoming' | 'outgoing'): readonly FlowNode[] {
  return node[side]
    .flatMap((id) => graph.process.flows.get(id) ?? [])
    .map(({ sourceId, targetId }) => graph.node(side === 'incoming' ? sourceId : targetId));
}

/** @throws NeedsHistory */
export function adviceForStep(next: Step, progress: Progress, node: FlowNode): Advice {
  const { graph, tokens } = progress;
  const fact = `already passed the new step ${node.id} without running it`;
  const blocks = enclosingIdsOf(graph.process, node.id).flatMap((id) => graph.process.nodes.get(id) ?? []);
  const isSure = ![node, ...blocks].some((block) => isConditional(progress, block));
  const passed = `the instance ${isSure ? 'has' : 'may have'} ${fact}`;
  for (const block of [node, ...blocks]) {
    const first = firstOf(progress, block);
    const token = tokens.find((each) => !isRun(each) && graph.reachOf(each.elementId).has(first.id));
    if (token === undefined) continue;
    // The history does not tell which run of a loop has taken a branch.
    if ((progress.hasGaps() || progress.isAhead(node.id)) && canBypass(graph, first, token.elementId))
      return withMove(`the instance may have ${fact}`, next, progress, undefined);
    return withMove(passed, next, progress, token, first.id);
  }
  return withMove(passed, next, progress, undefined);
}

/** Whether a new element begins a branch of a choice. The history does not tell what its condition would have given. */
function isConditional(progress: Progress, node: FlowNode): boolean {
  const { graph, tokens } = progress;
  const isChoice = (each: FlowNode): boolean =>
    each !== node && each.kind !== 'parallelGateway' && each.outgoing.length > 1;
  return (
    [...newAround(progress, node, 'incoming')].some(isChoice) &&
    tokens.every(({ elementId }) => canBypass(graph, node, elementId))
  );
}

/** Returns the first of the new steps and conditions that lead to a step, so that a move there skips none of them. */
function firstOf(progress: Progress, node: FlowNode): FlowNode {
  const hasOldPaths = (gateway: FlowNode, side: 'incoming' | 'outgoing'): boolean =>
    gateway[side].length > 1 &&
    [...newAround(progress, gateway, side)].filter((each) => isOld(progress, each)).length > 1;
  const way = new Set([node]);
  for (const each of way) {
    const [before] = neighbours(progress.graph, each, 'incoming');
    if (before === undefined || before.incoming.length === 0 || isOld(progress, before)) break;
    if (hasOldPaths(before, 'incoming') && before.outgoing.length === 1) break;
    if (before.kind === 'parallelGateway' && hasOldPaths(before, 'outgoing')) break;
    way.add(before);
  }
  return [...way].at(-1) ?? node;
}

function canBypass(graph: Graph, node: FlowNode, targetId: string): boolean {
  const reached = new Set([graph.node(targetId)]);
  for (const each of reached)
    for (const before of neighbours(graph, each, 'incoming')) if (before !== node) reached.add(before);
  return [...reached].some(({ incoming }) => incoming.length === 0);
}
