/**
 * The laws of a call whose outcome is unknown (docs/architecture.md). They compare what the targets have done, and what the engine
 * has been told, with what an operator sees. Law 9 is in twin-rules.ts, and the converses are in quiet-laws.ts.
 */
import { demand } from '../../fuzz-failure.ts';
import { count } from '../history.ts';
import type { Ledger } from '../ledger.ts';
import type { PlacedStep } from '../plan.ts';
import { firstIdOf } from '../versions.ts';
import type { View } from '../world.ts';
import type { Call } from './call-accounts.ts';
import { OUTCOME_UNKNOWN, TERMINAL, TIMEOUT } from './guards.ts';

export const isGuarded = ({ guard }: Call): boolean => guard === 'channel' || guard === 'undo-steps';

/** Lists the open incidents that name the call's key, or its task or delivery. */
export function incidentsOf({ incidents, tasks }: View, { key }: Call): View['incidents'] {
  const taskId = tasks.find(({ idempotencyKey }) => idempotencyKey === key)?.id ?? 'none';
  return incidents.filter(({ subjectId, message }) => subjectId === taskId || namesKey(message, key));
}

export const namesKey = (message: string | undefined, key: string): boolean =>
  message?.split(/[\s,;]+/).includes(key) === true;

export const hasEntry = ({ history }: View, event: string, { key }: Call): boolean =>
  history.some((each) => each.event === event && (each.detail.idempotencyKey ?? each.detail.key) === key);

export const isAboutOutcome = ({ kind, code = '' }: View['incidents'][number]): boolean =>
  kind === 'outcome-unknown' || code.endsWith('.OUTCOME_UNKNOWN');

/** Call this after each event. */
export function checkLaws(ledger: Ledger, before: View, view: View): void {
  const { calls } = ledger;
  const left = calls.all.filter((call) => isGuarded(call) && isLeftOpen(ledger, view, call));
  checkErrors(left);
  for (const later of calls.all.filter(({ sentAt }) => sentAt === calls.seenAt))
    for (const call of left) if (call !== later) checkRequest(ledger, call, later);
  checkEffects(ledger, view, left);
  checkLateResults(ledger, view);
  checkIncidentsStay(ledger, before, view);
}

/** Whether the flow has left the call without its result, although its effect stands or may still come, and nobody has chosen so. */
function isLeftOpen(ledger: Ledger, view: View, call: Call): boolean {
  const { key, leftAt, thrownCode, decision } = call;
  if (leftAt === null || call.isWaived || !ledger.mayHaveEffect(key) || isTaken(view, call)) return false;
  if (thrownCode === OUTCOME_UNKNOWN || decision === 'let-go' || hasEntry(view, 'callAbandoned', call))
    return false;
  return !isUndone(ledger, view, call);
}

/** The flow has got the result. Whether it can judge that result is a matter of answer-rules.ts. */
export const isTaken = (view: View, call: Call): boolean =>
  call.outcome?.isLate === false && call.stop !== 'passed' && hasEntry(view, 'messageReceived', call);

/** Only the undo steps of flows say whose effect they undo. Any other undo counts for each call that the engine knows to be done. */
function isUndone({ effects, calls }: Ledger, view: View, call: Call): boolean {
  const { key, channel, placed, outcome, decision } = call;
  if (outcome === null && decision !== 'undo') return false;
  const mark = effects.get(key)?.result?.[channel];
  const undos = calls.all.filter((each) => each.channel === `undo-${channel}`);
  // An undo step that a person or the model has given up leaves its own trace (undo-rules.ts).
  const isGivenUp = (undo: Call): boolean => undo.leftAt !== null && !effects.has(undo.key);
  const undoesIt = ({ key: undoKey }: Call): boolean =>
    effects.has(undoKey) && (!placed.step.passesResult || effects.get(undoKey).body.of === mark);
  return undos.some((undo) => undoesIt(undo) || isGivenUp(undo));
}

/** Law 2. A handler takes the timeout or the last failure of a call without undo steps to mean that nothing was done. */
function checkErrors(left: readonly Call[]): void {
  for (const { channel, guard, thrownCode, scopes } of left)
    demand(
      guard !== 'channel' ||
        scopes.some(({ index }) => index !== null) ||
        ![TIMEOUT, TERMINAL].includes(thrownCode),
      'law 2: an error in doubt',
      `${channel} has thrown ${thrownCode}, although it may have had its effect`,
    );
}

/** Laws 2 and 6. A request that has not been made cannot have an effect, so these hold before a second effect can happen. */
function checkRequest({ calls }: Ledger, call: Call, later: Call): void {
  if (later.placed === undefined || calls.isHarmless(later.channel)) return;
  const order = orderOf(call, later);
  demand(
    order !== 'same',
    'law 6: a new key',
    `${call.channel} is repeated, although it may have had its effect`,
  );
  const isInHeldScope =
    call.leftAt < later.sentAt && call.scopes.every(({ id }, at) => later.scopes[at]?.id === id);
  demand(
    order !== 'after' && !isInHeldScope,
    'law 2: a fallback in doubt',
    `${later.channel} is called, although ${call.channel} may have had its effect`,
  );
}

