/** Chooses the terms that a request over HTTP is stored with, and those that a migration adds. */
import { addressDigestOf } from '../../../base/http/address.ts';
import {
  DEFAULT_KEY_LIFETIME_MS,
  defaultKeyLifetimeMs,
  METHOD_HEADER,
  READING_METHODS,
} from '../../../definitions/model/connector.ts';
import type { ChannelDefinition, PackageModel } from '../../../definitions/model/package-model.ts';
import { effectOf } from '../../../definitions/notations/channels/channel-effect.ts';
import { http } from '../../../definitions/notations/channels/transports.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { DeliveryTerms } from '../../ports/transport.ts';
import type { ChannelTerms } from '../../store/outbox/stricter-terms.ts';

type MigratedTerms = Omit<ChannelTerms, 'instanceId' | 'module'>;

/** On any other transport than HTTP, only a harmless call has terms, which keep it from being in doubt. */
export function deliveryTermsOf(
  { headers, expectsAnswer, isGuarded }: SendEffect,
  channel: ChannelDefinition | undefined,
): DeliveryTerms | null {
  // Undo steps guard a call on any channel, so it can be in doubt even on a harmless one.
  const mayBeHarmless = isGuarded !== true;
  if (channel?.transport !== http.name)
    return expectsAnswer && mayBeHarmless && effectOf(channel) === 'harmless' ? { isReadOnly: true } : null;
  const terms = { address: addressDigestOf(channel.bind) };
  // Some services do work for a GET, which the author says with `effect`.
  if (channel.effect === 'once') return { isOnce: true, ...terms };
  const isReading = channel.effect === undefined && READING_METHODS.includes(headers[METHOD_HEADER] ?? '');
  if (mayBeHarmless && (isReading || channel.effect === 'harmless')) return { isReadOnly: true, ...terms };
  const keyLifetimeMs = channel.keyLifetimeMs ?? defaultKeyLifetimeMs(expectsAnswer);
  return keyLifetimeMs === undefined ? terms : { keyLifetimeMs, ...terms };
}

/** The work of a channel that the new version lacks may have gone to any other, so its sends take the strictest terms of all. */
export function migratedTermsOf(model: PackageModel): MigratedTerms[] {
  const channels = [...model.channels.values()];
  return [
    ...channels.map((channel) => ({ channel: channel.name, knownChannels: null, ...strictestOf([channel]) })),
    { channel: null, knownChannels: [...model.channels.keys()], ...strictestOf(channels) },
  ];
}

/** The default lifetime applies even if no channel has an effect, because a pending request still takes its old one. */
function strictestOf(given: readonly ChannelDefinition[]): Pick<ChannelTerms, 'keyLifetimeMs' | 'isDefault'> {
  const channels = given.filter(mayHaveEffect);
  if (channels.some(({ effect }) => effect === 'once')) return { keyLifetimeMs: null, isDefault: false };
  const lifetimes = channels.flatMap(({ keyLifetimeMs }) => keyLifetimeMs ?? []);
  if (lifetimes.length === 0) return { keyLifetimeMs: DEFAULT_KEY_LIFETIME_MS, isDefault: true };
  return { keyLifetimeMs: Math.min(...lifetimes), isDefault: false };
}

function mayHaveEffect(channel: ChannelDefinition): boolean {
  return (
    channel.transport === http.name && channel.direction !== 'inbound' && effectOf(channel) === 'guarded'
  );
}
