/**
 * Sums up an instance's history for a migration, because a snapshot does not tell which steps have run. A position counts the
 * entries from 1, and 0 means never.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';

export interface HistoryEntry {
  readonly event: string;
  readonly elementId?: string | null;
  readonly detail?: Readonly<Record<string, unknown>>;
  readonly calledProcessId?: string;
}

export interface HistorySummary {
  length: number;
  /** The positions go by element id, whatever the process, because releases before 0.6.0 did not record the process. */
  readonly firstCompleted: Map<string, number>;
  /** The last position at which each element may have written its results. */
  readonly lastWorked: Map<string, number>;
  /** The called processes in which each element has completed. Null stands for an entry that names none. */
  readonly completedIn: Map<string, Set<string | null>>;
  /** The last position at which a command or an error report has set each variable. */
  readonly lastSet: Map<string, number>;
  lastMoved: number;
  /** The last position at which an element of an earlier deployment has worked. */
  lastWorkedBeforeMigration: number;
}

const WORK_EVENTS: ReadonlySet<string> = new Set(['completed', 'failed', 'errorThrown', 'messageReceived']);

export function emptySummary(): HistorySummary {
  return {
    length: 0,
    firstCompleted: new Map(),
    lastWorked: new Map(),
    completedIn: new Map(),
    lastSet: new Map(),
    lastMoved: 0,
    lastWorkedBeforeMigration: 0,
  };
}

export function addEntries(summary: HistorySummary, entries: readonly HistoryEntry[]): HistorySummary {
  for (const { event, elementId = null, detail = {}, calledProcessId = null } of entries) {
    summary.length += 1;
    const position = summary.length;
    if (event === 'variablesSet')
      for (const name of String(detail['names']).split(', ')) summary.lastSet.set(name, position);
    if (event === 'moved' || detail['command'] === 'modify') summary.lastMoved = position;
    if (event === 'migrated') summary.lastWorkedBeforeMigration = Math.max(0, ...summary.lastWorked.values());
    if (elementId === null || !WORK_EVENTS.has(event)) continue;
    summary.lastWorked.set(elementId, position);
    if (event !== 'completed') continue;
    getOrAdd(summary.firstCompleted, elementId, () => position);
    getOrAdd(summary.completedIn, elementId, () => new Set()).add(calledProcessId);
  }
  return summary;
}
