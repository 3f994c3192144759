/**
 * Builds an instance's history in time order. It merges the journal's turns with events from the task and incident tables
 * (parked, locked, given up), which no turn wrote.
 *
 * T1 An event that no turn wrote appears on exactly one page: the one between whose turns it happened.
 */
import { defaultJsonLimits, parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { MAX_VALUE_DEPTH } from '../../../definitions/data/values/value.ts';
import type { HistoryTurnRow, InstanceIncidentRow } from '../../../engine/store/queries/instances.ts';
import type { TaskSummary } from '../../../engine/store/queries/tasks.ts';

export interface TimelineEntry extends JournalEntry {
  readonly at: Date;
  /** The turn that wrote the entry, or null for an event of a task or a delivery. */
  readonly turn: number | null;
}

export interface TimelinePage {
  /** The turns are in order, oldest first. */
  readonly turns: readonly HistoryTurnRow[];
  readonly openTasks: readonly TaskSummary[];
  readonly incidents: readonly InstanceIncidentRow[];
  /** The page has the events that no turn wrote if they happened after this time and not after `until`, both in milliseconds. */
  readonly after: number;
  readonly until: number;
}

/** Error messages in the history are cut to this length. The task or incident has the full text for as long as it exists. */
const MAX_ERROR_CHARACTERS = 500;

/** A turn writes one of these events for a task that has ended. */
const ENDED_TASK: ReadonlySet<string> = new Set(['taskCompleted', 'taskBpmnError', 'taskResolved']);

/** An entry may be nested this deeply, because it wraps an audited value. */
const MAX_ENTRY_DEPTH = 2 * MAX_VALUE_DEPTH;

/** Merges the turns with the events of tasks and incidents, oldest first. */
export function timelineOf({ turns, openTasks, incidents, after, until }: TimelinePage): TimelineEntry[] {
  const open = new Set(
    incidents.filter(({ resolvedAt }) => resolvedAt === null).map((each) => each.subjectId),
  );
  const facts = [
    ...openTasks.flatMap((task) => openTaskEntries(task, open.has(task.id))),
    ...incidents.flatMap(incidentEntries),
  ].filter(({ at }) => at.getTime() > after && at.getTime() <= until);
  // The sort is stable, so the entries of one turn, which share a timestamp, keep their order.
  return [...withRisingTimes(turns).flatMap(entriesOf), ...facts].sort(
    (left, right) => left.at.getTime() - right.at.getTime(),
  );
}

/** A turn is stored with the start time of its transaction, which may have begun before that of the previous turn. */
function withRisingTimes(turns: readonly HistoryTurnRow[]): HistoryTurnRow[] {
  let latestMs = -Infinity;
  return turns.map((row) => {
    latestMs = Math.max(latestMs, row.at.getTime());
    return { ...row, at: new Date(latestMs) };
  });
}

/** Returns the entries of one turn, with those for the parking and locking of the task that it completed. */
export function entriesOf(row: HistoryTurnRow): TimelineEntry[] {
  return journalOf(row.entries).flatMap((entry) => {
    const own: TimelineEntry = { at: row.at, turn: row.turn, ...entry };
    return ENDED_TASK.has(entry.event) ? [...finishedTaskEntries(entry), own] : [own];
  });
}

/** Parses the entries that one turn has written. */
export function journalOf(json: string): JournalEntry[] {
  const parsed = parseExactJsonText(json, { ...defaultJsonLimits, maxDepth: MAX_ENTRY_DEPTH });
  const entries: readonly unknown[] = parsed.ok && Array.isArray(parsed.value) ? parsed.value : [];
  return entries.filter(isJournalEntry);
}

export interface JournalEntry {
  readonly calledProcessId?: string;
  readonly event: string;
  readonly elementId: string | null;
  readonly detail: Readonly<Record<string, unknown>>;
}

function isJournalEntry(entry: unknown): entry is JournalEntry {
  return (
    typeof entry === 'object' &&
    entry !== null &&
    'event' in entry &&
    typeof entry.event === 'string' &&
    'elementId' in entry &&
    (entry.elementId === null || typeof entry.elementId === 'string') &&
    'detail' in entry &&
    typeof entry.detail === 'object' &&
    entry.detail !== null
  );
}

/** Rebuilds a finished task's parked and locked events from its history entry, because the task's row is deleted. */
function finishedTaskEntries({ elementId, detail, calledProcessId }: JournalEntry): TimelineEntry[] {
  const { taskId, channel, workerId, attempts, parkedAt, lockedAt } = detail;
  const parked = instantOf(parkedAt);
  const locked = instantOf(lockedAt);
  const entries: TimelineEntry[] = [];
  if (parked !== null) entries.push(factEntry('taskParked', parked, elementId, { taskId, channel }));
  if (locked !== null) {
    entries.push(factEntry('taskLocked', locked, elementId, { taskId, channel, workerId, attempts }));
  }
  return calledProcessId === undefined ? entries : entries.map((entry) => ({ calledProcessId, ...entry }));
}

/** Returns the events of an open task. @param hasIncident whether an incident already reports its permanent failure */
function openTaskEntries(task: TaskSummary, hasIncident: boolean): TimelineEntry[] {
  const { id: taskId, channel, attempts, lockedAt, failedAt, lastError } = task;
  const facts: { event: string; at: Date; detail: Record<string, unknown> }[] = [];
  facts.push({ event: 'taskParked', at: task.createdAt, detail: {} });
  if (lockedAt !== null) {
    const { lockOwner: workerId, lockExpiresAt } = task;
    facts.push({ event: 'taskLocked', at: lockedAt, detail: { workerId, attempts, lockExpiresAt } });
  }
  if (failedAt !== null && !hasIncident) {
    facts.push({ event: 'taskFailed', at: failedAt, detail: { attempts } });
  }
  // The time of a failure that was retried is not stored, so its error is attached to the latest event.
  const error = lastError === null || hasIncident ? {} : { lastError: cut(lastError) };
  return facts.map(({ event, at, detail }, index) => {
    const last = index === facts.length - 1 ? error : {};
    return factEntry(event, at, task.elementId, { taskId, channel, ...detail, ...last });
  });
}

/** An incident records only that it was resolved, and not whether an operator or a turn resolved it. */
function incidentEntries(incident: InstanceIncidentRow): TimelineEntry[] {
  const { kind, elementId, subjectId, code, message, createdAt, resolvedAt } = incident;
  const isTask = kind === 'task-terminal';
  const subject = isTask ? { taskId: subjectId } : { deliveryId: subjectId };
  const failed = factEntry(isTask ? 'taskFailed' : 'deliveryPoisoned', createdAt, elementId, {
    ...subject,
    code,
    lastError: cut(message),
  });
  return resolvedAt === null
    ? [failed]
    : [failed, factEntry('incidentResolved', resolvedAt, elementId, { kind, ...subject })];
}

function cut(text: string): string {
  return text.slice(0, MAX_ERROR_CHARACTERS);
}

function factEntry(
  event: string,
  at: Date,
  elementId: string | null,
  detail: Readonly<Record<string, unknown>>,
): TimelineEntry {
  return { at, turn: null, event, elementId, detail };
}

function instantOf(value: unknown): Date | null {
  if (typeof value !== 'string') return null;
  const at = new Date(value);
  return Number.isNaN(at.getTime()) ? null : at;
}
