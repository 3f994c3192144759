/** Lists the undo steps that a cancellation leaves. Call these functions before any token is removed. */
import type { DueHandler, LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { callersUpToHandler, finishAt, isUndoneByCaller } from './called-flows.ts';
import { handlersIn, unstartedHandlers } from './compensation-records.ts';
import { requestOf } from './interrupted-calls.ts';
import { owedHandlersIn } from './stopped-steps.ts';
import { stepIdsAfter, undoScopeOf, undoStepIds } from './undo-steps.ts';

/** A plain cancellation leaves all that is owed. */
export function owedUndoSteps(step: Step): readonly string[] {
  const stopped = [...step.root.tokens].flatMap((token) => owedHandlersIn(step, token));
  const due = [
    ...step.compensations.stored(false).flatMap((record) => handlersIn(step, record)),
    ...[...step.tokens.values()].flatMap((token) => unstartedHandlers(step, token)),
  ].filter(({ record }) => step.interruptedCalls?.of(record)?.state !== 'failed');
  return [
    ...runningUndoSteps(step),
    ...stopped.flatMap(({ token, handlerId }) => undoStepIds(token.scope.graph, handlerId)),
    ...due.toReversed().flatMap(stepIdsOf),
  ];
}

/**
 * Compensation interrupts the undo steps that already run. It does not reach into a called process without `inputs`, and only the
 * rules of flows wait for a call that is under way.
 * @throws NeedsRequests
 */
export function unreachableUndoSteps(step: Step): readonly string[] {
  const closed = step.compensations
    .stored(false)
    .filter(({ scopeId }) => isInClosedProcess(step.scopes.get(scopeId) ?? null))
    .flatMap((record) => handlersIn(step, record))
    .filter(({ record }) => record.interruptedCallId === undefined);
  return [
    ...runningUndoSteps(step),
    ...[...step.tokens.values()].flatMap((token) => stepsOfUnawaitedCall(step, token)),
    ...closed.toReversed().flatMap(stepIdsOf),
  ];
}

function stepIdsOf({ record: { handlerId, elementId }, graph }: DueHandler): readonly string[] {
  return handlerId === null ? [elementId] : undoStepIds(graph, handlerId);
}

function runningUndoSteps({ tokens }: Step): readonly string[] {
  return [...tokens.values()]
    .filter((token) => undoScopeOf(token) !== null)
    .flatMap((token) => [
      ...((token.childScopes?.size ?? 0) === 0 ? [token.elementId] : []),
      ...stepIdsAfter(token),
    ]);
}

function isInClosedProcess(scope: LiveScope | null): boolean {
  if (scope === null) return false;
  return (scope.kind === 'called' && !isUndoneByCaller(scope)) || isInClosedProcess(scope.parent);
}

function stepsOfUnawaitedCall(step: Step, token: LiveToken): readonly string[] {
  const { graph } = token.scope;
  const wait = token.waits.find((each) => each.kind === 'call');
  if (wait === undefined || wait.kept?.kind === 'error' || callersUpToHandler(token) !== null) return [];
  const undone = finishAt(graph, token.elementId)?.path.at(-1);
  const handlerId = undone === undefined ? null : graph.facts(undone.id).compensationHandlerId;
  if (handlerId === null) return [];
  const request = requestOf(step, wait.idempotencyKey);
  const mayHaveRun =
    wait.kept !== undefined ||
    request?.busyUntilMs !== null ||
    request.isInDoubt ||
    (request.doubt ?? null) !== null;
  return mayHaveRun ? undoStepIds(graph, handlerId) : [];
}
