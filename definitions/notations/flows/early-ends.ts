/** The ways in which a branch of `parallel` with `any` can finish before its last step. */
import type { EndStep, Handler, ParallelStep, Step, Steps } from './flow.ts';

/**
 * The steps at which the path through `steps` can end while the rest of its block goes on: an `end`, or a `parallel` all
 * of whose branches can end. An `end` inside another block, or on a path beside this one, leaves this path running.
 */
export function earlyEndsOf(steps: Steps): readonly (EndStep | ParallelStep)[] {
  return steps.flatMap((step) => {
    if (step.verb === 'end') return step.isTerminating || step.endsFlow ? [] : [step];
    if (step.verb !== 'parallel') return alternativesOf(step).flatMap(earlyEndsOf);
    const canAllEnd = step.branches.every((branch) => earlyEndsOf(branch.steps).length > 0);
    return step.until === 'all' && canAllEnd ? [step] : [];
  });
}

/** Whether a path can get past the last of the steps. */
export function goesOn(steps: Steps): boolean {
  return steps.every((step) => {
    if (['end', 'fail', 'rethrow', 'break', 'next'].includes(step.verb)) return false;
    if (step.verb === 'parallel')
      return step.until === 'any' || step.branches.some((branch) => goesOn(branch.steps));
    return (step.verb !== 'choose' && step.verb !== 'wait-first') || alternativesOf(step).some(goesOn);
  });
}

/** Removes `terminate` from the ends that finish a branch of `parallel` with `any`, where it is implied. */
export function withPlainEnds(steps: Steps): Steps {
  const plain = <Part extends { readonly steps: Steps }>(part: Part): Part => ({
    ...part,
    steps: withPlainEnds(part.steps),
  });
  return steps.map((step): Step => {
    switch (step.verb) {
      case 'end':
        return step.endsFlow ? step : { ...step, isTerminating: false };
      case 'choose':
        return {
          ...step,
          cases: step.cases.map(plain),
          otherwise: step.otherwise && withPlainEnds(step.otherwise),
        };
      case 'wait-first':
        return { ...step, alternatives: step.alternatives.map(plain) };
      case 'try':
        return { ...step, handlers: step.handlers.map((each) => (interrupts(each) ? plain(each) : each)) };
      default:
        return step;
    }
  });
}

export function interrupts(handler: Handler): boolean {
  return handler.kind === 'error' || handler.isInterrupting;
}

/** The lists inside a step through which its own path may go on. */
function alternativesOf(step: Step): readonly Steps[] {
  if (step.verb === 'choose') return [...step.cases.map(({ steps }) => steps), step.otherwise ?? []];
  if (step.verb === 'wait-first') return step.alternatives.map(({ steps }) => steps);
  return step.verb === 'try' ? step.handlers.filter(interrupts).map(({ steps }) => steps) : [];
}
