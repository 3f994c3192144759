/** Tells which uses of a variable can happen in either order. */
import { overlap } from '../../../model/variables/accesses.ts';
import { canWait } from '../exits.ts';
import { allIn } from '../flow-parts.ts';
import type { Step } from '../flow.ts';
import { interrupts } from '../races.ts';
import { isUndo, isWrite, type FlowUses, type Level, type Use } from './uses.ts';

/** Tells whether the runs of a `for-each` each have their own variable of this name. */
export type Owns = (loop: Step, name: string) => boolean;

/** Returns the index of the level whose runs hold the variable, or -1 for the flow. */
export function holderOf({ around, name }: Use, owns: Owns): number {
  return around.findLastIndex(({ step }) => step.verb === 'for-each' && owns(step, name));
}

export function isSameVariable(one: Use, other: Use, owns: Owns): boolean {
  const holders = [one, other].map((use) => use.around[holderOf(use, owns)]?.step);
  return holders[0] === holders[1] && overlap(one.path, other.path);
}

/** Returns the index of the innermost level at which a write races with another use of its variable, or -1 if there is none. */
export function racingLevel(uses: FlowUses, write: Use, other: Use, owns: Owns): number {
  if (!isSameVariable(write, other, owns)) return -1;
  // Undo steps read what their step saw.
  if (!isWrite(other) && other.around.some(isUndo)) return -1;
  const holder = holderOf(write, owns);
  let found = -1;
  for (const [index, level] of write.around.entries()) {
    const beside = other.around[index];
    if (
      index > holder &&
      runsBeside(uses, level, write, other) &&
      happensIn(write, index) &&
      happensIn(other, index)
    )
      found = index;
    if (beside?.steps !== level.steps) break;
  }
  return found;
}

/** Whether the level's list, which has the write, can run at the same time as the other use. */
function runsBeside(uses: FlowUses, level: Level, write: Use, other: Use): boolean {
  const { step, steps } = level;
  const otherSteps = other.around.find((each) => each.step === step)?.steps;
  if (step.verb === 'for-each') {
    // The loop's own `until` is there to watch a count.
    const isTest = other.id === step.id.text && other.origin === undefined && write.kind === 'update';
    return step.isParallel && step.atOnce?.text !== '1' && otherSteps !== undefined && !isTest;
  }
  if (step.verb === 'parallel')
    return step.until === 'all' && otherSteps !== undefined && otherSteps !== steps;
  // A handler with `continue: true` may read what its `try` writes, because it is there to report on that work.
  if (step.verb !== 'try' || !step.handlers.some((each) => each.steps === steps && !interrupts(each)))
    return false;
  if (otherSteps !== undefined) return otherSteps === step.steps;
  return write.kind === 'write' && canWait(steps) && uses.isAfter(other, step);
}

/** Undo steps belong to a run or branch only if it also has the step that runs them. */
function happensIn({ around }: Use, index: number): boolean {
  if (!around.slice(index + 1).some(isUndo)) return true;
  return allIn(around[index]?.steps ?? []).some(({ verb }) => verb === 'compensate');
}

/** Names the parts of a step that race, for a message. */
export function racersOf(step: Step | undefined): string {
  if (step?.verb === 'for-each') return 'another run of the for-each';
  return step?.verb === 'try' ? 'a step beside the handler' : 'another branch';
}
