/**
 * Sums up an instance's history for a migration or rerun, because a snapshot does not tell which steps have run. A
 * position counts the entries from 1, and 0 means never.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { countCallEntry, type CallCounts } from './call-counts.ts';

export interface HistoryEntry {
  readonly event: string;
  readonly elementId?: string | null;
  readonly detail?: Readonly<Record<string, unknown>>;
  readonly calledProcessId?: string;
}

const TRAIL_EVENTS = ['entered', 'completed', 'interrupted'] as const;

/** The entries of a loop's runs are kept apart from those of the loop as a whole. */
export type TrailEvent = `${'' | 'run '}${(typeof TRAIL_EVENTS)[number]}`;

/** The positions of one element's entries. */
type Trail = Map<TrailEvent, number[]>;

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
  /** The trails go by called process, as in `completedIn`, and then by element id. */
  readonly trails: Map<string | null, Map<string, Trail>>;
  /** The latest entry of these elements is an error. */
  readonly erringTrails: Set<Trail>;
  /** The instance was imported, or its process has no start event. */
  beganAtNoEvent: boolean;
  /** The first entry that names a called process. */
  firstNamed: number;
  firstCompensated: number;
  lastMigrated: number;
  /** The position at which a migration has last left each deployment. */
  readonly migratedFrom: Map<string, number>;
  readonly calls: Map<string, CallCounts>;
  /** The element at which the instance, or the original of a copy, was started. */
  startId: string | null;
  firstEnteredId: string | null;
  readonly sentChannels: Set<string>;
  hasThrownSignal: boolean;
  /** The elements of the calls whose outcome has stayed unknown, by their keys. */
  readonly unknownOutcomes: Map<unknown, string | null>;
}

const WORK_EVENTS: ReadonlySet<string> = new Set(['completed', 'failed', 'errorThrown', 'messageReceived']);

/**
 * Returns where an element's event first stands, or Infinity. A process that calls itself has entries with and without its id.
 * @param isUnnamed the entries that name no process count too
 */
export function firstEntry(
  { trails }: HistorySummary,
  processId: string,
  isUnnamed: boolean,
  elementId: string,
  event: TrailEvent,
): number {
  const firstIn = (id: string | null): number => trails.get(id)?.get(elementId)?.get(event)?.[0] ?? Infinity;
  return Math.min(firstIn(processId), isUnnamed ? firstIn(null) : Infinity);
}

/** Tells whether the instance began in the middle of a process that has these starts. A later start may be that of a called flow. */
export function isImported(history: HistorySummary, startIds: readonly string[]): boolean {
  return history.beganAtNoEvent && !startIds.includes(history.firstEnteredId ?? '');
}

export function emptySummary(): HistorySummary {
  return {
    length: 0,
    firstCompleted: new Map(),
    lastWorked: new Map(),
    completedIn: new Map(),
    lastSet: new Map(),
    lastMoved: 0,
    lastWorkedBeforeMigration: 0,
    trails: new Map(),
    erringTrails: new Set(),
    beganAtNoEvent: false,
    firstNamed: 0,
    firstCompensated: 0,
    lastMigrated: 0,
    migratedFrom: new Map(),
    calls: new Map(),
    startId: null,
    firstEnteredId: null,
    sentChannels: new Set(),
    hasThrownSignal: false,
    unknownOutcomes: new Map(),
  };
}

export function addEntries(summary: HistorySummary, entries: readonly HistoryEntry[]): HistorySummary {
  for (const entry of entries) {
    const { event, elementId = null, detail = {}, calledProcessId = null } = entry;
    summary.length += 1;
    addToTrails(summary, entry);
    addRerunFacts(summary, entry);
    const position = summary.length;
    if (event === 'variablesSet')
      for (const name of String(detail['names']).split(', ')) summary.lastSet.set(name, position);
    if (event === 'moved' || detail['command'] === 'modify') summary.lastMoved = position;
    if (event === 'migrated') summary.lastWorkedBeforeMigration = Math.max(0, ...summary.lastWorked.values());
    if (elementId !== null) countCallEntry(summary.calls, { calledProcessId, elementId }, event, detail);
    if (elementId === null || !WORK_EVENTS.has(event)) continue;
    summary.lastWorked.set(elementId, position);
    if (event !== 'completed') continue;
    getOrAdd(summary.firstCompleted, elementId, () => position);
    getOrAdd(summary.completedIn, elementId, () => new Set()).add(calledProcessId);
  }
  return summary;
}

function addRerunFacts(
  summary: HistorySummary,
  { event, elementId = null, detail = {} }: HistoryEntry,
): void {
  const { startId, channel, idempotencyKey, key } = detail;
  if (event === 'commandReceived' && typeof startId === 'string') summary.startId = startId;
  if (event === 'started') summary.startId ??= elementId;
  if (event === 'entered') summary.firstEnteredId ??= elementId;
  if (event === 'sent') summary.sentChannels.add(String(channel));
  if (event === 'signalThrown') summary.hasThrownSignal = true;
  // Only releases before 0.9.0 wrote `leftInDoubt`, also for a call that still waited.
  if (event === 'callAbandoned' || event === 'leftInDoubt' || event === 'outcomeUnknown')
    summary.unknownOutcomes.set(idempotencyKey, elementId);
  if (event === 'lateSuccess' || event === 'lateFailure') summary.unknownOutcomes.delete(idempotencyKey);
  // Another wait's message is no response to the call.
  if (
    event === 'messageReceived' &&
    typeof key === 'string' &&
    summary.unknownOutcomes.get(key) === elementId
  )
    summary.unknownOutcomes.delete(key);
}

function addToTrails(summary: HistorySummary, entry: HistoryEntry): void {
  const { event, elementId = null, detail = {}, calledProcessId = null } = entry;
  if (event === 'compensationThrown' || event === 'cancelling') summary.firstCompensated ||= summary.length;
  if (calledProcessId !== null) summary.firstNamed ||= summary.length;
  if (event === 'started') summary.beganAtNoEvent = elementId === null;
  if (event === 'migrated') {
    summary.lastMigrated = summary.length;
    summary.migratedFrom.set(String(detail['from']), summary.length);
  }
  if (elementId === null) return;
  const elements = getOrAdd(summary.trails, calledProcessId, () => new Map<string, Trail>());
  const trail = getOrAdd(elements, elementId, (): Trail => new Map());
  if (event === 'errorThrown') summary.erringTrails.add(trail);
  const found = TRAIL_EVENTS.find((each) => each === event);
  if (found === undefined && event !== 'failed') return;
  // Under some rules, an activity completes after an error that nothing has caught, but has not done its work.
  const kind = summary.erringTrails.delete(trail) && found === 'completed' ? 'interrupted' : found;
  if (kind !== undefined)
    getOrAdd(trail, 'loopCounter' in detail ? (`run ${kind}` as const) : kind, () => []).push(summary.length);
}
