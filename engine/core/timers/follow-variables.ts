/**
 * Moves the timers with a computed date when a variable that they read has changed (definitions/model/time/following-timers.ts).
 *
 * F1 A date is computed again at the end of a turn, so a value that lasts only within the turn moves nothing.
 * F2 A moved timer is a new wait with a new id, so a turn for the old time finds no timer.
 * F3 A non-interrupting timer is due only for a value that is later than the one for which it last fired. Until then it is idle.
 * F4 A timer whose date cannot be computed is idle too, and keeps its instance failed. So it never fires at its old time.
 */
import { staysOpen } from '../../../definitions/model/paths.ts';
import {
  followedBy,
  mayReadClock,
  namesFollowedIn,
} from '../../../definitions/model/time/following-timers.ts';
import type { TimerDefinition } from '../../../definitions/model/time/timer-definition.ts';
import { scopeOfVariable } from '../data/scope-variables.ts';
import { timerTimes } from '../data/timer-value.ts';
import { isHalted } from '../halt.ts';
import { siteOfEvent } from '../semantics/event-waits.ts';
import { isWithin } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { countAgain } from './count-again.ts';
import type { TimerInputs } from './timer-inputs.ts';
import {
  failingAt,
  hasFailed,
  memoryOf,
  replaceTimer,
  timerOf,
  valueOf,
  type TimerWait,
} from './timer-waits.ts';

/** Brings the timers up to date with the turn's writes. Call it before `Step.finish`. @throws NeedsParts */
export function followVariables(step: Step): void {
  const inputs = step.root.writes.timerInputs;
  if (inputs === null && !isHalted(step.before)) return;
  if (inputs !== null && reachesIntoParts(step, inputs)) step.requireParts();
  for (const wait of [...step.waits.values()]) {
    if (wait.kind !== 'timer' && wait.kind !== 'idle-timer') continue;
    const timer = timerOf(step, wait);
    if (timer === null) continue;
    // A snapshot stores only the first failure, so each turn of a failed instance finds those of its timers again.
    if (!hasFailed(wait) && (inputs === null || !readsChange(step, wait, timer, inputs))) continue;
    const isFollowing = followedBy(timer, step.scopeOf(wait).graph.rules) !== null;
    if (isFollowing || wait.time === undefined) computeAgain(step, wait, timer);
    else countAgain(step, wait, wait.time);
  }
}

/** Tells whether a changed variable is read by timers inside a loop whose runs are stored as separate parts. */
function reachesIntoParts(step: Step, { changes }: TimerInputs): boolean {
  const loops = [...step.tokens.values()].filter(({ loop }) => loop?.isParted === true);
  if (loops.length === 0) return false;
  for (const [scopeId, names] of changes) {
    const changed = step.scopes.get(scopeId);
    if (changed?.partId !== null) continue;
    for (const { scope, elementId } of loops) {
      if (scope.graph !== changed.graph || !isWithin(scope, changed)) continue;
      if ([...names.keys()].some((name) => scope.graph.followedNames?.get(name)?.has(elementId) === true))
        return true;
    }
  }
  return false;
}

function readsChange(step: Step, wait: TimerWait, timer: TimerDefinition, inputs: TimerInputs): boolean {
  const { scope } = siteOfEvent(step.holderOf(wait), wait.elementId);
  const names = namesFollowedIn(followedBy(timer, scope.graph.rules));
  return names.some((name) => inputs.hasChanged(scopeOfVariable(scope, name).id, name, wait.id));
}

function computeAgain(step: Step, wait: TimerWait, timer: TimerDefinition): void {
  const site = siteOfEvent(step.holderOf(wait), wait.elementId);
  const isRepeated = staysOpen(site.scope.graph.node(wait.elementId));
  const { time: _oldTime, ...kept } = memoryOf(wait);
  // An earlier release, or the version before a migration, did not note when the timer began.
  const lacksTime =
    kept.armedAtMs === undefined && timer.expression !== null && mayReadClock(timer.expression);
  const memory = lacksTime ? { armedAtMs: step.context.nowMs, ...kept } : kept;
  failingAt(step, wait, memory, () => {
    const times = step.budget.asOf(memory.armedAtMs, () => timerTimes(step, site, timer, isRepeated));
    const next = { ...memory, ...times.memory };
    const isDue = valueOf({ ...times, ...next }) > (memory.firedForMs ?? -Infinity);
    replaceTimer(step, wait, isDue ? times : null, next);
  });
}
