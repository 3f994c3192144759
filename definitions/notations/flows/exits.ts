/** Where the steps `end`, `break`, `next` and `rethrow` stand, which decides what they must interrupt and whether they are allowed. */
import { interrupts } from './early-ends.ts';
import { allIn, partsOf } from './flow-parts.ts';
import type {
  Branch,
  BreakStep,
  EndStep,
  Flow,
  ForEachStep,
  Handler,
  NextStep,
  RepeatStep,
  RethrowStep,
  Step,
  Steps,
} from './flow.ts';

export interface ExitSite {
  /** This is the innermost loop. Undo steps are in none, because they run after their loop has ended. */
  readonly loop: ForEachStep | RepeatStep | null;
  /** The step is inside a sub-process. */
  readonly isInBlock: boolean;
  /** The step is in a branch of `parallel`, or in a handler with `continue: true`. */
  readonly isBeside: boolean;
  /** Earlier in the file is such a handler that waits, and so may still run after its `try`. */
  readonly hasLingeringHandler: boolean;
  /** Steps run after the enclosing block or `parallel`, or again in a loop. */
  readonly hasSequel: boolean;
  /** The step only marks the end of a handler with `continue: true`, or of a branch whose neighbours do the same. */
  readonly endsBranch: boolean;
}

export function exitSitesOf(flow: Flow): ReadonlyMap<EndStep | BreakStep | NextStep, ExitSite> {
  const sites = new Map<EndStep | BreakStep | NextStep, ExitSite>();
  let hasLingeringHandler = false;
  /** @param isFollowed steps come after the one that holds this list */
  const visit = (steps: Steps, site: ExitSite, isFollowed: boolean): void => {
    for (const [index, step] of steps.entries()) {
      const next = steps[index + 1];
      if (step.verb === 'end' || step.verb === 'break' || step.verb === 'next')
        sites.set(step, { ...site, hasLingeringHandler, endsBranch: site.endsBranch && next === undefined });
      const hasNext = next === undefined ? isFollowed : next.verb !== 'end' || !isBare(next);
      if (step.verb === 'try')
        hasLingeringHandler ||= step.handlers.some((each) => !interrupts(each) && canWait(each.steps));
      for (const part of partsOf(step))
        visit(
          part.steps,
          { ...site, endsBranch: false, ...siteIn(step, part.steps, site.hasSequel || hasNext) },
          hasNext,
        );
    }
  };
  visit(
    flow.steps,
    {
      loop: null,
      isInBlock: false,
      isBeside: false,
      hasLingeringHandler: false,
      hasSequel: false,
      endsBranch: false,
    },
    false,
  );
  return sites;
}

/** Says how the site of a list inside the step differs from that of the step. */
function siteIn(step: Step, steps: Steps, hasSequel: boolean): Partial<ExitSite> {
  if (step.verb === 'for-each' || step.verb === 'repeat')
    return { loop: step, isInBlock: true, hasSequel: true };
  if (step.verb === 'parallel')
    return step.until === 'any'
      ? { isInBlock: true, hasSequel }
      : { isBeside: true, hasSequel, endsBranch: step.branches.every(endsOrIsQuick) };
  if (step.verb !== 'try') return {};
  if (steps === step.steps) return { isInBlock: true, hasSequel };
  const handler = step.handlers.find((each) => each.steps === steps);
  if (handler === undefined) return { loop: null, isInBlock: true, hasSequel: true };
  return interrupts(handler)
    ? {}
    : { isBeside: true, endsBranch: steps.every((each) => each.verb !== 'end' || isBare(each)) };
}

function endsOrIsQuick({ steps }: Branch): boolean {
  return steps.at(-1)?.verb === 'end' || !canWait(steps);
}

export function isBare({ name, message, reply }: EndStep): boolean {
  return name === null && message === null && reply === null;
}

const WAITING: readonly Step['verb'][] = ['call', 'wait', 'wait-first', 'user-task', 'flow', 'compensate'];

/** Whether the steps may last beyond the turn in which they begin. */
export function canWait(steps: Steps): boolean {
  return allIn(steps).some(({ verb }) => WAITING.includes(verb));
}

export function hasRunsAtOnce({ isParallel, atOnce }: ForEachStep): boolean {
  return isParallel && atOnce?.text !== '1';
}

/** Finds the innermost `on-error` around each `rethrow`. Undo steps are in none, because they run after their handler has ended. */
export function rethrowsIn(
  steps: Steps,
  around: Handler | null = null,
): readonly (readonly [RethrowStep, Handler | null])[] {
  return steps.flatMap((step) => {
    if (step.verb === 'rethrow') return [[step, around] as const];
    if (step.verb !== 'try') return partsOf(step).flatMap((part) => rethrowsIn(part.steps, around));
    return [
      ...rethrowsIn(step.steps, around),
      ...step.handlers.flatMap((each) => rethrowsIn(each.steps, each.kind === 'error' ? each : around)),
      ...rethrowsIn(step.compensation?.steps ?? []),
    ];
  });
}
