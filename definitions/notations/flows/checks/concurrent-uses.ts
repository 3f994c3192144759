/** Tells which uses of a variable can happen in either order. */
import { overlap } from '../../../model/variables/accesses.ts';
import { canWait } from '../exits.ts';
import { allIn, isExclusivePart } from '../flow-parts.ts';
import type { Step, Steps } from '../flow.ts';
import { isAtOnce, isUndo, type Level } from './positions.ts';
import { isWrite, type FlowUses, type Use } from './uses.ts';

export function isSameVariable(one: Use, other: Use): boolean {
  return one.around[one.holder]?.steps === other.around[other.holder]?.steps && overlap(one.path, other.path);
}

/** Returns the index of the innermost level at which a write races with another use of its variable, or -1 if there is none. */
export function racingLevel(uses: FlowUses, write: Use, other: Use): number {
  // Undo steps read what their step saw.
  if (!write.mayRace || (!isWrite(other) && other.isInUndo) || !isSameVariable(write, other)) return -1;
  let found = -1;
  for (const [index, level] of write.around.entries()) {
    const beside = other.around[index]?.step === level.step ? other.around[index] : undefined;
    const isRacing =
      index > write.holder && isAtOnce(level) && runsBeside(uses, [level, beside], write, other);
    if (isRacing && happensIn(write, index) && happensIn(other, index)) found = index;
    if (beside?.steps !== level.steps) break;
  }
  return found;
}

/** Whether the write can run at the same time as the other use. `beside` is absent if that is outside the level's step. */
function runsBeside(
  uses: FlowUses,
  [{ step, steps }, beside]: readonly [Level, Level | undefined],
  write: Use,
  other: Use,
): boolean {
  if (step.verb === 'try' && isExclusivePart(step, steps)) {
    // Such handlers take turns, their block ends after them, and its steps are meant to read what they write.
    return beside?.steps === step.steps && isWrite(other) && !isBeforeHandlers(other, step.steps);
  }
  if (step.verb === 'try') {
    // A handler with `continue: true` may read what its `try` writes, because it is there to report on that work.
    if (beside !== undefined) return beside.steps === step.steps;
    return write.kind === 'write' && uses.isAfter(other, step) && canWait(steps);
  }
  if (beside === undefined) return false;
  if (step.verb === 'parallel') return beside.steps !== steps;
  // The loop's own `until` is there to watch a count.
  return other.id !== step.id.text || other.origin !== undefined || write.kind !== 'update';
}

/** Whether the use is in the steps that a block runs in its first turn, before it can take any message. */
function isBeforeHandlers({ id, isInUndo }: Use, steps: Steps): boolean {
  const mayPause = (step: Step): boolean =>
    canWait([step]) || allIn([step]).some(({ verb }) => verb === 'for-each' || verb === 'repeat');
  const end = steps.findIndex(mayPause);
  return !isInUndo && allIn(end < 0 ? steps : steps.slice(0, end)).some((step) => step.id.text === id);
}

/** Undo steps belong to a run or branch only if it also has the step that runs them. */
function happensIn({ around, isInUndo }: Use, index: number): boolean {
  if (!isInUndo || !around.slice(index + 1).some(isUndo)) return true;
  return allIn(around[index]?.steps ?? []).some(({ verb }) => verb === 'compensate');
}

/** Names the parts of a step that race, for a message. */
export function racersOf(step: Step | undefined): string {
  if (step?.verb === 'for-each') return 'another run of the for-each';
  return step?.verb === 'try' ? 'a step beside the handler' : 'another branch';
}
