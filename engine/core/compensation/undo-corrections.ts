/**
 * Lets an operator correct the data of an undo step, which sees variables as they were when its step finished.
 *
 * A value that is set around a stuck undo step reaches it, if no other stuck one has that variable. Any other undo step keeps
 * its value, because the new one may be meant for later steps or for another run of a loop. The answer then says so.
 */
import type { Context } from '../../../definitions/data/values/value.ts';
import { define, processScopeOf } from '../data/scope-variables.ts';
import { isReopened, isWithin, type LiveScope, type LiveToken } from '../state/live-state.ts';
import { hasUndoWork } from '../state/overwrites.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { handlersIn, unstartedHandlers } from './compensation-records.ts';
import { isStuck } from './running-undo.ts';
import { tokensWithin, undoStepIds } from './undo-steps.ts';

/**
 * Call this after a command has set the variables as seen from `scope`.
 * @param moved the tokens that the command is about to move, which count as stuck
 * @throws NeedsRequests, NeedsParts
 */
export function correctUndoSteps(
  step: Step,
  scope: LiveScope,
  variables: Context,
  moved: readonly LiveToken[] = [],
): void {
  if (!hasUndoWork(step.before)) return;
  if (step.before.tokens.some(({ loop }) => loop?.hasUndoInParts)) step.requireParts();
  const handlers = [...step.scopes.values()].filter(
    ({ kind, owner }) => kind === 'handler' && owner !== null && isWithin(owner.scope, scope),
  );
  const pending = [
    ...step.compensations.all().flatMap((record) => handlersIn(step, record)),
    ...[...step.tokens.values()].flatMap((token) => unstartedHandlers(step, token)),
  ];
  for (const [name, value] of Object.entries(variables)) {
    const hiding = handlers.filter((handler) => keeperOf(handler, name) !== null);
    const stuck = hiding.filter((handler) =>
      tokensWithin(handler).some((token) => moved.includes(token) || isStuck(step, token)),
    );
    const corrected = stuck.find(
      (handler) => stuck.length === 1 && processScopeOf(handler) === processScopeOf(scope),
    );
    if (corrected !== undefined) define(keeperOf(corrected, name) ?? corrected, name, value);
    const [token] = hiding.flatMap((handler) =>
      handler === corrected ? [] : tokensWithin(handler).slice(-1),
    );
    if (token !== undefined) step.history('undoUnchanged', token.elementId, { name, tokenId: token.id });
    const { record, graph = scope.graph } = pending.find((each) => keeps(each.record, name)) ?? {};
    const handlerId = record?.handlerId ?? null;
    if (handlerId !== null)
      step.history('undoUnchanged', undoStepIds(graph, handlerId)[0] ?? handlerId, { name });
  }
}

function keeps({ handlerId, variables = {} }: CompensationRecord, name: string): boolean {
  return handlerId !== null && Object.hasOwn(variables, name);
}

/** Returns the scope from which a running handler gets an earlier value of the variable, or null. */
function keeperOf(scope: LiveScope | null, name: string): LiveScope | null {
  if (scope === null || (scope.kind !== 'handler' && !isReopened(scope))) return null;
  if (Object.hasOwn(scope.variables, name)) return scope;
  return scope.kind === 'called' ? null : keeperOf(scope.parent, name);
}
