/**
 * Remembers the calls that have ended while their request over HTTP was in doubt, and holds back what could repeat their work.
 *
 * D1 The engine cannot tell a repetition from other work. So it holds every request on the call's channel, and an
 *    identical request on any other channel. A version that lacks the call's step may do its work on any channel, so all
 *    requests of that version are held.
 * D2 Another item of a parallel loop and another undo handler are other work, unless they make the very same request.
 *    A loop that takes its items one by one may try one thing in several ways, so its next item is held.
 * D3 The doubt ends when a person retries or moves the step that it holds, or when a saga finds the call failed or undoes it.
 * D4 A model may abandon a healthy request on purpose: one that has lost a race to a result, or that its service has accepted.
 *    That is no doubt, unless a timer has fired while it waited, or an operator has given up waiting.
 * D5 A call that still waits joins them if a path beside it could repeat it (overtaken-calls.ts).
 * D6 A migration adds the ended calls that only read, if the new version gives them `effect: once` (migration/earlier-doubts.ts).
 */
import { sha256 } from '../../../base/sha256.ts';
import { stringifyWithValues } from '../../../definitions/data/values/value-codec.ts';
import { METHOD_HEADER, URL_HEADER } from '../../../definitions/model/connector.ts';
import { isActivity } from '../../../definitions/model/model.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { http, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { publicKeyOf } from '../keys/public-key.ts';
import type { CoreCode } from '../state/codes.ts';
import type { SendEffect } from '../state/effect.ts';
import { ElementFailure } from '../state/element-failure.ts';
import { NeedsRequests } from '../state/incomplete.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { CallAttempt, CallInDoubt, Failure, Snapshot, Token, Wait, WaitOf } from '../state/snapshot.ts';
import type { AdvanceContext, Stimulus } from '../state/stimulus.ts';
import { channelOf } from './call-target.ts';

export const CALL_IN_DOUBT = 'SUTRA.CALL.OUTCOME_UNKNOWN' satisfies CoreCode;

/** Beyond this many calls, one more stands for all others on its channel, so that a wide loop cannot swell the snapshot. */
const MAX_CALLS = 100;
export const MAX_NAMED_KEYS = 5;

/** Stands for the digest of calls of which nothing is known, and which any request over HTTP could repeat. */
export const ANY_DIGEST = '*';

const GIVING_UP: ReadonlySet<Stimulus['kind']> = new Set([
  'timer',
  'fireTimer',
  'move',
  'modify',
  'cancelCall',
  'cancel',
]);

/** A message and a timer are events too, unless they belong to a call. */
const EVENTS: ReadonlySet<Stimulus['kind']> = new Set([
  'signal',
  'completeUserTask',
  'launchActivity',
  'setVariables',
  'setCallVariables',
  'move',
  'modify',
]);

export type SentRequest = Pick<SendEffect, 'channel' | 'headers' | 'body'>;

/** Says which healthy requests count as in doubt. */
interface HealthyRequests {
  readonly inFlight: boolean;
  readonly accepted: boolean;
}

export class CallsInDoubt {
  all: readonly CallInDoubt[];
  /** An event has come since the waits below this id began (D5). */
  overtakenBelow: number;
  #timerBelow: number;
  #cause: Stimulus['kind'] = 'start';
  #endsRace = false;
  readonly #tokens: ReadonlyMap<number, LiveToken>;
  readonly #firstNewId: number;

  constructor(tokens: ReadonlyMap<number, LiveToken>, before: Snapshot) {
    this.#tokens = tokens;
    this.#firstNewId = before.nextSequence;
    this.all = before.callsInDoubt ?? [];
    this.overtakenBelow = before.overtakenBelow ?? 0;
    this.#timerBelow = before.timerBelow ?? 0;
  }

  beginTurn(cause: Stimulus['kind']): void {
    this.#cause = cause;
    if (EVENTS.has(cause)) this.noteEvent();
  }

  noteEvent(): void {
    this.overtakenBelow = this.#firstNewId;
  }

  noteTimer(): void {
    this.noteEvent();
    this.#timerBelow = this.#firstNewId;
  }

  hasSeenTimer({ id, confirmedAt }: WaitOf<'call'>): boolean {
    return (confirmedAt ?? id) < this.#timerBelow;
  }

  isOvertaken(wait: Wait): wait is WaitOf<'call'> {
    if (wait.kind !== 'call' || wait.digest === undefined) return false;
    return (wait.confirmedAt ?? wait.id) < this.overtakenBelow;
  }

