/**
 * Builds the steps that split a path and join its branches again.
 *
 * B1 At most one token leaves such a step, whichever branch it took.
 * B2 A join does not wait for a branch that has ended. If a branch may either end or continue, the join is an inclusive gateway,
 *    because a parallel gateway would wait for ever.
 * B3 A branch that always ends the flow or the run must hold up the join until it does. So it gets a path there that is never taken.
 */
import { EMPTY_ELSE, type ParallelStep, type Steps } from '../flow.ts';
import { isOpen } from '../read/reach.ts';
import { generated } from './context.ts';
import { catching } from './events.ts';
import { buildAny } from './parts.ts';
import type { Path } from './scope.ts';
import { addedNode, joined, nodeOf, type Outcome, type Owner, type Site, type StepBuilder } from './site.ts';

export const buildChoose: StepBuilder<'choose'> = (site, step, from) => {
  const way = site.scope.add(nodeOf(step, 'exclusiveGateway'), [from]);
  const cases = step.cases.map(({ when, name, steps, place }) =>
    site.steps(steps, site.scope.branch(way, { condition: when, name, place })),
  );
  // The name tells lint that nothing is meant to happen for the other values.
  const label = step.otherwise?.length === 0 ? generated(step.place, EMPTY_ELSE) : null;
  const otherwise = site.scope.branch(way, { isDefault: true, name: label });
  const outcomes = [...cases, site.steps(step.otherwise ?? [], otherwise)];
  return { open: joined(site, step, 'exclusiveGateway', outcomes), mayEnd: mayEnd(outcomes) };
};

export const buildWaitFirst: StepBuilder<'wait-first'> = (site, step, from) => {
  const way = site.scope.add(nodeOf(step, 'eventBasedGateway'), [from]);
  const outcomes = step.alternatives.map((alternative) => {
    const event = nodeOf(alternative, 'intermediateCatchEvent', catching(site, alternative.trigger));
    const caught = site.scope.add(event, [site.scope.branch(way, { place: alternative.place })]);
    return site.steps(alternative.steps, caught);
  });
  return { open: joined(site, step, 'exclusiveGateway', outcomes), mayEnd: mayEnd(outcomes) };
};

export const buildParallel: StepBuilder<'parallel'> = (site, step, from) =>
  step.until === 'any' ? buildAny(site, step, from) : buildAll(site, step, from, () => true);

/** @param isAwaited tells whether the join waits for a branch that never reaches it (B3) */
export function buildAll(
  site: Site,
  step: ParallelStep,
  from: Path,
  isAwaited: (steps: Steps) => boolean,
): Outcome {
  const way = site.scope.add(nodeOf(step, 'parallelGateway'), [from]);
  const isJoined = step.branches.some(({ steps }) => isOpen(steps));
  const outcomes = step.branches.map(({ name, place, steps }, index) => {
    const path = site.scope.branch(way, { name, place });
    if (!isJoined || isOpen(steps) || !isAwaited(steps)) return site.steps(steps, path);
    return buildAwaited(site, { ...step, place }, index + 1, steps, path);
  });
  const open = outcomes.filter((outcome) => outcome.open !== null);
  const kind = mayEnd(open) ? 'inclusiveGateway' : 'parallelGateway';
  return {
    open: joined(site, step, kind, open),
    mayEnd: mayEnd(open.length === 0 ? outcomes : open),
  };
}

/** Builds a branch that never reaches the join (B3). */
function buildAwaited(site: Site, owner: Owner, number: number, steps: Steps, from: Path): Outcome {
  const gate = site.scope.add(addedNode(site, owner, 'exclusiveGateway', [`-branch-${number}`, 'a branch']), [
    from,
  ]);
  const outcome = site.steps(steps, site.scope.branch(gate, { condition: generated(owner.place, 'true') }));
  return { ...outcome, open: site.scope.branch(gate, { isDefault: true }) };
}

function mayEnd(outcomes: readonly Outcome[]): boolean {
  return outcomes.some((outcome) => outcome.mayEnd);
}
