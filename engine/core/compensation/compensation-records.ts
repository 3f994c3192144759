/**
 * Keeps a compensation record for each completed activity that can be undone, in order of completion.
 *
 * - A record names the scope in which the activity can be compensated. It is removed when that scope ends.
 * - A sub-process's record holds the records of its inner activities, and its variables at completion. It exists only if there
 *   is something to undo. A handler on the sub-process itself replaces the inner records.
 * - Under `compensatesWithoutSnapshots`, no record has variables, and the handler of a loop has one record for all runs.
 * - The runs of a loop can be compensated only when the whole activity is done. BPMN 2.0.2 §10.7.1, §13.5.5.
 */
import { isJavaObject } from '../../../definitions/data/values/java-object.ts';
import {
  isContext,
  mergeContext,
  ownProperty,
  type Context,
  type Value,
} from '../../../definitions/data/values/value.ts';
import { isEventSubProcess, type Activity } from '../../../definitions/model/model.ts';
import { countCopy, lookUp, ownContext } from '../data/scope-variables.ts';
import { undoPlace } from '../keys/places.ts';
import { scopeFactsAt } from '../semantics/event-waits.ts';
import { calledGraph } from '../state/called-instance.ts';
import type { Graph } from '../state/graph.ts';
import type { DueHandler, LiveScope, LiveToken } from '../state/live-state.ts';
import { hasFrames } from '../state/loop-facts.ts';
import { Overwrites } from '../state/overwrites.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { takeFromReturnedFlows } from './called-flows.ts';
import { coverDropped, droppedRecords, keepDropped, noteFinishedWork } from './dropped-undo.ts';
import { compensationHandlerIn } from './undo-steps.ts';

type Records = readonly CompensationRecord[];

/** Wraps the compensation records and variables of a finished sub-process scope in one record, before its token completes. */
export function keepInside(step: Step, scope: LiveScope, outcome: 'completed' | 'terminated'): void {
  const { owner, graph } = scope;
  const keepsAll =
    outcome === 'completed' || graph.hasNestedCompensation || graph.rules.compensatesTerminatedScopes;
  const undoesItself = keepsAll && compensationHandlerIn(scopeFactsAt(scope).handlers) !== undefined;
  const isBare = scope.graph.compensatesWithoutSnapshots && !undoesItself;
  if (owner === null || (isBare && isOfEventSubProcess(scope))) return;
  const all = step.compensations.take(scope.id, null);
  const inside = keepsAll ? all : keepOnlyFlows(step, owner, all);
  if (undoesItself) coverDropped(step, owner);
  else if (inside.length === 0) return;
  const variables = isBare ? null : mergeContext(keptOfRun(owner.scope), ownContext(scope));
  if (variables !== null) countCopy(scope, variables);
  step.compensations.add({
    id: step.allocate(),
    scopeId: owner.scope.id,
    elementId: scope.elementId,
    handlerId: null,
    ...(variables && { variables }),
    ...(inside.length === 0 ? {} : { records: inside }),
    ...(undoesItself && undoPlace(owner)),
    pendingTokenId: owner.id,
  });
}

/** Records a completed activity for compensation. For a loop or an activity with local data, call it once, after all runs. */
export function keepActivity(step: Step, token: LiveToken, node: Activity): void {
  const { compensationHandlerId } = token.scope.graph.facts(node.id);
  if (compensationHandlerId === null && !hasFrames(node)) noteFinishedWork(step, token);
  if (compensationHandlerId === null && step.compensations.isEmpty) return;
  if (hasFrames(node)) {
    keepRuns(step, token, node);
    if (!token.scope.graph.compensatesWithoutSnapshots) return;
  }
  const inside = step.compensations.takePending(token.id);
  for (const record of keptInside(token.scope, compensationHandlerId, inside))
    step.compensations.add(activated(record));
  if (compensationHandlerId !== null)
    step.compensations.add(handlerRecord(step, token, compensationHandlerId));
}

/** Selects the records inside a sub-process that stay beside its own handler. */
function keptInside(scope: LiveScope, handlerId: string | null, inside: Records): Records {
  const keepsAll =
    handlerId === null ||
    scope.graph.compensatesWithoutSnapshots ||
    (scope.graph.rules.compensatesInsideToo && scope.graph.node(handlerId).kind !== 'subProcess');
  return keepsAll ? inside : keptBesideHandler(scope, inside);
}

/** The handler of a sub-process knows nothing of a late result inside it, so the records of interrupted calls may have to stay. */
export function keptBesideHandler({ graph }: LiveScope, inside: Records): Records {
  return graph.undoesLateResults
    ? splitRecords(inside, (record) => record.interruptedCallId !== undefined).taken
    : [];
}

