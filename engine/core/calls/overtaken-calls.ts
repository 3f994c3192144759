/**
 * Finds the calls that still wait, and that a path beside them could repeat.
 *
 * O1 Branches that begin together are different work. Only an event, such as a timer, can make a path react to a call
 *    that does not end. So a call counts once an event has come while it waits.
 * O2 It counts if an attempt has failed in doubt. A healthy request counts only in the turn of a timer, and only if that
 *    timer watches it or the new request is the same.
 * O3 The items of a loop that run side by side are different work.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { areOtherRuns, runsAround } from './calls-in-doubt.ts';

interface Overview {
  readonly byPart: ReadonlyMap<number | null, readonly WaitOf<'call'>[]>;
  readonly partedLoopIds: readonly number[];
}

/** One turn may send thousands of requests. */
const overviews = new WeakMap<Step, Overview>();

/** Puts the calls in doubt that the token's request could repeat. @throws NeedsParts, NeedsRequests */
export function doubtOvertakenCalls(step: Step, token: LiveToken, channel: string, digest: string): void {
  const { callsInDoubt, context } = step;
  const runs = runsAround(token.scope);
  for (const { id } of overtakenCalls(step, token.scope.partId)) {
    const wait = step.waits.get(id);
    if (wait?.kind !== 'call' || (wait.requestChannel !== channel && wait.digest !== digest)) continue;
    const caller = step.holderOf(wait);
    if ('tokens' in caller || areOtherRuns(runs, runsAround(caller.scope))) continue;
    const { timerHolder } = callsInDoubt;
    const isLate = timerHolder !== null && (wait.digest === digest || isInside(caller, timerHolder));
    const counts = { inFlight: isLate, accepted: isLate };
    if (callsInDoubt.isInDoubt(context, wait, counts)) step.leaveInDoubt(wait);
  }
}

/** A run that is stored as a part sees other loops' parts only if it has begun since the event, so that wide loops stay cheap. */
function overtakenCalls(step: Step, partId: number | null): readonly WaitOf<'call'>[] {
  const { byPart, partedLoopIds } = getOrAdd(overviews, step, () => overviewOf(step));
  const ownLoopId = partId === null ? null : step.parts.get(partId)?.owner.id;
  const isNew = partId === null || partId >= step.callsInDoubt.overtakenBelow;
  if (!isNew || partedLoopIds.every((id) => id === ownLoopId))
    return [...new Set([null, partId])].flatMap((id) => byPart.get(id) ?? []);
  step.requireParts();
  return [...byPart.values()].flat();
}

function overviewOf(step: Step): Overview {
  const byPart = new Map<number | null, WaitOf<'call'>[]>();
  for (const wait of step.waits.values())
    if (step.callsInDoubt.isOvertaken(wait)) getOrAdd(byPart, step.scopeOf(wait).partId, () => []).push(wait);
  const partedLoopIds = step.before.tokens.filter(({ loop }) => loop?.isParted === true).map(({ id }) => id);
  return { byPart, partedLoopIds };
}

function isInside(token: LiveToken, holder: LiveToken | LiveScope): boolean {
  const { scope } = token;
  return token === holder || scope === holder || (scope.owner !== null && isInside(scope.owner, holder));
}
