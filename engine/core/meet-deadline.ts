/**
 * Lets a deadline (state/deadlines.ts) interrupt the failed activity that it surrounds, although the rest of the instance stands still.
 *
 * D1 The outcomes that were kept for calls inside that activity came before the deadline, so they are applied first.
 * D2 The failure ends with its token. If no other is left, the whole instance runs again, as after a repair.
 */
import { admit, haltedRefusal, run, takeKeptOutcomes, takeMessage } from './apply-stimulus.ts';
import { keepOtherFailures } from './barrier.ts';
import { findWait } from './data/correlation.ts';
import { timerOccurs } from './semantics/occurrences.ts';
import { deadlinesOf, isDeadline } from './state/deadlines.ts';
import type { AdvanceResult } from './state/effect.ts';
import { isInside, isWithin } from './state/live-state.ts';
import type { Wait } from './state/snapshot.ts';
import type { Step } from './state/step.ts';
import type { Stimulus } from './state/stimulus.ts';

/** Returns null unless the instance has failed and the stimulus is for one of its deadlines. @throws NeedsParts */
export function meetDeadline(step: Step, stimulus: Stimulus): AdvanceResult | null {
  const { failure, pause } = step.before;
  if (pause !== undefined) return null;
  const wait = failure === null ? undefined : waitFor(step, stimulus);
  if (failure === null || wait === undefined || !isDeadline(step.scopeOf(wait), wait)) return null;
  step.requireParts();
  if (deadlinesOf(step, failure)?.has(wait) !== true) return null;
  if (wait.kind === 'timer')
    step.historyOf(step.scopeOf(wait), 'timerFired', wait.elementId, { purpose: wait.purpose });
  takeOutcomesInside(step, wait);
  if (wait.kind === 'timer' && step.waits.has(wait.id)) {
    // An operator's command does not delete the timer's row, as the turn of a due timer does.
    if (stimulus.kind === 'fireTimer') step.effects.push({ kind: 'timerCleared', waitId: wait.id });
    timerOccurs(step, wait);
  } else if (wait.kind === 'message' && stimulus.kind === 'message') {
    const refused = step.waits.has(wait.id)
      ? admit(step, wait, stimulus.message)
      : haltedRefusal(step.before);
    if (refused !== null) return refused;
    const processId = step.scopeOf(wait).graph.process.id;
    takeMessage(step, wait, stimulus);
    if (stimulus.processes !== undefined) step.effects.push({ kind: 'publicationReceived', processId });
  }
  step.isRepairing = !keepOtherFailures(step) && failure.tokenId !== null;
  if (step.isRepairing) for (const scope of step.scopes.values()) step.changedScopes.add(scope);
  return run(step, step.isRepairing);
}

function waitFor(step: Step, stimulus: Stimulus): Wait | undefined {
  if (stimulus.kind === 'message') return findWait(step, stimulus);
  const wait =
    stimulus.kind === 'timer' || stimulus.kind === 'fireTimer' ? step.waits.get(stimulus.waitId) : undefined;
  return wait?.kind === 'timer' ? wait : undefined;
}

function takeOutcomesInside(step: Step, deadline: Wait): void {
  const around = step.holderOf(deadline);
  const inside = [...step.tokens.values()].filter((token) =>
    'tokens' in around ? isWithin(token.scope, around) : isInside(token, around),
  );
  takeKeptOutcomes(
    step,
    inside.flatMap(({ waits }) => waits),
    false,
  );
}
