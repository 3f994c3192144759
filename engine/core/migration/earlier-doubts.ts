/**
 * Puts into doubt the ended calls of an instance whose new model heeds doubt, and whose old one did not. Nothing has recorded
 * how their requests fared, so each call counts unless the history shows its response.
 */
import { READING_METHODS, type Connector } from '../../../definitions/model/connector.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { http, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { channelOf } from '../calls/call-target.ts';
import { MAX_NAMED_KEYS, unknownDigestOf } from '../calls/calls-in-doubt.ts';
import { ReachedProcesses } from '../compensation/reached-processes.ts';
import { publicKeyOf } from '../keys/public-key.ts';
import { graphOf } from '../state/graph.ts';
import { NeedsCalledDeployments } from '../state/incomplete.ts';
import type { CallInDoubt } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import { historyOf } from './read-history.ts';
import type { MigrationWarning } from './reasons.ts';
import { errorOf, type CallsOfElement } from './unanswered-calls.ts';

type Statuses = Connector['statuses'];
type ChannelLookup = (processId: string, name: string) => ChannelDefinition | undefined;

interface EndedCalls {
  readonly processId: string;
  readonly elementId: string;
  readonly channel: string;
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
  return pair.to.rules.keepsKeysInDoubt && !onlyReads(old);
}

/** Called flows of other packages are not migrated, but the new model could repeat their calls. */
export function beginsToKeepKeys({ from, to }: ProcessPair): boolean {
  return to.rules.keepsKeysInDoubt && !from.rules.keepsKeysInDoubt;
}

function hasHeededDoubt({ from }: ProcessPair, old: ChannelDefinition): boolean {
  return old.effect === 'once' || (from.rules.keepsKeysInDoubt && !onlyReads(old));
}

function onlyReads({ connector }: ChannelDefinition): boolean {
  return READING_METHODS.some((each) => each === connector?.method);
}

/** Adds those calls to `next`, and returns a warning for each element that has any. @throws NeedsHistory, NeedsCalledDeployments */
export function carryEarlierDoubts(step: Step, next: Step, pairs: ProcessPairs): readonly MigrationWarning[] {
  const root = pairs.of(step.root);
  if (root === null) return [];
  const otherIds = beginsToKeepKeys(root) ? calledDeploymentsOf(step) : [];
  const oldChannelOf: ChannelLookup = (processId, name) => oldChannelIn(step, otherIds, processId, name);
  const pairOf = (processId: string): ProcessPair =>
    pairs.ofEnded({ deploymentId: step.before.deploymentId, processId }) ?? root;
  const beginsToHeed = ({ processId, elementId, channel }: EndedCalls): boolean => {
    const [pair, old] = [pairOf(processId), oldChannelOf(processId, channel)];
    return willHeedDoubt(step, pairs.deploymentId, pair, elementId, old) && !hasHeededDoubt(pair, old);
  };
  const possible = callsOfModel(pairs).filter(beginsToHeed);
  if (possible.length === 0 && otherIds.length === 0) return [];
  const history = historyOf(step);
  // An undo step is other work than the call that it undoes, but the history does not tell which calls were undo steps.
  const runs: CallInDoubt['runs'] = history?.firstCompensated === 0 ? [[0, 0]] : [];
  const ended =
    history === null
      ? [...possible, ...callsOfOtherPackages(step)]
      : unansweredCalls(step, possible, oldChannelOf);
  const held = ended.filter(beginsToHeed).map(({ processId, elementId: oldId, channel, keys, cause }) => {
    const elementId = pairOf(processId).nodeId(oldId);
    const digest = unknownDigestOf(oldChannelOf(processId, channel));
    const call = { id: 0, tokenId: 0, processId, elementId, channel, digest, runs };
    // One key more than a failure names makes it refer to the history.
    const named = keys.slice(-MAX_NAMED_KEYS - 1).map((idempotencyKey) => ({ ...call, idempotencyKey }));
    next.callsInDoubt.all = [...next.callsInDoubt.all, ...named];
    const message = `${cause(elementId)}; the next request on channel ${channel} will wait until a person has looked that up at the service`;
    return { processId, elementId, message, isCounted: true };
  });
  const wasMigrated = (history?.lastWorkedBeforeMigration ?? 0) > 0;
  if (!wasMigrated || root.from.rules.keepsKeysInDoubt) return held;
  const isOwn = ({ processId }: EndedCalls): boolean =>
    otherIds.every((id) => !step.context.calls?.get(id, processId));
  return [...held, ...ofGoneChannels(step, ended.filter(isOwn))];
}

