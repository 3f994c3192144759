import { quoteText } from '../../../base/quote-text.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';

/** Says what to write in `channels.yaml` so that the channel has this effect. */
export function effectLine(name: string, channel: ChannelDefinition | undefined, effect: string): string {
  const hasWorkers = transportKindOf(channel)?.hasWorkers ?? true;
  const keys = hasWorkers ? `task: { effect: ${effect} }` : `effect: ${effect}`;
  if (channel?.place.file !== 'channels.yaml')
    return `add { name: ${quoteText(name)}, transport: ${channel?.transport ?? 'pull'}, ${keys} } to the channels in channels.yaml`;
  const where = `channel ${quoteText(name)} in channels.yaml`;
  const hasTask = channel.task !== null && channel.task.hasOnlyDefaults !== true;
  return hasTask ? `write effect: ${effect} under task of ${where}` : `add ${keys} to ${where}`;
}
