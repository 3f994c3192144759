/** Finds the activities that may have had an effect although the history has no completion that is certainly theirs. */
import { unnamedCompletions, type HistorySummary, type TrailEvent } from '../migration/history-summary.ts';
import { keyOf, type Element, type ReachedProcesses } from './reached-processes.ts';
import type { WorkLedger } from './work-ledger.ts';

/** Whether a call in an unfinished activity has reported a result that nothing waited for. An undoable call has an incident then. */
export function hasDroppedResult(
  processes: ReachedProcesses,
  ledger: WorkLedger,
  activity: Element,
): boolean {
  const countOf = (event: TrailEvent): number => ledger.positionsOf(activity, event).length;
  // A run that is still open, or that a move has ended, has no entry for its end.
  if (countOf('interrupted') === 0 && countOf('entered') <= countOf('completed')) return false;
  return [activity, ...processes.inside(activity).values()].some(
    (call) =>
      call.graph.undoableCalls?.has(call.node.id) !== true &&
      ledger.positionsOf(call, 'resultDropped').length > 0,
  );
}

/** Whether the activity shares its id with one of another process, and the history does not tell which of them has completed. */
export function isAmbiguous(
  processes: ReachedProcesses,
  history: HistorySummary,
  { graph, node }: Element,
): boolean {
  const { elements } = processes;
  if (!elements.some((other) => other.graph.process.id !== graph.process.id && other.node.id === node.id))
    return false;
  const completedAt = (['completed', 'run completed'] as const).reduce(
    (last, event) => Math.max(last, unnamedCompletions(history, node.id, event).at(-1) ?? 0),
    0,
  );
  const enteredAt = (id: string): number =>
    history.trails.get(null)?.get(id)?.get('entered')?.[0] ?? Infinity;
  return elements.some((call) => call.node.kind === 'callActivity' && enteredAt(call.node.id) < completedAt);
}

/** Returns the keys of the elements that come before those at which an imported instance began. Any other instance has none. */
export function elementsBeforeImport(
  processes: ReachedProcesses,
  ledger: WorkLedger,
  { beganAtNoEvent }: HistorySummary,
): ReadonlySet<string> {
  const keys = new Set<string>();
  if (!beganAtNoEvent) return keys;
  const enteredAt = (element: Element): number => ledger.positionsOf(element, 'entered')[0] ?? Infinity;
  for (const element of processes.elements.filter((each) => enteredAt(each) < Infinity)) {
    const { graph, node } = element;
    const earlierIds = new Set(graph.sourcesOf(node.id));
    for (const id of earlierIds) for (const sourceId of graph.sourcesOf(id)) earlierIds.add(sourceId);
    // The token has come from another element, and was not placed here.
    if ([...earlierIds].some((id) => enteredAt({ graph, node: graph.node(id) }) < enteredAt(element)))
      continue;
    for (const id of earlierIds) {
      keys.add(keyOf(graph, id));
      for (const key of processes.inside({ graph, node: graph.node(id) }).keys()) keys.add(key);
    }
  }
  return keys;
}