  /** The answer does not depend on which parts are loaded. */
  mayHaveOvertakenParts({ loop }: Token | LiveToken): boolean {
    return loop?.isParted === true && (loop.heedingCalls?.fromId ?? Infinity) < this.overtakenBelow;
  }

  /**
   * Whether the call's request heeds doubt, and may have had its effect.
   * @param counts by default, what holds for a call that stops waiting (D4)
   * @throws NeedsRequests
   */
  isInDoubt(
    context: AdvanceContext,
    wait: WaitOf<'call'>,
    counts: HealthyRequests = this.#countsAtEnd(wait),
  ): boolean {
    if (wait.digest === undefined || wait.kept !== undefined || context.requestOf === undefined) return false;
    if (wait.acceptedWith !== undefined) return counts.accepted;
    const request = context.requestOf(wait.idempotencyKey);
    if (request === undefined) throw new NeedsRequests();
    // A request that is gone was discarded, and only its row knew the outcome.
    if (request === null) return true;
    if (request.mayHaveArrived !== true) return false;
    return counts.inFlight || request.hasFailedInDoubt === true || request.delivery === 'in-doubt';
  }

  /** The path of a timer may take several turns to end the call, so the last turn's cause does not tell who has given up. */
  #countsAtEnd(wait: WaitOf<'call'>): HealthyRequests {
    if (this.hasSeenTimer(wait)) return { inFlight: true, accepted: true };
    return { inFlight: !this.#endsRace, accepted: GIVING_UP.has(this.#cause) };
  }

  /** Runs the interruption of the branches or runs that another has outrun (D4). */
  endRace(interrupt: () => void): void {
    this.#endsRace = this.#cause === 'message';
    try {
      interrupt();
    } finally {
      this.#endsRace = false;
    }
  }

  has(waitId: number): boolean {
    return this.all.some(({ id }) => id === waitId);
  }

  /** Only a migration lets a call go on to its next attempt while an earlier one is in doubt (D6). */
  mayHaveEarlierAttempts({ attempt }: CallAttempt): boolean {
    return attempt > 1 && this.all.some(({ id }) => id === 0);
  }

  add(context: AdvanceContext, { id: tokenId, scope }: LiveToken, wait: WaitOf<'call'>): void {
    const { id, elementId, idempotencyKey, requestChannel: channel, digest = '' } = wait;
    const isFull = this.all.length >= MAX_CALLS;
    if (isFull && this.all.some((call) => call.channel === channel && call.runs.length === 0)) return;
    const [processId, runs] = [scope.graph.process.id, isFull ? [] : runsAround(scope)];
    const call = { id: isFull ? null : id, tokenId, processId, elementId, channel, idempotencyKey };
    this.all = [...this.all, { ...call, ...moduleOf(context, scope.deploymentId), digest, runs }];
  }

