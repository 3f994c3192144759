/**
 * Warns of work whose undo steps a migration seems to bring within reach, or takes out of it.
 *
 * Work that is out of reach in both models for the same reason gets no warning, because a cancellation still names it.
 */
import { isUndoneByCaller } from '../compensation/called-flows.ts';
import { handlersIn } from '../compensation/compensation-records.ts';
import { keepDropped, markUnfinished, nearestUndoable } from '../compensation/dropped-undo.ts';
import { ReachedProcesses, type Element } from '../compensation/reached-processes.ts';
import { handlerOf, hasEffect, stepListText, undoStepIds } from '../compensation/undo-steps.ts';
import { unknownDrops } from '../compensation/unknown-drops.ts';
import type { Graph } from '../state/graph.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { DroppedUndo } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { movedWork, newlyUndoneWork } from './past-work.ts';
import type { ProcessPairs } from './processes.ts';
import { historyOf, processIdsInHistory } from './read-history.ts';
import { keyWarning, type MigrationWarning } from './reasons.ts';

const REMEDY = 'if the instance compensates, undo it by hand';

/** Also lets `next` keep the work that the migration drops. @throws NeedsCalledDeployments, NeedsHistory */
export function lostUndoSteps(step: Step, next: Step, pairs: ProcessPairs): readonly MigrationWarning[] {
  const old = new ReachedProcesses(step, () => processIdsInHistory(step));
  const now = new ReachedProcesses(next, () => processIdsInHistory(step));
  const unknown = unknownDrops(step);
  const inside = [...step.tokens.values()].flatMap(({ dropped }) => dropped ?? []);
  const finished = [...(step.compensations.dropped ?? []), ...inside, ...unknown]
    .filter(({ isUnfinished }) => isUnfinished !== true)
    .flatMap((entry) => finishedWarning(entry, old, now));
  const added = [...newlyUndoneWork(step, pairs), ...movedWork(step, pairs, old, now)];
  keepDropped(next, null, [...unknown, ...added.flatMap(({ dropped }) => dropped)]);
  const blocks = [...next.tokens.values()].flatMap((token) => changedBlock(step, next, token, old));
  const warnings = [...added, ...finished, ...blocks, ...closedFlows(step, next)];
  return [...new Map(warnings.map((each) => [`${each.processId} ${each.message}`, each])).values()];
}

function finishedWarning(
  { processId, elementId, stepIds, kind }: DroppedUndo,
  old: ReachedProcesses,
  now: ReachedProcesses,
): readonly MigrationWarning[] {
  const graph = old.get(processId);
  // An earlier migration has warned of work whose handler the old model lacks.
  if (graph === undefined || handlerOf(graph, elementId) === null) return [];
  const target = now.successorOf(graph);
  const hasHandler = target !== undefined && handlerOf(target, elementId) !== null;
  if (hasHandler && !old.withCallers(graph).some((each) => keepsMore(each, now))) return [];
  const subject = `${stepListText(undoStepIds(graph, elementId))} in ${processId}`;
  const finished = kind === 'doubtful' ? 'may have finished' : 'has finished';
  const message = `${subject} ${finished} without a record for undoing it, so ${stepIds.join(', ')} will not run for that work; ${REMEDY}`;
  return [{ processId, elementId, message }];
}

/** Warns of a running block that loses its handler after an effect, and marks one that gets a handler after an effect. */
function changedBlock(
  step: Step,
  next: Step,
  token: LiveToken,
  old: ReachedProcesses,
): readonly MigrationWarning[] {
  const before = step.tokens.get(token.id);
  if (before === undefined || (token.childScopes?.size ?? 0) === 0) return [];
  const { graph } = before.scope;
  const holder = nearestUndoable(token);
  const mark = before.dropped?.find(({ isUnfinished }) => isUnfinished === true);
  if (mark !== undefined && holder === null) {
    const message = `${before.elementId} in ${graph.process.id} has done some of its work, and in the new model ${mark.stepIds.join(', ')} does not undo it; ${REMEDY}`;
    return [keyWarning(graph, before.elementId, message)];
  }
  if (holder !== token || handlerOf(graph, before.elementId) !== null) return [];
  const hasWorked = ({ graph: its, node }: Element): boolean =>
    hasEffect(its, node) && (historyOf(step)?.firstCompleted.has(node.id) ?? true);
  if ([...old.inside({ graph, node: graph.node(before.elementId) }).values()].some(hasWorked))
    markUnfinished(next, token, 'doubtful');
  return [];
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