/**
 * Splits records into the wanted ones and the rest, at any depth. Both keep the records around them.
 * @param entersFlows whether the records inside called flows count, whose ids are those of another process
 */
export function splitRecords(
  records: Records,
  isWanted: (record: CompensationRecord) => boolean,
  entersFlows = true,
): { taken: Records; left: Records } {
  const taken: CompensationRecord[] = [];
  const left: CompensationRecord[] = [];
  for (const record of records) {
    if (isWanted(record)) {
      taken.push(record);
      continue;
    }
    const inside = entersFlows || record.called === undefined ? record.records : undefined;
    const inner = splitRecords(inside ?? [], isWanted, entersFlows);
    if (inner.taken.length === 0) {
      left.push(record);
      continue;
    }
    // Both halves may run the sub-process's own handler, so only one keeps its place.
    const { place: _, ...unplaced } = record;
    taken.push({ ...(inner.left.length > 0 ? unplaced : record), records: inner.taken });
    if (inner.left.length > 0) left.push({ ...record, records: inner.left });
  }
  return { taken, left };
}

/** Selects the records that called flows have left in a process with BPMN's rules. Only they bring interrupted calls there. */
export function recordsOfFlows(records: Records): Records {
  return splitRecords(records, isOfFlow).taken;
}

function isOfFlow({ called, interruptedCallId }: CompensationRecord): boolean {
  return called !== undefined || interruptedCallId !== undefined;
}

/** Does the same for records that were taken from inside the token's activity, and drops the others. */
export function keepOnlyFlows(step: Step, token: LiveToken, records: Records): Records {
  const { taken, left } = splitRecords(records, isOfFlow);
  keepDropped(step, token, droppedRecords(step, token.scope, left));
  return taken;
}

/**
 * Makes the record by which the token's activity is undone by its own handler.
 * @param callId the handler runs only if this interrupted call has succeeded
 */
export function handlerRecord(
  step: Step,
  token: LiveToken,
  handlerId: string,
  callId?: number,
): CompensationRecord {
  const { scope, elementId } = token;
  coverDropped(step, token, callId);
  const record = { id: step.allocate(), scopeId: scope.id, elementId, handlerId, ...undoPlace(token) };
  const names = scope.graph
    .facts(elementId)
    .boundaries.flatMap(({ triggers }) =>
      triggers.flatMap((trigger) => (trigger.kind === 'compensation' ? (trigger.keptNames ?? []) : [])),
    );
  const paths = scope.graph.undoVariables.snapshots.get(handlerId) ?? [];
  if (scope.graph.undoVariables.snapshots.has(handlerId))
    (scope.writes.overwrites ??= new Overwrites(step.before)).newestId = record.id;
  if (names.length + paths.length === 0) return record;
  const variables = mergeContext(
    Object.fromEntries(names.map((name) => [name, lookUp(scope, name) ?? null])),
    picked((name) => lookUp(scope, name), paths),
  );
  countCopy(scope, variables);
  return { variables, ...record };
}

/** Copies the values at the paths that exist. A path that leads through anything but a context keeps that whole value. */
export function picked(
  find: (key: string) => Value | undefined,
  paths: readonly (readonly string[])[],
): Context {
  const entries = [...new Set(paths.flatMap((path) => path.slice(0, 1)))].flatMap((key) => {
    const value = find(key);
    const inner = paths.filter(([first]) => first === key).map((path) => path.slice(1));
    if (value === undefined) return [];
    if (!isContext(value) || isJavaObject(value) || inner[0]?.length === 0) return [[key, value] as const];
    return [[key, picked((property) => ownProperty(value, property), inner)] as const];
  });
  return Object.fromEntries(entries);
}

/** Returns the variables of a loop's run that its compensation handlers need, or none if the scope is no run. */
export function keptOfRun(scope: LiveScope): Context {
  if (scope.kind !== 'frame') return {};
  const names = scope.graph.undoVariables.runNames.get(scope.elementId);
  if (names === undefined) return ownContext(scope);
  return Object.fromEntries(Object.entries(scope.variables).filter(([name]) => names.has(name)));
}

