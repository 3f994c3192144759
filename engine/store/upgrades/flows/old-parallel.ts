import { buildAll } from '../../../../definitions/notations/flows/build/branches.ts';
/** Builds `parallel` as it was below edition 5, when an `end` in a branch ended only that branch. */
import { terminate } from '../../../../definitions/notations/flows/build/events.ts';
import type { Path } from '../../../../definitions/notations/flows/build/scope.ts';
import {
  addedNode,
  nodeOf,
  through,
  type Outcome,
  type Owner,
  type Site,
} from '../../../../definitions/notations/flows/build/site.ts';
import { allIn, interrupts } from '../../../../definitions/notations/flows/flow-parts.ts';
import type { ParallelStep, Step, Steps } from '../../../../definitions/notations/flows/flow.ts';

/** @param winningEnds collects the `end` steps that win a race. It is null below edition 3, where none did. */
export function buildOldParallel(
  site: Site,
  step: ParallelStep,
  from: Path,
  winningEnds: Set<Step> | null,
): Outcome {
  if (step.until === 'all') return buildAll(site, step, from, leavesLoop);
  const inner = site.inner();
  const start = inner.scope.add(addedNode(inner, step, 'startEvent', ['-start', 'the start']), []);
  const way = inner.scope.add(addedNode(inner, step, 'parallelGateway', ['-split', 'the gateway']), [start]);
  for (const [index, { name, place, steps }] of step.branches.entries()) {
    const race = { ...step, place };
    const path = inner.scope.branch(way, { name, place });
    const ends = winningEnds === null ? [] : earlyEndsOf(steps);
    for (const end of ends) winningEnds?.add(end);
    const open = ends.every(({ verb }) => verb === 'end')
      ? inner.steps(steps, path).open
      : buildWrapped(inner, race, `-branch-${index + 1}`, steps, path);
    addWin(inner, race, `-won-${index + 1}`, open);
  }
  return through(site, nodeOf(step, 'subProcess', { children: inner.scope.elements() }), from);
}

/** Of the branches that never reach the join, only these held it up. */
function leavesLoop(steps: Steps): boolean {
  return allIn(steps).some(({ verb }) => verb === 'break' || verb === 'next');
}

/** An end in a nested `parallel` cannot tell if it is the last, so a sub-process wraps the branch and waits for all its paths. */
function buildWrapped(site: Site, race: Owner, suffix: string, steps: Steps, from: Path): Path {
  const inner = site.inner();
  const start = inner.scope.add(addedNode(inner, race, 'startEvent', [`${suffix}-start`, 'the start']), []);
  addWin(inner, race, `${suffix}-won`, inner.steps(steps, start).open);
  const children = inner.scope.elements();
  return site.scope.add(addedNode(site, race, 'subProcess', [suffix, 'a branch'], { children }), [from]);
}

function addWin(site: Site, race: Owner, suffix: string, open: Path | null): void {
  if (open === null) return;
  const children = [terminate(site.context, race.place)];
  site.scope.add(addedNode(site, race, 'endEvent', [suffix, 'the end of a branch'], { children }), [open]);
}

/**
 * Finds the steps at which the path through `steps` can end while the rest of its block goes on: an `end`, or a `parallel` all
 * of whose branches can end. An `end` inside another block, or on a path beside this one, leaves this path running.
 */
function earlyEndsOf(steps: Steps): readonly Step[] {
  return steps.flatMap((step) => {
    if (step.verb === 'end') return step.isTerminating ? [] : [step];
    if (step.verb !== 'parallel') return alternativesOf(step).flatMap(earlyEndsOf);
    const canAllEnd = step.branches.every((branch) => earlyEndsOf(branch.steps).length > 0);
    return step.until === 'all' && canAllEnd ? [step] : [];
  });
}

/** Lists the steps inside a step through which its own path may go on. */
function alternativesOf(step: Step): readonly Steps[] {
  if (step.verb === 'choose') return [...step.cases.map(({ steps }) => steps), step.otherwise ?? []];
  if (step.verb === 'wait-first') return step.alternatives.map(({ steps }) => steps);
  return step.verb === 'try' ? step.handlers.filter(interrupts).map(({ steps }) => steps) : [];
}
