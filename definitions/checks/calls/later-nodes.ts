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
