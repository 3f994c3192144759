/** Follows the paths of a process from a step onwards. */
import { enclosingIdsOf } from '../../model/compensation.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { flowsOf } from '../lint/scope-graph.ts';

/** Lists the nodes that can run after a step has finished. A loop around the step is among them, for its next run. */
export function nodesAfter(flow: ProcessDefinition, step: FlowNode): readonly FlowNode[] {
  const around = nodesOf(flow, [step.id, ...enclosingIdsOf(flow, step.id)]);
  const reached = new Set(around);
  for (const { outgoing } of reached) {
    const targetIds = flowsOf(flow, outgoing).map(({ targetId }) => targetId);
    for (const next of nodesOf(flow, targetIds)) reached.add(next);
  }
  return [...reached].filter((node) => !around.includes(node) || (isActivity(node) && node.loop !== null));
}

/** The part of a flow that can run while a finished step has not been undone. */
export interface BeforeUndo {
  /** The throw events that undo the step are among them. */
  readonly nodes: ReadonlySet<FlowNode>;
  /** The flow can complete without passing one of those events. */
  readonly canFinish: boolean;
}

/** Follows every path from a step, also through handlers, until it meets one of the throw events. */
export function beforeUndo(
  flow: ProcessDefinition,
  step: FlowNode,
  undoerIds: readonly string[],
): BeforeUndo {
  const handlersOf = (node: FlowNode): readonly FlowNode[] =>
    nodesOf(flow, isActivity(node) ? node.boundaryEventIds : []).filter(
      (event) => event.kind === 'boundaryEvent' && event.isInterrupting && event.outgoing.length > 0,
    );
  const around = nodesOf(flow, enclosingIdsOf(flow, step.id));
  const afterUndo = new Set(nodesOf(flow, undoerIds).flatMap((undoer) => nodesAfter(flow, undoer)));
  // An `end` or `break` in another branch or an inner block may skip the throw event.
  const mayEndEarly = [...flow.nodes.values()].some(
    (node) => endsWith(node, 'terminate') && !afterUndo.has(node),
  );
  const nodes = new Set([step, ...around.flatMap(handlersOf), ...(mayEndEarly ? around : [])]);
  let canFinish = mayEndEarly;
  for (const node of nodes) {
    if (undoerIds.includes(node.id) || endsWith(node, 'error')) continue;
    const targetIds = flowsOf(flow, node.outgoing).map(({ targetId }) => targetId);
    canFinish ||= endsWith(node, 'terminate') || (targetIds.length === 0 && node.parentId === flow.id);
    const next = nodesOf(flow, targetIds.length === 0 ? [node.parentId] : targetIds);
    for (const each of [...next, ...handlersOf(node)]) nodes.add(each);
  }
  return { nodes, canFinish };
}

function endsWith(node: FlowNode, result: 'error' | 'terminate'): boolean {
  return node.kind === 'endEvent' && node.results.some(({ kind }) => kind === result);
}
