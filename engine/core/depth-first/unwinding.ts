/**
 * Under the rule `finishesInterruptedElements`, an interrupted element still runs its end listeners and its output mappings, innermost first.
 *
 * A listener may need a worker, so the tokens are not removed at once. They stop waiting, and stay with their variables until
 * the agenda reaches them. Whatever interrupted them lies below them on the agenda.
 */
import { noteInterruptedUndo } from '../compensation/interrupted-undo.ts';
import { sendCancelingJobs } from '../semantics/task-listener-jobs.ts';
import { isRun, removeJoining, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { Ending } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { endListenersOfScope, hasBegun } from './elements.ts';
import { applyPostponed } from './postponed.ts';

/**
 * Interrupts tokens of a depth-first process by scheduling their end listeners, output mappings and removal.
 * @returns false, having interrupted nothing, if no token has such a listener or mapping to run
 * @throws NeedsParts
 */
export function unwind(step: Step, scope: LiveScope, tokens: Iterable<LiveToken>): boolean {
  if (!scope.graph.rules.runsDepthFirst) return false;
  const all = [...tokens];
  for (const token of all) applyPostponed(step, token);
  if (!scope.graph.rules.finishesInterruptedElements || !all.some((token) => hasLastWork(step, token)))
    return false;
  for (const token of all) unwindToken(step, token);
  return true;
}

/** Schedules the interruption of all other tokens in this token's scope. Returns false if `unwind` finds nothing to run. */
export function unwindOthers(step: Step, token: LiveToken): boolean {
  const { scope } = token;
  return unwind(
    step,
    scope,
    [...scope.tokens].filter((other) => other !== token),
  );
}

function hasLastWork(step: Step, token: LiveToken): boolean {
  if (token.loop?.isParted === true) step.requireParts();
  if (token.ending !== null || endListenersAt(step, token).length > 0) return true;
  if (token.scope.graph.marks.finalOutputs.has(token.elementId)) return true;
  return [...(token.childScopes ?? [])].some(
    (scope) =>
      endListenersOfScope(scope).length > 0 || [...scope.tokens].some((inner) => hasLastWork(step, inner)),
  );
}

/** The end listeners that the token's element has still to run. */
export function endListenersAt(step: Step, token: LiveToken): readonly string[] {
  const { scope, elementId } = token;
  const { marks } = scope.graph;
  if (isRun(token) || token.ending !== null) return [];
  const listener = marks.listeners.get(elementId);
  const ownerId = listener?.elementId ?? elementId;
  const ids = (marks.endListenerIds.get(ownerId) ?? []).filter(
    (id) => scope.graph.node(id).parentId !== ownerId,
  );
  const isBegun = hasBegun(step, token);
  if (listener?.event === 'end') return ids.slice(ids.indexOf(elementId) + (isBegun ? 1 : 0));
  const previousId = scope.graph.process.flows.get(token.arrivedByFlowId ?? '')?.sourceId ?? '';
  const previous = marks.listeners.get(previousId);
  return isBegun || (previous?.event === 'start' && previous.elementId === ownerId) ? ids : [];
}

function unwindToken(step: Step, token: LiveToken): void {
  const agenda = step.openAgenda();
  const item = agenda.itemOf(token.id);
  if (token.loop?.isParted === true) step.requireParts();
  for (const scope of token.childScopes ?? []) {
    const tokens = [...scope.tokens];
    const isOpen = token.ending === null && tokens.some(({ ending }) => ending === null);
    step.withdrawWaits(scope);
    for (const inner of tokens) unwindToken(step, inner);
    if (isOpen) startListeners(step, scope, endListenersOfScope(scope), 'interrupted');
  }
  if (token.ending !== null) {
    // An earlier interruption has scheduled this token. It moves up, so that it runs before its scope is removed.
    token.ending = 'interrupted';
    if (item !== undefined) agenda.addUrgent({ ...item });
    return;
  }
  const hasOutputs = hasBegun(step, token) && token.phase !== 'leaving';
  if (token.compensating === null) noteInterruptedUndo(step, token);
  sendCancelingJobs(step, token);
  startListeners(step, token.scope, endListenersAt(step, token), 'interrupted');
  step.withdrawWaits(token);
  if (token.state === 'joining') removeJoining(token);
  token.state = 'waiting';
  token.ending = 'interrupted';
  agenda.addUrgent({ id: token.id, action: hasOutputs ? 'unwinding' : 'dropping' });
}

/** Runs listeners outside the sequence flow, each with a token that ends with it. */
export function startListeners(step: Step, scope: LiveScope, ids: readonly string[], ending: Ending): void {
  for (const id of ids) {
    const token = step.newWaitingToken(scope, id);
    token.ending = ending;
    step.openAgenda().addUrgent({ id: token.id, action: 'entering' });
  }
}
