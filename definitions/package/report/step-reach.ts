/** Tells which instances can still come to some steps, by the outermost elements at which they stand. In doubt, an instance can. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Conflict } from '../../checks/changes/conflict.ts';
import { isActivity, isEventSubProcess, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { nodesOf, sidePathIdsOf, upstreamOf } from '../../model/paths.ts';
import { calleesOf } from '../calls.ts';

/** Maps each process that has or calls one of the steps to its elements from which no token comes to any of them. */
export function elementsPast(
  model: PackageModel,
  steps: readonly Conflict[],
): ReadonlyMap<string, readonly string[]> {
  const calls = new Map<ProcessDefinition, (readonly [ProcessDefinition, FlowNode])[]>();
  for (const caller of model.processes.values())
    for (const node of caller.nodes.values())
      for (const called of calleesOf(model, node)) getOrAdd(calls, called, () => []).push([caller, node]);
  // Null stands for all elements of the process.
  const reaching = new Map<ProcessDefinition, Set<string | null>>();
  const pending = steps.flatMap(({ processId, nodeId }) => {
    const process = model.processes.get(processId ?? '');
    return process === undefined ? [] : { process, node: process.nodes.get(nodeId ?? '') };
  });
  for (const { process, node } of pending) {
    const ids = getOrAdd(reaching, process, () => new Set());
    if (ids.has(null) || ids.has(node?.id ?? null)) continue;
    const isFirst = ids.size === 0;
    for (const id of leadingTo(process, node) ?? [null]) ids.add(id);
    if (!isFirst && !ids.has(null)) continue;
    // The undo steps and side paths of a called process outlive its call.
    const outlivesCall = ids.has(null) || sidePathIdsOf(process).size > 0;
    for (const [caller, call] of calls.get(process) ?? [])
      pending.push({ process: caller, node: outlivesCall ? undefined : call });
  }
  return new Map(
    [...reaching].map(([process, ids]) => {
      const isPast = (node: FlowNode): boolean =>
        !ids.has(null) && !withParents(process, node).some(({ id }) => ids.has(id));
      return [process.id, [...process.nodes.values()].filter(isPast).map(({ id }) => id)];
    }),
  );
}

/** Returns null for a step that can run at any time, such as an undo step. */
function leadingTo(process: ProcessDefinition, node: FlowNode | undefined): readonly string[] | null {
  if (node === undefined || process.rules.runsDepthFirst) return null;
  const scopes = withParents(process, node);
  if (scopes.some((each) => isEventSubProcess(each) || (isActivity(each) && each.isForCompensation)))
    return null;
  return [...upstreamOf(process, (scopes.at(-1) ?? node).id, { passesBoundaries: true })];
}

function withParents(process: ProcessDefinition, node: FlowNode): readonly FlowNode[] {
  return [node, ...nodesOf(process, [node.parentId]).flatMap((parent) => withParents(process, parent))];
}
