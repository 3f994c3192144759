/**
 * Tells what each compensation handler has yet to undo. A missing compensation record proves nothing: records end with a called
 * process without `inputs`, BPMN drops them at an interruption, an unfinished block has none yet, and the model of the time may
 * have had no undo steps. So this asks the history (work-ledger.ts).
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import { calledGraph } from '../state/called-instance.ts';
import type { Graph } from '../state/graph.ts';
import { lacksOutcome } from '../state/interrupted-call.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { finishAt } from './called-flows.ts';
import { keyOf, type Element, type ReachedProcesses } from './reached-processes.ts';
import { handlerOf, hasEffect, innerHandlerOf, undoStepIds } from './undo-steps.ts';
import { elementsBeforeImport, hasDroppedResult, isAmbiguous } from './unseen-work.ts';
import { WorkLedger, type Undo } from './work-ledger.ts';

export interface Handler {
  readonly graph: Graph;
  readonly handlerId: string;
}

/** Counts how often each handler is due, by its key. */
export type HandlerCounts = Map<string, Handler & { count: number }>;

export function countHandler(counts: HandlerCounts, { graph, handlerId }: Handler): void {
  getOrAdd(counts, keyOf(graph, handlerId), () => ({ graph, handlerId, count: 0 })).count += 1;
}

/** Counts the compensation records that the instance holds. The `awaited` ones depend on a call whose outcome is not known yet. */
export function recordedHandlers(
  step: Step,
  isWanted: (record: CompensationRecord) => boolean = () => true,
): { due: HandlerCounts; awaited: HandlerCounts } {
  const [due, awaited]: [HandlerCounts, HandlerCounts] = [new Map(), new Map()];
  const visit = (record: CompensationRecord, graph: Graph): void => {
    const inner = record.called === undefined ? graph : calledGraph(step.context, record.called).graph;
    for (const each of record.records ?? []) visit(each, inner);
    const isOfScope = record.variables !== undefined || record.records === undefined;
    const handlerId = record.handlerId ?? (isOfScope ? innerHandlerOf(graph, record.elementId) : null);
    const call = step.interruptedCalls?.of(record);
    if (handlerId !== null && call?.state !== 'failed')
      countHandler(call && lacksOutcome(call) ? awaited : due, { graph, handlerId });
  };
  const unstarted = [...step.tokens.values()].flatMap(
    ({ compensating }) => compensating?.groups.flat() ?? [],
  );
  const stored = step.compensations.all().map((record) => ({ record, scopeId: record.scopeId }));
  for (const { record, scopeId } of [...stored, ...unstarted])
    if (isWanted(record)) visit(record, (step.scopes.get(scopeId) ?? step.root).graph);
  return { due, awaited };
}

export interface UndoableWork extends Handler {
  /** The activities that the handler undoes. */
  readonly activityIds: readonly string[];
  /** The handler's steps, in all versions that may have run. */
  readonly stepIds: readonly string[];
  /** So many completions have no record. */
  readonly unrecordedCount: number;
  /** So many runs of a block have had an effect, and still run or were interrupted. */
  readonly unfinishedCount: number;
  /** There may be more of either, or a run of the handler was cut short. */
  readonly isInDoubt: boolean;
  readonly wasCutShort: boolean;
}

/**
 * Lists the work that no record accounts for, by handler.
 * @throws NeedsHistory, but only if some process has undo steps
 */
export function unrecordedWork(
  processes: ReachedProcesses,
  recorded: HandlerCounts,
): readonly UndoableWork[] {
  const undos = undosOf(processes, recorded);
  if (undos.length === 0) return [];
  const { history } = processes;
  const ledger = history && new WorkLedger(processes, history, undos);
  const importedKeys = history && ledger && elementsBeforeImport(processes, ledger, history);
  const isUnseen = (activity: Element): boolean =>
    importedKeys?.has(keyOf(activity.graph, activity.node.id)) === true ||
    (ledger !== null && hasDroppedResult(processes, ledger, activity));
  return undos.map((undo) => {
    const { handler, activities, recordCount } = undo;
    const { graph, node } = handler;
    const wasCutShort = (ledger?.positionsOf(handler, 'interrupted').length ?? 0) > 0;
    const work = {
      graph,
      wasCutShort,
      handlerId: node.id,
      activityIds: activities.flatMap((each) => (each.graph === graph ? each.node.id : [])),
      stepIds: [...new Set(activities.flatMap((each) => undoStepIds(each.graph, node.id)))],
    };
    // The history does not say which version has done which run.
    if (activities.some((each) => processes.hasMixedVersions(each))) {
      const isInDoubt = (ledger?.runCountOf(undo) ?? Infinity) > recordCount || activities.some(isUnseen);
      return { ...work, unrecordedCount: 0, unfinishedCount: 0, isInDoubt };
    }
    const counts = ledger?.countsOf(undo) ?? { finished: 0, unfinished: 0, doubtful: Infinity };
    const mayLack =
      history?.hasMigrationWarning === true || activities.some((each) => mayLackRecord(processes, each));
    const isUnsure = history !== null && activities.some((each) => isAmbiguous(processes, history, each));
    const mayBeMore = isUnsure || (counts.doubtful > 0 && counts.finished + counts.doubtful > recordCount);
    return {
      ...work,
      unrecordedCount: isUnsure ? 0 : Math.max(counts.finished - recordCount, 0),
      unfinishedCount: counts.unfinished,
      isInDoubt: (mayLack && mayBeMore) || wasCutShort || activities.some(isUnseen),
    };
  });
}

function undosOf(processes: ReachedProcesses, recorded: HandlerCounts): readonly Undo[] {
  const undos = new Map<string, Undo>();
  for (const activity of processes.elements) {
    const { graph, node } = activity;
    const handlerId = handlerOf(graph, node.id);
    if (handlerId === null) continue;
    const key = keyOf(graph, handlerId);
    undos.set(key, {
      handler: undos.get(key)?.handler ?? { graph, node: graph.node(handlerId) },
      activities: [activity, ...(undos.get(key)?.activities ?? [])],
      recordCount: recorded.get(key)?.count ?? 0,
    });
  }
  return [...undos.values()];
}

/** Whether the present models allow that the activity has had an effect and has no record. */
function mayLackRecord(processes: ReachedProcesses, activity: Element): boolean {
  const isEarlyEffect = (inner: Element): boolean =>
    hasEffect(inner.graph, inner.node) && finishAt(inner.graph, inner.node.id) === null;
  return mayDropRecord(processes, activity) || [...processes.inside(activity).values()].some(isEarlyEffect);
}

/** Whether the record of the finished activity can end with a scope around it. */
export function mayDropRecord(processes: ReachedProcesses, { graph, node }: Element): boolean {
  const isNested = node.parentId !== graph.process.id || (isActivity(node) && node.loop !== null);
  const isClosed = (each: Graph): boolean =>
    each.process.inputs === undefined && processes.callsOf(each).length > 0;
  return (isNested && !graph.hasNestedCompensation) || processes.withCallers(graph).some(isClosed);
}
