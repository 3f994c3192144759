/**
 * Throws compensation and runs the handlers.
 *
 * H1 Handlers run one at a time, in reverse order of completion. The handler of a parallel multi-instance activity runs for all
 *    its instances together. BPMN 2.0.2 §10.7.1, §13.5.5.
 * H2 The throwing token waits for all handlers. If the event does not wait for completion, a new token waits instead.
 * H3 The scope of a completed sub-process is reopened with its saved variables while its handlers run. Its kind is `restored`.
 * H4 No handler starts while the report of an interrupted call is awaited. An incident about such a call holds up only the
 *    handlers of activities that completed before the call began, because the call may depend on their work.
 * H5 For the same reason, no handler starts while another token undoes a late success that holds the flow (late-successes.ts).
 * H6 The earlier runs of a long loop stay one record until their turn comes. So their scopes are not yet reopened,
 *    and the turns of the other handlers do not grow with them.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import { mergeContext } from '../../../definitions/data/values/value.ts';
import type { CompensationThrow } from '../../../definitions/model/compensation.ts';
import { scopesAround } from '../calls/holds.ts';
import { isHalted } from '../halt.ts';
import { scopeFactsAt } from '../semantics/event-waits.ts';
import { triggerEventSubProcess } from '../semantics/interrupt.ts';
import { callIdsIn } from '../state/interrupted-call-book.ts';
import type { InterruptedCall } from '../state/interrupted-call.ts';
import { isReopened, type LiveCompensation, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { CompensationGroup, CompensationRecord, CompensationRun } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { storageSizes } from '../state/storage-sizes.ts';
import { reopenFlow } from './called-flows.ts';
import { takeRecords } from './compensation-records.ts';
import { dropSettledFlows } from './interrupted-flows.ts';
import { takeNested } from './nested-compensation.ts';
import { compensationHandlerIn } from './undo-steps.ts';

/** Starts the compensation handlers for a throw event. Returns `done` if the token need not wait for them. */
export function throwCompensation(
  step: Step,
  token: LiveToken,
  { activityId, waitsForCompletion, nested }: Omit<CompensationThrow, 'kind'>,
): 'done' | 'waits' {
  step.historyOf(token.scope, 'compensationThrown', token.elementId, { activityId });
  const records =
    nested === undefined
      ? takeRecords(step, token.scope, activityId)
      : takeNested(step, token.scope, activityId, nested);
  if (records.length === 0) return 'done';
  const runner = waitsForCompletion ? token : step.newWaitingToken(token.scope, token.elementId);
  const scopeId = token.scope.graph.compensatesWithoutSnapshots ? token.scope.id : undefined;
  const groups = groupsOfAll(step, runner, records, scopeId);
  // An interrupted call must keep a group of its own, so that it can be awaited or skipped.
  const isOneByOne =
    !token.scope.graph.rules.compensatesAllAtOnce || groups.some((group) => callOf(step, group));
  const ordered = isOneByOne ? groups.reverse() : [allTogether(token.scope, groups)];
  runner.compensating = { groups: ordered, isDetached: !waitsForCompletion };
  continueCompensation(step, runner);
  return waitsForCompletion ? 'waits' : 'done';
}

/**
 * Merges compensation handlers into one group, so that all start before any is awaited. They start in order of completion.
 * In a depth-first process, tasks start first, the latest activity's first; other handlers follow in the opposite order. The
 * agenda is a stack, so the result then lists the first to run last.
 */
function allTogether({ graph }: LiveScope, groups: readonly CompensationGroup[]): CompensationGroup {
  const isTask = ({ record: { handlerId } }: CompensationRun): boolean =>
    handlerId !== null && /task$/i.test(graph.process.nodes.get(handlerId)?.kind ?? '');
  const runs = groups.flat();
  if (!graph.rules.runsDepthFirst) return runs.reverse();
  return [...runs.filter((run) => !isTask(run)), ...runs.filter(isTask).reverse()];
}

