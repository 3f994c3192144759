/** Drops the work that an interruption finds half done (dropped-undo.ts), and raises the incident for what a cancellation cannot undo. */
import { requestOf } from '../calls/guarded-calls.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { DroppedUndo } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import {
  droppedRecords,
  keepDropped,
  markUnfinished,
  nearestUndoable,
  type DropKind,
} from './dropped-undo.ts';
import { stepIdsOf } from './left-undo-steps.ts';
import { hasYetToComplete, isStopped } from './stopped-steps.ts';
import { hasEffect, stepIdsAfter, tokensWithin, undoScopeOf } from './undo-steps.ts';

/** Call this for each token that is interrupted, before its scopes and waits are removed. @throws NeedsRequests */
export function dropInterruptedWork(step: Step, token: LiveToken): void {
  // A command that gives up work under way names its undo steps as left. Otherwise they only may be owed.
  const isGivenUp = step.root.isCancelling || step.abandonsCalls;
  if (token.compensating !== null)
    return dropUndoing(
      step,
      token,
      isGivenUp || step.compensations.cause === 'operator' ? 'released' : 'doubtful',
    );
  const holder = nearestUndoable(token);
  if (holder === null || step.compensations.covered?.has(holder.id) === true) return;
  const { graph } = token.scope;
  const node = graph.node(token.elementId);
  const acts = hasEffect(graph, node);
  const wait = token.waits.find((each) => each.kind === 'call');
  if (wait === undefined) {
    const hasWorked = (acts || holder === token) && token.phase !== 'leaving' && isStopped(step, token);
    if (hasWorked && (!('data' in node) || hasYetToComplete(token))) markUnfinished(step, holder, 'owed');
  } else if (acts && wait.kept?.kind === 'result') {
    markUnfinished(step, holder, 'throws' in node && node.throws.length > 0 ? 'doubtful' : 'owed');
  } else if (acts && wait.kept === undefined && wait.id < step.before.nextSequence) {
    const request = requestOf(step, wait.idempotencyKey);
    if (request?.busyUntilMs !== null || request.isInDoubt)
      markUnfinished(step, holder, isGivenUp ? 'released' : 'doubtful');
  }
}

/** Drops the steps at which the running handlers stand, those ahead of them, and the handlers that have not started. */
function dropUndoing(step: Step, runner: LiveToken, kind: DropKind): void {
  if (undoScopeOf(runner) !== null) return;
  const tokens = [...(runner.childScopes ?? [])].flatMap(tokensWithin);
  const running = tokens.map((token): DroppedUndo => {
    const { scope, elementId, childScopes } = token;
    const stepIds = [...((childScopes?.size ?? 0) === 0 ? [elementId] : []), ...stepIdsAfter(token)];
    return { processId: scope.graph.process.id, elementId, stepIds, count: 1, kind };
  });
  // Those of a saga are named by the incident of the interrupted undo step.
  const unstarted = [...tokens, runner]
    .flatMap(({ compensating }) => compensating?.groups.flat().toReversed() ?? [])
    .flatMap(({ record, scopeId }) => droppedRecords(step, step.scopes.get(scopeId) ?? step.root, [record]))
    .map((entry): DroppedUndo => ({ ...entry, kind: 'released' }));
  keepDropped(step, runner, [...running.filter(({ stepIds }) => stepIds.length > 0), ...unstarted]);
}

/** Call this when no token can run any more. */
export function settleDroppedWork(step: Step): void {
  const { compensations: book, root } = step;
  if (book.dropped === null) return;
  const entries = book.takeDropped().flatMap((entry) => afterCall(step, entry));
  const owed = root.isCancelling ? entries.filter((each) => each.kind === 'owed' && !each.callId) : [];
  keepDropped(
    step,
    null,
    entries.map((entry) => (owed.includes(entry) ? { ...entry, kind: 'released' } : entry)),
  );
  if (owed[0] !== undefined) raiseIncident(step, owed[0].elementId, stepIdsOf(owed));
}

/** The handler of a block runs after all if its interrupted last call has succeeded. */
function afterCall({ interruptedCalls }: Step, entry: DroppedUndo): readonly DroppedUndo[] {
  const { callId, ...rest } = entry;
  if (callId === undefined) return [entry];
  const call = interruptedCalls?.get(callId);
  // A call that has been undone is no longer listed.
  if (call === undefined || call.state === 'succeeded' || call.hasSucceeded === true) return [];
  return [call.state === 'failed' ? rest : entry];
}

/** An operator closes the incident as that of a call, also after the instance has ended. */
function raiseIncident(step: Step, elementId: string, lostIds: readonly string[]): void {
  const id = step.allocate();
  step.effects.push({
    kind: 'callIncident',
    isOpen: true,
    undo: { state: 'dropped', failureCode: null, lostIds, heldIds: [] },
    call: {
      id,
      scopeId: step.root.id,
      state: 'unknown',
      elementId,
      idempotencyKey: `${step.context.instanceId}:undo-${id}`,
      channel: elementId,
      requestChannel: elementId,
      aliases: [],
      variables: {},
      timer: null,
    },
  });
}
