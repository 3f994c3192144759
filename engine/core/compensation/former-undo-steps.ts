/**
 * Finds the undo steps that a migration has taken from work without a record. The present model cannot name them, and a migration
 * by release 0.7.0 or earlier gave no warning. So each earlier deployment judges the history up to the migration that left it.
 */
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import { summaryBefore, type HistorySummary } from '../migration/history-summary.ts';
import { historyOf } from '../migration/read-history.ts';
import { graphOf } from '../state/graph.ts';
import type { Step } from '../state/step.ts';
import { keyOf, ReachedProcesses, type Element } from './reached-processes.ts';
import { handlerOf, undoStepIds } from './undo-steps.ts';
import { mayDropRecord, unrecordedWork, type HandlerCounts, type UndoableWork } from './undoable-work.ts';

/**
 * They are only doubtful, because the history does not tell how a migration has mapped finished steps.
 * @param isWanted selects activities of the earlier models
 * @throws NeedsHistory, NeedsCalledDeployments
 */
export function formerUndoSteps(
  step: Step,
  now: ReachedProcesses,
  recorded: HandlerCounts,
  isWanted: (activity: Element) => boolean = () => true,
): readonly string[] {
  const history = historyOf(step);
  if (history === null) return [];
  const ids = formerModels(step, history).flatMap(({ deploymentId, old }) => {
    if (old === null) return `any of the deployment ${deploymentId}`;
    const lost = unrecordedWork(old, new Map())
      .filter(({ graph, activityIds }) => activityIds.some((id) => isWanted({ graph, node: graph.node(id) })))
      .filter(
        (work) =>
          lacksOldRecord(work, old, now, recorded) ||
          isLeftUnfinished(work, now, history.renamed) ||
          isCutShortAndGone(work, now),
      );
    return [...lost.flatMap(({ stepIds }) => stepIds), ...old.blindSteps(isWanted)];
  });
  return [...new Set(ids)];
}

/** Returns the keys that a running activity and the elements inside it had before migrations. @throws NeedsHistory, NeedsCalledDeployments */
export function formerKeysOf(step: Step, { graph, node }: Element): ReadonlySet<string> {
  const history = historyOf(step);
  if (history === null) return new Set();
  const ids = new Set([node.id]);
  for (const id of ids) for (const [from, to] of history.renamed) if (to === id) ids.add(from);
  const ownKeys = [...ids].map((id) => keyOf(graph, id));
  const innerKeys = formerModels(step, history).flatMap(
    ({ old }) =>
      old?.elements
        .filter((each) => ownKeys.includes(keyOf(each.graph, each.node.id)))
        .flatMap((each) => [...old.inside(each).keys()]) ?? [],
  );
  return new Set([...ownKeys, ...innerKeys]);
}

/** Lists each deployment that a migration has left. `old` is null if it can no longer be read. */
function formerModels(
  step: Step,
  history: HistorySummary,
): readonly { readonly deploymentId: string; readonly old: ReachedProcesses | null }[] {
  return [...history.migratedFrom].map(([deploymentId, position]) => {
    const process = step.context.calls?.get(deploymentId, step.before.processId) ?? null;
    if (process === null) return { deploymentId, old: null };
    const root = { deploymentId, graph: graphOf(process) };
    return {
      deploymentId,
      old: new ReachedProcesses(step, { root, history: summaryBefore(history, position) }),
    };
  });
}

/** A migration keeps every record, but may rename its handler. */
function lacksOldRecord(
  { graph, activityIds, stepIds, unrecordedCount, isInDoubt }: UndoableWork,
  old: ReachedProcesses,
  now: ReachedProcesses,
  recorded: HandlerCounts,
): boolean {
  const versions = now.versionsOf(graph);
  const bareIds = activityIds.filter((id) => versions.every((each) => handlerOf(each, id) === null));
  if (isInDoubt) return bareIds.length > 0;
  const heldCount = [...recorded.values()]
    .filter((held) => versions.includes(held.graph))
    .filter((held) => undoStepIds(held.graph, held.handlerId).join() === stepIds.join())
    .reduce((sum, { count }) => sum + count, 0);
  return (
    unrecordedCount > heldCount && bareIds.some((id) => mayDropRecord(old, { graph, node: graph.node(id) }))
  );
}

function isLeftUnfinished(
  { graph, activityIds, unfinishedCount }: UndoableWork,
  now: ReachedProcesses,
  renamed: ReadonlyMap<string, string>,
): boolean {
  const ids = new Set(activityIds);
  for (const id of ids) ids.add(renamed.get(id) ?? id);
  const isUndone = now
    .versionsOf(graph)
    .some((each) =>
      [...ids]
        .flatMap((id) => [id, ...enclosingIdsOf(each.process, id)])
        .some((id) => handlerOf(each, id) !== null),
    );
  return unfinishedCount > 0 && !isUndone;
}

/** The history has the interruption under the handler's id of the time, by which the present model does not find it. */
function isCutShortAndGone({ graph, handlerId, wasCutShort }: UndoableWork, now: ReachedProcesses): boolean {
  return wasCutShort && now.versionsOf(graph).every(({ process }) => !process.nodes.has(handlerId));
}
