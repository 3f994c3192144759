/**
 * Reads an instance's history as Camunda's historic activity instances.
 *
 * H1 Most entries name an element but no token. Where several tokens are at one element, the earliest visit then ends first. The
 *    runs of a loop are told apart by their counter. Camunda 8 processes, and the user tasks of Camunda 7, name their tokens.
 * H2 A gateway leaves an entry only if it has several outgoing flows, and only when it is left.
 */
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../../../../definitions/model/model.ts';
import type { UserTaskNote } from '../../../../../engine/commit/write/user-task-notes.ts';
import { instanceTable, type FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import { readHistory } from '../../../../../engine/store/queries/instances.ts';
import { entriesOf, type TimelineEntry } from '../../../views/timeline.ts';
import { activityFacts, type ActivityFacts } from '../activity-types.ts';
import { insideInstances, isIn, type Reader } from './listing.ts';

interface Visit extends ActivityFacts {
  readonly id: string;
  readonly parentActivityInstanceId: string;
  readonly node: FlowNode;
  /** Whether the visit is that of a whole loop. */
  readonly isLoop: boolean;
  readonly occurrence: number;
  readonly enteredAt: Date;
  leftAt: Date | null;
  visitMs: number | null;
  isCanceled: boolean;
  calledId: string | null;
  /** The history's notes about the visit's user task. */
  task: Partial<UserTaskNote>;
  /** The details of the worker's or the user's report that has ended the visit. */
  report: TimelineEntry['detail'] | undefined;
}

export type FoundActivity = FoundInstance & Readonly<Visit>;

const TURNS_PER_READ = 1_000;
const REPORTS = ['taskCompleted', 'taskBpmnError', 'userTaskCompleted'];
const EVENTS: ReadonlySet<string> = new Set([
  'entered',
  'completed',
  'interrupted',
  'moved',
  'flowTaken',
  'retried',
  'migrated',
  'elementMigrated',
  'userTaskAssigned',
  ...REPORTS,
]);

/** Caches the history of the root that a search read last, grouped by call, because a root's called instances are read in a row. */
const lastRead = new WeakMap<Reader, { rootId: string; byCall: ReadonlyMap<unknown, TimelineEntry[]> }>();

export const activities = insideInstances(activitiesOf);

export async function activitiesOf(
  instance: FoundInstance,
  reader: Reader,
): Promise<readonly FoundActivity[]> {
  const { rootId, callId, processId } = instance;
  const known = lastRead.get(reader);
  const byCall = known?.rootId === rootId ? known.byCall : await readEntries(reader, rootId);
  lastRead.set(reader, { rootId, byCall });
  const earlier = (byCall.get(0) ?? []).flatMap(({ event, detail }) =>
    event === 'migrated' ? [String(detail['from'])] : [],
  );
  const processes = [];
  for (const deploymentId of new Set([instance.deploymentId, ...earlier.toReversed()]))
    processes.push((await reader.services.deployments.model(deploymentId))?.processes.get(processId));
  const visits = new Visits(instance.id, processes);
  for (const entry of byCall.get(callId) ?? []) visits.take(entry);
  for (const visit of visits.all) if (instance.endedAt !== null) end(visit, instance.endedAt, true);
  await nameCalled(reader, instance, visits.all);
  return visits.all.map((visit) => ({ ...instance, ...visit }));
}

async function readEntries(reader: Reader, rootId: string): Promise<Map<unknown, TimelineEntry[]>> {
  const byCall = new Map<unknown, TimelineEntry[]>();
  for (let after: number | undefined = 0; after !== undefined;) {
    const turns = await readHistory(reader.services.database, rootId, after, TURNS_PER_READ);
    const entries = turns.flatMap(entriesOf);
    reader.spend(entries.length);
    // Only these fields are kept, so that the payloads of audited elements do not stay in memory.
    for (const [index, { at, turn, event, elementId, detail }] of entries.entries()) {
      // The entry of a worker's report names no call, but the next one, in which the instance takes it, does.
      const { callId = 0 } = (event.startsWith('task') ? entries[index + 1]?.detail : detail) ?? {};
      if (EVENTS.has(event)) getOrAdd(byCall, callId, () => []).push({ at, turn, event, elementId, detail });
    }
    after = turns.at(-1)?.turn;
  }
  return byCall;
}

/** Gives each visit of a call activity the id of its called instance. The instances began in the order of the visits. */
async function nameCalled(reader: Reader, { id }: FoundInstance, visits: readonly Visit[]): Promise<void> {
  const calls = visits.filter(({ activityType }) => activityType === 'callActivity');
  if (calls.length === 0) return;
  const search = {
    scope: null,
    conditions: [isIn('parentId', id)],
    orders: [{ field: 'callId', isDescending: true }],
  };
  const ids = new Map<string | null, string[]>();
  for (const called of await instanceTable.find(reader.services.database, search, 0, calls.length))
    getOrAdd(ids, called.callElementId, () => []).push(called.id);
  for (const visit of calls) visit.calledId = ids.get(visit.activityId)?.pop() ?? null;
}

function end(visit: Visit, at: Date, isCanceled: boolean): void {
  if (visit.leftAt !== null) return;
  visit.leftAt = at;
  visit.visitMs = at.getTime() - visit.enteredAt.getTime();
  // An error or terminate end event interrupts its own scope, but counts as completed and not as cancelled.
  visit.isCanceled = isCanceled && !visit.activityType.endsWith('EndEvent');
}

class Visits {
  readonly all: Visit[] = [];
  readonly #instanceId: string;
  /** The instance's current process definition, followed by those that it was migrated from. */
  readonly #processes: readonly (ProcessDefinition | undefined)[];
  /** The open visits by element, and then by the counter of their run. The visit of a whole element has no counter. */
  readonly #open = new Map<string, Map<unknown, Visit[]>>();
  /** The failed elements that this turn retries. If one is entered again, its open visit continues. */
  #retried: TimelineEntry[] = [];
  readonly #latest = new Map<string, Visit>();
  /** The last report at each element, until it ends a visit. */
  readonly #reports = new Map<string, TimelineEntry['detail']>();
  #previous: TimelineEntry | undefined;

  constructor(instanceId: string, processes: readonly (ProcessDefinition | undefined)[]) {
    this.#instanceId = instanceId;
    this.#processes = processes;
  }

  take(entry: TimelineEntry): void {
    const { event, elementId, detail, at, turn } = entry;
    // An element that is not found belongs to a called process that is no instance of its own.
    const node = this.#processes.map((process) => process?.nodes.get(elementId ?? '')).find(Boolean);
    if (node === undefined) return;
    if (turn !== this.#previous?.turn) this.#retried = [];
    const { loopCounter } = detail;
    const open = this.#openAt(node.id, loopCounter);
    if (REPORTS.includes(event)) this.#reports.set(node.id, detail);
    else if (event === 'retried') this.#retried.push(entry);
    else if (event === 'entered') {
      const again = open.length === 0 ? -1 : this.#retried.findIndex((each) => each.elementId === node.id);
      if (again >= 0) this.#retried.splice(again, 1);
      else open.push(this.#begin(node, at, loopCounter !== undefined, detail));
    } else if (event === 'flowTaken') {
      if (node.kind.endsWith('Gateway') && !this.#isSameFork(node, entry))
        end(this.#begin(node, at, false), at, false);
    } else if (event === 'elementMigrated') this.#migrate(node.id, String(detail['to']));
    else if (event === 'userTaskAssigned') this.#assign(node.id, detail);
    else this.#leave(node.id, detail, at, event !== 'completed');
    this.#previous = entry;
  }

  #openAt(elementId: string, loopCounter?: unknown): Visit[] {
    return getOrAdd(
      getOrAdd(this.#open, elementId, () => new Map<unknown, Visit[]>()),
      loopCounter,
      () => [],
    );
  }

  #begin(node: FlowNode, enteredAt: Date, isRun: boolean, task: Visit['task'] = {}): Visit {
    const isLoop = !isRun && isActivity(node) && node.loop !== null;
    const occurrence = this.all.length + 1;
    const around = isRun ? this.#openAt(node.id).at(-1) : this.#latest.get(node.parentId);
    const visit = {
      id: `${node.id}:${this.#instanceId}:h${occurrence}`,
      parentActivityInstanceId: around?.id ?? this.#instanceId,
      occurrence,
      enteredAt,
      leftAt: null,
      visitMs: null,
      isCanceled: false,
      calledId: null,
      node,
      isLoop,
      task,
      report: undefined,
      ...activityFacts(node, isLoop),
    };
    this.all.push(visit);
    this.#latest.set(node.id, visit);
    return visit;
  }

  /** An assignment names no token, so it counts only while one task is open at the element. */
  #assign(elementId: string, { assignee = null }: Visit['task']): void {
    const [visit, other] = this.#openAt(elementId);
    if (visit?.activityType === 'userTask' && other === undefined) visit.task = { ...visit.task, assignee };
  }

  #leave(elementId: string, detail: TimelineEntry['detail'], at: Date, isCanceled: boolean): void {
    const { loopCounter, tokenId } = detail;
    const open = this.#openAt(elementId, loopCounter);
    const own = tokenId === undefined ? 0 : open.findIndex(({ task }) => task.tokenId === tokenId);
    for (const visit of open.splice(Math.max(own, 0), 1)) {
      visit.task = { ...visit.task, ...detail };
      visit.report = this.#reports.get(elementId);
      end(visit, at, isCanceled);
    }
    this.#reports.delete(elementId);
    if (loopCounter !== undefined || open.length > 0) return;
    // Iterations that their loop cancelled have no history entry of their own, so they are ended here.
    for (const run of [...(this.#open.get(elementId)?.values() ?? [])].flat()) end(run, at, true);
    this.#open.delete(elementId);
  }

  #migrate(from: string, to: string): void {
    for (const [loopCounter, visits] of this.#open.get(from) ?? [])
      this.#openAt(to, loopCounter).push(...visits.splice(0));
  }

  /** A gateway writes one entry for each flow that it takes, in the order of its flows. */
  #isSameFork({ id, kind, outgoing }: FlowNode, { detail, turn }: TimelineEntry): boolean {
    const previous = this.#previous;
    if (previous?.event !== 'flowTaken' || previous.elementId !== id || previous.turn !== turn) return false;
    return (
      kind !== 'exclusiveGateway' &&
      outgoing.indexOf(String(previous.detail['flowId'])) < outgoing.indexOf(String(detail['flowId']))
    );
  }
}
