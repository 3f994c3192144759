/** Lists the starts and waits of a package, and pairs those of two versions that take the same messages. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { takesMessageType } from '../../model/message-types.ts';
import {
  messageTriggersOf,
  startPointsOf,
  type AliasDefinition,
  type FlowNode,
  type ProcessDefinition,
  type SourceDefinition,
} from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import { listensAt } from '../../notations/channels/bind.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';

export interface Receiver {
  readonly process: ProcessDefinition;
  /** These processes may call the receiver's. */
  readonly processes: PackageModel['processes'];
  readonly node: FlowNode;
  readonly isStart: boolean;
  /** This is null for a start by the process's id. */
  readonly source: SourceDefinition | null;
  readonly aliases: readonly AliasDefinition[];
}

/** These are the receivers of one type of message in each version. Each list has only starts, or only waits. */
export interface Route {
  readonly messageType: string | null;
  readonly old: readonly Receiver[];
  readonly next: readonly Receiver[];
}

export interface IncomingChannel {
  readonly old: ChannelDefinition;
  /** The channel that has the old name, or else the old address. */
  readonly next: ChannelDefinition | undefined;
  readonly routes: readonly Route[];
  /** The new version takes messages of some type on the channel. */
  readonly isStillUsed: boolean;
  /** The channel has too many pairs of receivers to compare, and `routes` is empty. */
  readonly isTooLarge: boolean;
}

/** This allows 500 waits for the same messages. The number is a guess. */
const MAX_PAIRS = 250_000;

export function receiversOf(
  process: ProcessDefinition,
  processes: Receiver['processes'] = new Map(),
): readonly Receiver[] {
  const startIds = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
  return [...process.nodes.values()].flatMap((node): readonly Receiver[] => {
    if (node.kind === 'startEvent' && process.start.includes(node.id))
      return [{ process, processes, node, isStart: true, source: null, aliases: node.aliases }];
    const isStart = startIds.has(node.id);
    return messageTriggersOf(node).map(({ source, aliases }) => ({
      process,
      processes,
      node,
      isStart,
      source,
      aliases,
    }));
  });
}

export function* incomingChannels(before: PackageModel, after: PackageModel): Iterable<IncomingChannel> {
  const [oldReceivers, newReceivers] = [byChannel(before), byChannel(after)];
  const successors = [...after.channels.values()].filter(isIncoming);
  const byName = new Map(successors.map((channel) => [channel.name, channel]));
  const byAddress = new Map(successors.map((channel) => [listensAt(channel), channel]));
  for (const old of [...before.channels.values()].filter(isIncoming)) {
    const next = byName.get(old.name) ?? byAddress.get(listensAt(old));
    const [olds, news] = [oldReceivers.get(old.name) ?? [], newReceivers.get(next?.name ?? '') ?? []];
    const types = new Set([
      ...[...olds, ...news].map(sampleTypeOf),
      ...(before.schemas.get(old.schemaName ?? '')?.keys() ?? []),
      ...(after.schemas.get(next?.schemaName ?? '')?.keys() ?? []),
    ]);
    const routes = [...types]
      .map((messageType) => ({
        messageType,
        old: taking(olds, messageType),
        next: taking(news, messageType),
      }))
      .filter((route) => route.old.length > 0);
    const isTooLarge =
      routes.reduce((sum, route) => sum + route.old.length * route.next.length, 0) > MAX_PAIRS;
    yield { old, next, routes: isTooLarge ? [] : routes, isTooLarge, isStillUsed: news.length > 0 };
  }
}

function isIncoming(channel: ChannelDefinition): boolean {
  return channel.direction !== 'outbound' && transportKindOf(channel)?.hasWorkers !== true;
}

function byChannel({ processes }: PackageModel): ReadonlyMap<string, readonly Receiver[]> {
  const receivers = new Map<string, Receiver[]>();
  for (const each of [...processes.values()].flatMap((process) => receiversOf(process, processes)))
    if (each.source !== null) getOrAdd(receivers, each.source.channel, () => []).push(each);
  return receivers;
}

/** A pattern stands for all types that it matches, because only another pattern's `*` can match its `*`. */
export function sampleTypeOf({ source }: Receiver): string | null {
  const type = source?.messageType;
  if (type?.kind === 'exact') return type.value;
  return type?.kind === 'pattern' ? type.pattern : null;
}

/** The order is that of `matchStarts`: the most specific starts take a message, and waits get it only if no start does. */
function taking(receivers: readonly Receiver[], type: string | null): readonly Receiver[] {
  const all = receivers.filter(
    (each) => sampleTypeOf(each) === type || (each.source !== null && takesMessageType(each.source, type)),
  );
  const starts = ['exact', 'pattern', 'any'].map((kind) =>
    all.filter(({ isStart, source }) => isStart && source?.messageType.kind === kind),
  );
  return starts.find(({ length }) => length > 0) ?? all;
}
