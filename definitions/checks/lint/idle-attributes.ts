/** Reports attributes and keys that are accepted but have no effect at their place, such as a dedup key on a wait. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { repliesOf } from '../../model/channel-uses.ts';
import {
  messageTriggersOf,
  startPointsOf,
  type AliasDefinition,
  type FlowNode,
  type ProcessDefinition,
  type ReplyDefinition,
} from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { reachedFrom, WriteGraph } from '../../model/variables/write-graph.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import { takesRequest } from '../held-senders.ts';
import { familyOf } from './called-processes.ts';
import { warning, type LintCheck, type ProcessCheck } from './lint-check.ts';

/** Makes a warning of each reason. A reason that does not apply is given as false. */
function idleAt(place: Place, ...reasons: readonly (string | false)[]): readonly Finding[] {
  return reasons.flatMap((reason) =>
    reason === false ? [] : [warning('SUTRA.LINT.ATTRIBUTE_WITHOUT_EFFECT', place, reason)],
  );
}

export const checkIdleAttributes: ProcessCheck = (process) => {
  const startIds = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
  const nodes = [...process.nodes.values()];
  const aliasesAt = (isStart: boolean): readonly AliasDefinition[] =>
    nodes
      .flatMap((node) => (startIds.has(node.id) === isStart ? messageTriggersOf(node) : []))
      .flatMap(({ aliases }) => aliases);
  const atWaits = aliasesAt(false);
  const multiNames = new Set(atWaits.flatMap(({ name, isMulti }) => (isMulti ? [name] : [])));
  const startPlaces = new Set(aliasesAt(true).map(({ place }) => place));
  const lent = new Set(atWaits.flatMap(({ place }) => (startPlaces.has(place) ? [place] : [])));
  const typed = [...process.variables.values()].find(({ type }) => type !== null);
  return [
    ...nodes.flatMap((node) => idleAtSources(node, startIds.has(node.id), multiNames, lent)),
    ...repliesOf(process).flatMap(({ place, hasContinue }) =>
      idleAt(
        place,
        hasContinue === true &&
          'The setting continue has no effect: a process always goes on after a reply; remove it',
      ),
    ),
    ...idleAt(
      process.place,
      typed !== undefined &&
        `The type of variable ${quoteText(typed.name)} has no effect, like that of any other; to check values, give their channel a schema`,
    ),
  ];
};

/**
 * @param multiNames the aliases that are `multi` at a wait
 * @param lent the places of the start's aliases that also find a wait without an alias of its own
 */
function idleAtSources(
  node: FlowNode,
  isStart: boolean,
  multiNames: ReadonlySet<string>,
  lent: ReadonlySet<Place>,
): readonly Finding[] {
  const isCall = node.kind === 'serviceTask' || node.kind === 'businessRuleTask';
  // After an instantiating gateway, an element may both start an instance and wait.
  const isOnlyStart = isStart && node.kind === 'startEvent';
  return messageTriggersOf(node).flatMap(({ source, aliases }) => [
    ...idleAt(
      source.place,
      source.dataClass !== null &&
        'The setting dataClass has no effect; to hide a value, declare its variable sensitive',
      !isStart &&
        source.dedupKey !== null &&
        'The setting dedupKey has an effect only where a process starts; write dedup-key on the channel',
      !isStart &&
        source.ack !== null &&
        'The setting ack has an effect only where a process starts; write ack-mode on the channel',
      isCall &&
        source.mergesPayload &&
        'The setting merge has no effect on a call: without q:output, the properties of an answer always become variables',
    ),
    ...aliases
      .filter(({ place }) => !lent.has(place))
      .flatMap(({ place, name, onConflict, isUnique, isMulti, messageExpression }) =>
        idleAt(
          place,
          onConflict === 'correlate' &&
            !(isStart && isUnique) &&
            'The setting onConflict has an effect only on a unique alias where a process starts',
          isOnlyStart &&
            isMulti &&
            !multiNames.has(name) &&
            'The setting multi has no effect at a start; write it where the process waits',
          isOnlyStart &&
            messageExpression !== null &&
            'The setting message has no effect at a start; write it where the process waits',
        ),
      ),
  ]);
}

/** Finds settings without effect that show only when channels and processes are read together. */
export const checkIdleKeys: LintCheck = (model) => {
  const processes = [...model.processes.values()];
  const starting = new Set(
    processes
      .flatMap(startPointsOf)
      .flatMap(({ event }) => (event.kind === 'message' ? event.source.channel : [])),
  );
  return [
    ...[...model.channels.values()].flatMap(({ name, place, isBroadcast, maxConcurrentInstances }) => {
      const reason = `has no effect, because no process starts on channel ${quoteText(name)}; remove it`;
      return starting.has(name)
        ? []
        : idleAt(
            place,
            isBroadcast && `The key broadcast ${reason}`,
            maxConcurrentInstances !== null && `The key max-concurrent-instances ${reason}`,
          );
    }),
    ...processes.flatMap((process) => idleReplies(process, model)),
  ];
};

function idleReplies(process: ProcessDefinition, model: PackageModel): readonly Finding[] {
  const { channels } = model;
  const points = startPointsOf(process);
  const sources = points.flatMap(({ event }) => (event.kind === 'message' ? [event.source] : []));
  const canReply = (name: string): boolean => transportKindOf(channels.get(name))?.canReply !== false;
  const isAwaited = sources.some(
    ({ channel, ack }) => canReply(channel) && (ack ?? channels.get(channel)?.ackMode) !== 'on-persist',
  );
  // A process with another kind of start may be called by one whose sender waits.
  const isUnheard = process.start.length === 0 && sources.length === points.length && !isAwaited;
  return [
    ...sources.flatMap(({ place, channel, ack }) =>
      idleAt(
        place,
        ack === 'on-complete' &&
          !canReply(channel) &&
          `The setting ack has no effect, because no sender on channel ${quoteText(channel)} waits for an answer; remove it`,
      ),
    ),
    ...(isUnheard ? repliesBeforeRequests(process, model) : []).flatMap(({ place }) =>
      idleAt(
        place,
        'This reply has no effect, because no sender waits for it; start the process on an HTTP or broker channel with ack-mode: on-complete',
      ),
    ),
  ];
}

/** Lists the replies that no path reaches after it has taken a later message whose sender waits. */
function repliesBeforeRequests(process: ProcessDefinition, model: PackageModel): readonly ReplyDefinition[] {
  if (repliesOf(process).length === 0) return [];
  const startIds = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
  const calledTakesRequest =
    familyOf(model, process)?.some(
      (other) => other !== process && [...other.nodes.values()].some((node) => takesRequest(model, node)),
    ) ?? true;
  const nodes = [...process.nodes.values()];
  const takers = nodes.filter((node) =>
    node.kind === 'callActivity' ? calledTakesRequest : !startIds.has(node.id) && takesRequest(model, node),
  );
  const graph = new WriteGraph(process);
  const points = takers.map(({ id }) => graph.at(id).worked);
  const after = reachedFrom(points, 'next');
  return nodes.flatMap((node) =>
    'reply' in node && node.reply !== null && !after.has(graph.at(node.id).exit) ? [node.reply] : [],
  );
}
