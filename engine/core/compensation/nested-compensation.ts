/**
 * Compensation of activities inside sub-processes that have not completed (`q:compensate`, which flows use).
 *
 * BPMN forgets the completed activities of an interrupted sub-process. A saga needs the opposite: the error
 * that interrupts the sub-process is the reason to undo its finished steps.
 *
 * N1 In a process that has such a throw event, a completed activity can still be compensated after the sub-process
 *    or loop around it was interrupted or terminated. Other processes keep BPMN's rule, but not for the steps of a flow with `inputs`.
 * N2 A record is moved, never copied, so an activity is compensated at most once.
 * N3 The records look like those of a completed sub-process or loop, so the snapshot format is the same.
 */
import { mergeContext } from '../../../definitions/data/values/value.ts';
import { enclosingIdsOf, type NestedCompensation } from '../../../definitions/model/compensation.ts';
import { takeEarlyResults } from '../calls/call-results.ts';
import { countCopy, ownContext } from '../data/scope-variables.ts';
import {
  isFlowWithInputs,
  isReopened,
  keepsReturnedFlow,
  type LiveScope,
  type LiveToken,
} from '../state/live-state.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { isUndoneByCaller, takeFromRunningFlows, wrapFlow } from './called-flows.ts';
import {
  activated,
  handlerRecord,
  keepOnlyFlows,
  keptBesideHandler,
  keptOfRun,
  recordsOfFlows,
  splitRecords,
  takeRecords,
  unstartedHandlers,
} from './compensation-records.ts';
import { keepUndoableCall } from './interrupted-calls.ts';
import { keepInterruptedFlow } from './interrupted-flows.ts';
import { owedHandlersIn, owedRecord } from './stopped-steps.ts';

type Records = readonly CompensationRecord[];

/** Takes out the records that a nested throw event in `scope` compensates, in order of completion. */
export function takeNested(
  step: Step,
  scope: LiveScope,
  activityId: string | null,
  { insideIds }: NestedCompensation,
): Records {
  if (activityId !== null) return takeFromScope(step, scopeAround(scope, activityId), activityId);
  const around = insideIds.reduce(scopeAround, scope);
  const running = [...around.tokens].filter(({ elementId }) => insideIds.includes(elementId));
  return [
    ...takeRecords(step, around, null),
    ...takeFromRunningFlows(step, around),
    ...running.flatMap((token) => takeFromToken(step, token, null)),
  ];
}

/** Saves the compensation records from inside an activity that is being interrupted (N1). Call it before its scopes are removed. */
export function keepUnfinished(step: Step, token: LiveToken): void {
  keepStoppedSteps(step, token);
  keepRecordsInside(step, token);
}

/** A cancellation with compensation reaches into unfinished sub-processes under all rules. Call `keepStoppedSteps` first. */
export function keepForCancellation(step: Step, token: LiveToken): void {
  keepRecordsInside(step, token, true);
}

/** Adds the compensation records of the steps that have failed after their work (stopped-steps.ts). */
export function keepStoppedSteps(step: Step, token: LiveToken): void {
  for (const owed of owedHandlersIn(step, token)) {
    dropInnerRecords(step, owed.token);
    step.compensations.add(owedRecord(step, owed));
  }
}

/**
 * An activity that begins again after its last step has stopped does all its work twice, so its handler is owed for the first time too.
 * Returns the token of the activity that has got this record, if any.
 */
export function keepRepeatedActivity(step: Step, token: LiveToken, targetId: string): LiveToken | null {
  const { graph, owner, tokens, kind } = token.scope;
  if (owner === null || owner.loop !== null || owner.compensating !== null || tokens.size > 1) return null;
  const isOnlyWayIn = (id: string): boolean =>
    graph.node(id).kind === 'startEvent' && graph.facts(id).outgoing.length === 1;
  if (kind !== 'frame' && ![...graph.sourcesOf(targetId)].some(isOnlyWayIn)) return null;
  const owed = owedHandlersIn(step, owner).find((each) => each.token === owner);
  if (owed === undefined) return keepRepeatedActivity(step, owner, owner.elementId);
  dropInnerRecords(step, owner);
  step.compensations.add(owedRecord(step, owed));
  return owner;
}

/** An activity's own compensation handler replaces the handlers inside it. */
function dropInnerRecords(step: Step, token: LiveToken): void {
  for (const record of keptBesideHandler(token.scope, takeFromToken(step, token, null)))
    step.compensations.add(record);
}