function calledDeploymentsOf({ context }: Step): readonly string[] {
  const ids = context.calledDeployments === undefined ? [] : context.calledDeployments();
  if (ids === undefined) throw new NeedsCalledDeployments();
  return ids;
}

/** Looks for the channel in the instance's package, unless only other packages have the process. Those that heed doubt have recorded it. */
function oldChannelIn(
  { context }: Step,
  otherIds: readonly string[],
  processId: string,
  name: string,
): ChannelDefinition | undefined {
  const { calls, channels, deploymentId } = context;
  if (otherIds.length === 0 || calls?.get(deploymentId, processId)) return channels?.outgoingOf?.(name);
  const versions = otherIds.flatMap((id) => {
    const process = calls?.get(id, processId);
    return process
      ? { channel: calls?.channelsOf(id)?.outgoingOf?.(name), rules: graphOf(process).rules }
      : [];
  });
  if (versions.length === 0) return channels?.outgoingOf?.(name);
  return versions.find(
    ({ channel, rules }) => channel && channel.effect !== 'once' && !rules.keepsKeysInDoubt,
  )?.channel;
}

/** An earlier migration may have removed a call's step and its channel, so that nothing tells which request would repeat it. */
function ofGoneChannels({ context }: Step, ended: readonly EndedCalls[]): readonly MigrationWarning[] {
  return ended
    .filter(({ channel }) => !channel.startsWith('registered:') && context.channels?.has(channel) === false)
    .map(({ processId, elementId, channel, cause }) => {
      const message = `${cause(elementId)}; this version has no channel ${channel}, so no request will wait for that; look it up at the service`;
      return { processId, elementId, message, isCounted: true };
    });
}

/** A call that only the new model has may have moved there from a process that is gone. */
function callsOfModel(pairs: ProcessPairs): readonly EndedCalls[] {
  return pairs.all.flatMap(({ from: { process }, to }) =>
    [...new Map([...to.process.nodes, ...process.nodes]).values()].flatMap((node) =>
      unknownCallsOf(process.id, node),
    ),
  );
}

function callsOfOtherPackages(step: Step): readonly EndedCalls[] {
  const { calls, deploymentId } = step.context;
  return new ReachedProcesses(step).elements.flatMap(({ graph: { process }, node }) =>
    calls?.get(deploymentId, process.id) ? [] : unknownCallsOf(process.id, node),
  );
}

function unknownCallsOf(processId: string, node: FlowNode): readonly EndedCalls[] {
  const channel = channelOf(node);
  const cause = (id: string): string =>
    `the history is too long or incomplete to show how the calls of ${id} have ended`;
  return channel === null ? [] : [{ processId, elementId: node.id, channel, keys: [''], cause }];
}

/** If only some calls of an element lack a response, and the history does not tell which, all their keys are returned. */
function unansweredCalls(
  step: Step,
  ofModel: readonly EndedCalls[],
  oldChannelOf: ChannelLookup,
): readonly EndedCalls[] {
  const { before, waits } = step;
  const waiting = new Map(
    [...waits.values()]
      .filter((wait) => wait.kind === 'call')
      .map((wait) => [publicKeyOf(wait.idempotencyKey), wait.kept]),
  );
  return [...(historyOf(step)?.calls.values() ?? [])].flatMap((calls) => {
    const { elementId, attempts, unnamedCount, errors } = calls;
    const processId = calls.calledProcessId ?? before.processId;
    // An earlier migration may have renamed the channel.
    const now = ofModel.find((each) => each.processId === processId && each.elementId === elementId);
    const channel = now?.channel ?? calls.channel;
    const statuses: Statuses = oldChannelOf(processId, channel)?.connector?.statuses ?? new Map();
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
      return { processId, elementId, channel, keys, cause };
    }
    if (!hasResponse || !['3xx', '4xx', '5xx'].some((each) => statuses.get(each)?.kind === 'accept'))
      return [];
    const cause = (id: string): string =>
      `the channel of ${id} accepts a whole class of failures, so its response does not show whether the call has had its effect`;
    return { processId, elementId, channel, keys: [''], cause };
  });
}

/** Only a status that the author has mapped by its number ends a doubt. */
function isConclusive(statuses: Statuses, { code, status }: CallsOfElement['errors'][number]): boolean {
  if (status !== null) return (statuses.get(status)?.kind ?? 'retry') !== 'retry';
  const causes = [...statuses].filter(([, rule]) => rule.kind === 'error' && rule.code === code);
  return causes.length > 0 && causes.every(([each]) => !each.endsWith('xx'));
}
