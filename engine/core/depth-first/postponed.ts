/**
 * Applies the inputs that wait behind inline code (G4 in state/agenda.ts) when their elements are interrupted before their turn
 * has come. The engine has acknowledged them, so their variables are written, and finished work can be compensated.
 */
import { isContext } from '../../../definitions/data/values/value.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import { keepActivity, keepInside, keepRun } from '../compensation/compensation-records.ts';
import { markUnfinished, nearestUndoable } from '../compensation/dropped-undo.ts';
import { holds } from '../data/evaluate.ts';
import { assignAll } from '../data/scope-variables.ts';
import { messageWithLocals } from '../data/task-variables.ts';
import { shownName } from '../secrets/event-names.ts';
import { shownNames } from '../secrets/scope-marks.ts';
import { unlessItFails } from '../state/element-failure.ts';
import { isInside, isRun, type LiveToken } from '../state/live-state.ts';
import type { AgendaItem } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { isWrapper, outermost } from './elements.ts';

/** Applies the postponed inputs of the token, and of all tokens inside its activity. Call it before they are interrupted. */
export function applyPostponed(step: Step, interrupted: LiveToken): void {
  const postponed = step.agenda?.postponed;
  const done: LiveToken[] = [];
  for (const item of postponed ?? []) {
    const wait = item.action === 'signal' ? step.waits.get(item.id) : undefined;
    const token = step.tokens.get(wait?.tokenId ?? item.id);
    if (token === undefined || !isInside(token, interrupted)) continue;
    postponed?.delete(item);
    if (wait?.kind === 'signal') {
      step.historyOf(token.scope, 'signalReceived', wait.elementId, { signal: shownName(wait.name, wait) });
      if (isContext(item.payload)) assignAll(token.scope, item.payload);
    } else if (applyResult(step, token, item)) done.push(outermost(token));
  }
  if (done.length > 0) keepFinishedLoops(step, done.filter(isRun), interrupted);
}

/** The records of a loop's runs count only once the loop has completed, which it would have if these are its last runs. */
function keepFinishedLoops(step: Step, runs: readonly LiveToken[], interrupted: LiveToken): void {
  const counts = new Map<LiveToken | null, number>();
  for (const { scope } of runs) counts.set(scope.owner, (counts.get(scope.owner) ?? 0) + 1);
  for (const [owner, count] of counts) {
    if (owner === null || owner.loop === null || !isInside(owner, interrupted)) continue;
    const { total, started, active } = owner.loop;
    if (started === total && active === count) unlessItFails(() => keepCompleted(step, owner));
  }
}

/**
 * Returns whether the element has done its work. Its output mappings are left to its interruption, which runs those that it can
 * (unwinding.ts).
 */
function applyResult(step: Step, token: LiveToken, { action, variables = {}, local }: AgendaItem): boolean {
  const { scope, elementId } = token;
  assignAll(scope, variables);
  if (local !== undefined) token.message = messageWithLocals(local);
  const isDone =
    action === 'completing' && !scope.graph.marks.listeners.has(elementId) && keepIfDone(step, token);
  step.historyIn(scope, 'variablesSet', elementId, { names: shownNames(scope, variables) });
  return isDone;
}

/** Returns false if the result is an error, or cannot be judged. */
function keepIfDone(step: Step, token: LiveToken): boolean {
  const node = token.scope.graph.node(token.elementId);
  let outcome = 'unjudged' as 'unjudged' | 'error' | 'done';
  unlessItFails(() => {
    const isError = 'throws' in node && node.throws.some(({ when }) => holds(step, token, when, node.id));
    if (!isError) keepCompleted(step, token);
    outcome = isError ? 'error' : 'done';
  });
  const holder = outcome === 'unjudged' ? nearestUndoable(token) : null;
  if (holder !== null) markUnfinished(step, holder, 'doubtful');
  return outcome === 'done';
}

/** Makes the compensation records that the element's tokens would have made on their way out, from the innermost. */
function keepCompleted(step: Step, token: LiveToken): void {
  const { scope } = token;
  const node = scope.graph.node(token.elementId);
  if (isRun(token) && scope.owner !== null) keepRun(step, token, scope.owner);
  else if (isActivity(node)) keepActivity(step, token, node);
  if (scope.owner === null || outermost(token) === token) return;
  if (isWrapper(scope)) keepInside(step, scope, 'completed');
  keepCompleted(step, scope.owner);
}
