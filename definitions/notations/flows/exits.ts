/** Where the steps `end`, `break`, `next` and `rethrow` stand, which decides what they must interrupt and whether they are allowed. */
import {
  allIn,
  exclusiveHandlersOf,
  interrupts,
  isExclusivePart,
  partsOf,
  type Block,
} from './flow-parts.ts';
import type {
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
  /** This is the innermost loop. Undo steps are in none, because they run after their loop has ended, and nor are exclusive handlers. */
  readonly loop: ForEachStep | RepeatStep | null;
  /** The step is inside a sub-process. */
  readonly isInBlock: boolean;
  /** The step is in a branch of `parallel`, or in a handler with `continue: true`. */
  readonly isBeside: boolean;
  /** Earlier in the file is such a handler that waits, and so may still run after its `try`. Or the flow itself has one. */
  readonly hasLingeringHandler: boolean;
}

export function exitSitesOf(flow: Flow): ReadonlyMap<EndStep | BreakStep | NextStep, ExitSite> {
  const sites = new Map<EndStep | BreakStep | NextStep, ExitSite>();
  let hasLingeringHandler = exclusiveHandlersOf(flow).some(({ steps }) => canWait(steps));
  const visit = (steps: Steps, site: ExitSite): void => {
    for (const step of steps) {
      if (step.verb === 'end' || step.verb === 'break' || step.verb === 'next')
        sites.set(step, { ...site, hasLingeringHandler });
      if (step.verb === 'try')
        hasLingeringHandler ||= step.handlers.some(
          (each) => !interrupts(each) && !isExclusivePart(step, each.steps) && canWait(each.steps),
        );
      for (const part of partsOf(step)) visit(part.steps, { ...site, ...siteIn(step, part.steps) });
    }
  };
  visit(flow.steps, { loop: null, isInBlock: false, isBeside: false, hasLingeringHandler: false });
  for (const { steps } of flow.handlers ?? [])
    visit(steps, { loop: null, isInBlock: true, isBeside: false, hasLingeringHandler });
  return sites;
}

/** Says how the site of a list inside the step differs from that of the step. */
function siteIn(step: Step, steps: Steps): Partial<ExitSite> {
  if (step.verb === 'for-each' || step.verb === 'repeat') return { loop: step, isInBlock: true };
  if (step.verb === 'parallel') return step.until === 'any' ? { isInBlock: true } : { isBeside: true };
  if (step.verb !== 'try') return {};
  if (steps === step.steps) return { isInBlock: true };
  const handler = step.handlers.find((each) => each.steps === steps);
  if (handler === undefined || isExclusivePart(step, steps)) return { loop: null, isInBlock: true };
  return interrupts(handler) ? {} : { isBeside: true };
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
export function rethrowsOf({
  steps,
  handlers = [],
}: Block): readonly (readonly [RethrowStep, Handler | null])[] {
  return rethrowsIn([...steps, ...handlers.flatMap((handler) => handler.steps)]);
}

function rethrowsIn(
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
