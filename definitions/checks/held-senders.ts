/** Tells which channels and nodes take messages whose senders wait for a reply. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { messageTriggersOf, startPointsOf, type FlowNode } from '../model/model.ts';
import type { PackageModel } from '../model/package-model.ts';
import { transportKindOf } from '../notations/channels/transports.ts';

const heldByModel = new WeakMap<PackageModel, ReadonlySet<string>>();

export function holdsSenders(model: PackageModel, channel: string): boolean {
  return getOrAdd(heldByModel, model, () => holdingChannelsOf(model)).has(channel);
}

export function takesRequest(model: PackageModel, node: FlowNode): boolean {
  return channelsInto(node).some((channel) => holdsSenders(model, channel));
}

/** A call without a source of its own takes its answer from the channel of its request. */
export function channelsInto(node: FlowNode): readonly string[] {
  const names = messageTriggersOf(node).map(({ source }) => source.channel);
  return names.length === 0 && 'implementation' in node && node.implementation.kind === 'channel'
    ? [node.implementation.channel]
    : names;
}

/** The `ack` of a start overrides its channel, also for a message that then goes to a wait. */
function holdingChannelsOf({ channels, processes }: PackageModel): ReadonlySet<string> {
  const overridden = [...processes.values()]
    .flatMap(startPointsOf)
    .flatMap(({ event }) =>
      event.kind === 'message' && event.source.ack === 'on-complete' ? event.source.channel : [],
    );
  const holding = [...channels.values()].filter(
    (channel) =>
      (channel.ackMode === 'on-complete' || overridden.includes(channel.name)) &&
      channel.direction !== 'outbound' &&
      transportKindOf(channel)?.canReply === true,
  );
  return new Set(holding.map(({ name }) => name));
}
