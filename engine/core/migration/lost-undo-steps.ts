/**
 * Warns of work whose undo steps a migration seems to bring within reach, or takes out of it.
 *
 * Work that is out of reach in both models for the same reason gets no warning, because a cancellation still names it.
 */
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import { isUndoneByCaller } from '../compensation/called-flows.ts';
import { handlersIn } from '../compensation/compensation-records.ts';
import { ReachedProcesses } from '../compensation/reached-processes.ts';
import { handlerOf, stepListText, undoStepIds } from '../compensation/undo-steps.ts';
import { recordedHandlers, unrecordedWork, type UndoableWork } from '../compensation/undoable-work.ts';
import type { Graph } from '../state/graph.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { movedWork } from './past-work.ts';
import type { ProcessPairs } from './processes.ts';
import type { MigrationWarning } from './reasons.ts';

const REMEDY = 'if the instance compensates, undo it by hand';

/** @throws NeedsCalledDeployments, NeedsHistory */
export function lostUndoSteps(step: Step, next: Step, pairs: ProcessPairs): readonly MigrationWarning[] {
  const [old, now] = [new ReachedProcesses(step), new ReachedProcesses(next)];
  const unrecorded = unrecordedWork(old, recordedHandlers(step).due).flatMap((work) =>
    work.activityIds.flatMap((id) => warningAbout(work, id, old, now, pairs)),
  );
  const warnings = [...unrecorded, ...closedFlows(step, next), ...movedWork(step, pairs, old, now)];
  return [...new Map(warnings.map((each) => [each.message, each])).values()];
}

function warningAbout(
  work: UndoableWork,
  elementId: string,
  old: ReachedProcesses,
  now: ReachedProcesses,
  pairs: ProcessPairs,
): readonly MigrationWarning[] {
  const { graph, stepIds, unrecordedCount, unfinishedCount, isInDoubt } = work;
  const processId = graph.process.id;
  const target = now.successorOf(graph);
  const hasHandler = (id: string): boolean => target !== undefined && handlerOf(target, id) !== null;
  const subject = `${stepListText(undoStepIds(graph, elementId))} in ${processId}`;
  const steps = stepIds.join(', ');
  const isAsBefore = hasHandler(elementId) && !old.withCallers(graph).some((each) => keepsMore(each, now));
  if ((unrecordedCount > 0 || isInDoubt) && !isAsBefore) {
    const finished = unrecordedCount > 0 ? 'has finished' : 'may have finished';
    const message = `${subject} ${finished} without a record for undoing it, so ${steps} will not run for that work; ${REMEDY}`;
    return [{ processId, elementId, message }];
  }
  const targetId = pairs.all.find(({ from }) => from === graph)?.nodeId(elementId) ?? elementId;
  const blockIds = [targetId, ...(target === undefined ? [] : enclosingIdsOf(target.process, targetId))];
  if (unfinishedCount === 0 || blockIds.some(hasHandler)) return [];
  const message = `${elementId} in ${processId} has done some of its work, and in the new model ${steps} does not undo it; ${REMEDY}`;
  return [{ processId, elementId, message }];
}

/** Whether the new version of a process keeps compensation records that the old one has dropped. */
function keepsMore(from: Graph, now: ReachedProcesses): boolean {
  const to = now.successorOf(from);
  if (to === undefined || (to.hasNestedCompensation && !from.hasNestedCompensation)) return true;
  return from.process.inputs === undefined && to.process.inputs !== undefined && now.callsOf(to).length > 0;
}

/** A running flow that loses its `inputs` takes its records with it when it ends, unless a handler around it replaces them. */
function closedFlows(step: Step, next: Step): readonly MigrationWarning[] {
  const isReplaced = (token: LiveToken | null): boolean =>
    token !== null &&
    (handlerOf(token.scope.graph, token.elementId) !== null || isReplaced(token.scope.owner));
  const isClosed = (scope: LiveScope | null): boolean => {
    if (scope === null) return false;
    const migrated = next.scopes.get(scope.id) ?? scope;
    const closes = isUndoneByCaller(scope) && !isUndoneByCaller(migrated) && !isReplaced(migrated.owner);
    return closes || isClosed(scope.parent);
  };
  return step.compensations
    .all()
    .filter(({ scopeId }) => isClosed(step.scopes.get(scopeId) ?? null))
    .flatMap((record) => handlersIn(step, record))
    .map(({ record: { elementId, handlerId }, graph }) => {
      const steps = undoStepIds(graph, handlerId ?? elementId).join(', ');
      const message = `${stepListText(undoStepIds(graph, elementId))} in ${graph.process.id} has finished inside a called flow that has no inputs in the new model, so no caller will run ${steps}; ${REMEDY}`;
      return { processId: graph.process.id, elementId, message };
    });
}
