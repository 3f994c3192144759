/**
 * Finds the calls that still wait, and that a path beside them could repeat.
 *
 * O1 Branches that begin together are different work. Only an event, such as a timer, can make a path react to a call
 *    that does not end. So a call counts once an event has come while it waits. It is then called overtaken.
 * O2 An overtaken call is in doubt if one of its attempts has failed in doubt. If its request is only in flight or accepted, a
 *    timer must have fired too: one around the call, or any timer if the new request is the same.
 * O3 The items of a loop that run side by side are different work.
 * O4 A parallel loop stores each run as a separate part, which most turns do not load. A request loads them only while they
 *    may have an overtaken call on its channel or to its host.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { isInside, isWithin, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { areOtherRuns, digestOf, runsAround, unknownDigestOf, type SentRequest } from './calls-in-doubt.ts';
import { followsTimer, followsTimerAround, placeOf } from './late-paths.ts';
import { warnIfWide } from './wide-loops.ts';

interface Overview {
  /** The overtaken calls, by `groupsOf`. */
  readonly groups: ReadonlyMap<string, ReadonlySet<WaitOf<'call'>>>;
  /** What this turn has yet to judge of a group, for each place that sends. A call can be late for one place only. */
  readonly unjudged: Map<string, Set<WaitOf<'call'>>>;
  /** The parts of these loops may have overtaken calls. */
  readonly loops: readonly LiveToken[];
  /** The ids of the loops whose loaded parts have some. */
  readonly overtakenLoopIds: ReadonlySet<number | null>;
  readonly doubtedIds: Set<number>;
  hasAllParts: boolean;
}

/** One turn may send thousands of requests. */
const overviews = new WeakMap<Step, Overview>();

/** Puts the calls in doubt that the token's request could repeat. @throws NeedsParts, NeedsRequests */
export function doubtOvertakenCalls(
  step: Step,
  token: LiveToken,
  request: SentRequest,
  channel: ChannelDefinition | undefined,
): void {
  const { callsInDoubt, context } = step;
  const overview = getOrAdd(overviews, step, () => overviewOf(step));
  const holderIds = [
    null,
    token.scope.partId,
    ...otherLoopIds(step, overview, token, request.channel, hostOf(channel)),
  ];
  if (overview.groups.size === 0) return;
  const [runs, place] = [runsAround(token.scope), placeOf(token)];
  const digests = [digestOf(request, channel), unknownDigestOf(channel)];
  for (const name of groupsOf(holderIds, request.channel, digests)) {
    const group = getOrAdd(overview.unjudged, `${place} ${name}`, () => new Set(overview.groups.get(name)));
    for (const wait of group) {
      const caller = step.waits.has(wait.id) ? step.tokens.get(wait.tokenId ?? -1) : undefined;
      if (caller === undefined || areOtherRuns(runs, runsAround(caller.scope))) continue;
      group.delete(wait);
      const isLate =
        wait.isLate === true ||
        (digests.includes(wait.digest ?? '')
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

/** Notes a call that heeds doubt in the loop whose part has it (O4). */
export function noteHeedingCall(
  step: Step,
  wait: WaitOf<'call'>,
  channel: ChannelDefinition | undefined,
): void {
  const loop = partedLoopOf(step, step.scopeOf(wait))?.loop;
  if (!loop) return;
  const { fromId = wait.id, channels = [], hosts = [] } = loop.heedingCalls ?? {};
  loop.heedingCalls = {
    fromId: Math.min(fromId, wait.id),
    channels: [...new Set([...channels, wait.requestChannel])],
    hosts: [...new Set([...hosts, hostOf(channel)])],
  };
}

/** Returns null if the channel's requests may go to any host. */
function hostOf(channel: ChannelDefinition | undefined): string | null {
  return channel?.connector?.isAnyHost === true ? null : (URL.parse(channel?.bind ?? '')?.host ?? null);
}

/** Returns the other loops whose calls the request could repeat, and loads their parts (O4). @throws NeedsParts */
function otherLoopIds(
  step: Step,
  overview: Overview,
  { scope }: LiveToken,
  channel: string,
  host: string | null,
): readonly number[] {
  const own = partedLoopOf(step, scope);
  const others = overview.loops.filter((token) => {
    const { channels = [], hosts = [] } = token.loop?.heedingCalls ?? {};
    const mayShareHost = host === null || hosts.includes(host) || hosts.includes(null);
    return token !== own && (mayShareHost || channels.includes(channel));
  });
  if (others.length === 0) return [];
  if (!overview.hasAllParts) {
    step.requireParts();
    // The runs of a loop send in many turns, and each of those reads the other loop.
    if (isInLoop(scope)) for (const token of others) warnIfWide(step, token);
  }
  overview.hasAllParts = true;
  // Until the next event, later turns need not load a loop whose overtaken calls have all ended.
  for (const { id, loop } of others)
    if (loop?.heedingCalls && !overview.overtakenLoopIds.has(id))
      loop.heedingCalls = { ...loop.heedingCalls, fromId: step.callsInDoubt.overtakenBelow };
  return others.map(({ id }) => id);
}

function overviewOf(step: Step): Overview {
  const { callsInDoubt, tokens, waits } = step;
  const groups = new Map<string, Set<WaitOf<'call'>>>();
  const overtakenLoopIds = new Set<number | null>();
  for (const wait of waits.values()) {
    if (!callsInDoubt.isOvertaken(wait)) continue;
    const scope = step.scopeOf(wait);
    const loopId = partedLoopOf(step, scope)?.id ?? null;
    overtakenLoopIds.add(loopId);
    for (const name of groupsOf([scope.partId, loopId], wait.requestChannel, [wait.digest ?? '']))
      getOrAdd(groups, name, () => new Set()).add(wait);
  }
  const loops = [...tokens.values()].filter((token) => callsInDoubt.mayHaveOvertakenParts(token));
  return { groups, unjudged: new Map(), loops, overtakenLoopIds, doubtedIds: new Set(), hasAllParts: false };
}

/** Names the calls with this channel or these digests. A holder is a part, a loop with parts, or null for the snapshot. */
function groupsOf(
  holderIds: readonly (number | null)[],
  channel: string,
  digests: readonly string[],
): readonly string[] {
  return [...new Set(holderIds.map(String))].flatMap((id) => [
    `${id} channel ${channel}`,
    ...digests.map((digest) => `${id} digest ${digest}`),
  ]);
}

function partedLoopOf({ parts }: Step, { partId }: LiveScope): LiveToken | undefined {
  return partId === null ? undefined : parts.get(partId)?.owner;
}

function isInLoop({ owner }: LiveScope): boolean {
  return owner !== null && (owner.loop !== null || isInLoop(owner.scope));
}