/** Starts the handlers of the records, if there are any. The scope ends after them. */
export function undoAtEnd(
  step: Step,
  scope: LiveScope,
  records: readonly CompensationRecord[],
  outcome: 'completed' | 'terminated',
): void {
  if (records.length === 0) return;
  step.withdrawWaits(scope);
  undoDetached(step, scope, records, { isTerminating: outcome === 'terminated' });
}

/** Starts the handlers of records of the root, while its flow goes on. */
export function undoBesideFlow(step: Step, records: readonly CompensationRecord[]): void {
  undoDetached(step, step.root, records, { isBesideFlow: true });
}

/** Lets a token that already runs handlers undo these records after them. */
export function undoAfterwards(step: Step, runner: LiveToken, records: readonly CompensationRecord[]): void {
  if (runner.compensating === null) throw new InvariantError(`token ${runner.id} compensates nothing`);
  const groups = [...groupsOfAll(step, runner, records).reverse(), ...runner.compensating.groups];
  runner.compensating = { ...runner.compensating, groups };
  step.withdrawWaits(runner.scope);
}

function undoDetached(
  step: Step,
  scope: LiveScope,
  records: readonly CompensationRecord[],
  marks: Pick<LiveCompensation, 'isTerminating' | 'isBesideFlow'>,
): void {
  const runner = step.newWaitingToken(scope, firstHandlerIn(records) ?? records[0]?.elementId ?? '');
  runner.compensating = { groups: groupsOfAll(step, runner, records).reverse(), isDetached: true, ...marks };
  continueCompensation(step, runner);
}

/** The handlers of a called flow are no elements of the caller, so the call activity stands for them. */
function firstHandlerIn([first]: readonly CompensationRecord[]): string | undefined {
  if (first?.called !== undefined) return first.elementId;
  return first && (first.handlerId ?? firstHandlerIn(first.records ?? []));
}

/**
 * Lists the handlers of a scope's records in running order. The steps of called flows take their turn among the others.
 * @param scopeId the scope in which the handlers run, if it is not the one that each record names
 */
function groupsOfAll(
  step: Step,
  runner: LiveToken,
  records: readonly CompensationRecord[],
  scopeId?: number,
): CompensationGroup[] {
  const runsOf = (record: CompensationRecord, inId: number): CompensationRun[] => {
    if (record.called === undefined) return [{ record, scopeId: inId }];
    const flow = reopenFlow(step, runner, scopeOf(step, inId), record, record.called);
    return (record.records ?? []).flatMap((inner) => runsOf(inner, flow.id));
  };
  const runs = records.flatMap((record) => runsOf(record, scopeId ?? record.scopeId));
  if (records.some(({ called }) => called !== undefined))
    runs.sort((one, other) => one.record.id - other.record.id);
  return runs.reverse().flatMap((run) => groupsOf(step, runner, run.record, run.scopeId));
}

/** Lists the handlers of a compensation record in running order. The handlers of one group run at the same time. */
function groupsOf(
  step: Step,
  runner: LiveToken,
  record: CompensationRecord,
  scopeId: number,
): readonly CompensationGroup[] {
  const { elementId, handlerId, records, isParallel } = record;
  if (handlerId !== null) return [[{ record, scopeId }]];
  if (record.called !== undefined) return groupsOfAll(step, runner, [record], scopeId);
  if (record.variables === undefined) {
    // A record with neither a handler nor variables holds the records of a loop's runs, or of a sub-process without a snapshot.
    const runs = [...(records ?? [])].reverse();
    const isSimple =
      isParallel === true &&
      runs.every((run) => run.handlerId !== null && run.interruptedCallId === undefined);
    return isSimple
      ? [runs.map((run) => ({ record: run, scopeId }))]
      : groupsInTurn(step, runner, record, scopeId);
  }
  const parent = scopeOf(step, scopeId);
  const scope = step.newScope(runner, step.compensations.values.variablesOf(record), {
    kind: 'restored',
    elementId,
    parent,
  });
  scope.place = record.place ?? null;
  if (compensationHandlerIn(scopeFactsAt(scope).handlers) !== undefined) {
    for (const inner of records ?? []) step.compensations.add({ ...inner, scopeId: scope.id });
    return [[{ record: { id: record.id, scopeId, elementId, handlerId: null }, scopeId: scope.id }]];
  }
  return groupsOfAll(step, runner, records ?? [], scope.id);
}

