/** Answers two questions of a migration from the history: whether a variable has changed, and which work has left no record. */
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import {
  writeGraphOf,
  type Point,
  type WriteGraph,
} from '../../../definitions/model/variables/write-graph.ts';
import { channelOf } from '../calls/call-target.ts';
import { dropOf } from '../compensation/dropped-undo.ts';
import type { ReachedProcesses } from '../compensation/reached-processes.ts';
import { handlerOf, undoStepIds } from '../compensation/undo-steps.ts';
import type { Graph } from '../state/graph.ts';
import type { DroppedUndo } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { HistorySummary } from './history-summary.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import { historyOf } from './read-history.ts';
import type { MigrationWarning } from './reasons.ts';

/** The history does not tell how often the work was done, nor whether a running block will yet cover it. So it is doubtful. */
interface UnrecordedWork extends MigrationWarning {
  readonly dropped: readonly DroppedUndo[];
}

export type Change = 'unchanged' | 'changed' | 'unknown';

/**
 * Tells whether anything has written the variable of the scope `holderId` since the activity first completed.
 * @param beganAt asks instead for the writes since the activity began, which was at this position of the history or later
 * @throws NeedsHistory
 */
export function changeSince(
  step: Step,
  { process }: Graph,
  activityId: string,
  name: string,
  holderId: string,
  beganAt?: number,
): Change {
  const history = historyOf(step);
  if (history === null) return 'unknown';
  const since = beganAt ?? history.firstCompleted.get(activityId) ?? 0;
  if ((history.lastSet.get(name) ?? 0) > since) return 'changed';
  const graph = writeGraphOf(process);
  const moment = graph.at(activityId)[beganAt === undefined ? 'ran' : 'begun'];
  const mayHaveWritten = (point: Point): boolean => {
    const { write } = point;
    // The history names the variables of an error report.
    if (write === null || write.origin.kind === 'error-report') return false;
    if ((history.lastWorked.get(write.node.id) ?? 0) <= since) return false;
    return history.lastMoved > since || !comesOnlyBefore(graph, point, moment, holderId);
  };
  if (graph.writesByName.get(name)?.some(mayHaveWritten) === true) return 'changed';
  const hasUnnamedWrite = graph.writesByName.get(undefined)?.some(mayHaveWritten) === true;
  return hasUnnamedWrite || since === 0 || history.lastWorkedBeforeMigration > since
    ? 'unknown'
    : 'unchanged';
}

/** Each run of the scope `holderId` has its own variable, so only the order within one run counts. */
function comesOnlyBefore(graph: WriteGraph, write: Point, moment: Point, holderId: string): boolean {
  const { ran, anywhere } = graph.at(holderId);
  const leads = (from: Point, to: Point): boolean => {
    const reached = new Set([from]);
    for (const point of reached)
      if (point !== ran && point !== anywhere) for (const next of point.next) reached.add(next);
    return reached.has(to);
  };
  return !graph.untimed.has(write) && leads(write, moment) && !leads(moment, write);
}

/** Names the finished activities that only the new model undoes. @throws NeedsHistory */
export function newlyUndoneWork(step: Step, pairs: ProcessPairs): readonly UnrecordedWork[] {
  return pairs.all.flatMap((pair) =>
    [...pair.from.process.nodes.values()].flatMap((node) => {
      const handlerId = addedHandlerOf(pair, node);
      const warning = handlerId === null ? null : warningIfDone(step, pair.from, node.id, pair.to, handlerId);
      return warning ?? [];
    }),
  );
}

/** Does the same for the calls without undo steps that have moved to another process, and have some there. @throws NeedsHistory */
export function movedWork(
  step: Step,
  pairs: ProcessPairs,
  old: ReachedProcesses,
  now: ReachedProcesses,
): readonly UnrecordedWork[] {
  const added = now.elements.filter(
    ({ graph, node }) => old.get(graph.process.id)?.process.nodes.has(node.id) !== true,
  );
  return old.elements.flatMap(({ graph, node }) => {
    const channel = channelOf(node);
    if (channel === null || handlerAround(graph, node.id) !== null) return [];
    const pair = pairs.all.find(({ from }) => from === graph);
    const isStillCalled = now.get(graph.process.id) !== undefined;
    if (isStillCalled && (pair === undefined || (pair.node(node.id) ?? renamedCall(pair, node)))) return [];
    const moved = added.find((each) => channelOf(each.node) === channel);
    const handlerId = moved === undefined ? null : handlerAround(moved.graph, moved.node.id);
    if (moved === undefined || handlerId === null) return [];
    const warning = warningIfDone(step, graph, node.id, moved.graph, handlerId);
    return warning ?? [];
  });
}

function handlerAround(graph: Graph, id: string): string | null {
  const hostIds = [id, ...enclosingIdsOf(graph.process, id)];
  return hostIds.map((each) => handlerOf(graph, each)).find((each) => each !== null) ?? null;
}

function warningIfDone(
  step: Step,
  from: Graph,
  elementId: string,
  to: Graph,
  handlerId: string,
): UnrecordedWork | null {
  const history = historyOf(step);
  if (history !== null && !hasCompleted(step, history, from, elementId)) return null;
  const finished = history === null ? 'may have finished' : 'has finished';
  const steps = undoStepIds(to, handlerId).join(', ');
  const message = `${elementId} ${finished} without a record for undoing it, so the new model's ${steps} will not run for that work; if the instance compensates, undo it by hand`;
  // Work that the old model undoes has a record, or is dropped already.
  const dropped =
    handlerAround(from, elementId) === null ? [dropOf(to, elementId, handlerId, 'doubtful')] : [];
  return { processId: from.process.id, elementId, message, dropped };
}

function hasCompleted({ root }: Step, history: HistorySummary, { process }: Graph, id: string): boolean {
  const processIds = history.completedIn.get(id) ?? new Set();
  if (processIds.has(process.id)) return true;
  return processIds.has(null) && (process === root.graph.process || !root.graph.process.nodes.has(id));
}

/** Returns the handler that the new model gives the activity, or a new block around it, if it had none. */
function addedHandlerOf(pair: ProcessPair, node: FlowNode): string | null {
  const target = pair.node(node.id) ?? renamedCall(pair, node);
  if (target === undefined || handlerOf(pair.from, node.id) !== null) return null;
  const oldBlockIds = enclosingIdsOf(pair.from.process, node.id).map((id) => pair.nodeId(id));
  const isStep = undoStepIds(pair.from, node.id).includes(node.id);
  const blockIds = isStep ? enclosingIdsOf(pair.to.process, target.id) : [];
  const hostIds = [target.id, ...blockIds.filter((id) => !oldBlockIds.includes(id))];
  return hostIds.map((id) => handlerOf(pair.to, id)).find((id) => id !== null) ?? null;
}

/** Nobody has to map a step that the instance has passed, so a new call of the same channel counts as that step. */
function renamedCall({ from, to }: ProcessPair, node: FlowNode): FlowNode | undefined {
  const channel = channelOf(node);
  if (channel === null) return undefined;
  return [...to.process.nodes.values()].find(
    (other) => !from.process.nodes.has(other.id) && channelOf(other) === channel,
  );
}
