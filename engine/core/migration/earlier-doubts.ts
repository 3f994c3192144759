/**
 * Puts into doubt the ended calls that only read in the old version, and have `effect: once` in the new one. Nothing has recorded
 * how their requests fared, so each call counts unless the history shows its response.
 */
import { onlyReads, type Connector } from '../../../definitions/model/connector.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { http, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { channelOf } from '../calls/call-target.ts';
import { ANY_DIGEST, MAX_NAMED_KEYS, moduleOf, unknownDigestOf } from '../calls/calls-in-doubt.ts';
import { ReachedProcesses } from '../compensation/reached-processes.ts';
import { publicKeyOf } from '../keys/public-key.ts';
import type { CallInDoubt, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { HistorySummary } from './history-summary.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import { historyOf } from './read-history.ts';
import type { MigrationWarning } from './reasons.ts';
import { errorOf, type CallsOfElement } from './unanswered-calls.ts';

type Statuses = Connector['statuses'];

/** The calls that still wait, by their public keys, each with the outcome that a failed instance has kept for it. */
type WaitingCalls = ReadonlyMap<string, WaitOf<'call'>['kept']>;

/** An element, and a channel on which it may have called, as the deployment defines it. */
interface Caller {
  readonly deploymentId: string;
  readonly processId: string;
  readonly elementId: string;
  readonly channel: ChannelDefinition;
}

interface EndedCalls extends Caller {
  /** An empty key stands for unknown calls. */
  readonly keys: readonly string[];
  /** Says why their outcome is unknown. */
  readonly cause: (elementId: string) => string;
}

/** Whether the new model heeds the doubt about a request that the element has sent on this channel of the old one. */
export function willHeedDoubt(
  { context }: Step,
  deploymentId: string,
  pair: ProcessPair,
  elementId: string,
  old: ChannelDefinition | undefined,
): old is ChannelDefinition {
  if (old === undefined || transportKindOf(old) !== http) return false;
  const name = channelOf(pair.node(elementId)) ?? old.name;
  if (context.calls?.channelsOf(deploymentId)?.outgoingOf?.(name)?.effect === 'once') return true;
  return !onlyReads(old.connector);
}

function hasHeededDoubt(old: ChannelDefinition): boolean {
  return old.effect === 'once' || !onlyReads(old.connector);
}

/** Adds those calls to `next`, and returns a warning for each element that has any. @throws NeedsHistory, NeedsCalledDeployments */
export function carryEarlierDoubts(step: Step, next: Step, pairs: ProcessPairs): readonly MigrationWarning[] {
  const root = pairs.of(step.root);
  if (root === null) return [];
  const calls = new EarlierCalls(step, pairs, root);
  next.callsInDoubt.all = next.callsInDoubt.all.map((call) => inherited(next, pairs, call));
  const { found, isComplete } = calls.inDoubt();
  const warnings = found.map((ended) => {
    const { deploymentId, processId, channel, keys, cause } = ended;
    const elementId = calls.pairOf(ended).nodeId(ended.elementId);
    // An undo step is other work than the call that it undoes, but the history does not tell which calls were undo steps.
    const runs: CallInDoubt['runs'] = historyOf(step)?.firstCompensated === 0 ? [[0, 0]] : [];
    const place = { ...moduleOf(step.context, deploymentId), processId, elementId, channel: channel.name };
    const call = { id: 0, tokenId: 0, ...place, digest: unknownDigestOf(channel), runs };
    // One key more than a failure names makes it refer to the history.
    const named = keys.slice(-MAX_NAMED_KEYS - 1).map((idempotencyKey) => ({ ...call, idempotencyKey }));
    for (const each of named) putInDoubt(next, each);
    const where = calls.losesStep(ended) ? 'any channel' : `channel ${channel.name}`;
    const message = `${cause(elementId)}; the next request on ${where} will wait until a person has looked that up at the service`;
    return { processId, elementId, message };
  });
  return isComplete ? warnings : [...warnings, ...doubtUnknownCalls(next, pairs)];
}

/** An ended instance keeps no list of its doubts, so a rerun reads them from the history. */
function putInDoubt(next: Step, call: CallInDoubt): void {
  const { processId, elementId, idempotencyKey } = call;
  next.callsInDoubt.all = [...next.callsInDoubt.all, call];
  next.effects.push({
    kind: 'history',
    event: 'leftInDoubt',
    elementId,
    detail: idempotencyKey === '' ? {} : { idempotencyKey },
    ...(processId !== next.before.processId && { calledProcessId: processId }),
  });
}

/** Other packages and earlier versions may have made any call. A version that can make no request over HTTP needs no warning. */
function doubtUnknownCalls(next: Step, { deploymentId }: ProcessPairs): readonly MigrationWarning[] {
  const { id: processId, nodes } = next.root.graph.process;
  const place = { processId, elementId: processId };
  const unknown = { id: 0, tokenId: 0, channel: '', idempotencyKey: '', digest: ANY_DIGEST, runs: [] };
  next.callsInDoubt.all = [...next.callsInDoubt.all, { ...place, ...unknown }];
  const channels = [...(next.context.calls?.packageOf?.(deploymentId)?.channels.values() ?? [])];
  const mayRequest =
    channels.some((channel) => transportKindOf(channel) === http && channel.direction !== 'inbound') ||
    [...nodes.values()].some(({ kind }) => kind === 'callActivity');
  const message =
    'it is not known how all earlier calls have ended, so the next request over HTTP will wait until a person has looked them up';
  return mayRequest ? [{ ...place, message }] : [];
}

/** A version that no longer calls another package's flow may do that work itself, so the flow's call counts as its own. */
function inherited<Call extends Pick<CallInDoubt, 'module' | 'processId'>>(
  next: Step,
  { deploymentId }: ProcessPairs,
  call: Call,
): Call {
  const own = moduleOf(next.context, deploymentId);
  if (call.module === undefined || call.module === own.module) return call;
  const processes = new ReachedProcesses(next);
  const flow = processes.get(call.processId);
  const isCalled = flow !== undefined && processes.callsOf(flow).length > 0;
  return isCalled && !next.context.calls?.get(deploymentId, call.processId) ? call : { ...call, ...own };
}

class EarlierCalls {
  readonly #step: Step;
  readonly #pairs: ProcessPairs;
  readonly #root: ProcessPair;
  /** The new version has a channel with `effect: once` that the old one lacks. */
  readonly #gainsOnce: boolean;

  constructor(step: Step, pairs: ProcessPairs, root: ProcessPair) {
    const { calls, channels } = step.context;
    this.#step = step;
    this.#pairs = pairs;
    this.#root = root;
    this.#gainsOnce = [...(calls?.packageOf?.(pairs.deploymentId)?.channels.values() ?? [])].some(
      ({ name, effect }) => effect === 'once' && channels?.outgoingOf?.(name)?.effect !== 'once',
    );
  }

  inDoubt(): { readonly found: readonly EndedCalls[]; readonly isComplete: boolean } {
    const ofModel = this.#callersOfModel();
    if (ofModel.length === 0 && !this.#gainsOnce) return { found: [], isComplete: true };
    const history = historyOf(this.#step);
    if (history === null || !this.#canJudge(history)) {
      const cause = (id: string): string =>
        `the history is too long or incomplete to show how the calls of ${id} have ended`;
      return { found: ofModel.map((each) => ({ ...each, keys: [''], cause })), isComplete: false };
    }
    const waits = [...this.#step.waits.values()].filter((wait) => wait.kind === 'call');
    const waiting = new Map(waits.map((wait) => [publicKeyOf(wait.idempotencyKey), wait.kept]));
    const found = [...history.calls.values()].flatMap((calls) => {
      const ended = this.#callersOf(calls).flatMap((caller) => unansweredCalls(caller, calls, waiting) ?? []);
      return [...new Map(ended.map((each) => [each.channel.name, each])).values()];
    });
    return { found, isComplete: true };
  }

  pairOf({ processId }: Caller): ProcessPair {
    return this.#pairs.ofEnded({ deploymentId: this.#step.before.deploymentId, processId }) ?? this.#root;
  }

  losesStep(caller: Caller): boolean {
    const { processId, elementId } = caller;
    const process = this.#step.context.calls?.get(this.#pairs.deploymentId, processId);
    const node = process?.nodes.get(this.pairOf(caller).nodeId(elementId));
    return channelOf(node) === null;
  }

  /** Whether the models of the history's calls can be found. */
  #canJudge({ migratedFrom }: HistorySummary): boolean {
    return [...migratedFrom.keys()].every((id) => this.#step.context.calls?.channelsOf(id) !== undefined);
  }

  #beginsToHeed(caller: Caller): boolean {
    const { elementId, channel } = caller;
    if (hasHeededDoubt(channel)) return false;
    return willHeedDoubt(this.#step, this.#pairs.deploymentId, this.pairOf(caller), elementId, channel);
  }

  /** Returns the caller if the deployment has the channel, and only the new model heeds the doubt about its requests. */
  #callerIn(deploymentId: string, processId: string, elementId: string, name: string | null): Caller[] {
    const channel = this.#step.context.calls?.channelsOf(deploymentId)?.outgoingOf?.(name ?? '');
    const caller = channel && { deploymentId, processId, elementId, channel };
    return caller && this.#beginsToHeed(caller) ? [caller] : [];
  }

  /** Lists each version of a channel under which the element may have sent a request or got its response. */
  #callersOf({ calledProcessId, elementId, channels, formerIds }: CallsOfElement): Caller[] {
    const { context, before } = this.#step;
    const processId = calledProcessId ?? before.processId;
    const ownIds = [before.deploymentId, ...formerIds].filter((id) => context.calls?.get(id, processId));
    return [...channels].flatMap((name) =>
      ownIds.flatMap((id) => this.#callerIn(id, processId, elementId, name)),
    );
  }

  /** A call that only the new model has may have moved there from a process that is gone. */
  #callersOfModel(): Caller[] {
    return this.#pairs.all.flatMap(({ from: { process }, to }) =>
      [...new Map([...to.process.nodes, ...process.nodes]).values()].flatMap((node) =>
        this.#callerIn(this.#step.before.deploymentId, process.id, node.id, channelOf(node)),
      ),
    );
  }
}

