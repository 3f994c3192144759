/** Describes where something stands among a flow's loops, branches and handlers, and what can happen after it. */
import { hasRunsAtOnce } from '../exits.ts';
import { interrupts } from '../flow-parts.ts';
import type { Step, Steps } from '../flow.ts';
import { isOpen } from '../read/reach.ts';

/** A step around a position, and the list of that step in which the position is. */
export interface Level {
  readonly step: Step;
  readonly steps: Steps;
}

export interface Position {
  /** The id of the step or handler. */
  readonly id: string;
  /** This many uses of variables come before it in the file. */
  readonly order: number;
  /** The outermost level comes first. */
  readonly around: readonly Level[];
}

export function isIn({ around }: Pick<Position, 'around'>, step: Step): boolean {
  return around.some((level) => level.step === step);
}

export function isUndo({ step, steps }: Level): boolean {
  return step.verb === 'try' && step.compensation?.steps === steps;
}

/** Whether the level's list can run beside itself, or beside another list of its step. */
export function isAtOnce({ step, steps }: Level): boolean {
  if (step.verb === 'for-each') return hasRunsAtOnce(step);
  if (step.verb === 'parallel') return step.until === 'all';
  return step.verb === 'try' && step.handlers.some((each) => each.steps === steps && !interrupts(each));
}

/** Whether the level is a continuing `on-message` and the name is that of its message, of which each run has its own. */
export function isMessageOf({ step, steps }: Level, name: string): boolean {
  const handler = step.verb === 'try' ? step.handlers.find((each) => each.steps === steps) : undefined;
  if (handler?.kind !== 'message' || handler.isInterrupting || handler.source.isMerged) return false;
  return name === (handler.source.variable?.text ?? 'payload');
}

export function isLoop({ step }: Level): boolean {
  return step.verb === 'for-each' || step.verb === 'repeat';
}

/**
 * Whether some run of the flow may reach the second position after the first.
 * @param holder both are in the same run of each loop up to this level
 */
export function canFollow(first: Position, second: Position, holder = -1): boolean {
  const parting = first.around.findIndex(({ steps }, index) => second.around[index]?.steps !== steps);
  const depth = parting < 0 ? first.around.length : parting;
  const [own, other] = [first.around.slice(depth), second.around.slice(depth)];
  if (first.around.slice(holder + 1, depth).some(isLoop)) return true;
  if (other.some((level) => level.step.verb === 'try' && isAtOnce(level))) return true;
  const [level] = own;
  if (level === undefined || level.step !== other[0]?.step) return first.order < second.order && leaves(own);
  if (level.step.verb !== 'try') return level.step.verb === 'parallel';
  return level.steps === level.step.steps ? !finishes(first, own) : isAtOnce(level);
}

/** Whether a path gets out of the levels, which are listed from the outermost. A block may catch or contain the path's end. */
function leaves([level, ...inner]: readonly Level[]): boolean {
  if (level === undefined) return true;
  const { step, steps } = level;
  const isAlternative =
    step.verb === 'choose' || step.verb === 'wait-first' || (step.verb === 'try' && steps !== step.steps);
  return !isAlternative || isAtOnce(level) || (isOpen(steps) && leaves(inner));
}

/** Whether the outermost level has finished with the step at the position, so that no handler can interrupt it afterwards. */
function finishes({ id }: Position, levels: readonly Level[]): boolean {
  const last = levels.at(-1)?.steps.at(-1);
  if (last?.id.text !== id || (last.verb === 'call' && last.throws.length > 0)) return false;
  return levels.every((level, index) => {
    const inner = levels[index + 1]?.step ?? last;
    return level.steps.at(-1) === inner && !isLoop(level) && level.step.verb !== 'parallel';
  });
}
