/**
 * Lets a compensation that has begun go on through a cancellation, so that a queued refund is neither withdrawn nor sent again.
 *
 * R1 Its handlers keep their tokens, waits and keys, and move to the token that runs the cancellation's undo steps.
 * R2 The scopes around them end with all else. The handlers get copies, which are reopened scopes as any other compensation has.
 * R3 A handler that is stuck stays behind and is interrupted, so that it does not hold up the others.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { requestOf } from '../calls/guarded-calls.ts';
import { ownContext } from '../data/scope-variables.ts';
import { addChild, isSuspended, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { CompensationGroup } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { tokensWithin } from './undo-steps.ts';

export interface RunningUndo {
  /** The element of the instance's own process at which the first of these compensations ran. */
  readonly elementId: string;
  readonly scopes: readonly LiveScope[];
  /** These handlers had yet to start. The last group runs next. */
  readonly groups: readonly CompensationGroup[];
  /** All scopes of the instance before its cancellation, by id. */
  readonly formerScopes: ReadonlyMap<number, LiveScope>;
}

/** Takes the running compensations away from their tokens, before those are interrupted. @throws NeedsRequests */
export function detachRunningUndo(step: Step): RunningUndo | null {
  const scopes: LiveScope[] = [];
  const groups: CompensationGroup[] = [];
  const canGoOn = (scope: LiveScope): boolean => !tokensWithin(scope).some((token) => isStuck(step, token));
  let elementId: string | undefined;
  for (const outermost of step.root.tokens)
    for (const runner of runnersAt(outermost)) {
      const taken = [...(runner.childScopes ?? [])].filter(canGoOn);
      if (taken.every(({ tokens }) => tokens.size === 0)) continue;
      elementId ??= outermost.elementId;
      for (const scope of taken) {
        runner.childScopes?.delete(scope);
        scope.owner = null;
        scopes.push(scope);
      }
      for (const group of runner.compensating?.groups.splice(0) ?? []) groups.push(group);
    }
  return elementId === undefined ? null : { elementId, scopes, groups, formerScopes: new Map(step.scopes) };
}

function runnersAt(token: LiveToken): readonly LiveToken[] {
  if (token.compensating !== null) return [token];
  return [...(token.childScopes ?? [])].flatMap(({ tokens }) => [...tokens].flatMap(runnersAt));
}

/** Gives the compensations to a new token in the root, once all other tokens have gone. Returns that token. */
export function attachRunningUndo(step: Step, undo: RunningUndo): LiveToken {
  const runner = step.newWaitingToken(step.root, undo.elementId);
  runner.compensating = { groups: [...undo.groups], isDetached: true, isTerminating: true };
  const survivors = [...step.scopes.values()];
  const copies = new Map<LiveScope, LiveScope>();
  const present = (scope: LiveScope): LiveScope => {
    const { parent } = scope;
    if (parent === null || step.scopes.has(scope.id)) return scope;
    return getOrAdd(copies, scope, () => reopenCopy(step, runner, scope, present(parent)));
  };
  const presentId = (id: number): number =>
    present(step.scopes.get(id) ?? undo.formerScopes.get(id) ?? step.root).id;
  for (const scope of survivors) scope.parent &&= present(scope.parent);
  for (const { compensating } of step.tokens.values()) {
    const groups = compensating?.groups ?? [];
    for (const [index, group] of groups.entries()) {
      groups[index] = group.map((run) => ({ ...run, scopeId: presentId(run.scopeId) }));
      for (const call of step.interruptedCalls?.within(group.map(({ record }) => record)) ?? [])
        step.interruptedCalls?.set({ ...call, scopeId: presentId(call.scopeId) });
    }
  }
  for (const scope of undo.scopes) {
    scope.owner = runner;
    addChild(runner, scope);
  }
  for (const scope of survivors.filter((each) => each !== step.root)) {
    // The loop around the scope has ended. Keys and timers still name its part, which is harmless (parts.ts).
    if (scope.partId !== null && !step.parts.has(scope.partId)) scope.partId = null;
    // A snapshot lists each scope after its parent.
    step.scopes.delete(scope.id);
    step.scopes.set(scope.id, scope);
  }
  return runner;
}

function reopenCopy(step: Step, runner: LiveToken, scope: LiveScope, parent: LiveScope): LiveScope {
  const { elementId, graph, deploymentId } = scope;
  const kind =
    scope.kind === 'called'
      ? ({ kind: 'called', called: { graph, deploymentId, isInstance: false } } as const)
      : ({ kind: 'restored' } as const);
  return step.newScope(runner, ownContext(scope), { elementId, parent, ...kind });
}

/** Whether the token has failed, or its request is out of attempts. @throws NeedsRequests */
export function isStuck(step: Step, { state, waits }: LiveToken): boolean {
  if (state === 'failed' || waits.some(isSuspended)) return true;
  return waits.some(
    (wait) =>
      wait.kind === 'call' &&
      wait.id < step.before.nextSequence &&
      requestOf(step, wait.idempotencyKey)?.isTerminal === true,
  );
}
