/** The converses of laws.ts: every hold and every incident about an outcome has a cause, so an ordinary day has none. */
import { demand } from '../../fuzz-failure.ts';
import type { Ledger } from '../ledger.ts';
import { firstIdOf } from '../versions.ts';
import type { View } from '../world.ts';
import type { Call } from './call-accounts.ts';
import { hasEntry, incidentsOf, isAboutOutcome, isTaken } from './laws.ts';

/** Call this after each event. It can be judged only if no answer to a fetch is ever lost. */
export function checkQuiet(ledger: Ledger, view: View, nowMs: number): void {
  checkHolds(ledger, view);
  checkIncidents(ledger, view, nowMs);
  checkUnguarded(ledger, view);
}

/** Whether the flow has left a call that had begun, and the engine has yet to learn that nothing of it stands. */
function isUnsettled({ calls }: Ledger, view: View, call: Call): boolean {
  const { channel, leftAt, openAttempts, outcome, decision } = call;
  if (leftAt === null || openAttempts.size === 0 || decision === 'let-go' || outcome?.isDone === false)
    return false;
  if (isTaken(view, call) || hasEntry(view, 'callAbandoned', call)) return false;
  if (call.guard !== 'undo-steps' || (outcome === null && decision === null)) return true;
  const isUndoing = view.tokens.some(({ elementId }) => /^(compensate|undo)-/.test(elementId));
  const hasUndo = calls.all.some((undo) => undo.channel === `undo-${channel}` && undo.outcome?.isDone);
  return (
    isUndoing ||
    !hasUndo ||
    view.status === 'failed' ||
    incidentsOf(view, call).length > 0 ||
    isListed(view, call)
  );
}

const isListed = ({ interruptedCalls = [] }: View, { key }: Call): boolean =>
  interruptedCalls.some(({ idempotencyKey, state }) => idempotencyKey === key && state === 'succeeded');

/** Laws 3, 5 and 8. The tokens of a failed instance go on only after its repair. */
function checkHolds(ledger: Ledger, view: View): void {
  const holds = view.waits.filter(({ kind }) => kind === 'hold');
  if (holds.length === 0 || view.status === 'failed') return;
  const { calls } = ledger;
  const unsettled = calls.all.filter((call) => isUnsettled(ledger, view, call));
  const causes = unsettled.filter(({ guard }) => guard !== null);
  const isLive = ({ id }): boolean => view.scopes.some((scope) => scope.id === id);
  for (const { tokenId, elementId } of holds) {
    demand(
      unsettled.length > 0,
      'law 3: a hold on a good day',
      `${elementId} waits, and no call is unsettled`,
    );
    demand(causes.length > 0, 'law 5: a hold by an unguarded call', `${elementId} waits`);
    const around = new Set(calls.scopesAround(view, tokenId).map(({ id }) => id));
    demand(
      causes.some(({ scopes }) => scopes.filter(isLive).every(({ id }) => around.has(id))),
      'law 8: a hold by another iteration',
      `${elementId} waits for ${causes.map(({ channel }) => channel).join(', ')}`,
    );
  }
  for (const { event, elementId } of view.history)
    demand(
      event !== 'held' || !calls.isHarmless(firstIdOf(elementId)),
      'law 5: a harmless call is held',
      elementId,
    );
}

/** Law 3. An attempt that runs under its first lock, and a success that undo steps can undo, need no person. */
function checkIncidents(ledger: Ledger, view: View, nowMs: number): void {
  if (!view.incidents.some(isAboutOutcome)) return;
  for (const call of ledger.calls.all) {
    if (call.placed === undefined || !incidentsOf(view, call).some(isAboutOutcome)) continue;
    const { channel, openAttempts, outcome, isExtended } = call;
    // An operator may fire the timer that waits for the end of the lock.
    const isOverdue = isExtended || ledger.repairs.has('fire');
    const isInDoubt = [...openAttempts].some(
      (attempt) => isOverdue || !ledger.accounts.hasLock(attempt, nowMs),
    );
    const isLost = outcome?.isDone === true && !isTaken(view, call);
    demand(
      outcome === null ? isInDoubt : isLost,
      'law 3: an incident on a good day',
      `${channel} has an incident, although nothing about its outcome is unknown`,
    );
  }
}

/** Law 5. Only `effect: once` on a channel of another engine's file gives such a call an incident about its outcome. */
function checkUnguarded({ calls }: Ledger, view: View): void {
  for (const { idempotencyKey, channel } of view.interruptedCalls ?? [])
    demand(calls.get(idempotencyKey)?.guard !== null, 'law 5: an unguarded call is awaited', channel);
  for (const call of calls.all.filter(
    ({ guard, placed }) => guard === null && placed.step.options?.effect !== 'once',
  ))
    demand(
      !incidentsOf(view, call).some(isAboutOutcome),
      'law 5: an incident of an unguarded call',
      call.channel,
    );
}