/** Tells whether the second call is the same run of the same step, or one that can only begin once the flow has left the first. */
function orderOf(first: Call, second: Call): 'same' | 'after' | null {
  const pathOf = ({ step, around }: PlacedStep) => [...around, { step, block: 0 }];
  const [one, other] = [pathOf(first.placed), pathOf(second.placed)];
  const indexOf = ({ scopes }: Call, id: string) => scopes.find(({ elementId }) => elementId === id)?.index;
  const goesBeside = ({ step, block }): boolean => step.continues && block === 1;
  for (const [at, { step, block }] of one.entries()) {
    const isApart = one.slice(at).some(goesBeside);
    if (step.id !== other[at].step.id)
      return isApart || isBefore(other[at].step, step, one[at - 1]) ? null : 'after';
    if (block !== other[at].block)
      return step.kind === 'guard' && block === 0 && !step.continues ? 'after' : null;
    if (goesBeside({ step, block }) && step.event === 'message') return null;
    const [firstIndex, secondIndex] = [indexOf(first, step.id), indexOf(second, step.id)];
    if (step.kind === 'each' && firstIndex !== secondIndex)
      return step.isSequential && firstIndex < secondIndex ? 'after' : null;
  }
  return 'same';
}

/** Ids are numbered as their steps are made, which is not always the order of a block. Nothing runs again at the top level. */
function isBefore({ id }, other, parent: PlacedStep['around'][number] | undefined): boolean {
  const ids = parent?.step.blocks[parent.block].map((step) => step.id) ?? [];
  return ids.indexOf(id) < ids.indexOf(other.id);
}

/** Law 1. An effect that the flow has left is still awaited, is being undone, or is named by an open incident. */
function checkEffects(ledger: Ledger, view: View, left: readonly Call[]): void {
  for (const call of left.filter(({ key }) => ledger.effects.has(key))) {
    const { key, channel, outcome, decision } = call;
    const { state } = view.interruptedCalls?.find(({ idempotencyKey }) => idempotencyKey === key) ?? {};
    const isAwaited = state === 'awaited' && outcome === null;
    const isUndoing = view.tokens.some(({ elementId }) => firstIdOf(elementId) === `undo-${channel}`);
    // Undo steps wait for the repair of a failed instance, and for their turn in a compensation.
    const isQueued = state === 'succeeded' && (view.status === 'failed' || isCompensating(view));
    demand(
      isAwaited ||
        ((outcome !== null || decision === 'undo') && (isUndoing || isQueued)) ||
        incidentsOf(view, call).length > 0,
      'law 1: an effect is forgotten',
      `the effect of ${channel} is neither applied nor undone, and no incident names it`,
    );
  }
}

const isCompensating = ({ tokens, history }: View): boolean =>
  tokens.some(({ elementId }) => /^(compensate|undo)-/.test(elementId)) ||
  (tokens.length > 0 && history.some(({ event }) => event === 'cancelling'));

/** Law 1. Call this when all work is done that needs no operator. */
export function checkEffectsAtRest(ledger: Ledger, view: View): void {
  if (view.incidents.length > 0) return;
  for (const call of ledger.calls.all.filter((each) => isGuarded(each) && ledger.effects.has(each.key)))
    demand(
      call.leftAt !== null && !isLeftOpen(ledger, view, call),
      'law 1: an effect is left at rest',
      `the effect of ${call.channel} is neither applied nor undone, and there is no incident`,
    );
}

/** Law 4. */
function checkLateResults({ calls }: Ledger, view: View): void {
  for (const { channel, placed, outcome } of calls.all) {
    if (placed === undefined || outcome?.isLate !== true || !outcome.isDone) continue;
    const timelyCount = calls.all.filter(
      (each) => each.channel === channel && each.outcome?.isLate === false,
    ).length;
    demand(
      count(view, ['completed'], channel) <= timelyCount &&
        !JSON.stringify(view.variables).includes(outcome.mark),
      'law 4: a late result is applied',
      `the flow has gone on with a result of ${channel} that came after its stop`,
    );
  }
}

/** Law 7. Another incident may take the place of the first. */
function checkIncidentsStay({ calls }: Ledger, before: View, view: View): void {
  if (!before.incidents.some(isAboutOutcome)) return;
  for (const call of calls.all.filter((each) => isGuarded(each) && each.touchedAt < calls.seenAt))
    demand(
      !incidentsOf(before, call).some(isAboutOutcome) ||
        incidentsOf(view, call).length > 0 ||
        hasEntry(view, 'callAbandoned', call),
      'law 7: an incident has closed',
      `the incident of ${call.channel} has gone without a report or a decision`,
    );
}
