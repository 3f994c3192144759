/**
 * Puts into doubt the ended calls of an instance whose new model heeds doubt, and whose old one did not. Nothing has recorded
 * how their requests fared, so each call counts unless the history shows its response.
 */
import { READING_METHODS } from '../../../definitions/model/connector.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { http, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { channelOf } from '../calls/call-target.ts';
import { MAX_NAMED_KEYS, unknownDigestOf } from '../calls/calls-in-doubt.ts';
import type { CallInDoubt } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import { historyOf } from './read-history.ts';
import type { MigrationWarning } from './reasons.ts';

interface EndedCalls {
  readonly processId: string;
  readonly elementId: string;
  readonly channel: string;
  /** An empty key stands for unknown calls. */
  readonly keys: readonly string[];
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
  return pair.to.rules.keepsKeysInDoubt && !READING_METHODS.some((each) => each === old.connector?.method);
}

/** Adds those calls to `next`, and returns a warning for each element that has any. @throws NeedsHistory */
export function carryEarlierDoubts(step: Step, next: Step, pairs: ProcessPairs): readonly MigrationWarning[] {
  const root = pairs.of(step.root);
  if (root === null || root.from.rules.keepsKeysInDoubt) return [];
  const oldChannel = (name: string): ChannelDefinition | undefined =>
    step.context.channels?.outgoingOf?.(name);
  const pairOf = (processId: string): ProcessPair =>
    pairs.ofEnded({ deploymentId: step.before.deploymentId, processId }) ?? root;
  const beginsToHeed = ({ processId, elementId, channel }: EndedCalls): boolean =>
    oldChannel(channel)?.effect !== 'once' &&
    willHeedDoubt(step, pairs.deploymentId, pairOf(processId), elementId, oldChannel(channel));
  const possible = callsOfModel(pairs).filter(beginsToHeed);
  if (possible.length === 0) return [];
  const history = historyOf(step);
  // An undo step is other work than the call that it undoes, but the history does not tell which calls were undo steps.
  const runs: CallInDoubt['runs'] = history?.firstCompensated === 0 ? [[0, 0]] : [];
  const ended = history === null ? possible : unansweredCalls(step, possible).filter(beginsToHeed);
  return ended.map(({ processId, elementId: oldId, channel, keys }) => {
    const [elementId, digest] = [pairOf(processId).nodeId(oldId), unknownDigestOf(oldChannel(channel))];
    const call = { id: 0, tokenId: 0, processId, elementId, channel, digest, runs };
    // One key more than a failure names makes it refer to the history.
    const named = keys.slice(-MAX_NAMED_KEYS - 1).map((idempotencyKey) => ({ ...call, idempotencyKey }));
    next.callsInDoubt.all = [...next.callsInDoubt.all, ...named];
    const cause =
      history === null
        ? `the history is too long or incomplete to show how the calls of ${elementId} have ended`
        : `a call of ${elementId} has ended without a response, and may have had its effect`;
    const message = `${cause}; the next request on channel ${channel} will wait until a person has looked that up at the service`;
    return { processId, elementId, message, isCounted: true };
  });
}

/** A call that only the new model has may have moved there from a process that is gone. */
function callsOfModel(pairs: ProcessPairs): readonly EndedCalls[] {
  return pairs.all.flatMap(({ from: { process }, to }) =>
    [...new Map([...to.process.nodes, ...process.nodes]).values()].flatMap((node) => {
      const channel = channelOf(node);
      return channel === null ? [] : { processId: process.id, elementId: node.id, channel, keys: [''] };
    }),
  );
}

/** If only some calls of an element lack a response, and the history does not tell which, all their keys are returned. */
function unansweredCalls(step: Step, ofModel: readonly EndedCalls[]): readonly EndedCalls[] {
  const { context, before, waits } = step;
  const waiting = new Set([...waits.values()].map((wait) => wait.kind === 'call' && wait.idempotencyKey));
  return [...(historyOf(step)?.calls.values() ?? [])].flatMap((calls) => {
    const { elementId, attempts, unnamedCount, errorCodes } = calls;
    const processId = calls.calledProcessId ?? before.processId;
    // An earlier migration may have renamed the channel.
    const now = ofModel.find((each) => each.processId === processId && each.elementId === elementId);
    const channel = now?.channel ?? calls.channel;
    const keys = [...attempts.values()].flat().filter((key) => !waiting.has(key));
    const refusals = errorCodes.filter((code) => isConclusive(context.channels?.outgoingOf?.(channel), code));
    return keys.length > unnamedCount + refusals.length ? { processId, elementId, channel, keys } : [];
  });
}

/** Only a status that the author has mapped by its number ends a doubt. */
function isConclusive(channel: ChannelDefinition | undefined, code: string): boolean {
  const causes = [...(channel?.connector?.statuses ?? [])].filter(
    ([, rule]) => rule.kind === 'error' && rule.code === code,
  );
  return causes.length > 0 && causes.every(([status]) => !status.endsWith('xx'));
}
