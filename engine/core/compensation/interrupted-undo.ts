/**
 * Tells a person when compensation is itself interrupted, because no later throw event runs a handler a second time.
 *
 * U1 The history names each activity whose undoing was cut short.
 * U2 A stuck undo step keeps an incident, whatever interrupts it. An operator who moves the step itself has dealt with it, and
 *    outside a saga so has one who moves or cancels anything around it.
 * U3 In a saga, and in a cancellation with compensation, every other unfinished undo step raises one too. If the undo steps
 *    themselves have caused the interruption, as by an error that the model catches, only their open calls do.
 * U4 The incident names the undo steps that have not run. That is decided when the turn ends, because another throw event may
 *    take them over.
 */
import { processScopeOf } from '../data/scope-variables.ts';
import type { StoppedUndo } from '../state/compensation-book.ts';
import type { UndoIncident } from '../state/effect.ts';
import type { Graph } from '../state/graph.ts';
import type { InterruptedCall } from '../state/interrupted-call.ts';
import type { LiveToken } from '../state/live-state.ts';
import { withInnerRecords } from '../state/long-lists.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { unstartedHandlers } from './compensation-records.ts';
import { isStuck } from './running-undo.ts';
import { stepIdsAfter, tokensWithin, undoScopeOf, undoStepIds } from './undo-steps.ts';

/** Call this for each token that is interrupted, before its scopes and waits are removed. @throws NeedsRequests */
export function noteInterruptedUndo(step: Step, token: LiveToken): void {
  if (token.compensating !== null) noteRunner(step, token);
  if (undoScopeOf(token) === null) return;
  const { cause, stopped } = step.compensations;
  if (cause === 'operator' || !isStuck(step, token)) return;
  const incident = incidentAt(step, token);
  if (!stopped.some(({ incidents }) => incidents.some(({ call }) => call.id === incident.call.id)))
    stopped.push({ incidents: [incident], skippedIds: [], unstarted: [] });
}

function noteRunner(step: Step, runner: LiveToken): void {
  const { scope, childScopes, compensating } = runner;
  const { graph } = scope;
  for (const handler of childScopes ?? []) {
    if (handler.kind !== 'handler') continue;
    const isUndone = (id: string): boolean =>
      handler.graph.facts(id).compensationHandlerId === handler.elementId;
    step.historyIn(scope, 'undoInterrupted', [...handler.graph.process.nodes.keys()].find(isUndone) ?? null);
  }
  // A saga has taken its unstarted handlers back by now, for a later throw event.
  for (const { record } of unstartedHandlers(step, runner))
    step.historyIn(scope, 'undoInterrupted', record.elementId);
  const { cause, stopped } = step.compensations;
  const isReported = isSaga(graph) || step.root.isCancelling;
  if (cause === 'operator' && !isReported) return;
  const tokens = [...(childScopes ?? [])].flatMap(tokensWithin);
  const isOwnDoing = tokens.some((token) => token === cause || token.state === 'running');
  const tellsAll = isReported && !isOwnDoing;
  const isTold = (token: LiveToken): boolean =>
    (tellsAll && isAtWork(token)) ||
    (isReported && token.waits.some(({ kind }) => kind === 'call')) ||
    isStuck(step, token);
  stopped.push({
    incidents: tokens.filter(isTold).map((token) => incidentAt(step, token)),
    ...(tellsAll && { fallback: incidentAt(step, runner) }),
    skippedIds: tokens.toReversed().flatMap(skippedIdsOf),
    unstarted: [...unstartedHandlers(step, runner), ...(compensating?.returned ?? [])].reverse(),
  });
}

function isSaga({ hasNestedCompensation, undoVariables }: Graph): boolean {
  return hasNestedCompensation || undoVariables.snapshots.size > 0;
}

function isAtWork({ state, childScopes }: LiveToken): boolean {
  return state === 'waiting' && (childScopes?.size ?? 0) === 0;
}

function skippedIdsOf(token: LiveToken): readonly string[] {
  const { scope, elementId, state, phase } = token;
  const own = state === 'ready' && phase === 'entering' ? undoStepIds(scope.graph, elementId) : [];
  return [...own, ...stepIdsAfter(token)];
}

/** An operator closes the incident as that of a call. A step without a request gets its number and key from its token. */
function incidentAt(step: Step, token: LiveToken): StoppedUndo['incidents'][number] {
  const { scope, elementId, state } = token;
  const wait = token.waits.find((each) => each.kind === 'call');
  const call: InterruptedCall = {
    id: wait?.id ?? token.id,
    scopeId: processScopeOf(scope).id,
    state: 'unknown',
    elementId,
    idempotencyKey: wait?.idempotencyKey ?? `${step.context.instanceId}:undo-${token.id}`,
    channel: wait?.channel ?? elementId,
    requestChannel: wait?.requestChannel ?? elementId,
    aliases: wait?.aliases ?? [],
    variables: {},
    timer: null,
  };
  const failureCode = step.failures.find(({ tokenId }) => tokenId === token.id)?.code ?? null;
  if (wait !== undefined) return { call, state: 'calling', failureCode };
  return { call, state: state === 'failed' ? 'failed' : 'waiting', failureCode };
}

/** Raises the incidents of the undo steps that the turn has interrupted. Call it when no token can run any more (U4). */
export function raiseUndoIncidents(step: Step): void {
  const { stopped, startedIds } = step.compensations;
  if (stopped.length === 0) return;
  const due = [...step.tokens.values()].flatMap((token) => unstartedHandlers(step, token));
  const takenIds = new Set([...startedIds, ...due.map(({ record }) => record.id)]);
  const held = step.endedAs === null ? step.compensations.all().flatMap(withInnerRecords) : [];
  const heldIds = new Set(held.map(({ id }) => id));
  // An interrupted call has an incident of its own if its late result is not undone.
  const isLeft = ({ id, interruptedCallId }: CompensationRecord): boolean =>
    !takenIds.has(id) && interruptedCallId === undefined;
  for (const { incidents, fallback, skippedIds, unstarted } of stopped) {
    const stepIdsOf = (isHeld: boolean): readonly string[] =>
      unstarted
        .filter(({ record }) => isLeft(record) && heldIds.has(record.id) === isHeld)
        .flatMap(({ record: { handlerId, elementId }, graph }) =>
          handlerId === null ? elementId : undoStepIds(graph, handlerId),
        );
    const left = { lostIds: [...skippedIds, ...stepIdsOf(false)], heldIds: stepIdsOf(true) };
    const needsFallback = incidents.length === 0 && left.lostIds.length + left.heldIds.length > 0;
    for (const { call, ...facts } of needsFallback && fallback ? [fallback] : incidents) {
      const undo: UndoIncident = { ...facts, ...left };
      step.effects.push({ kind: 'callIncident', call, isOpen: true, undo });
    }
  }
}
