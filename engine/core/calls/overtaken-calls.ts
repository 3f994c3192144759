/**
 * Finds the calls that still wait, and that a path beside them could repeat.
 *
 * O1 Branches that begin together are different work. Only an event, such as a timer, can make a path react to a call
 *    that does not end. So a call counts once an event has come while it waits.
 * O2 It counts if an attempt has failed in doubt. A healthy request counts only once a timer has fired, and only if that
 *    timer watches it or the new request is the same.
 * O3 The items of a loop that run side by side are different work.
 * O4 If the loops are wide, one looks into the parts of another only for its first request on a channel. Otherwise each of
 *    its turns would load them all.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import { isInside, isWithin, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { areOtherRuns, runsAround } from './calls-in-doubt.ts';
import { followsTimer, followsTimerAround, placeOf } from './late-paths.ts';

interface Overview {
  /** The overtaken calls, by `groupsOf`. */
  readonly groups: ReadonlyMap<string, ReadonlySet<WaitOf<'call'>>>;
  /** What this turn has yet to judge of a group, for each place that sends. A call can be late for one place only. */
  readonly unjudged: Map<string, Set<WaitOf<'call'>>>;
  /** The parts of these loops may have overtaken calls. */
  readonly loops: readonly LiveToken[];
  readonly isWide: boolean;
  readonly doubtedIds: Set<number>;
  hasAllParts: boolean;
}

/** Loops with more runs than this in all are wide (O4). */
const MAX_RELOADED_RUNS = 100;

/** One turn may send thousands of requests. */
const overviews = new WeakMap<Step, Overview>();

/**
 * Puts the calls in doubt that the token's request could repeat.
 * @param digestOf gives the request's digest, and is called only if there is a call to compare it with
 * @throws NeedsParts, NeedsRequests
 */
export function doubtOvertakenCalls(
  step: Step,
  token: LiveToken,
  channel: string,
  digestOf: () => string,
): void {
  const { callsInDoubt, context } = step;
  const overview = getOrAdd(overviews, step, () => overviewOf(step));
  const holderIds = [null, token.scope.partId, ...otherLoopIds(step, overview, token, channel)];
  if (overview.groups.size === 0) return;
  const [runs, digest, place] = [runsAround(token.scope), digestOf(), placeOf(token)];
  for (const name of groupsOf(holderIds, channel, digest)) {
    const group = getOrAdd(overview.unjudged, `${place} ${name}`, () => new Set(overview.groups.get(name)));
    for (const wait of group) {
      const caller = step.waits.has(wait.id) ? step.tokens.get(wait.tokenId ?? -1) : undefined;
      if (caller === undefined || areOtherRuns(runs, runsAround(caller.scope))) continue;
      group.delete(wait);
      const isLate =
        wait.isLate === true ||
        (wait.digest === digest
          ? callsInDoubt.hasSeenTimer(wait) || followsTimer(token)
          : followsTimerAround(token, caller));
      const counts = { inFlight: isLate, accepted: isLate };
      if (overview.doubtedIds.has(wait.id) || !callsInDoubt.isInDoubt(context, wait, counts)) continue;
      overview.doubtedIds.add(wait.id);
      step.leaveInDoubt(wait);
    }
  }
}

/** Marks the calls that wait in the token or scope whose timer fires (O2). @throws NeedsParts */
export function noteTimer(step: Step, holder: LiveToken | LiveScope): void {
  const { callsInDoubt, tokens, waits } = step;
  callsInDoubt.noteTimer();
  const isWatched = (token: LiveToken | undefined): boolean =>
    token !== undefined && ('tokens' in holder ? isWithin(token.scope, holder) : isInside(token, holder));
  for (const token of tokens.values())
    if (callsInDoubt.mayHaveOvertakenParts(token) && isWatched(token)) step.requireParts();
  for (const wait of waits.values())
    if (callsInDoubt.isOvertaken(wait) && wait.isLate !== true && isWatched(tokens.get(wait.tokenId ?? -1)))
      step.replaceWait({ ...wait, isLate: true });
  forgetOverview(step);
}

