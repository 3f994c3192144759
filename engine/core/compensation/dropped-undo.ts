/**
 * Keeps the ids of the undo steps that finished work has lost, so that a command can name them without the history.
 *
 * D1 Work is dropped when its compensation record is removed before its handler has started.
 * D2 A block with a handler has no record until it completes. So a step in it that has had an effect, and has no handler of its
 *    own, marks the block as unfinished. The block is dropped if its token leaves without a record.
 * D3 Dropped work stays with the token of the activity around it, and moves outwards when that token leaves, at last to the
 *    snapshot. So it is stored in a part while its run lasts. Equal entries are counted, so the model bounds their number.
 * D4 A record for an activity's own handler covers all that was dropped inside it. Work inside a handler is never undone.
 */
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import { calledGraph } from '../state/called-instance.ts';
import type { CompensationBook } from '../state/compensation-book.ts';
import type { Graph } from '../state/graph.ts';
import type { InterruptedCallBook } from '../state/interrupted-call-book.ts';
import { isRun, keepsReturnedFlow, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { CompensationRecord, DroppedUndo } from '../state/snapshot.ts';
import type { AdvanceContext } from '../state/stimulus.ts';
import { handlerOf, hasEffect, innerHandlerOf, undoStepIds } from './undo-steps.ts';

interface Turn {
  readonly context: AdvanceContext;
  readonly root: LiveScope;
  readonly compensations: CompensationBook;
  readonly interruptedCalls: InterruptedCallBook | null;
}

export type DropKind = DroppedUndo['kind'];

const WEAKEST_FIRST: readonly DropKind[] = ['doubtful', 'released', 'owed'];

/** Describes one run of an activity whose handler will not run. */
export function dropOf(graph: Graph, elementId: string, handlerId: string, kind: DropKind): DroppedUndo {
  return { processId: graph.process.id, elementId, stepIds: undoStepIds(graph, handlerId), count: 1, kind };
}

/** Drops the records of a scope that is being removed. @param hasReturned it is that of a called process that has finished */
export function dropScope(turn: Turn, scope: LiveScope, hasReturned: boolean): void {
  if (turn.compensations.isEmpty) return;
  const records = turn.compensations.take(scope.id, null);
  keepDroppedIn(turn, scope, droppedRecords(turn, scope, records, hasReturned));
}

/** Drops the records that have waited for the token's activity to complete. */
export function dropPending(turn: Turn, token: LiveToken): void {
  if (turn.compensations.isEmpty) return;
  keepDropped(turn, token, droppedRecords(turn, token.scope, turn.compensations.takePending(token.id)));
}

/** Call this whenever a token leaves its element (D3). */
export function leaveActivity(turn: Turn, token: LiveToken): void {
  dropPending(turn, token);
  if (token.dropped !== null) keepDroppedIn(turn, token.scope, takeDropped(turn, token));
}

/** Adds the entries to those of the token's activity, or of the instance if the token is null. */
export function keepDropped(turn: Turn, token: LiveToken | null, entries: readonly DroppedUndo[]): void {
  if (entries.length === 0) return;
  const book = turn.compensations;
  const callId = token === null ? undefined : book.covered?.get(token.id);
  if (token === null) book.dropped = merged(book.dropped, entries);
  else if (callId === undefined) token.dropped = merged(token.dropped, entries);
  else if (callId !== null) {
    const awaited = entries.map((entry) => ({ ...unmarked(turn, token, entry), callId }));
    book.dropped = merged(book.dropped, awaited);
  }
}

/** Does the same for work that was done directly in the scope (D3, D4). */
export function keepDroppedIn(turn: Turn, { owner }: LiveScope, entries: readonly DroppedUndo[]): void {
  if (owner === null || owner.compensating === null) keepDropped(turn, owner, entries);
}

function merged(known: readonly DroppedUndo[] | null, added: readonly DroppedUndo[]): readonly DroppedUndo[] {
  const byKey = new Map<string, DroppedUndo>();
  for (const entry of [...(known ?? []), ...added]) {
    const { processId, elementId, stepIds, kind, callId, isUnfinished } = entry;
    const key = JSON.stringify([processId, elementId, stepIds, kind, callId, isUnfinished]);
    byKey.set(key, { ...entry, count: entry.count + (byKey.get(key)?.count ?? 0) });
  }
  return [...byKey.values()];
}

/** Removes and returns what was dropped inside the activity that the token leaves. */
export function takeDropped(turn: Turn, token: LiveToken): readonly DroppedUndo[] {
  const entries = token.dropped ?? [];
  token.dropped = null;
  return entries.map((entry) => unmarked(turn, token, entry));
}

/** The mark of an unfinished block becomes an ordinary entry. A migration may have changed its steps since it was made. */
function unmarked(
  { root }: Turn,
  { scope: { graph }, elementId }: LiveToken,
  entry: DroppedUndo,
): DroppedUndo {
  const { isUnfinished, ...rest } = entry;
  if (isUnfinished !== true) return entry;
  const handlerId = handlerOf(graph, elementId);
  const isOwed = root.isCancelling && handlerId !== null && !graph.rules.isOfOtherEngine;
  const kind = entry.kind === 'owed' && !isOwed ? 'released' : entry.kind;
  return handlerId === null ? { ...rest, kind } : dropOf(graph, elementId, handlerId, kind);
}

/**
 * Notes that the token's activity has got a record for its own handler (D4).
 * @param callId the handler runs only if this interrupted call has succeeded
 */
export function coverDropped(turn: Turn, token: LiveToken, callId: number | null = null): void {
  const entries = token.dropped ?? [];
  token.dropped = null;
  (turn.compensations.covered ??= new Map()).set(token.id, callId);
  keepDropped(turn, token, entries);
}

/** Describes the work of records that stand in the scope, the latest first (D1). */
export function droppedRecords(
  turn: Turn,
  scope: LiveScope,
  records: readonly CompensationRecord[],
  hasReturned = false,
): readonly DroppedUndo[] {
  const isOwed = hasReturned ? !isMeantToLeaveUndo(scope.owner) : turn.root.isCancelling;
  const dropsOf = (record: CompensationRecord, outer: Graph): readonly DroppedUndo[] => {
    const { elementId, variables, called } = record;
    const graph = called === undefined ? outer : calledGraph(turn.context, called).graph;
    const inner = record.records?.toReversed().flatMap((each) => dropsOf(each, graph)) ?? [];
    const isOfScope = variables !== undefined || record.records === undefined;
    const handlerId = record.handlerId ?? (isOfScope ? innerHandlerOf(outer, elementId) : null);
    if (handlerId === null) return inner;
    const call = turn.interruptedCalls?.of(record);
    // An interrupted call has an incident of its own, unless an operator abandons it.
    if (call !== undefined && (call.state === 'failed' || turn.compensations.cause !== 'operator')) return [];
    const kind = isOwed && !outer.rules.isOfOtherEngine ? 'owed' : 'released';
    return [dropOf(outer, elementId, handlerId, kind), ...inner];
  };
  return records.toReversed().flatMap((record) => dropsOf(record, scope.graph));
}

/** Whether the author has marked the call activity, or something around it, as one that leaves undo steps behind. */
function isMeantToLeaveUndo(call: LiveToken | null): boolean {
  if (call === null) return false;
  const { process } = call.scope.graph;
  const around = [call.elementId, ...enclosingIdsOf(process, call.elementId)].map((id) =>
    process.nodes.get(id),
  );
  const isMarked = [process, ...around].some((each) => each?.intended?.includes('UNDO_LEFT_BEHIND'));
  return isMarked || isMeantToLeaveUndo(call.scope.owner);
}

/** Call this when a step or a run has completed, and has got its record if it has one (D2). */
export function noteFinishedWork(turn: Turn, token: LiveToken): void {
  if (token.scope.owner === null) return;
  const holder = nearestUndoable(token);
  const { graph } = token.scope;
  if (holder !== null && hasEffect(graph, graph.node(token.elementId))) markUnfinished(turn, holder, 'owed');
}

/** Marks the token's activity as one that has had an effect and has no record (D2). */
export function markUnfinished(turn: Turn, token: LiveToken, kind: DropKind): void {
  const { scope, elementId, dropped } = token;
  const known = dropped?.find(({ isUnfinished }) => isUnfinished === true);
  if (turn.compensations.covered?.has(token.id) === true) return;
  if (known !== undefined && WEAKEST_FIRST.indexOf(known.kind) >= WEAKEST_FIRST.indexOf(kind)) return;
  const mark = dropOf(scope.graph, elementId, handlerOf(scope.graph, elementId) ?? elementId, kind);
  token.dropped = [{ isUnfinished: true, ...mark }, ...(dropped ?? []).filter((each) => each !== known)];
}

/** Returns the token, itself or around it, whose handler would undo its work. */
export function nearestUndoable(token: LiveToken): LiveToken | null {
  const { graph, owner } = token.scope;
  // Without snapshots, only the whole loop gets a record.
  const getsNoRecord = keepsReturnedFlow(token) || (isRun(token) && graph.compensatesWithoutSnapshots);
  if (!getsNoRecord && handlerOf(graph, token.elementId) !== null) return token;
  return owner === null || owner.compensating !== null ? null : nearestUndoable(owner);
}
