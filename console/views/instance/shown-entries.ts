/** Prepares the history for display. Each entry keeps its index, because the page's address names one by it. */
import type { HistoryEntry, InstanceDetail } from '../../api/responses.ts';
import type { Processes } from './processes.ts';

export function shownEntries(
  entries: readonly HistoryEntry[],
  instance: InstanceDetail,
  { elementOf }: Processes,
): readonly HistoryEntry[] {
  return withExits(withTaskProcesses(entries, instance), elementOf);
}

/** The events that no turn wrote name their task, but not its process. */
function withTaskProcesses(
  entries: readonly HistoryEntry[],
  { openTasks, processId: ownId }: InstanceDetail,
): readonly HistoryEntry[] {
  const processIds = new Map<unknown, string>();
  for (const { id, processId } of openTasks) if (processId !== ownId) processIds.set(id, processId);
  for (const { detail, calledProcessId } of entries)
    if (calledProcessId !== undefined && 'taskId' in detail)
      processIds.set(detail['taskId'], calledProcessId);
  return entries.map((entry) => {
    const calledProcessId = processIds.get(entry.detail['taskId']);
    return calledProcessId === undefined ? entry : { calledProcessId, ...entry };
  });
}

/**
 * `next`, `break` and `end` remove their own token and those of the blocks around it, which the history records as interruptions.
 * These become the event `exited`. Work that ran beside them stays interrupted.
 */
function withExits(
  entries: readonly HistoryEntry[],
  elementOf: Processes['elementOf'],
): readonly HistoryEntry[] {
  const exiting = new Set<unknown>();
  return entries.map((entry) => {
    const { event, elementId, calledProcessId } = entry;
    let element = elementOf(elementId, calledProcessId);
    if (event === 'interrupted') return exiting.delete(element) ? { ...entry, event: 'exited' } : entry;
    if (entry.turn !== null && event !== 'reportAwaited') exiting.clear();
    if (event === 'completed' && element?.kind === 'endEvent')
      for (; element !== undefined; element = elementOf(element.parentId, calledProcessId))
        exiting.add(element);
    return entry;
  });
}
