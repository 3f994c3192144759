/** A request over HTTP is in doubt if its outcome is unknown, as after a timeout. */
import { READING_METHODS } from '../../model/connector.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { http } from '../../notations/channels/transports.ts';

/** Whether the channel sends requests over HTTP that may have an effect, and repeats them although they are in doubt. */
export function repeatsInDoubt({ transport, direction, connector, effect }: ChannelDefinition): boolean {
  const isReading = READING_METHODS.some((method) => method === connector?.method);
  return transport === http.name && direction !== 'inbound' && !isReading && effect === undefined;
}