function keepRecordsInside(
  step: Step,
  token: LiveToken,
  keepsAll = token.scope.graph.hasNestedCompensation,
): void {
  keepCalledFlows(step, token);
  if (!keepsAll && !holdsFlow(step, token)) return;
  prepareInterruption(step, token);
  const records = takeFromToken(step, token, null);
  for (const record of keepsAll ? records : keepOnlyFlows(step, token, records))
    step.compensations.add(record);
}

/** Tells whether a flow with `inputs` runs or is being undone inside the activity, or has left records there. */
function holdsFlow(step: Step, token: LiveToken): boolean {
  const scopes = [...(token.childScopes ?? [])];
  const records = [
    ...step.compensations.pendingOf(token.id),
    ...scopes.flatMap(({ id }) => step.compensations.inScope(id)),
  ];
  return (
    scopes.some(isFlowWithInputs) ||
    recordsOfFlows(records).length > 0 ||
    tokensInside(token).some((inner) => holdsFlow(step, inner))
  );
}

/** Saves the interrupted calls of the flows without `inputs` that the activity has called, at any depth. */
function keepCalledFlows(step: Step, { childScopes }: LiveToken): void {
  for (const scope of childScopes ?? []) {
    if (scope.kind === 'called' && scope.graph.undoesLateResults && !isUndoneByCaller(scope)) {
      if (scope.graph.hasNestedCompensation) for (const token of scope.tokens) reportUnstarted(step, token);
      for (const token of scope.tokens) keepRecordsInside(step, token);
      keepInterruptedFlow(step, scope);
    } else if (scope.kind !== 'handler') for (const token of scope.tokens) keepCalledFlows(step, token);
  }
}

/** No later throw event of an interrupted flow can undo the finished steps that one of its throw events has yet to reach. */
function reportUnstarted(step: Step, token: LiveToken): void {
  const { scope } = token;
  for (const { record } of unstartedHandlers(step, token))
    if (record.interruptedCallId === undefined) step.historyIn(scope, 'undoInterrupted', record.elementId);
  for (const inner of tokensInside(token)) reportUnstarted(step, inner);
}

/** Lists the tokens directly inside an activity whose work can be undone with it. */
function tokensInside({ childScopes }: LiveToken): readonly LiveToken[] {
  return [...(childScopes ?? [])]
    .filter((scope) => scope.kind === undefined || scope.kind === 'frame' || isUndoneByCaller(scope))
    .flatMap(({ tokens }) => [...tokens]);
}

/** The nearest scope, from this one outwards, that contains the activity at any depth. */
function scopeAround(from: LiveScope, activityId: string): LiveScope {
  const enclosingIds = enclosingIdsOf(from.graph.process, activityId);
  let scope = from;
  while (scope.parent !== null && scope.kind !== 'called' && !enclosingIds.includes(scope.elementId)) {
    scope = scope.parent;
  }
  return scope;
}

/** Removes and returns the compensation records of one activity (or all, for null) from the scope and its running activities. */
function takeFromScope(step: Step, scope: LiveScope, activityId: string | null): Records {
  const { taken, left } = partition(step.compensations.take(scope.id, null), activityId);
  for (const record of left) step.compensations.add(record);
  const running = [...scope.tokens].flatMap((token) => takeFromToken(step, token, activityId));
  return [...taken.toSorted((one, other) => one.id - other.id), ...running];
}

/** Removes the compensation records from inside a running activity, and returns them shaped as if it had completed (N3). */
function takeFromToken(step: Step, token: LiveToken, activityId: string | null): Records {
  const { elementId, scope } = token;
  if (token.loop?.hasUndoInParts === true && (token.childScopes?.size ?? 0) < token.loop.active)
    step.requireParts();
  const wantedId = activityId === elementId ? null : activityId;
  const { taken, left } = partition(step.compensations.takePending(token.id), wantedId);
  for (const record of left) step.compensations.add(record);
  const running = [...(token.childScopes ?? [])].flatMap((child): Records => {
    if (child.kind === 'frame') return takeFromScope(step, child, wantedId);
    if (isUndoneByCaller(child) && wantedId === null)
      return wrapFlow(step, child, takeFromScope(step, child, null));
    // Any other called process is compensated as a whole, and a compensation handler is never compensated.
    return child.kind === undefined ? wrapped(step, child, scope, takeFromScope(step, child, wantedId)) : [];
  });
  const records = [...taken, ...running].map((record) => ({ ...activated(record), scopeId: scope.id }));
  if (token.loop === null || records.length === 0) return records;
  return [{ id: step.allocate(), scopeId: scope.id, elementId, handlerId: null, records }];
}