/** If only some calls of an element lack a response, and the history does not tell which, all their keys are returned. */
function unansweredCalls(caller: Caller, calls: CallsOfElement, waiting: WaitingCalls): EndedCalls | null {
  const { attempts, unnamedCount, errors } = calls;
  const statuses: Statuses = caller.channel.connector?.statuses ?? new Map();
  const sent = [...attempts.values()].flat();
  // A failed instance keeps the outcome of a call in its wait, and the history has it only after the repair.
  const keys = sent.filter((key) => {
    const kept = waiting.get(key);
    if (kept?.kind !== 'error') return !waiting.has(key);
    return !isConclusive(statuses, errorOf(kept.error.code, kept.error.message));
  });
  const hasResponse = calls.hasResponse || sent.some((key) => waiting.get(key)?.kind === 'result');
  const refusals = errors.filter((error) => isConclusive(statuses, error));
  if (keys.length > unnamedCount + refusals.length) {
    const cause = (id: string): string =>
      `a call of ${id} has ended without a response, and may have had its effect`;
    return { ...caller, keys, cause };
  }
  if (!hasResponse || !['3xx', '4xx', '5xx'].some((each) => statuses.get(each)?.kind === 'accept'))
    return null;
  const cause = (id: string): string =>
    `the channel of ${id} accepts a whole class of failures, so its response does not show whether the call has had its effect`;
  return { ...caller, keys: [''], cause };
}

/** Only a status that the author has mapped by its number ends a doubt. */
function isConclusive(statuses: Statuses, { code, status }: CallsOfElement['errors'][number]): boolean {
  if (status !== null) return (statuses.get(status)?.kind ?? 'retry') !== 'retry';
  const causes = [...statuses].filter(([, rule]) => rule.kind === 'error' && rule.code === code);
  return causes.length > 0 && causes.every(([each]) => !each.endsWith('xx'));
}
