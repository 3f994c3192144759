/**
 * Spreads the runs of a multi-instance activity over several turns, if one turn cannot hold them.
 *
 * - A turn is first tried with all runs, so a loop that fits keeps its order and its single commit. If the turn reaches a
 *   limit, `advance` repeats it with the long loops paced.
 * - A paced loop opens one run at a time, and lets it come to a wait. When the turn has done its share, the loop sets a timer
 *   that is due at once, and goes on in that timer's turn.
 * - A short loop is never paced, so an endless cycle around one still fails.
 */
import { ownProperty } from '../../../definitions/data/values/value.ts';
import type { AdvanceResult } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Snapshot, Wait } from '../state/snapshot.ts';
import { INSTANCE_UNITS, type Step } from '../state/step.ts';

/** A paced turn opens runs until it has spent this many units: about 700 calls, and always fewer nodes than `STEP_LIMIT`. */
const PACED_UNITS = 1_000_000;
/** A loop is long if it takes this part of a turn. */
const LONG_SHARE = 1 / 4;

export function isPaced(step: Step, { elementId, scope }: LiveToken): boolean {
  if (step.pacedIds?.has(elementId) !== true) return false;
  // A transaction and a transient variable end with their turn.
  return step.records?.transaction === undefined && !seesTransient(scope);
}

function seesTransient({ graph, variables, parent }: LiveScope): boolean {
  const hasOwn = graph.transientVariables.some((name) => (ownProperty(variables, name) ?? null) !== null);
  return hasOwn || (parent !== null && seesTransient(parent));
}

/**
 * Counts the runs that a parallel loop is about to begin, or paces a long loop whose runs the turn cannot even open.
 * @throws ElementFailure if it can do neither; no run is begun then
 */
export function admitRuns(step: Step, owner: LiveToken, count: number): void {
  const { limits, unitsLeft } = step.budget;
  const units = count * INSTANCE_UNITS;
  if (units > Math.max(unitsLeft, LONG_SHARE * limits.turnUnits)) pace(step, owner);
  if (isPaced(step, owner)) return;
  if (units > unitsLeft)
    throw new ElementFailure(
      'SUTRA.CORE.COST_LIMIT',
      `${count} parallel instances are more than one turn can begin`,
    );
  step.begunInstanceCount += count;
}

function pace(step: Step, { elementId }: LiveToken): void {
  step.pacedIds = new Set(step.pacedIds).add(elementId);
}

/** Leaves a paced loop's further runs to a later turn, if this one has done its share. Returns whether it did. */
export function pauseIfBusy(step: Step, owner: LiveToken): boolean {
  const { limits, unitsLeft } = step.budget;
  if (limits.turnUnits - unitsLeft < Math.min(PACED_UNITS, LONG_SHARE * limits.turnUnits)) return false;
  const { id: tokenId, elementId } = owner;
  const dueAtMs = step.context.nowMs;
  step.addWait(owner, { kind: 'timer', id: step.allocate(), tokenId, elementId, dueAtMs, purpose: 'loop' });
  return true;
}

/** Lets a loop go on whose timer has fired. It waits for other work on the agenda, such as a worker's inline code. */
export function resumeLoop(step: Step, owner: LiveToken, wait: Wait): void {
  step.satisfyWait(wait);
  pace(step, owner);
  step.openAgenda().addLast({ id: owner.id, action: 'opening' });
}

export function isPause(wait: Wait): boolean {
  return wait.kind === 'timer' && wait.purpose === 'loop';
}

/** Lists the element ids of the long loops that were still open when the turn reached a limit. */
export function longLoopsIn(before: Snapshot | null, result: AdvanceResult): ReadonlySet<string> | null {
  if (result.kind !== 'advanced' || !hasReachedLimit(before, result)) return null;
  const { tokens, parts = [], nextSequence } = result.snapshot;
  // Ids are drawn as the turn goes on, so a token's id tells how early its loop began.
  const lastEarlyId = nextSequence - LONG_SHARE * (nextSequence - (before?.nextSequence ?? 0));
  const owners = [...tokens, ...parts.flatMap((part) => part.tokens)].filter(
    ({ id, loop }) => id <= lastEarlyId && (loop?.total ?? 0) > 1,
  );
  return owners.length === 0 ? null : new Set(owners.map(({ elementId }) => elementId));
}

export function hasReachedLimit(before: Snapshot | null, result: AdvanceResult): boolean {
  const failure = result.kind === 'advanced' ? result.snapshot.failure : null;
  if (failure === null || failure === before?.failure) return false;
  return failure.code === 'SUTRA.CORE.COST_LIMIT' || failure.code === 'SUTRA.CORE.STEP_LIMIT';
}