/** Wraps the compensation records of a sub-process in one record, with the variables that their handlers will see. */
function wrapped(step: Step, inside: LiveScope, around: LiveScope, records: Records): Records {
  if (records.length === 0) return [];
  const variables = mergeContext(keptOfRun(around), ownContext(inside));
  countCopy(inside, variables);
  const { elementId } = inside;
  const record = { id: step.allocate(), scopeId: around.id, elementId, handlerId: null, variables, records };
  return [step.compensations.values.share(record)];
}

/** Splits records into those of the activity (null: all) and the rest, at any depth. */
function partition(records: Records, activityId: string | null): { taken: Records; left: Records } {
  if (activityId === null) return { taken: records, left: [] };
  return splitRecords(records, ({ elementId }) => elementId === activityId, false);
}

/** Adds the compensation records that are still missing for the work of tokens that are about to be removed. */
function prepareInterruption(step: Step, token: LiveToken, outermost = token): void {
  keepUndoableCall(step, token, outermost);
  if (token.compensating !== null) returnUnstarted(step, token);
  const { elementId, scope } = token;
  const { compensationHandlerId: handlerId } = scope.graph.facts(elementId);
  if (handlerId !== null && scope.graph.hasNestedCompensation && hasDoneItsWork(token)) {
    takeLastResults(step, token);
    dropInnerRecords(step, token);
    step.compensations.add(handlerRecord(step, token, handlerId));
    return;
  }
  for (const inner of tokensInside(token)) prepareInterruption(step, inner, outermost);
}

/** Takes the results of the called flows that were about to return, because a compensation handler may read them. */
function takeLastResults(step: Step, token: LiveToken): void {
  for (const inner of tokensInside(token)) takeLastResults(step, inner);
  for (const scope of token.childScopes ?? [])
    if (isUndoneByCaller(scope)) takeEarlyResults(step, token, scope);
}

/** Whether a sub-process or called flow has run its last activity in this turn, and a parallel branch interrupts it on its way out. */
function hasDoneItsWork({ scope, elementId, state, phase, childScopes }: LiveToken): boolean {
  const node = scope.graph.node(elementId);
  const isFlow = [...(childScopes ?? [])].some(isUndoneByCaller);
  if (!isFlow && (node.kind !== 'subProcess' || node.loop !== null)) return false;
  if (state === 'ready') return phase === 'completing';
  const inside = [...(childScopes ?? [])].flatMap(({ tokens }) => [...tokens]);
  return inside.length > 0 && inside.every((inner) => isAtPlainEnd(inner) || isLastAndDone(inner));
}

function isAtPlainEnd({ scope, elementId }: Pick<LiveToken, 'scope' | 'elementId'>): boolean {
  const node = scope.graph.node(elementId);
  return node.kind === 'endEvent' && node.results.length === 0;
}

function isLastAndDone(token: LiveToken): boolean {
  const { scope, elementId } = token;
  const outgoing = keepsReturnedFlow(token) ? [] : scope.graph.facts(elementId).outgoing;
  return (
    hasDoneItsWork(token) && outgoing.every(({ targetId }) => isAtPlainEnd({ scope, elementId: targetId }))
  );
}

/** Puts back the records whose handlers an interrupted throw event has not started, for a later one to run. */
function returnUnstarted(step: Step, runner: LiveToken): void {
  if (runner.compensating !== null) runner.compensating.returned ??= unstartedHandlers(step, runner);
  for (const { record, scopeId } of runner.compensating?.groups.splice(0).flat() ?? []) {
    if (record.handlerId !== null || record.records !== undefined)
      step.compensations.add({ ...record, scopeId });
  }
  // Inner scopes were opened later, and their records go into the outer ones.
  for (const scope of [...(runner.childScopes ?? [])].reverse()) {
    if (!isReopened(scope) || scope.parent === null) continue;
    const records = takeFromScope(step, scope, null);
    const kept =
      scope.kind === 'called' ? wrapFlow(step, scope, records) : wrapped(step, scope, scope.parent, records);
    for (const record of kept) {
      step.compensations.add({ ...record, id: records.at(-1)?.id ?? record.id });
    }
  }
}