/** Ends the doubt that the instance's failure has named. A call that still waits counts again after the next event. */
export function confirmDoubt(step: Step): void {
  const ended = step.callsInDoubt.confirm(step.before.failure);
  if (ended.length === 0) return;
  for (const wait of step.waits.values()) {
    if (!step.callsInDoubt.isOvertaken(wait)) continue;
    if (ended.some(({ id, channel }) => (id === null ? channel === wait.requestChannel : id === wait.id)))
      step.replaceWait({ ...wait, confirmedAt: step.allocate(), isLate: false });
  }
}

/** Call this when waits change, or runs leave their parts, in the middle of a turn. */
export function forgetOverview(step: Step): void {
  overviews.delete(step);
}

/** Notes a call that heeds doubt in the loop whose part has it, for the turns that lack this part. */
export function noteHeedingCall(step: Step, scope: LiveScope): void {
  const loop = partedLoopOf(step, scope)?.loop;
  if (loop) loop.heedsDoubt = true;
}

/** Returns the loops whose parts the request must look into (O4). @throws NeedsParts */
function otherLoopIds(
  step: Step,
  overview: Overview,
  { scope }: LiveToken,
  channel: string,
): readonly number[] {
  const own = partedLoopOf(step, scope) ?? itemLoopOf(scope);
  const others = overview.loops.filter((loop) => loop !== own);
  if (others.length === 0) return [];
  if (own?.loop?.checkedChannels.includes(channel) === true) {
    if (overview.isWide && !overview.hasAllParts && !others.some((loop) => isInside(loop, own))) return [];
  } else if (own?.loop) own.loop.checkedChannels = [...own.loop.checkedChannels, channel];
  if (!overview.hasAllParts) step.requireParts();
  overview.hasAllParts = true;
  return others.map(({ id }) => id);
}

function overviewOf(step: Step): Overview {
  const { callsInDoubt, tokens, waits } = step;
  const groups = new Map<string, Set<WaitOf<'call'>>>();
  for (const wait of waits.values()) {
    if (!callsInDoubt.isOvertaken(wait)) continue;
    const scope = step.scopeOf(wait);
    const holderIds = [scope.partId, partedLoopOf(step, scope)?.id ?? null];
    for (const name of groupsOf(holderIds, wait.requestChannel, wait.digest ?? ''))
      getOrAdd(groups, name, () => new Set()).add(wait);
  }
  const loops = [...tokens.values()].filter((token) => callsInDoubt.mayHaveOvertakenParts(token));
  let runCount = 0;
  for (const { loop } of tokens.values()) if (loop?.isParted === true) runCount += loop.total ?? 0;
  const isWide = runCount > MAX_RELOADED_RUNS;
  return { groups, unjudged: new Map(), loops, isWide, doubtedIds: new Set(), hasAllParts: false };
}

/** Names the calls with this channel or digest. A holder is a part, a loop with parts, or null for the snapshot. */
function groupsOf(holderIds: readonly (number | null)[], channel: string, digest: string): readonly string[] {
  return [...new Set(holderIds.map(String))].flatMap((id) => [
    `${id} channel ${channel}`,
    `${id} digest ${digest}`,
  ]);
}

function partedLoopOf({ parts }: Step, { partId }: LiveScope): LiveToken | undefined {
  return partId === null ? undefined : parts.get(partId)?.owner;
}

/** Returns the token of the innermost loop over items around the scope. */
function itemLoopOf({ owner }: LiveScope): LiveToken | undefined {
  if (owner === null) return undefined;
  const node = owner.scope.graph.node(owner.elementId);
  const isLoop = owner.loop !== null && isActivity(node) && node.loop?.kind === 'multiInstance';
  return isLoop ? owner : itemLoopOf(owner.scope);
}