/** Records a completed run for compensation, pending until the whole activity completes. Call it before the run's frame is removed. */
export function keepRun(step: Step, run: LiveToken, owner: LiveToken): void {
  const handlerId = run.scope.graph.facts(run.elementId).compensationHandlerId;
  const inside = step.compensations.takePending(run.id);
  const common = { scopeId: owner.scope.id, elementId: run.elementId, pendingTokenId: owner.id };
  for (const record of keptInside(run.scope, handlerId, inside))
    step.compensations.add({ ...record, ...common });
  if (handlerId === null || run.scope.graph.compensatesWithoutSnapshots) return noteFinishedWork(step, run);
  coverDropped(step, run);
  const variables = ownContext(run.scope);
  step.compensations.add({ id: step.allocate(), ...common, handlerId, variables, ...undoPlace(run) });
}

/** Makes the pending compensation records of an activity's runs available, once all runs are done. A loop gets one record for all. */
export function keepRuns(step: Step, owner: LiveToken, node: Activity): void {
  const { id: elementId, loop } = node;
  const runs = step.compensations.takePending(owner.id);
  if (runs.length === 0) return;
  const { values } = step.compensations;
  const records = owner.scope.graph.rules.hidesInputsFromHandlers
    ? withVisibleVariables(
        owner.scope,
        node,
        runs.map((run) => values.restore(run)),
      ).map((run) => values.share(run))
    : runs;
  if (loop === null) {
    for (const record of records) step.compensations.add(activated(record));
    return;
  }
  const isParallel = loop.kind === 'multiInstance' && !loop.isSequential;
  step.compensations.add({
    id: step.allocate(),
    scopeId: owner.scope.id,
    elementId,
    handlerId: null,
    records: records.map(activated),
    ...(isParallel ? { isParallel: true } : {}),
  });
}

/**
 * The inputs of an activity are kept only for the handlers inside it. The item and the counter belong to the loop, so every
 * handler sees those of a sequential loop's last run, and none sees those of a parallel loop.
 * @param runs the records of the activity's runs, in order of completion
 */
function withVisibleVariables(
  { graph }: LiveScope,
  { id, loop }: Activity,
  runs: readonly CompensationRecord[],
): readonly CompensationRecord[] {
  const names = loop?.kind === 'multiInstance' ? ['loopCounter', loop.itemVariable] : [];
  const last = loop?.kind === 'multiInstance' && loop.isSequential ? runs.at(-1)?.variables : undefined;
  const keepsInputs = graph.marks.loopInputIds.has(id);
  const ofLoop = Object.entries(last ?? {}).filter(([name]) => keepsInputs || names.includes(name));
  return runs.map((run) => {
    const own = run.handlerId === null ? Object.entries(run.variables ?? {}) : [];
    return {
      ...run,
      variables: Object.fromEntries([...own.filter(([name]) => !names.includes(name)), ...ofLoop]),
    };
  });
}

/**
 * Removes and returns the records that a throw event compensates, in order of completion: all of the scope, or those of one
 * activity. A throw inside an event sub-process also covers the scope around that sub-process.
 */
export function takeRecords(
  step: Step,
  scope: LiveScope,
  activityId: string | null,
): readonly CompensationRecord[] {
  const takeFrom = (from: LiveScope): Records => [
    ...step.compensations.take(from.id, activityId),
    ...takeFromReturnedFlows(step, from, activityId),
  ];
  const taken = [...takeFrom(scope)];
  for (let inner = scope; inner.owner !== null && isOfEventSubProcess(inner); inner = inner.owner.scope) {
    taken.push(...takeFrom(inner.owner.scope));
  }
  return taken.sort((left, right) => left.id - right.id);
}

function isOfEventSubProcess({ kind, owner, graph, elementId }: LiveScope): boolean {
  return kind === undefined && owner !== null && isEventSubProcess(graph.node(elementId));
}

/** Lists the records whose handlers a compensating token has yet to start, the last to run first. */
export function unstartedHandlers(step: Step, { compensating }: LiveToken): readonly DueHandler[] {
  return (
    compensating?.groups.flat().flatMap(({ record, scopeId }) => handlersIn(step, record, scopeId)) ?? []
  );
}

/** Lists the innermost records of one that stands in the scope. */
export function handlersIn(
  step: Step,
  outermost: CompensationRecord,
  scopeId = outermost.scopeId,
): readonly DueHandler[] {
  const innermost = (record: CompensationRecord, outer: Graph): readonly DueHandler[] => {
    const graph = record.called === undefined ? outer : calledGraph(step.context, record.called).graph;
    return record.records?.flatMap((inner) => innermost(inner, graph)) ?? [{ record, graph }];
  };
  return innermost(outermost, (step.scopes.get(scopeId) ?? step.root).graph);
}

/** Returns a copy of the compensation record that is no longer marked as waiting for its activity to complete. */
export function activated(record: CompensationRecord): CompensationRecord {
  const { pendingTokenId: _, ...rest } = record;
  return rest;
}
