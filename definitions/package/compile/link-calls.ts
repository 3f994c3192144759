/** Adds to each call of a process with `inputs` what its own file cannot know: that it passes nothing unnamed, and leaves steps to undo. */
import { calledIdsOf } from '../../checks/lint/called-processes.ts';
import { catchesCompensation } from '../../model/calls/undoable-calls.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import type { CallActivity, FlowNode, ProcessDefinition, ThrowDefinition } from '../../model/model.ts';
import { offersAllVariables } from '../../model/variables/reads-and-writes.ts';

export function linkCalls(processes: Map<string, ProcessDefinition>): void {
  const functions = [...processes.values()].filter(({ inputs }) => inputs !== undefined);
  if (functions.length === 0) return;
  const functionIds = new Set(functions.map(({ id }) => id));
  const undoableIds = undoableIdsOf(functions);
  for (const process of processes.values()) {
    const nodes = new Map(process.nodes);
    const undoableScopeIds = new Set<string>();
    for (const node of process.nodes.values()) {
      if (node.kind !== 'callActivity' || !mayCall(node, functionIds)) continue;
      const leavesUndoSteps = mayCall(node, undoableIds);
      const params = node.params ?? (isFixed(node) && !offersAllVariables(node) ? [] : null);
      nodes.set(
        node.id,
        Object.freeze({ ...node, params, callsFunction: true, ...(leavesUndoSteps && { leavesUndoSteps }) }),
      );
      if (leavesUndoSteps) for (const id of enclosingIdsOf(process, node.id)) undoableScopeIds.add(id);
    }
    for (const node of process.nodes.values()) {
      if (node.kind !== 'endEvent' && node.kind !== 'intermediateThrowEvent') continue;
      const scopeId = enclosingIdsOf(process, node.id).find((id) => undoableScopeIds.has(id));
      if (scopeId === undefined) continue;
      const results = node.results.map((result) => throwWithin(process, scopeId, result));
      nodes.set(node.id, Object.freeze({ ...node, results }));
    }
    processes.set(process.id, Object.freeze({ ...process, nodes }));
  }
}

/** Returns the ids of the processes that have undo steps, or get some from those that they call. */
function undoableIdsOf(functions: readonly ProcessDefinition[]): ReadonlySet<string> {
  const ids = new Set<string>();
  const leavesSteps = (node: FlowNode): boolean =>
    catchesCompensation(node) || (node.kind === 'callActivity' && mayCall(node, ids));
  let knownCount;
  do {
    knownCount = ids.size;
    for (const { id, nodes } of functions)
      if (!ids.has(id) && [...nodes.values()].some(leavesSteps)) ids.add(id);
  } while (ids.size > knownCount);
  return ids;
}

function isFixed({ called, binding }: CallActivity): boolean {
  return called.kind === 'process' && binding === 'caller';
}

function mayCall(call: CallActivity, ids: ReadonlySet<string>): boolean {
  return call.called.kind === 'expression' ? ids.size > 0 : calledIdsOf(call).some((id) => ids.has(id));
}

/**
 * Gives a compensation throw the rules of flows. In a handler, `compensate: all` passes only through blocks that have nothing
 * to undo, so it must stop at the scope that has such a call.
 */
function throwWithin(process: ProcessDefinition, scopeId: string, result: ThrowDefinition): ThrowDefinition {
  if (result.kind !== 'compensation') return result;
  const insideIds = (result.nested?.insideIds ?? []).filter((id) =>
    enclosingIdsOf(process, id).includes(scopeId),
  );
  return { ...result, nested: { insideIds } };
}
