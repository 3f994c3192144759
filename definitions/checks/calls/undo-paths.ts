/** Connects undo steps with the events that run them, within one process. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { catchesCompensation } from '../../model/calls/undoable-calls.ts';
import { enclosingIdsOf, type CompensationThrow } from '../../model/compensation.ts';
import { isActivity, isEventSubProcess, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { nodesOf } from '../../model/paths.ts';
import { boundariesOf, locate, type Located } from './located.ts';

/** Lists the activities on and in which the event runs undo steps. */
export function undoneIdsOf(
  { process, node }: Located,
  { activityId, nested }: CompensationThrow,
): readonly string[] {
  if (activityId !== null) return [activityId];
  const around = nodesOf(process, enclosingIdsOf(process, nested?.insideIds.at(-1) ?? node.id));
  const scope = around.find((each) => !isEventSubProcess(each));
  return (scope?.kind === 'subProcess' ? scope : process).children;
}

/** Lists the activity's handler for compensation. An event sub-process for compensation is its own. */
export function undoStepsOf(each: Located): readonly Located[] {
  const { process, node } = each;
  if (isEventSubProcess(node)) return isUndoHandler(each) ? [each] : [];
  const triggers = boundariesOf(each).flatMap((event) =>
    'triggers' in event.node ? event.node.triggers : [],
  );
  return locate(
    process,
    triggers.flatMap((trigger) => (trigger.kind === 'compensation' ? (trigger.handlerId ?? []) : [])),
  );
}

/** Lists the events that can run a handler for compensation. Returns null for any other node. */
export function undoersOf(each: Located): readonly Located[] | null {
  if (!isUndoHandler(each)) return null;
  return getOrAdd(undoers, each.process, () => findUndoers(each.process)).get(each.node) ?? [];
}

const undoers = new WeakMap<ProcessDefinition, ReadonlyMap<FlowNode, readonly Located[]>>();

function findUndoers(process: ProcessDefinition): ReadonlyMap<FlowNode, readonly Located[]> {
  const byHandler = new Map<FlowNode, Located[]>();
  // The events that undo a whole scope share its list of children.
  const handlersByIds = new Map<readonly string[], readonly Located[]>();
  for (const node of process.nodes.values()) {
    if (node.kind !== 'endEvent' && node.kind !== 'intermediateThrowEvent') continue;
    const event = { process, node };
    for (const result of node.results.filter((each) => each.kind === 'compensation')) {
      const ids = undoneIdsOf(event, result);
      for (const handler of getOrAdd(handlersByIds, ids, () => handlersUnder(process, ids)))
        getOrAdd(byHandler, handler.node, () => []).push(event);
    }
  }
  return byHandler;
}

function handlersUnder(process: ProcessDefinition, ids: readonly string[]): readonly Located[] {
  return locate(process, ids).flatMap((each) => [
    ...undoStepsOf(each),
    ...(each.node.kind === 'subProcess' ? handlersUnder(process, each.node.children) : []),
  ]);
}

function isUndoHandler({ process, node }: Located): boolean {
  if (isEventSubProcess(node)) return nodesOf(process, [node.variant.startEventId]).some(catchesCompensation);
  return isActivity(node) && node.isForCompensation;
}
