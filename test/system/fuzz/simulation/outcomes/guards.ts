/** Tells from a plan what its channels declare, and which of its calls are guarded. Source: docs/failures.md. */
import { allSteps, hasReplies, type Effect, type PlacedStep, type Plan, type PlanStep } from '../plan.ts';

export const TIMEOUT = 'SUTRA.CALL.TIMEOUT';
export const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
export const OUTCOME_UNKNOWN = 'SUTRA.CALL.OUTCOME_UNKNOWN';

/** With `perhaps`, it depends on the version, or on what else a block with undo steps has done. */
export type Guard = 'undo-steps' | 'channel' | 'perhaps' | null;

/** A package is refused unless it declares the effect of a call that the flow can leave. Such a call is harmless by default. */
export function effectOf(plan: Plan, placed: PlacedStep): Effect | undefined {
  const { step, around } = placed;
  if (step.options?.effect !== undefined || step.isRemote) return step.options?.effect;
  // This is what a request that does more than read is without a declaration.
  if (plan.isPortable) return 'idempotent';
  const hasAlwaysUndoSteps = hasUndoSteps(plan, placed) && step.next === undefined;
  const canBeLeft = step.hasTimeout || step.attempts || around.some((each) => leavesCalls(each.step));
  return hasReplies(plan) && canBeLeft && !hasAlwaysUndoSteps ? 'harmless' : undefined;
}

/** The undo step of an idempotent call is idempotent too. */
export function undoEffectOf(plan: Plan, { step, around }: PlacedStep): Effect | undefined {
  if (plan.isPortable || step.options?.effect === 'idempotent') return 'idempotent';
  return hasReplies(plan) && around.some((each) => leavesCalls(each.step)) ? 'harmless' : undefined;
}

const leavesCalls = ({ kind, event, code }: PlanStep): boolean =>
  kind === 'race' || event === 'timer' || code !== undefined;

export function guardOf(plan: Plan, placed: PlacedStep): Guard {
  const { step, around } = placed;
  if (!hasReplies(plan)) return null;
  if (step.next !== undefined) return 'perhaps';
  if (hasUndoSteps(plan, placed)) return 'undo-steps';
  if (around.some(({ step: outer }) => outer.kind === 'block' && (outer.undoes || outer.next)))
    return 'perhaps';
  const effect = effectOf(plan, placed);
  return (effect === undefined ? step.isRemote : effect !== 'harmless') ? 'channel' : null;
}

/** BPMN's own compensation knows no interrupted call. A file leaves it by a throw event that follows the rules of flows. */
function hasUndoSteps(plan: Plan, placed: PlacedStep): boolean {
  if (!placed.step.undoes || plan.notation !== 'bpmn') return placed.step.undoes === true;
  const processOf = ({ around }: PlacedStep) => around.findLast(({ step }) => step.kind === 'child')?.step.id;
  return allSteps(plan.steps).some(
    (each) =>
      each.step.kind === 'guard' &&
      each.step.undoes &&
      !each.step.isInside &&
      processOf(each) === processOf(placed),
  );
}