/** Lists the handlers of records that are undone one after another, the latest first. It may leave earlier ones for later (H6). */
function groupsInTurn(
  step: Step,
  runner: LiveToken,
  { elementId, records = [] }: CompensationRecord,
  scopeId: number,
): readonly CompensationGroup[] {
  const mayDefer = !runner.scope.graph.rules.compensatesAllAtOnce;
  if (!mayDefer || records.length <= storageSizes.chunkLength)
    return records.toReversed().flatMap((run) => groupsOf(step, runner, run, scopeId));
  const middle = Math.floor(records.length / 2);
  const half = (start: number, end?: number): CompensationRecord => {
    const runs = records.slice(start, end);
    const id = runs.reduce((newest, run) => Math.max(newest, run.id), 0);
    return { id, scopeId, elementId, handlerId: null, records: runs };
  };
  const [earlier, later] = [half(0, middle), groupsInTurn(step, runner, half(middle), scopeId)];
  // An interrupted call needs its own group at once (H4).
  if (callIdsIn(earlier).length > 0) return [...later, ...groupsInTurn(step, runner, earlier, scopeId)];
  return [...later, [{ record: earlier, scopeId }]];
}

function startHandler(step: Step, runner: LiveToken, { record, scopeId }: CompensationRun): void {
  step.compensations.startedIds.push(record.id);
  const scope = scopeOf(step, scopeId);
  if (record.handlerId === null) {
    const handler = compensationHandlerIn(scopeFactsAt(scope).handlers);
    if (handler === undefined) throw new InvariantError(`scope ${scope.id} has nothing to compensate it`);
    triggerEventSubProcess(step, scope, handler);
    return;
  }
  const variables = step.compensations.values.variablesOf(record);
  const result = step.interruptedCalls?.resultOf(record);
  const handlerScope = step.newScope(runner, result ? mergeContext(variables, result) : variables, {
    kind: 'handler',
    elementId: record.handlerId,
    parent: scope,
  });
  handlerScope.place = record.place ?? null;
  step.interruptedCalls?.beginUndo(record, handlerScope);
  step.newToken(handlerScope, record.handlerId, 'entering', null);
}

/**
 * Starts the next compensation handlers, or lets the throwing token continue if none is left. Call it whenever a handler ends. A
 * token that was created only to run the handlers ends with them (`execute.ts`).
 */
export function continueCompensation(step: Step, runner: LiveToken): void {
  const { compensating } = runner;
  if (compensating === null) throw new InvariantError(`token ${runner.id} compensates nothing`);
  for (const { tokens } of runner.childScopes ?? []) if (tokens.size > 0) return;
  const { groups } = compensating;
  const index = nextGroupIndex(step, runner, groups);
  closeRestored(step, runner, groups);
  if (groups.length > 0) {
    const [group = []] = index < 0 ? [] : groups.splice(index, 1);
    for (const run of group) startHandler(step, runner, run);
    return;
  }
  if (compensating.isDetached) {
    step.enqueue(runner, 'leaving');
    return;
  }
  runner.compensating = null;
  step.complete(runner);
}

/** Returns the index of the group that runs next, or -1. It lists the handlers of a loop's runs when their turn has come (H6). */
function nextGroupIndex(step: Step, runner: LiveToken, groups: CompensationGroup[]): number {
  for (;;) {
    const index = step.interruptedCalls === null ? groups.length - 1 : chooseGroup(step, runner, groups);
    const [run] = groups[index] ?? [];
    if (run?.record.records === undefined) return index;
    groups.splice(index, 1, ...groupsInTurn(step, runner, run.record, run.scopeId).toReversed());
  }
}

