/**
 * Finds the work that may be dropped although no turn has seen it finish: that of an instance which an earlier release began, and
 * that before the elements at which an instance is imported. Only the models can tell, so all of it is doubtful.
 */
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { DroppedUndo } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { finishAt } from './called-flows.ts';
import { dropOf, keepDroppedIn } from './dropped-undo.ts';
import { ReachedProcesses, type Element } from './reached-processes.ts';
import { handlerOf, hasEffect } from './undo-steps.ts';

/**
 * Lists what an earlier release may have dropped, in the whole instance or in one activity.
 * @throws NeedsCalledDeployments
 */
export function unknownDrops(step: Step, within: LiveToken | null = null): readonly DroppedUndo[] {
  if (step.before.knowsDrops === true || !step.root.graph.mayOweUndo) return [];
  const processes = new ReachedProcesses(step);
  const block = within && { graph: within.scope.graph, node: within.scope.graph.node(within.elementId) };
  const elements = block === null ? processes.elements : [block, ...processes.inside(block).values()];
  return doubtsAbout(processes, elements, (activity) => mayLackRecord(processes, activity));
}

/** Call this when a process begins at the given elements or flows. */
export function noteSkippedWork(step: Step, scope: LiveScope, startIds: readonly string[]): void {
  const { graph } = scope;
  if (!graph.mayOweUndo) return;
  const { nodes, flows } = graph.process;
  const sourcesOf = (id: string): string[] => (nodes.has(id) ? [...graph.sourcesOf(id)] : []);
  const earlierIds = new Set(
    startIds.flatMap((id) => {
      const sourceId = flows.get(id)?.sourceId;
      const aroundIds = enclosingIdsOf(graph.process, sourceId ?? id);
      return [...(sourceId === undefined ? sourcesOf(id) : [sourceId]), ...aroundIds.flatMap(sourcesOf)];
    }),
  );
  for (const id of earlierIds) for (const sourceId of sourcesOf(id)) earlierIds.add(sourceId);
  const processes = new ReachedProcesses(step);
  const earlier = [...earlierIds].map((id) => ({ graph, node: graph.node(id) }));
  const elements = earlier.flatMap((each) => [each, ...processes.inside(each).values()]);
  keepDroppedIn(step, scope, doubtsAbout(processes, elements));
}

function doubtsAbout(
  processes: ReachedProcesses,
  elements: readonly Element[],
  isWanted: (activity: Element) => boolean = () => true,
): readonly DroppedUndo[] {
  return elements.flatMap((element) => {
    const { graph, node } = element;
    const handlerId = handlerOf(graph, node.id);
    const own =
      handlerId !== null && isWanted(element) ? [dropOf(graph, node.id, handlerId, 'doubtful')] : [];
    if (!processes.hasUnknownCallee(node)) return own;
    const stepIds = [`any in the process that ${node.id} has called`];
    return [...own, { ...dropOf(graph, node.id, node.id, 'doubtful'), stepIds }];
  });
}

/** Whether the models allow that the activity has had an effect and has no record. */
function mayLackRecord(processes: ReachedProcesses, activity: Element): boolean {
  const { graph, node } = activity;
  const isNested = node.parentId !== graph.process.id || (isActivity(node) && node.loop !== null);
  const isEarlyEffect = (inner: Element): boolean =>
    hasEffect(inner.graph, inner.node) && finishAt(inner.graph, inner.node.id) === null;
  return (
    (isNested && !graph.hasNestedCompensation) ||
    processes
      .withCallers(graph)
      .some((each) => each.process.inputs === undefined && processes.callsOf(each).length > 0) ||
    [...processes.inside(activity).values()].some(isEarlyEffect)
  );
}
