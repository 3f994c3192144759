/**
 * Builds the steps that split a path and join its branches again.
 *
 * B1 At most one token leaves such a step, whichever branch it took.
 * B2 A join does not wait for a branch that has ended. If a branch may either end or continue, the join is an inclusive gateway,
 *    because a parallel gateway would wait for ever.
 */
import { catching } from './events.ts';
import { buildAny } from './parts.ts';
import { joined, nodeOf, type Outcome, type StepBuilder } from './site.ts';

export const buildChoose: StepBuilder<'choose'> = (site, step, from) => {
  const way = site.scope.add(nodeOf(step, 'exclusiveGateway'), [from]);
  const cases = step.cases.map(({ when, name, steps, place }) =>
    site.steps(steps, site.scope.branch(way, { condition: when, name, place })),
  );
  const otherwise = site.scope.branch(way, { isDefault: true });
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

export const buildParallel: StepBuilder<'parallel'> = (site, step, from) => {
  if (step.until === 'any') return buildAny(site, step, from);
  const way = site.scope.add(nodeOf(step, 'parallelGateway'), [from]);
  const outcomes = step.branches.map(({ name, place, steps }) =>
    site.steps(steps, site.scope.branch(way, { name, place })),
  );
  const open = outcomes.filter((outcome) => outcome.open !== null);
  const kind = mayEnd(open) ? 'inclusiveGateway' : 'parallelGateway';
  return {
    open: joined(site, step, kind, open),
    mayEnd: mayEnd(open.length === 0 ? outcomes : open),
  };
};

function mayEnd(outcomes: readonly Outcome[]): boolean {
  return outcomes.some((outcome) => outcome.mayEnd);
}
