/** A wide plan has a second version: it ends with one more call, and its undo steps have other ids and read more. */
import { allSteps, portableRetry, type Plan, type PlanStep } from './plan.ts';

export const ADDED_STEP: PlanStep = { id: 'added', kind: 'call', blocks: [] };

export const undoIdOf = ({ id, isRenamed }: PlanStep): string => `undo-${id}${isRenamed ? '-new' : ''}`;

/** Returns the id that an element has in the first version. */
export const firstIdOf = (elementId: string | null): string => elementId?.replace(/-new$/, '') ?? '';

export function planOfVersion(plan: Plan, version: string): Plan {
  if (!plan.isWide || version === '1') return plan;
  const added = plan.isPortable ? { ...ADDED_STEP, options: { retry: portableRetry(3) } } : ADDED_STEP;
  return { ...plan, steps: [...changed(plan.steps, true), added] };
}

/** A migration can map only the elements of processes that are running, so a called one keeps its ids. */
function changed(steps: readonly PlanStep[], isRenamed: boolean): PlanStep[] {
  return steps.map((step) => ({
    ...step,
    ...step.next,
    isRenamed,
    readsMore: true,
    blocks: step.blocks.map((block) => changed(block, isRenamed && step.kind !== 'child')),
  }));
}

/** Maps the ids of the other version to those of this one. */
export function elementsFor(plan: Plan, version: string): Record<string, string> {
  const pairs = allSteps(planOfVersion(plan, '2').steps)
    .filter(
      ({ step }) => ['call', 'block'].includes(step.kind) && step.undoes && !step.next && step.isRenamed,
    )
    .map(({ step }) => [`undo-${step.id}`, undoIdOf(step)]);
  return Object.fromEntries(version === '1' ? pairs.map((pair) => pair.toReversed()) : pairs);
}