  /** @throws ElementFailure if the token's request could repeat a call in doubt */
  hold(
    context: AdvanceContext,
    token: LiveToken,
    request: SentRequest,
    channel: ChannelDefinition | undefined,
  ): void {
    const [runs, digest] = [runsAround(token.scope), digestOf(request, channel)];
    const digests = [
      digest,
      unknownDigestOf(channel),
      ...(transportKindOf(channel) === http ? [ANY_DIGEST] : []),
    ];
    const isOtherWork = (call: CallInDoubt): boolean =>
      call.digest !== digest && areOtherRuns(runs, call.runs);
    const isAlike = (call: CallInDoubt): boolean =>
      digests.includes(call.digest) ||
      [call.channel, currentChannelOf(context, token.scope, call)].includes(request.channel) ||
      hasLostStep(context, token.scope, call);
    const repeated = this.all.filter((call) => isAlike(call) && !isOtherWork(call));
    if (repeated.length === 0) return;
    // A person sees only the first failure, so a call stays with the first token that it holds.
    const unclaimed = repeated.filter(({ tokenId }) => this.#tokens.get(tokenId)?.state !== 'failed');
    this.all = this.all.map((call) => (unclaimed.includes(call) ? { ...call, tokenId: token.id } : call));
    throw new ElementFailure(CALL_IN_DOUBT, heldText(token, repeated));
  }

  /** Removes and returns the calls of which the failure has told a person. */
  confirm(failure: Failure | null): readonly CallInDoubt[] {
    if (failure?.code !== CALL_IN_DOUBT) return [];
    const named = this.all.filter(({ tokenId }) => tokenId === failure.tokenId);
    this.all = this.all.filter((call) => !named.includes(call));
    return named;
  }

  forget(waitId: number): void {
    this.all = this.all.filter(({ id }) => id !== waitId);
  }

  addTo(snapshot: Snapshot): Snapshot {
    const { all: callsInDoubt, overtakenBelow } = this;
    const withCalls = callsInDoubt.length === 0 ? snapshot : { callsInDoubt, ...snapshot };
    if (overtakenBelow === 0) return withCalls;
    const mayHaveAny =
      snapshot.waits.some((wait) => this.isOvertaken(wait)) ||
      snapshot.tokens.some((token) => this.mayHaveOvertakenParts(token));
    if (!mayHaveAny) return withCalls;
    return { overtakenBelow, ...(this.#timerBelow > 0 && { timerBelow: this.#timerBelow }), ...withCalls };
  }
}

/** The digest is short, because the request may hold a secret. Two that collide only make a person look. */
export function digestOf({ headers, body }: SentRequest, channel: ChannelDefinition | undefined): string {
  const target = `${headers[METHOD_HEADER] ?? 'POST'} ${headers[URL_HEADER] ?? channel?.bind ?? ''}`;
  // A connector in a model has a channel for each task, so only the target tells which tasks do the same work.
  const content = channel?.connector?.isOfModel === true ? '' : stringifyWithValues(body);
  return sha256(`${target} ${content}`).toString('hex', 0, 4);
}

/** Stands for the digest of a request that was sent without one, which may equal any request to the same `bind`. */
export function unknownDigestOf(channel: ChannelDefinition | undefined): string {
  return `?${sha256(channel?.bind ?? '').toString('hex', 0, 4)}`;
}

/** Returns the channel that the call's step has in the scope's package, where a migration may have renamed it. */
function currentChannelOf(
  { calls }: AdvanceContext,
  { graph, deploymentId }: LiveScope,
  { processId, elementId }: CallInDoubt,
): string | null {
  const process = processId === graph.process.id ? graph.process : calls?.get(deploymentId, processId);
  return channelOf(process?.nodes.get(elementId));
}

/** Whether the scope or a caller runs a version of the call's package in which its step is gone, or makes no call. */
function hasLostStep(context: AdvanceContext, scope: LiveScope | null, call: CallInDoubt): boolean {
  if (scope === null || call.module === undefined) return false;
  return moduleOf(context, scope.deploymentId).module === call.module
    ? currentChannelOf(context, scope, call) === null
    : hasLostStep(context, scope.parent, call);
}

export function moduleOf({ calls }: AdvanceContext, deploymentId: string): Pick<CallInDoubt, 'module'> {
  const model = calls?.packageOf?.(deploymentId);
  return model === undefined ? {} : { module: model.identity.module };
}

/** Lists the undo handler and the items of parallel loops that the scope works on (D2). */
export function runsAround(innermost: LiveScope): CallInDoubt['runs'] {
  const items: [group: number, run: number][] = [];
  let handlerId = 0;
  for (let scope = innermost; scope.owner !== null; scope = scope.owner.scope) {
    const { kind, id, index, owner, graph, elementId } = scope;
    if (kind === 'handler' || kind === 'restored') handlerId ||= id;
    if (kind !== 'frame' || index === undefined) continue;
    const node = graph.node(elementId);
    const loop = isActivity(node) ? node.loop : null;
    if (loop?.kind === 'multiInstance' && !loop.isSequential && loop.maxActiveRuns !== 1)
      items.push([owner.id, index]);
  }
  return [[0, handlerId], ...items];
}

export function areOtherRuns(one: CallInDoubt['runs'], other: CallInDoubt['runs']): boolean {
  return one.some(([group, run]) => other.some(([its, itsRun]) => its === group && itsRun !== run));
}

function heldText({ elementId }: LiveToken, calls: readonly CallInDoubt[]): string {
  const named = calls.slice(0, MAX_NAMED_KEYS).map(({ elementId: id, idempotencyKey: key, digest }) => {
    if (digest === ANY_DIGEST) return "any call from before the instance's migration";
    return key === '' ? id : `${id} with the key ${publicKeyOf(key)}`;
  });
  const hasMore = calls.length > MAX_NAMED_KEYS || calls.some(({ id }) => id === null);
  const list = `${named.join(', ')}${hasMore ? ', and those that the history names' : ''}`;
  return `${elementId} has sent nothing, because it could repeat a call that may have had its effect: ${list}. Look that up at the service. If it had no effect, or ${elementId} does other work, retry this instance. Otherwise move it past ${elementId}`;
}