/** Continues each compensation that may have waited for an interrupted call. Returns whether any has gone on. */
export function resumeCompensations(step: Step): boolean {
  // A call can be settled while its instance is halted.
  if (step.interruptedCalls === null && !isHalted(step.before)) return false;
  dropSettledFlows(step);
  const waiting = [...step.tokens.values()].filter(
    ({ id, state, compensating, waits }) =>
      state === 'waiting' &&
      compensating !== null &&
      !waits.some(({ kind }) => kind === 'hold') &&
      step.agenda?.itemOf(id) === undefined,
  );
  const startedCount = step.compensations.startedIds.length;
  for (const runner of waiting) continueCompensation(step, runner);
  const hasEnded = ({ id, state }: LiveToken): boolean =>
    state !== 'waiting' || step.agenda?.itemOf(id) !== undefined;
  return step.compensations.startedIds.length > startedCount || waiting.some(hasEnded);
}

/** Lists the interrupted calls that the token has yet to undo. */
export function interruptedCallsOf(step: Step, { compensating }: LiveToken): readonly InterruptedCall[] {
  return compensating?.groups.flatMap((group) => callOf(step, group) ?? []) ?? [];
}

/** Returns the interrupted call that a group of handlers undoes, if any. Such a call is always alone in its group. */
function callOf(step: Step, [run]: CompensationGroup): InterruptedCall | undefined {
  return run && step.interruptedCalls?.of(run.record);
}

/** Drops the calls that need no undoing. Returns the index of the next group, or -1 if none may run now (H4). */
function chooseGroup(step: Step, runner: LiveToken, groups: CompensationGroup[]): number {
  if (interruptedCallsOf(step, runner).some(({ state }) => state === 'awaited')) return -1;
  if (awaitsOtherUndo(step, runner)) return -1;
  let newestUnknownId = 0;
  for (const group of groups.splice(0)) {
    const call = callOf(step, group);
    if (call?.state === 'failed') continue;
    groups.push(group);
    if (call === undefined || call.state === 'succeeded') continue;
    newestUnknownId = Math.max(newestUnknownId, call.id);
  }
  return groups.findLastIndex(
    (group) =>
      (callOf(step, group)?.state ?? 'succeeded') === 'succeeded' &&
      group.every(({ record }) => record.id > newestUnknownId),
  );
}

function awaitsOtherUndo({ interruptedCalls }: Step, runner: LiveToken): boolean {
  if (runner.compensating?.isBesideFlow === true) return false;
  const aroundIds = scopesAround(runner).map(({ id }) => id);
  const isUndone = ({ undoScopeId, heldScopeId = 0 }: InterruptedCall): boolean =>
    undoScopeId !== undefined && aroundIds.includes(heldScopeId);
  return interruptedCalls?.all.some(isUndone) === true;
}

/** Closes the reopened sub-process scopes in which no compensation handler has yet to run, inner scopes first (H3). */
function closeRestored(step: Step, runner: LiveToken, groups: readonly CompensationGroup[]): void {
  if (runner.childScopes === null || runner.childScopes.size === 0) return;
  const wantedIds = new Set<number>();
  for (const { scopeId } of groups.flat()) {
    for (
      let scope: LiveScope | null = scopeOf(step, scopeId);
      scope !== null && isReopened(scope);
      scope = scope.parent
    ) {
      wantedIds.add(scope.id);
    }
  }
  for (const scope of [...runner.childScopes].reverse())
    if (!wantedIds.has(scope.id)) step.removeScope(scope);
}

function scopeOf(step: Step, id: number): LiveScope {
  const scope = step.scopes.get(id);
  if (scope === undefined) throw new InvariantError(`there is no scope ${id} to compensate in`);
  return scope;
}
