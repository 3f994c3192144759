/** End events that leave more than their own scope: `q:terminate`, which a flow's `end`, `break` and `next` become. */
import { enclosingIdsOf } from './compensation.ts';
import { isActivity, type Exit, type FlowNode, type ProcessDefinition } from './model.ts';

export function exitOf(node: FlowNode): Exit | undefined {
  return node.kind === 'endEvent' ? node.results.find((each) => each.kind === 'terminate')?.exit : undefined;
}

/** Returns the id of the process or sub-process whose work is over when a path ends at the node. */
export function endedScopeOf(process: ProcessDefinition, node: FlowNode): string {
  const exit = exitOf(node);
  if (exit === undefined) return node.parentId;
  const isLoop = (id: string): boolean => {
    const scope = process.nodes.get(id);
    return scope !== undefined && isActivity(scope) && scope.loop !== null;
  };
  return (exit.scope === 'process' ? null : enclosingIdsOf(process, node.id).find(isLoop)) ?? process.id;
}
